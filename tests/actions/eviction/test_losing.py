"""Victims that are sorted go in the order in which a queue that compares them would give them."""

import random

import pytest

from tests.support.harness import SessionWorld
from vcsched.columns.live import LiveQueue
from vcsched.framework import orders
from vcsched.framework import victim_order as losing

TREE = """\
actions: "allocate, reclaim"
compatibility: {profile: reference}
tiers:
- plugins: [{name: priority}, {name: gang}]
- plugins: [{name: predicates}, {name: capacity, enableHierarchy: true}]
"""
FLAT = TREE.replace("capacity, enableHierarchy: true", "proportion")


@pytest.mark.parametrize("conf", [TREE, FLAT], ids=["tree", "proportion"])
@pytest.mark.parametrize("seed", range(12))
def test_sorted_victims_go_as_they_would_from_a_queue_that_compares(conf: str, seed: int) -> None:
    chance = random.Random(seed)
    world = SessionWorld(conf)
    world.priority_class("low", 1)
    world.priority_class("high", 9)
    world.nodes(1, cpu=100, pods=100)
    world.queue("root")
    for above in ("a", "b"):
        world.queue(above, parent="root", deserved={"cpu": chance.choice([0, 6, 6, 12])})
        for below in range(3):
            world.queue(f"{above}{below}", parent=above, deserved={"cpu": chance.choice([0, 2, 2, 4])})
    for number in range(20):
        world.running(
            f"job-{number}",
            on="n-0",
            pods=chance.choice([1, 1, 3]),
            cpu=chance.choice([1, 2]),
            queue=chance.choice(["a0", "a1", "b0", "b1", "b2"]),
            priority_class=chance.choice(["low", "high"]),
        )
    world.gang("ours", cpu=1, queue="a2")
    ssn = world.open()
    [preemptor] = ssn.jobs["default/ours"].tasks.values()
    victims = [task for task in ssn.nodes["n-0"].tasks.values() if chance.random() < 0.8]
    chance.shuffle(victims)

    def order(*, sorts: bool) -> list[str]:
        """Every second one that comes goes."""
        queue = LiveQueue(orders.victim_less(ssn, preemptor), victims)
        one_by_one = losing.in_live_order(ssn, preemptor, victims) if sorts else (queue.pop() for _ in victims)
        statement, names = ssn.statement(), []
        for number, task in enumerate(one_by_one):
            names.append(task.name)
            if number % 2 == 0:
                statement.evict(task, "test")
        statement.rollback()
        return names

    assert order(sorts=True) == order(sorts=False)
