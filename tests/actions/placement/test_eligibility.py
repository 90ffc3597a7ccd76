"""Actions agree on which jobs may be placed."""

import pytest

from tests.support.harness import SessionWorld


@pytest.mark.parametrize("asks", [{"cpu": 1}, {}], ids=["allocate", "backfill"])
@pytest.mark.parametrize(("mode", "bound"), [("hard", 0), ("soft", 2)])
def test_a_gang_whose_topology_cannot_be_enforced_waits_on_demand(asks, mode, bound):
    conf = (
        'actions: "allocate, backfill"\ntiers: [{plugins: [{name: gang}]}]\ncompatibility: {unresolvedTopology: pend}'
    )
    world = SessionWorld(conf)
    world.nodes(2, cpu=4)
    gang = world.gang("near", pods=2, **asks)
    gang.group["spec"]["networkTopology"] = {"mode": mode, "highestTierAllowed": 1}

    world.session(2)

    assert world.bound("near") == bound
    assert bound or "needs the plugin network-topology-aware" in world.why("near")
