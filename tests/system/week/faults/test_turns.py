"""A gang that must borrow gets its turn beside a busy owner, who loses only a bounded time."""

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.cluster.scheduler import TRUSTING
from vcsched.kube.keys import MIN_RUNTIME

pytestmark = pytest.mark.slow


@pytest.fixture
def cluster(cluster_of):
    return cluster_of("sharing", h100=4, period_s=30 * MINUTE)


def keep_busy(cluster, every_s, lanes=2):
    """Let team `a` submit jobs of one node, of which `lanes` overlap."""

    def submit(number):
        if sum(job.is_waiting and job.team == "a" for job in cluster.jobs.values()) < lanes:
            cluster.submit(f"own-{number}", "a", gpus=8, work_s=lanes * every_s - MINUTE)
        cluster.clock.after(every_s, submit, number + 1)

    submit(0)
    cluster.run(MINUTE)


@pytest.mark.parametrize("restarts", [False, True])
def test_the_gang_starts_after_a_day_and_gives_the_share_back_an_hour_later(cluster, restarts):
    keep_busy(cluster, 50 * MINUTE)
    gang = cluster.submit("gang", "b", size=4, gpus=8)
    if restarts:
        cluster.clock.after(DAY + 30 * MINUTE, cluster.restart_scheduler)

    assert not cluster.starts(gang, DAY)
    assert cluster.starts(gang, 2 * HOUR), cluster.why(gang)
    assert not cluster.run(59 * MINUTE, lambda: cluster.evicted)
    assert cluster.run(35 * MINUTE, lambda: cluster.evicted == [gang])
    if restarts:
        cluster.restart_scheduler()
    assert not cluster.starts(gang, 12 * HOUR)


def test_a_gang_with_a_minimum_run_time_gets_all_of_it_in_its_turn(cluster_of):
    cluster = cluster_of(TRUSTING, h100=4, period_s=30 * MINUTE)
    keep_busy(cluster, 50 * MINUTE)
    gang = cluster.submit("gang", "b", size=4, gpus=8, min_runtime_s=2 * HOUR)

    assert cluster.starts(gang, DAY + 2 * HOUR), cluster.why(gang)
    assert not cluster.run(119 * MINUTE, lambda: cluster.evicted)


def test_the_owner_has_no_patience_with_a_gang_that_has_overtaken_it(cluster):
    for team in "ab":
        cluster.submit(f"first-{team}", team, size=2, gpus=8, work_s=DAY + 2 * HOUR, estimate_s=DAY + 2 * HOUR)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "b", size=4, gpus=8)
    cluster.run(DAY + HOUR)
    owner = cluster.submit("owner", "a", gpus=4)

    assert cluster.starts(gang, HOUR + MINUTE), cluster.why(gang)
    assert cluster.starts(owner, 2 * HOUR), cluster.why(owner)


def test_an_owner_is_told_of_the_turn_that_it_waits_for(cluster):
    cluster.submit("first", "a", gpus=8, work_s=DAY + 2 * HOUR, estimate_s=DAY + 2 * HOUR)
    cluster.run(MINUTE)
    cluster.submit("gang", "b", size=4, gpus=8)
    cluster.run(DAY + HOUR)
    owner = cluster.submit("owner", "a", gpus=4)

    assert not cluster.starts(owner, MINUTE)
    assert "a turn beyond its share" in cluster.why(owner)
    assert "a turn beyond its share" in cluster.pod_reason(owner)


def test_a_starving_gang_does_not_shield_what_its_team_has_borrowed(cluster):
    cluster.submit("other", "a", cpu=10_000)  # so that two queues have jobs
    for number in range(4):
        cluster.submit(f"borrower-{number}", "b", gpus=8, estimate_s=DAY + 3 * HOUR)
    cluster.run(MINUTE)
    cluster.submit("gang", "b", size=4, gpus=8)
    cluster.run(DAY + HOUR)

    assert cluster.starts(cluster.submit("owner", "a", gpus=8), 2 * MINUTE)


def test_the_turn_of_an_array_protects_only_one_task(cluster_of):
    cluster = cluster_of("impatient", h100=2, period_s=30 * MINUTE)
    cluster.submit("other", "a", cpu=10_000)
    cluster.submit("first", "b", size=2, gpus=8, work_s=DAY + 2 * HOUR, estimate_s=DAY + 2 * HOUR)
    cluster.run(MINUTE)
    tasks = cluster.submit_array("sweep", "b", [DAY] * 4, gpus=4)
    assert cluster.starts(tasks[-1], DAY + 3 * HOUR)

    assert sum(MIN_RUNTIME in task.pods[0].obj["metadata"]["annotations"] for task in tasks) == 1
    assert cluster.starts(cluster.submit("owner", "a", gpus=8), 2 * MINUTE)


def test_a_later_turn_outlasts_a_long_drain(cluster):
    keep_busy(cluster, 7 * HOUR)
    gang = cluster.submit("gang", "b", size=4, gpus=8)

    assert cluster.starts(gang, 6 * DAY), cluster.why(gang)


def test_a_gang_starts_although_its_own_team_never_leaves_it_enough_of_the_share(cluster):
    cluster.submit("endless", "b", gpus=8)
    keep_busy(cluster, 50 * MINUTE, lanes=3)
    cluster.run(HOUR)
    gang = cluster.submit("gang", "b", size=2, gpus=8)

    assert cluster.starts(gang, DAY + 4 * HOUR), cluster.why(gang)
    assert not cluster.run(59 * MINUTE, lambda: gang in cluster.evicted)


def test_a_protection_limit_of_zero_allows_no_turn(cluster):
    cluster.set_protection_limit("b", "0s")
    keep_busy(cluster, 50 * MINUTE)

    assert not cluster.starts(cluster.submit("gang", "b", size=4, gpus=8), DAY + 4 * HOUR)


@pytest.mark.parametrize("reloads", [False, True])
def test_many_such_gangs_get_one_turn_between_them(cluster, reloads):
    if reloads:
        cluster.clock.after(DAY + 6 * HOUR, cluster.reload_configuration)
    keep_busy(cluster, 50 * MINUTE)
    gangs = [cluster.submit(f"gang-{n}", "b", size=4, gpus=8, work_s=50 * MINUTE) for n in range(5)]

    cluster.run(DAY + 12 * HOUR)

    assert sum(gang.starts for gang in gangs) == 1


@pytest.mark.parametrize(("estimate_s", "longest_s"), [(0, 9 * HOUR), (30 * DAY, HOUR)])
def test_a_team_cannot_block_the_owner_with_a_gang_that_waits_for_its_own_endless_job(cluster, estimate_s, longest_s):
    cluster.submit("endless", "b", gpus=8, estimate_s=estimate_s)
    cluster.run(MINUTE)
    cluster.submit("gang", "b", size=4, gpus=8, min_runtime_s=HOUR)

    for number in range(12):
        cluster.run(8 * HOUR + 10 * MINUTE)
        owner = cluster.submit(f"own-{number}", "a", gpus=8, work_s=HOUR)
        assert cluster.starts(owner, longest_s), cluster.why(owner)
