"""The three layouts of queues in which every limit is tested."""

import pytest

from tests.support.mixed_gpus import TREE, Mixed

OWN, PARENT, FLAT = "own", "parent", "parent-without-hierarchy"
IN_ALL_LAYOUTS = pytest.mark.parametrize("layout", [OWN, PARENT, FLAT])


def limited(layout, capability, *, plugin="capacity", spec=None, **cluster):
    """Return a cluster whose queue `a`, below `p`, has a `spec`. The capability is on `a` in the layout `OWN`, and
    otherwise on `p`. In `FLAT` it must have no effect, because `plugin` runs without a hierarchy."""
    world = Mixed(plugin if layout == FLAT else TREE, **cluster)
    world.queue("p", capability=None if layout == OWN else capability)
    world.queue("a", parent="p", capability=capability if layout == OWN else None, **(spec or {}))
    return world
