"""Which pods a subgroup policy takes."""

import pytest

from tests.system.week.faults.marks import faulty, setting_up

WORKERS = {
    "name": "workers",
    "subGroupSize": 2,
    "minSubGroups": 1,
    "labelSelector": {"matchLabels": {"role": "worker"}},
}


@pytest.mark.parametrize(
    "more", [{"matchLabelKeys": ["role"]}, faulty({}, reason="a policy without matchLabelKeys takes no pod")]
)
def test_the_selected_pods_form_a_subgroup_and_start(world, more):
    world.node("n", cpu=4)
    world.gang("train", pods=2, cpu=1, min_member=1, labels={"role": "worker"})
    world.get("PodGroup", "train", "default")["spec"]["subGroupPolicy"] = [WORKERS | more]

    with setting_up():
        world.session(3)

    assert world.bound("train") == 2
