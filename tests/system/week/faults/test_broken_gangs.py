"""A gang that loses a node runs again, or stands in nobody's way."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow


def test_one_of_two_gangs_that_each_lose_a_node_runs_again(cluster_of):
    cluster = cluster_of("sharing", h100=4)
    gangs = [cluster.submit(f"train-{team}", team, size=2, gpus=8) for team in "ab"]
    cluster.run(MINUTE)
    require(all(gang.is_running for gang in gangs), "both gangs run")

    for gang in gangs:
        cluster.nodes.drain(gang.pods[0].node)

    assert cluster.run(2 * HOUR, until=lambda: any(gang.is_running for gang in gangs))


def test_a_gang_moves_from_a_drained_rack_to_an_empty_one(cluster_of):
    cluster = cluster_of("shipped", h100=8)
    gang = cluster.submit("train", "a", size=4, gpus=8, one_rack=True)
    cluster.run(MINUTE)
    require(gang.is_running, "the gang runs")

    cluster.nodes.drain(gang.pods[0].node)

    assert cluster.starts(gang, 2 * HOUR), cluster.why(gang)


@pytest.mark.parametrize("failure_policy", [False, True])
def test_a_gang_on_a_dead_node_runs_again_or_releases_its_gpus_or_names_the_node(cluster_of, failure_policy):
    cluster = cluster_of("shipped", h100=6)
    gang = cluster.submit("train", "a", size=4, gpus=8, annotated=True, failure_policy=failure_policy)
    cluster.run(MINUTE)
    require(gang.is_running, "the gang runs")

    cluster.nodes.fail(node := gang.pods[0].node)

    assert cluster.starts(gang, 2 * HOUR) or not gang.placed or node in cluster.why(gang)


def running_gang(cluster, name="train", team="a", **options):
    gang = cluster.submit(name, team, **{"size": 4, "gpus": 8, **options})
    require(cluster.starts(gang, MINUTE), "the gang runs")
    cluster.run(MINUTE)
    return gang


@pytest.mark.parametrize("annotated", [False, True])
@pytest.mark.parametrize("failure_policy", [False, True])
def test_a_gang_that_opts_in_runs_on_a_spare_node_within_two_minutes(cluster_of, annotated, failure_policy):
    cluster = cluster_of("shipped", h100=5, period_s=10)
    gang = running_gang(cluster, force_delete=True, annotated=annotated, failure_policy=failure_policy)
    lost, *survivors = gang.pods

    cluster.nodes.fail(lost.node)

    assert cluster.starts(gang, 2 * MINUTE)
    assert set(survivors) < set(gang.placed)


def test_a_gang_that_is_stuck_on_a_dead_node_makes_way_and_runs_after_the_repair(cluster_of):
    cluster = cluster_of("shipped", h100=4, period_s=30)
    gang = running_gang(cluster)
    other = cluster.submit("other", "b", size=3, gpus=8, work_s=10 * MINUTE)

    cluster.nodes.fail(node := gang.pods[0].node)

    assert cluster.starts(other, 8 * MINUTE)
    assert f"node {node}, which is not ready" in cluster.why(gang)
    cluster.nodes.repair(node)
    assert cluster.starts(gang, 15 * MINUTE)
    assert gang.counted_failures == 0


def test_a_job_that_replaces_terminating_pods_is_not_released_just_before_it_does(cluster_of):
    cluster = cluster_of("shipped", h100=5, period_s=10)
    gang = running_gang(cluster, failure_policy=False)
    cluster.submit("other", "b", size=2, gpus=8)

    cluster.nodes.fail(gang.pods[0].node)

    assert cluster.starts(gang, 6 * MINUTE)
    assert not cluster.evicted


def test_survivors_stay_until_their_nodes_would_start_a_job(cluster_of):
    cluster = cluster_of("sharing", h100=4, a100=1, period_s=MINUTE)
    gang = running_gang(cluster, model="h100")
    cluster.set_capability("b", 4)
    cluster.submit("over-its-capability", "b", gpus=8)
    cluster.submit("too-large", "a", size=4, gpus=8, model="h100")
    cluster.submit("other-type", "a", size=2, gpus=8, model="a100")

    cluster.nodes.drain(gang.pods[0].node)
    cluster.run(20 * MINUTE)

    assert not cluster.evicted
    assert "its other pods are evicted if that lets it start elsewhere" in cluster.why(gang)
    assert cluster.starts(cluster.submit("fits", "b", gpus=4, model="h100"), 2 * MINUTE)


def test_a_job_that_evictions_would_fail_keeps_its_pods_and_is_told_the_remedy(cluster_of):
    cluster = cluster_of("shipped", h100=4, period_s=MINUTE)
    gang = running_gang(cluster, failure_policy=False)
    gang.counted_failures = 6 * gang.size - 2
    cluster.submit("other", "b", gpus=8)

    cluster.nodes.drain(gang.pods[0].node)
    cluster.run(20 * MINUTE)

    assert len(gang.placed) == 3
    assert "podFailurePolicy does not ignore DisruptionTarget" in cluster.why(gang)


@pytest.mark.parametrize("annotated", [False, True])
def test_the_rack_to_which_a_gang_moves_is_held_through_the_back_off_of_its_job(cluster_of, annotated):
    cluster = cluster_of("shipped", h100=8, period_s=30)
    gang = running_gang(cluster, one_rack=True, annotated=annotated)
    cluster.nodes.drain(gang.pods[0].node)
    require(cluster.run(7 * MINUTE, until=lambda: cluster.evicted), "the gang is released")

    small = [cluster.submit(f"small-{number}", "b", gpus=8) for number in range(7)]

    assert cluster.starts(gang, 3 * MINUTE), cluster.why(gang)
    assert sum(job.is_running for job in small) == 3


@pytest.mark.parametrize("annotated", [False, True])
def test_a_gang_whose_other_ranks_exit_after_a_drain_restarts_before_jobs_that_wait(cluster_of, annotated):
    cluster = cluster_of("shipped", h100=5, period_s=30)
    gang = running_gang(cluster, timeout_s=2, annotated=annotated)
    cluster.submit("other", "b", size=2, gpus=8)
    cluster.run(MINUTE)

    cluster.nodes.drain(gang.pods[0].node)

    assert cluster.starts(gang, 3 * MINUTE), cluster.why(gang)


@pytest.mark.parametrize("annotated", [False, True])
@pytest.mark.parametrize("stop", ["cancel", "suspend"])
def test_nothing_is_held_for_a_disrupted_gang_that_its_user_stops(cluster_of, annotated, stop):
    cluster = cluster_of("shipped", h100=5, period_s=10)
    gang = running_gang(cluster, timeout_s=2, annotated=annotated)
    other = cluster.submit("other", "b", size=2, gpus=8)
    cluster.nodes.drain(gang.pods[0].node)
    cluster.run(5)

    getattr(cluster, stop)(gang)

    assert cluster.starts(other, 25)


def test_a_released_gang_starts_before_the_jobs_that_came_after_it(cluster_of):
    cluster = cluster_of("shipped", h100=4, period_s=30)
    gang = running_gang(cluster)
    cluster.submit("younger", "a", size=4, gpus=8)
    short = cluster.submit("short", "a", gpus=8, work_s=10 * MINUTE)
    cluster.nodes.drain(node := gang.pods[0].node)
    assert cluster.starts(short, 7 * MINUTE)

    cluster.nodes.uncordon(node)
    cluster.restart_scheduler()

    assert cluster.starts(gang, 12 * MINUTE), cluster.why(gang)


def test_a_broken_gang_within_its_share_reclaims_a_node_without_patience(cluster_of):
    cluster = cluster_of("sharing", h100=6, cpu=1, period_s=HOUR)
    gang = running_gang(cluster, size=2)
    borrowers = [running_gang(cluster, f"b{number}", "b", size=1) for number in range(4)]
    cluster.submit("ends", "b", work_s=5 * HOUR)
    cluster.run(6 * HOUR)

    cluster.nodes.drain(gang.pods[0].node)

    assert cluster.starts(gang, 2 * MINUTE), cluster.why(gang)
    assert len(cluster.evicted) == 1
    assert cluster.evicted[0] in borrowers


def test_no_gang_is_released_for_another_whose_pod_is_stuck_on_a_dead_node(cluster_of):
    cluster = cluster_of("shipped", h100=4, period_s=30)
    drained, stuck = (running_gang(cluster, name, size=2) for name in ("drained", "stuck"))
    cluster.nodes.drain(drained.pods[0].node)
    cluster.run(MINUTE)

    cluster.nodes.fail(stuck.pods[0].node)

    assert cluster.starts(drained, 10 * MINUTE)
    assert cluster.evicted == [stuck]


@pytest.mark.parametrize("annotated", [False, True])
def test_a_released_gang_goes_before_a_younger_one_that_has_reserved_meanwhile(cluster_of, annotated):
    cluster = cluster_of("shipped", h100=3, period_s=MINUTE)
    gang = running_gang(cluster, size=2, annotated=annotated)
    running_gang(cluster, "third-node", "b", size=1, work_s=HOUR)
    younger = cluster.submit("younger", "a", size=2, gpus=8)
    cluster.run(11 * MINUTE)
    urgent = cluster.submit("urgent", "b", gpus=8, priority="high", work_s=HOUR)
    cluster.nodes.drain(gang.pods[0].node)
    assert cluster.starts(urgent, 7 * MINUTE)

    assert cluster.starts(gang, 2 * HOUR), cluster.why(gang)
    assert not younger.starts


@pytest.mark.parametrize("annotated", [False, True])
def test_released_nodes_go_to_the_job_that_can_start_and_not_to_a_reservation(cluster_of, annotated):
    cluster = cluster_of("shipped", h100=10, period_s=MINUTE)
    gang = running_gang(cluster, annotated=annotated, estimate_s=48 * HOUR)
    running_gang(cluster, "long", size=5, estimate_s=24 * HOUR)
    running_gang(cluster, "ends", size=1, work_s=HOUR, estimate_s=HOUR)
    cluster.submit("reserves", "a", size=5, gpus=8, annotated=annotated)
    cluster.run(MINUTE)
    small = cluster.submit("small", "a", size=2, gpus=8, work_s=30 * MINUTE, annotated=annotated)
    cluster.run(11 * MINUTE)

    cluster.nodes.drain(gang.pods[0].node)

    assert cluster.starts(small, 7 * MINUTE), cluster.why(small)
    assert cluster.starts(gang, HOUR), cluster.why(gang)


def test_a_broken_gang_is_not_advised_to_wait_for_the_end_of_another(cluster_of):
    cluster = cluster_of("shipped", h100=4)
    gangs = [running_gang(cluster, name, size=2) for name in ("first", "second")]
    for gang in gangs:
        cluster.nodes.drain(gang.pods[0].node)
    cluster.run(MINUTE)

    assert (advice := cluster.helps(gangs[0]))
    assert not [each for each in advice if "second" in each]
