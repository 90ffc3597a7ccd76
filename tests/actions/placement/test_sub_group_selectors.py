"""Which pods a subgroup policy takes."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.racks import LEVELS, WHOLE_NODE, busy, gang, mode, racks
from vcsched.conf.loader import BUILT_IN
from vcsched.simulator.world import role

WORKERS = {
    "name": "workers",
    "subGroupSize": 2,
    "minSubGroups": 1,
    "labelSelector": {"matchLabels": {"role": "worker"}},
}


@pytest.mark.parametrize("profile", ["default", "reference"])
@pytest.mark.parametrize(("cpus", "bound"), [(4, 2), (1, 0)])
@pytest.mark.parametrize("more", [{"matchLabelKeys": ["role"]}, {}, {"labelSelector": None}])
def test_the_selected_pods_form_a_subgroup_and_start_together(more, cpus, bound, profile):
    world = SessionWorld(f"{BUILT_IN}\ncompatibility: {{profile: {profile}}}")
    world.node("n", cpu=cpus)
    world.gang("train", pods=2, cpu=1, min_member=1, labels={"role": "worker"})
    world.get("PodGroup", "train", "default")["spec"]["subGroupPolicy"] = [WORKERS | more]

    world.session(3)

    assert world.bound("train") == bound


def test_the_topology_of_a_policy_without_keys_holds_for_the_selected_pods_only():
    world = racks(more=LEVELS)
    busy(world, "A0", "A1", "A2", "B0", "B1", "B2", "B3", "C0", "C1")
    train = gang(world, "train", 0, roles={"a": 1, "worker": role(2, labels={"role": "worker"})}, **WHOLE_NODE)
    train.group["spec"]["subGroupPolicy"] = [WORKERS | {"networkTopology": mode(1)}]

    world.session(3)

    assert world.binds()["default/train-a-0"] == "A3"
    assert world.bound("train") == 3
