"""When nodes go out of service, the guarantees of all queues shrink in proportion."""

import pytest

from tests.support.mixed_gpus import GPU, TREE, Mixed


@pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE])
@pytest.mark.parametrize("parent", [None, "p"])
def test_equal_guarantees_get_equal_parts_of_a_shrunken_cluster(plugin, parent):
    world = Mixed(plugin, evicts="", h100=2)
    for number in (2, 3):
        world.add_node("h100", number, unschedulable=True)
    world.queue("p", guarantee={GPU: 32} if plugin == TREE and parent else None)
    world.teams(parent=parent, guarantee={GPU: 16}, deserved={GPU: 16})

    for name in "ab":
        world.submit(name, jobs=4, gpus=4)

    assert [world.pods_by_type(name).total() for name in "ab"] == [2, 2]
