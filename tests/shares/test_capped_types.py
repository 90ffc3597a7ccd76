"""What a capability keeps a queue from using is shared by the others, whether it names a type or not."""

import pytest

from tests.support.mixed_gpus import GPU, GUIDE, T4, Mixed


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize("limited", [GPU, T4])
@pytest.mark.parametrize(("types", "pods"), [("", 11), ("t4", 5)])
def test_a_backlog_above_a_capability_does_not_shrink_the_shares_of_others(limited, types, pods):
    world = Mixed("proportion", "reclaim,", GUIDE, h100=3, t4=3).teams("bc").teams("a", capability={limited: 4})

    world.submit("a", "t4", gpus=2, pods=8, min_member=1)
    world.submit("b", types, gpus=2, pods=22, min_member=1)
    world.submit("c", types, gpus=2, pods=14, min_member=1)

    assert [world.pods_by_type(team).total() for team in "abc"] == [2, pods, pods]


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize("is_labelled", [True, False])
def test_a_queue_at_the_capability_of_one_type_gets_its_share_of_the_other_gpus(is_labelled):
    world = Mixed("proportion", "reclaim,", GUIDE, t4=1, h100=3 * is_labelled).teams("b").teams("a", capability={T4: 0})
    for number in range(0 if is_labelled else 3):
        world.node(f"plain-{number}", cpu=64, resources={GPU: 8})
    world.submit("b", gpus=4, jobs=8)

    world.submit("a", gpus=4, jobs=8)

    assert world.pods_by_type("a").total() == 3  # half of the 24 GPUs that it may use
