"""How the amounts of a Queue are read."""

import pytest


@pytest.mark.limit
def test_a_capability_of_no_cpus_and_no_memory_is_no_limit(world):
    world.node("n", cpu=4)
    world.queue("q", capability={"cpu": 0, "memory": 0})
    world.gang("g", pods=2, cpu=1, queue="q")

    world.session()

    assert len(world.binds()) == 2
