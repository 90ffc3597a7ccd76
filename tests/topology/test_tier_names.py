"""A tier's name selects the HyperNodes that carry it, also in branches of different depth."""

from tests.support import racks
from tests.support.harness import SessionWorld

CONF = racks.CONF.format(actions="enqueue, allocate", more=racks.AWARE, first="", shares="proportion")


def mixed_cluster() -> SessionWorld:
    """Two old nodes are directly below a leaf switch. Four new ones are in two NVLink domains below another."""
    world = SessionWorld(CONF)
    world.nodes(2, prefix="old", cpu=8)
    world.nodes(4, prefix="new", cpu=8)
    world.hypernode("old-leaf", 1, nodes=["old-0", "old-1"], tier_name="leaf")
    for number in range(2):
        world.hypernode(f"domain-{number}", 1, nodes=[f"new-{2 * number}", f"new-{2 * number + 1}"], tier_name="domain")
    world.hypernode("new-leaf", 2, children=["domain-0", "domain-1"], tier_name="leaf")
    return world


def add_gang(world: SessionWorld, pods: int, **limit: object) -> None:
    world.gang("train", pods=pods, cpu=8).group["spec"]["networkTopology"] = {"mode": "hard", **limit}


def test_a_gang_fits_below_the_higher_of_two_tiers_with_its_name():
    world = mixed_cluster()
    add_gang(world, 4, highestTierName="leaf")

    world.session()

    assert sorted(world.binds().values()) == ["new-0", "new-1", "new-2", "new-3"]


def test_a_gang_waits_for_a_domain_of_its_name_although_another_of_that_tier_is_free():
    world = mixed_cluster()
    world.gang("busy", pods=2, cpu=8, on=["new-0", "new-2"])
    add_gang(world, 2, highestTierName="domain")

    world.session()

    assert world.bound("train") == 0
    assert "in one domain; the best, domain-0, has 1" in world.why("train")


def test_a_hard_topology_in_a_cluster_without_domains_is_reported():
    world = SessionWorld(CONF)
    world.nodes(2, cpu=8)
    add_gang(world, 2, highestTierAllowed=1)

    world.session()

    (event,) = world.events("TopologyIgnored")
    assert "a hard networkTopology needs HyperNodes" in event.message


def test_a_gang_that_waits_for_labelled_nodes_is_not_told_that_its_topology_is_ignored():
    plugins = "{name: gang}, {name: network-topology-aware, arguments: {levels: [example.com/rack]}}"
    world = SessionWorld(f"actions: enqueue, allocate\ntiers: [{{plugins: [{plugins}]}}]")
    world.nodes(2, cpu=8)
    add_gang(world, 2, highestTierAllowed=1)

    world.session()

    assert (world.why("train"), world.events("TopologyIgnored")) == ("needs one rack, and none has a node", [])
