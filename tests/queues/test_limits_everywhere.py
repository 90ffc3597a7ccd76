"""Every part of the scheduler sees the same limits, wherever in the tree of queues they are."""

import pytest

from tests.queues.layouts import FLAT, IN_ALL_LAYOUTS, limited
from tests.scheduling.mixed import GPU


@IN_ALL_LAYOUTS
@pytest.mark.parametrize("capability", [{GPU: 4}, {"pods": 1}], ids=["gpus", "pods"])
def test_a_gang_counts_as_demand_only_if_the_limits_could_hold_it(layout, capability):
    world = limited(layout, capability, h100=2)
    world.add_job("a-gang", pods=2)

    ssn = world.open()

    assert ssn.usable.requested()[ssn.space.index[GPU]].sum() == (16_000 if layout == FLAT else 0)
