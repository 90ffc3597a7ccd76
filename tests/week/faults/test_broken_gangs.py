"""A gang that loses a node runs again, or stands in nobody's way."""

import pytest

from tests.week.clock import HOUR, MINUTE
from tests.week.faults.marks import known_fault, require


@known_fault("each gang reserves the other's node")
def test_one_of_two_gangs_that_each_lose_a_node_runs_again(cluster_of):
    cluster = cluster_of("sharing", h100=4)
    gangs = [cluster.submit(f"train-{team}", team, size=2, gpus=8) for team in "ab"]
    cluster.run(MINUTE)
    require(all(gang.is_running for gang in gangs), "both gangs run")

    for gang in gangs:
        cluster.nodes.drain(gang.pods[0].node)

    assert cluster.run(2 * HOUR, until=lambda: any(gang.is_running for gang in gangs))


@known_fault("a gang that was once whole never releases its other nodes")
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
