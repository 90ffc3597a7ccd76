"""A cluster that nobody holds leaves memory, whatever a plugin keeps: one process may see many of them."""

import gc
import pkgutil
from weakref import ref

import pytest

from tests.support.plugins.asking import world_with
from vcsched import plugins


@pytest.mark.slow
@pytest.mark.parametrize("plugin", [module.name for module in pkgutil.iter_modules(plugins.__path__)])
def test_nothing_of_a_cluster_outlives_it(plugin: str) -> None:
    world = world_with("nodegroup {strict: false}" if plugin == "nodegroup" else plugin.replace("_", "-"))
    world.node("n1", cpu=4)
    world.gang("job", cpu=1, phase="Inqueue")
    world.session()
    assert world.binds()

    cluster_state = ref(world.cache.cluster_state)
    del world
    gc.collect()
    assert cluster_state() is None
