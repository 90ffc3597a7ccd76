"""A gang under a ResourceQuota gets its turn, and is not admitted beyond the quota."""

from functools import partial

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.company.configurations import CONFIGURATIONS
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require
from vcsched.model.waiting import codes

pytestmark = pytest.mark.slow

PLAIN = CONFIGURATIONS["plain"]
QUOTA_FIRST = PLAIN.replace("  - name: resourcequota\n", "").replace(
    "- name: pdb", "- name: pdb\n  - name: resourcequota"
)


@pytest.mark.parametrize("limit", ["capability", "quota"])
def test_a_gang_that_needs_its_whole_limit_is_not_passed_by_later_small_jobs(company_of, limit):
    cluster = company_of(4)
    cluster.add_queue("a", gpus(h100=16), capability={"": 16} if limit == "capability" else None)
    if limit == "quota":
        cluster.add_quota("a", 16)
    submit_small = partial(
        cluster.submit_vcjob, team="a", gpus=1, priority="low", work_s=HOUR, estimate_s=HOUR + MINUTE
    )
    first = submit_small("small-0")
    cluster.clock.after(40 * MINUTE, submit_small, "small-1")
    require(cluster.starts(first, MINUTE), "a small job runs")

    large = cluster.submit("large", "a", size=2, gpus=8, priority="high", is_deferred=True)

    assert cluster.starts(large, 70 * MINUTE), cluster.why(large)


@pytest.mark.parametrize("conf", [PLAIN, QUOTA_FIRST], ids=["plain", "resourcequota in the first tier"])
def test_a_vcjob_beyond_its_quota_starts_or_waits_unadmitted_with_that_reason(company_of, conf):
    cluster = company_of(4, conf, a=32)
    cluster.add_quota("a", 16)
    small = cluster.submit("small", "a", size=3, gpus=3, priority="low")
    require(cluster.starts(small, MINUTE), "9 GPUs of the quota are used")

    gang = cluster.submit_vcjob("gang", "a", size=2, gpus=8, priority="high")

    if not cluster.starts(gang, HOUR):
        answer = cluster.explain(gang)
        assert (answer.phase, answer.why.stage) == ("Pending", codes.QUOTA), answer.why.sentence


def submit(cluster, kind, name, **options):
    """Submit a vcjob, or a Job that waits for its quota without pods."""
    if kind == "vcjob":
        return cluster.submit_vcjob(name, "a", **options)
    return cluster.submit(name, "a", is_deferred=True, **options)


@pytest.mark.parametrize("small_kind", ["vcjob", "Job"])
@pytest.mark.parametrize("large_kind", ["vcjob", "Job"])
def test_later_jobs_pass_the_first_in_line_only_with_a_higher_priority(company_of, large_kind, small_kind):
    cluster = company_of(4, a=32)
    cluster.add_quota("a", 16)
    require(cluster.starts(submit(cluster, small_kind, "first", gpus=1, work_s=HOUR), MINUTE), "a small job runs")
    large = submit(cluster, large_kind, "large", size=2, gpus=8)
    cluster.run(20 * MINUTE)
    cluster.restart_scheduler()

    later = submit(cluster, small_kind, "later", gpus=1, priority="low")
    urgent = submit(cluster, small_kind, "urgent", gpus=1, priority="high", work_s=10 * MINUTE)

    assert cluster.starts(urgent, MINUTE), cluster.why(urgent)
    assert not cluster.starts(later, 20 * MINUTE)
    assert (cluster.explain(later).why.stage, "large" in cluster.why(later)) == (codes.QUOTA, True)
    assert cluster.starts(large, 25 * MINUTE), cluster.why(large)


def line_behind_a_gang(company_of, kind, **deserved):
    """Return a cluster with a quota of 16 GPUs, a gang that needs them all and keeps its place, and a later small job.
    Two jobs run, which end in 20 and 40 minutes."""
    cluster = company_of(4, **(deserved or {"a": 32}))
    cluster.add_quota("a", 16)
    for minutes in 40, 60:
        cluster.submit_vcjob(f"first-{minutes}", "a", gpus=1, work_s=minutes * MINUTE)
    cluster.run(MINUTE)
    large = submit(cluster, kind, "large", size=2, gpus=8, priority="high")
    cluster.run(19 * MINUTE)
    return cluster, large, cluster.submit_vcjob("later", "a", gpus=1, work_s=DAY)


@pytest.mark.parametrize("kind", ["vcjob", "Job"])
def test_a_job_within_the_share_does_not_pass_a_borrowing_gang_at_a_restart(company_of, kind):
    cluster, large, later = line_behind_a_gang(company_of, kind, a=8, b=24)
    cluster.submit("other", "b", gpus=1, work_s=DAY)
    cluster.run(25 * MINUTE)

    cluster.restart_scheduler()

    assert cluster.starts(large, 25 * MINUTE), cluster.why(large)
    assert not later.starts


def test_an_admitted_job_keeps_its_quota_until_the_controllers_resume_it(company_of, monkeypatch):
    monkeypatch.setattr("vcsched.controllers.deferred._GATHER_S", MINUTE)
    cluster, large, later = line_behind_a_gang(company_of, "Job")
    cluster.run(35 * MINUTE)
    for number in range(60):  # each is a change, after which refused jobs are judged again
        cluster.clock.after(10.0 * number, partial(cluster.submit_vcjob, gpus=1), f"small-{number}", "a")

    assert cluster.starts(large, 15 * MINUTE), cluster.why(large)
    assert not later.starts


def test_a_place_is_kept_while_the_quota_still_counts_an_ended_pod(company_of, monkeypatch):
    cluster, large, later = line_behind_a_gang(company_of, "vcjob")
    write = cluster._quotas._write_status
    monkeypatch.setattr(cluster._quotas, "_write_status", partial(cluster.clock.after, 15.0, write))

    assert cluster.starts(large, 50 * MINUTE), cluster.why(large)
    assert not later.starts


def test_no_place_is_kept_for_a_gang_that_another_quota_rules_out(company_of):
    cluster, large, later = line_behind_a_gang(company_of, "vcjob")
    quota = manifests.quota("a", 8)
    quota["metadata"]["name"] = "smaller"
    hard = quota["spec"]["hard"]
    cluster._api.set_status(cluster._api.create(quota), hard=hard, used=dict.fromkeys(hard, "2"))

    assert cluster.starts(later, 2 * MINUTE), cluster.why(later)
    assert not large.starts


def test_nor_for_long_if_pods_that_vcsched_does_not_schedule_use_the_quota(company_of, monkeypatch):
    cluster, large, later = line_behind_a_gang(company_of, "vcjob")
    used = cluster._quotas._used
    monkeypatch.setattr(cluster._quotas, "_used", lambda team: used(team) + 1)
    cluster._quotas._write_status("a")
    cluster.period_s = 10.0

    assert cluster.starts(later, 5 * MINUTE), cluster.why(later)
    assert not large.starts


@pytest.mark.parametrize(("obstacle", "within_s"), [("size", MINUTE), ("server", MINUTE), ("endless job", DAY)])
def test_a_gang_that_may_never_fit_its_quota_holds_up_no_other_job_for_long(company_of, obstacle, within_s):
    cluster = company_of(4, a=32)
    cluster.add_quota("a", 15 if obstacle == "size" else 16)
    if obstacle == "server":
        cluster.add_server("server", "a", 1, gpus=1)
    elif obstacle == "endless job":
        cluster.submit("endless", "a", gpus=1, work_s=30 * DAY)
    cluster.run(MINUTE)
    cluster.submit_vcjob("large", "a", size=2, gpus=8, priority="high")
    cluster.run(HOUR)

    later = cluster.submit_vcjob("later", "a", gpus=1)

    assert cluster.starts(later, within_s), cluster.why(later)
