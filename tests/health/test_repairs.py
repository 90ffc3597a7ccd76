"""Gangs prefer nodes that have had no outage for a week."""

import pytest

from tests.health.worlds import DAY, HOUR, WHOLE, Cluster
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of


def repaired(nodes: int = 4, **arguments) -> Cluster:
    world = Cluster(nodes, **arguments)
    world.condition("n-0", "Ready", "True", ago_s=HOUR)
    return world


@pytest.mark.parametrize("restarts", [False, True])
def test_a_gang_avoids_a_repaired_node_and_a_single_pod_takes_it(restarts):
    world = repaired()
    if restarts:
        world.restart()

    assert world.start("gang", pods=2, **WHOLE) == {"n-1", "n-2"}
    assert world.start("single", **WHOLE) == {"n-0"}


def test_a_gang_that_needs_a_repaired_node_takes_the_one_that_has_been_up_longer():
    world = repaired()
    world.condition("n-1", "Ready", "True", ago_s=3 * DAY)

    assert world.start("gang", pods=3, **WHOLE) == {"n-1", "n-2", "n-3"}


def test_a_gang_takes_the_rack_without_a_repaired_node():
    assert repaired().start("gang", pods=2, annotations={keys.TOPOLOGY_REQUIRED: "rack"}, **WHOLE) == {"n-1", "n-3"}


def test_a_repair_is_forgotten_after_a_week():
    world = repaired()
    world.session()
    world.after(7 * DAY)

    assert "n-0" in world.start("gang", pods=2, **WHOLE)
    assert not world.cache.cluster_state.health.is_active


def test_the_weight_0_turns_it_off():
    assert "n-0" in repaired(nodeorder={"recentfailure.weight": 0}).start("gang", pods=2, **WHOLE)


def test_a_new_node_has_not_failed():
    world = Cluster(4)
    world.get("Node", "n-0")["metadata"]["creationTimestamp"] = stamp_of(world.now - 300)
    world.condition("n-0", "Ready", "True")

    assert "n-0" in world.start("gang", pods=2, **WHOLE)


def test_nodes_that_were_rebooted_together_have_not_failed():
    world = repaired(8)
    for number in range(1, 6):
        world.condition(f"n-{number}", "Ready", "True", ago_s=DAY + 60 * number)

    assert world.start("gang", pods=2, **WHOLE) == {"n-1", "n-2"}


def test_a_node_that_returned_from_its_maintenance_has_not_failed():
    world = repaired()
    world.maintain("n-0", in_s=-2 * HOUR, for_s=1.5 * HOUR)

    assert "n-0" in world.start("gang", pods=2, **WHOLE)
