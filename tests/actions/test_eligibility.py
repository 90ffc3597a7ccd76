"""Actions agree on which jobs may be placed."""

import pytest

from tests.plugins.asking import world_with


@pytest.mark.parametrize("asks", [{"cpu": 1}, {}], ids=["allocate", "backfill"])
@pytest.mark.parametrize(("mode", "bound"), [("hard", 0), ("soft", 2)])
def test_a_gang_with_a_hard_network_topology_waits(asks, mode, bound):
    world = world_with("gang", actions="allocate, backfill")
    world.nodes(2, cpu=4)
    gang = world.gang("near", pods=2, **asks)
    gang.group["spec"]["networkTopology"] = {"mode": mode, "highestTierAllowed": 1}

    world.session(2)

    assert world.bound("near") == bound
    assert bound or "hard network topology is not supported" in world.why("near")
