"""Preemption inside a queue and reclaim between queues do not work against each other."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.company.configurations import CONFIGURATIONS
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow


def let_jobs_work(cluster, hours):
    """Let hours pass in which no timer of the scheduler matters, with one session an hour."""
    period_s, cluster.period_s = cluster.period_s, HOUR
    cluster.run(hours * HOUR)
    cluster.period_s = period_s


def test_a_queue_below_its_share_does_not_preempt_its_own_long_job_while_reclaim_waits(company_of):
    cluster = company_of(2, a=12, b=4)
    long = cluster.submit("long", "a", gpus=4, priority="low")
    let_jobs_work(cluster, 12)
    works = {"b0": 99, "b1": 99, "short": 1, "b2": 99}
    borrowers = [cluster.submit(name, "b", gpus=4, work_s=hours * HOUR) for name, hours in works.items()]
    let_jobs_work(cluster, 4)
    require(long.is_running and sum(job.is_running for job in borrowers) == 3, "b has borrowed 8 GPUs")

    cluster.submit("new", "a", gpus=4)
    cluster.run(HOUR)

    assert long not in cluster.evicted, cluster.why(long)


def test_no_job_is_preempted_for_one_that_a_waiting_owner_reclaims_at_its_start(company_of):
    cluster = company_of(3, a=16, b=8)
    for name in "big-0", "big-1":
        cluster.submit(name, "a", gpus=8)
    small = cluster.submit("small", "a", gpus=1, priority="low")
    cluster.submit("short", "a", gpus=1, work_s=HOUR)
    let_jobs_work(cluster, 10)
    owner = cluster.submit("owner", "b", gpus=8, priority="low")
    cluster.run(5 * MINUTE)
    require(small.is_running and owner.is_waiting, "the owner waits, to spare the small job")

    new = cluster.submit("new", "a", gpus=8)
    cluster.run(HOUR)

    assert new not in cluster.evicted, f"evicted: {[job.name for job in cluster.evicted]}"


def test_nor_for_a_gang_that_comes_together_with_the_owners(company_of):
    conf = CONFIGURATIONS["plain"].replace("reclaim, preempt", "preempt, reclaim")
    cluster = company_of(4, conf, a=8, b=8, c=16)
    for number in range(4):
        cluster.submit(f"low-{number}", "c", gpus=8, priority="low")
    cluster.run(20 * MINUTE)

    owners = [cluster.submit(team, team, gpus=8) for team in "ab"]
    gang = cluster.submit("gang", "c", size=3, gpus=8, priority="high")
    cluster.run(10 * MINUTE)

    assert [job.is_running for job in [*owners, gang]] == [True, True, False]
    assert len(cluster.evicted) == 2, f"evicted: {[job.name for job in cluster.evicted]}"


@pytest.mark.parametrize("deserved", [8, 4])
@pytest.mark.parametrize("kind", ["Job", "vcjob"])
def test_no_job_starts_only_to_be_preempted_by_one_that_was_already_waiting(company_of, deserved, kind):
    cluster = company_of(3, b=16)
    cluster.add_queue("a", gpus(h100=deserved), capability={"": 8})
    cluster.submit("other", "b", gpus=8)
    first = cluster.submit("first", "a", gpus=8, work_s=5 * MINUTE)
    cluster.run(MINUTE)
    submit = cluster.submit if kind == "Job" else cluster.submit_vcjob
    large, small = submit("large", "a", gpus=8), submit("small", "a", gpus=2, priority="low")

    cluster.run(10 * MINUTE)

    require(first.state == "Complete" and (large.starts or small.starts), "a waiting job has followed the first one")
    assert cluster.evicted == []


def test_a_job_within_the_share_goes_before_borrowers_if_the_more_important_one_cannot_start(company_of):
    cluster = company_of(1, a=4, b=4)
    first = cluster.submit("first", "b", gpus=8, work_s=5 * MINUTE)
    cluster.run(MINUTE)
    cluster.submit("borrower", "b", gpus=8)
    cluster.submit("large", "a", size=2, gpus=8)
    small = cluster.submit("small", "a", gpus=2, priority="low")

    cluster.run(10 * MINUTE)

    assert small.is_running
    assert set(cluster.evicted) <= {first}
