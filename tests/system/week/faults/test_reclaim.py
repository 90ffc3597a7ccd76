"""A team gets its share back, and no eviction is wasted."""

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.cluster.scheduler import TRUSTING
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("a100", [0, 1])
def test_a_team_reclaims_h100s_although_a100s_are_idle(cluster_of, a100):
    cluster = cluster_of("impatient", h100=4, a100=a100)
    for number in range(4):
        cluster.submit(f"borrower-{number}", "a", gpus=8, model="h100")
    cluster.run(MINUTE)

    owner = cluster.submit("owner", "b", gpus=8, model="h100", priority="high")

    assert cluster.starts(owner, HOUR), cluster.why(owner)


@pytest.mark.parametrize("cpu_jobs", [0, 4])
def test_a_team_reclaims_gpus_although_it_fills_the_cpu_nodes(cluster_of, cpu_jobs):
    cluster = cluster_of("impatient", h100=2, cpu=2)
    for number in range(3):
        cluster.submit(f"borrower-{number}", "a", gpus=8, cpu=64)
    for number in range(cpu_jobs):
        cluster.submit(f"etl-{number}", "b", cpu=30)
    cluster.run(MINUTE)

    owner = cluster.submit("owner", "b", gpus=8, cpu=64, priority="high")

    assert cluster.starts(owner, HOUR), cluster.why(owner)


@pytest.mark.parametrize("crashes", [False, True])
def test_a_team_reclaims_gpus_although_a_cpu_job_of_the_borrower_has_crashed(cluster_of, crashes):
    cluster = cluster_of("sharing", h100=2, cpu=1)
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8, estimate_s=30 * DAY)
    if crashes:
        cluster.submit("script", "a", cpu=1, crashes=True)
    cluster.run(70 * MINUTE)

    owner = cluster.submit("owner", "b", gpus=8)

    assert cluster.starts(owner, 2 * HOUR), cluster.why(owner)


def test_a_job_that_keeps_crashing_causes_at_most_two_evictions(cluster_of):
    cluster = cluster_of("sharing", h100=2, period_s=30)
    for number in range(3):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(10 * MINUTE)

    job = cluster.submit("crashes", "b", gpus=8, crashes=True)
    cluster.run(HOUR)

    require(job.starts, "the job has started")
    assert len(cluster.evicted) <= 2


@pytest.mark.parametrize("size", [1, 2])
def test_a_borrower_gets_the_gpus_of_a_crashing_job_only_when_that_is_over(cluster_of, size):
    cluster = cluster_of("sharing", h100=2, period_s=30)
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(MINUTE)
    job = cluster.submit("crashes", "b", size=size, gpus=8 // size, crashes=True)
    require(cluster.run(HOUR, until=lambda: job.starts == 3 and not job.pods), "the job has crashed three times")
    cluster.run(15)

    (victim,) = cluster.evicted
    assert victim.starts == 1
    cluster.cancel(job)
    assert cluster.starts(victim, 15), cluster.why(victim)


def test_an_owner_takes_the_idle_gpus_of_a_borrowers_crashing_job_and_evicts_nothing(cluster_of):
    cluster = cluster_of("impatient", h100=4, period_s=30)
    for number in range(3):
        cluster.submit(f"first-{number}", "a", gpus=8)
    cluster.submit("runs", "b", gpus=8)
    cluster.run(MINUTE)
    job = cluster.submit("crashes", "b", gpus=8, crashes=True)
    require(cluster.run(HOUR, until=lambda: job.starts == 4 and not job.pods), "the job has crashed four times")
    (victim,) = cluster.evicted

    cluster.set_weight("a", 3)

    assert cluster.starts(victim, MINUTE), cluster.why(victim)
    assert cluster.evicted == [victim]


def test_a_job_takes_the_idle_gpus_of_a_colleagues_crashing_job_which_evicts_no_more(cluster_of):
    cluster = cluster_of("impatient", h100=4, period_s=30)
    for number in range(4):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(MINUTE)
    job = cluster.submit("crashes", "b", gpus=8, crashes=True)
    require(cluster.run(HOUR, until=lambda: job.starts == 4 and not job.pods), "the job has crashed four times")

    assert cluster.starts(cluster.submit("colleague", "b", gpus=8), MINUTE)
    cluster.run(10 * MINUTE)
    assert len(cluster.evicted) == 1
    assert "failed" in cluster.why(job)
    assert cluster.starts(job, HOUR), cluster.why(job)


def test_nothing_is_evicted_beside_the_reservation_of_a_job_that_has_just_started(cluster_of):
    cluster = cluster_of("impatient", h100=3)
    cluster.submit("ends", "a", gpus=8, work_s=HOUR, estimate_s=HOUR, is_protected=True)
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8, min_runtime_s=HOUR, estimate_s=DAY)
    cluster.run(MINUTE)
    reserving = cluster.submit("reserves", "b", gpus=4)
    cluster.run(55 * MINUTE)

    later = cluster.submit("later", "b", gpus=4)
    cluster.submit("raises-the-share", "b", size=2, gpus=8)

    assert cluster.starts(later, 10 * MINUTE)
    assert (reserving.is_running, cluster.evicted) == (True, [])


def test_a_small_job_is_spared_if_the_other_victim_frees_enough(cluster_of):
    cluster = cluster_of("sharing", h100=3)
    cluster.set_weight("b", 3)
    cluster.submit("large", "a", size=2, gpus=8)
    cluster.submit("own", "b", gpus=4)
    cluster.run(MINUTE)
    cluster.submit("small", "a", gpus=4)
    cluster.run(10 * MINUTE)

    owner = cluster.submit("owner", "b", size=2, gpus=4)

    require(cluster.starts(owner, 5 * MINUTE), "the owner starts")
    assert {job.name for job in cluster.evicted} == {"large"}


@pytest.mark.parametrize("priority", ["normal", "low"])
def test_the_nodes_that_reclaim_frees_go_to_the_preemptor(cluster_of, priority):
    cluster = cluster_of(TRUSTING, h100=4, period_s=30)
    cluster.add_team("c")
    cluster.set_weight("b", 2)
    cluster.submit("other", "c", size=2, gpus=8, estimate_s=5 * HOUR, is_protected=True)
    victim = cluster.submit("victim", "a", size=2, gpus=8, estimate_s=DAY)
    cluster.run(10)
    cluster.submit("next", "a", gpus=4)
    cluster.run(4 * HOUR)

    owner = cluster.submit("owner", "b", size=2, gpus=8, priority=priority)

    assert cluster.starts(owner, 5 * MINUTE), cluster.why(owner)
    assert cluster.evicted == [victim]


def test_a_gang_for_which_nodes_were_reserved_is_not_reclaimed_as_it_starts(cluster_of):
    cluster = cluster_of("sharing", h100=3, period_s=MINUTE)
    cluster.add_team("c", weight=3)
    cluster.set_weight("b", 2)
    cluster.submit("other", "c", size=2, gpus=8, work_s=HOUR)
    cluster.run(MINUTE)
    first = cluster.submit("first", "a", size=2, gpus=8)
    cluster.run(15 * MINUTE)

    cluster.submit("second", "b", size=2, gpus=8)
    cluster.run(2 * HOUR, until=lambda: cluster.evicted)

    assert first not in cluster.evicted


def test_a_protected_job_within_its_share_starts_on_idle_tainted_nodes(cluster_of):
    cluster = cluster_of("sharing", h100=2)
    for team in "cd":
        cluster.add_team(team, limits_protections=True)

    job = cluster.submit("protected", "c", gpus=8, is_protected=True)

    assert cluster.starts(job, MINUTE), cluster.why(job)


@pytest.mark.parametrize("estimate_s", [0, DAY])
def test_an_owner_is_told_if_the_time_of_its_reservation_is_a_guess(cluster_of, estimate_s):
    cluster = cluster_of("sharing", h100=2)
    cluster.submit("borrower", "a", size=2, gpus=8, min_runtime_s=HOUR, estimate_s=estimate_s)
    cluster.run(MINUTE)
    owner = cluster.submit("owner", "b", gpus=8)
    cluster.run(30 * MINUTE)

    assert cluster.explain(owner).reservation.is_guessed == (not estimate_s)


@pytest.mark.parametrize("gangs", [1, 2])
def test_a_gang_of_exactly_its_share_reclaims_beside_a_team_on_another_type(cluster_of, gangs):
    cluster = cluster_of("impatient", h100=6, a100=1)
    cluster.add_team("third")
    cluster.submit("other", "third", gpus=8, model="a100")
    cluster.submit("borrower", "a", size=4, gpus=8, model="h100")
    cluster.run(MINUTE)

    owners = [cluster.submit(f"owner-{number}", "b", size=3, gpus=8, model="h100") for number in range(gangs)]

    assert cluster.starts(owners[0], 2 * MINUTE), cluster.why(owners[0])
    cluster.run(HOUR)
    assert [job.name for job in cluster.evicted] == ["borrower"]


def test_an_evicted_gang_is_told_so_until_it_has_pods_again(cluster_of):
    cluster = cluster_of("impatient", h100=2)
    borrower = cluster.submit("borrower", "a", size=2, gpus=8)
    cluster.run(MINUTE)

    assert cluster.starts(cluster.submit("owner", "b", gpus=8), MINUTE)
    assert "it was evicted for a job of queue b" in cluster.why(borrower)
