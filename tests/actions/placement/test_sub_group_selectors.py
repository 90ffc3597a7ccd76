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


@pytest.mark.parametrize(
    ("changes", "bound", "facts"),
    [
        ({"subGroupSize": 3, "minSubGroups": None}, 0, ["sub-group workers", "2", "3"]),
        ({"subGroupSize": 3}, 0, ["sub-group workers", "2", "3"]),
        ({"subGroupSize": 3, "matchLabelKeys": ["role"]}, 0, ["sub-group workers-worker", "2", "3"]),
        ({"minSubGroups": 2}, 0, ["workers", "1 sub-group", "is 2"]),
        ({"labelSelector": {"matchLabels": {"role": "wroker"}}}, 0, ["workers", "0 sub-groups", "labelSelector"]),
    ],
)
def test_a_job_whose_subgroups_lack_pods_says_so(changes, bound, facts):
    world = SessionWorld()
    world.node("n", cpu=8)
    world.gang("train", pods=2, cpu=1, min_member=1, labels={"role": "worker"})
    world.get("PodGroup", "train", "default")["spec"]["subGroupPolicy"] = [WORKERS | changes]

    world.session(3)

    assert (world.bound("train"), [each for each in facts if each not in world.why("train")]) == (bound, [])


def test_a_small_subgroup_that_the_minimum_does_not_need_is_not_blamed_for_a_full_cluster():
    world = SessionWorld()
    world.node("n", cpu=1)
    roles = {"a": role(2, labels={"role": "worker", "part": "0"}), "b": role(1, labels={"role": "worker", "part": "1"})}
    world.gang("train", roles=roles, cpu=1, min_member=2)
    world.get("PodGroup", "train", "default")["spec"]["subGroupPolicy"] = [WORKERS | {"matchLabelKeys": ["part"]}]

    world.session(3)

    assert ("sub-group workers-1" in world.why("train"), bool(world.why("train"))) == (False, True)
