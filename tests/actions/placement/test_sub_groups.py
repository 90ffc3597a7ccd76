"""Gangs made of sub-groups: how many of them there must be."""

from tests.support.harness import SessionWorld


def test_a_group_whose_last_pod_is_gone_does_not_count(world: SessionWorld) -> None:
    world.nodes(1, cpu=8)
    pair = world.gang("pair", pods=2, cpu=1, min_member=0, min_resources=None)
    pair.group["spec"]["subGroupPolicy"] = [
        {"name": "part", "matchLabelKeys": ["part"], "subGroupSize": 1, "minSubGroups": 2}
    ]
    for number, pod in enumerate(pair.pods):
        pod["metadata"]["labels"]["part"] = str(number)
    world.sync()
    world.delete(pair.pods[1])

    world.session()

    assert world.bound("pair") == 0
    assert "finds 1 sub-group, and minSubGroups is 2" in world.why("pair")


def test_a_topology_that_is_taken_off_a_group_is_gone_from_its_sub_group(world: SessionWorld) -> None:
    gang = world.gang("gang", cpu=1)
    gang.group["spec"]["networkTopology"] = {"mode": "soft", "highestTierAllowed": 1}
    world.sync()
    del gang.group["spec"]["networkTopology"]
    world.upsert([gang.group])

    world.session()

    assert [sub.topology for sub in world.cache.cluster_state.jobs["default/gang"].subjobs.values()] == [None]
