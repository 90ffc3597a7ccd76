"""The turns of queues in a tree: at each branching the child that holds least of what it deserves now."""

from functools import partial
from typing import TYPE_CHECKING, Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.plugins.capacity.worlds import world_of
from tests.support.generators.effort import examples
from vcsched.columns.live import LiveQueue
from vcsched.framework.orders import queue_less, queue_of_queues
from vcsched.model.queue import Queues, rows_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from tests.support.harness import SessionWorld
SHAPES = st.recursive(st.none(), lambda below: st.lists(below, min_size=1, max_size=3), max_leaves=8)
"""A queue without others below it is None."""


def test_two_departments_fill_an_empty_cluster_side_by_side() -> None:
    world = world_of(tree=True)
    world.node("n", cpu=12)
    world.queue("root")
    for department, teams in ("many", 5), ("few", 1):
        world.queue(department, parent="root", deserved={"cpu": 6})
        for team in range(teams):
            world.queue(f"{department}-{team}", parent=department, deserved={"cpu": 1})
            for job in range(12):
                world.gang(f"{department}-{team}-{job}", pods=1, cpu=1, queue=f"{department}-{team}")

    world.session()

    assert sum(world.bound(f"few-0-{job}") for job in range(12)) == 6


@pytest.mark.slow
@examples(60)
@given(SHAPES, st.data())
def test_each_turn_is_found_from_the_root_down(shape: list[Any] | None, data: st.DataObject) -> None:
    world = world_of(tree=True)
    world.node("n", cpu=100)
    priorities = st.integers(0, data.draw(st.integers(0, 1)))
    _grow(world, shape, "root", "", lambda: data.draw(priorities))
    for lost in ("lost-0", "lost-1"):
        world.queue(lost, parent="nowhere")
    left = {name: data.draw(st.integers(0, 3)) for name in ["lost-0", "lost-1", *_leaves(shape, "root")]}
    for more in range(data.draw(st.sampled_from([0, 65]))):  # more rows than a word has bits
        world.queue(f"more-{more}", parent="nowhere")
        left[f"more-{more}"] = 1
    for name, turns in left.items():
        for turn in range(turns):
            world.gang(f"{name}-{turn}", pods=1, cpu=turn, queue=name, phase="Inqueue")
    ssn = world.open()
    parts = [dict.fromkeys(q for q in ssn.queues.values() if left.get(q.name) and q.row % 2 == part) for part in (0, 1)]
    queues = queue_of_queues(ssn, Queues(list(parts), rows_of(parts[0]) | rows_of(parts[1])))

    while queues:
        queue = queues.pop()
        assert all(ssn.queue_order.compare(ssn.queues[name], queue) >= 0 for name, turns in left.items() if turns)
        left[queue.name] -= 1
        (task,) = ssn.jobs[f"default/{queue.name}-{left[queue.name]}"].pending.values()
        if ssn.allocatable(queue, task):
            ssn.statement().allocate(task, ssn.nodes["n"])
        if left[queue.name]:
            queues.push(queue)

    assert not any(left.values())


def _leaves(shape: list[Any] | None, name: str) -> list[str]:
    """The names of the queues that have none below them."""
    if shape is None:
        return [name]
    return [leaf for number, below in enumerate(shape) for leaf in _leaves(below, f"{name}-{number}")]


def _grow(world: SessionWorld, shape: list[Any] | None, name: str, parent: str, priority: Callable[[], int]) -> None:
    """A queue and those below it; each deserves the same."""
    world.queue(name, parent=parent, deserved={"cpu": 4}, priority=priority())
    for number, below in enumerate(shape or ()):
        _grow(world, below, f"{name}-{number}", name, priority)


@pytest.mark.slow
@examples(60)
@given(st.data())
def test_queues_that_are_sorted_take_the_turns_of_those_that_are_compared(data: st.DataObject) -> None:
    """While shares of queues above others stand; where two of these are equal, all are compared."""
    world = world_of(tree=True, compat="{profile: reference}")
    world.node("n", cpu=1000)
    amounts = st.integers(0, 6)
    world.queue("root")
    for above in ("a", "b", "c"):
        world.queue(above, parent="root", deserved={"cpu": 20 + data.draw(amounts)})
        for below in range(3):
            name, running = f"{above}-{below}", data.draw(amounts)
            world.queue(name, parent=above, deserved={"cpu": data.draw(amounts)}, priority=data.draw(amounts) // 6)
            if running:
                world.running(f"{name}-old", on="n", cpu=running, queue=name)
            for turn in range(3):
                world.gang(f"{name}-{turn}", pods=1, cpu=1 + turn, queue=name, phase="Inqueue")
    ssn = world.open()
    leaves = [queue for queue in ssn.queues.values() if "-" in queue.name]
    queues, compared = queue_of_queues(ssn, dict.fromkeys(leaves)), LiveQueue(partial(queue_less, ssn), leaves)
    left = dict.fromkeys(leaves, 3)

    while compared:
        queue = compared.pop()
        assert queues.pop() is queue
        left[queue] -= 1
        [task] = ssn.jobs[f"default/{queue.name}-{left[queue]}"].pending.values()
        ssn.statement().allocate(task, ssn.nodes["n"])
        if left[queue]:
            queues.push(queue)
            compared.push(queue)

    assert not queues
