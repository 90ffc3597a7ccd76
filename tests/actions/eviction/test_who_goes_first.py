"""Of the pods that could go, the least important go first, then the youngest, also where plugins count."""

import itertools

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, LOOSE, ONE_TIER, SHIPPED, TOPOLOGY_AWARE


def two_queues(conf: str, *, cpu: int, owed: int) -> LiveWorld:
    """One full node; of its cpu `ours` deserves `owed` and holds nothing."""
    world = LiveWorld(conf)
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    world.nodes(1, cpu=cpu)
    world.queue("theirs", weight=cpu - owed, deserved={"cpu": cpu - owed})
    world.queue("ours", weight=owed, deserved={"cpu": owed})
    return world


@pytest.mark.parametrize("conf", [SHIPPED, ONE_TIER, CAPACITY], ids=["proportion", "one tier", "capacity"])
def test_an_elastic_job_loses_executors_and_keeps_its_driver(conf: str) -> None:
    world = two_queues(conf, cpu=5, owed=4)
    world.running("spark", on="n-0", cpu=1, queue="theirs")
    for number in range(4):
        world.pod(f"executor-{number}", node="n-0", gang="spark", cpu=1)
    world.gang("ours", cpu=4, queue="ours", min_resources=None)

    world.play_until_quiet()

    assert sorted(world.victims()) == [f"executor-{number}" for number in range(4)]
    assert world.placed("ours") == 1


@pytest.mark.parametrize("conf", [SHIPPED, CAPACITY], ids=["proportion", "capacity"])
@pytest.mark.parametrize("order", sorted(set(itertools.permutations(["high", "high", "low", "low"]))), ids="-".join)
def test_a_queue_loses_its_least_important_pods_whatever_their_age(conf: str, order: tuple[str, ...]) -> None:
    world = two_queues(conf, cpu=4, owed=2)
    for number, importance in enumerate(order):
        world.running(f"{importance}-{number}", on="n-0", cpu=1, queue="theirs", priority_class=importance)
    world.gang("ours", cpu=2, queue="ours", min_resources=None)

    world.play_until_quiet()

    assert {name.partition("-")[0] for name in world.victims()} == {"low"}
    assert len(world.victims()) == 2


@pytest.mark.parametrize("conf", [SHIPPED, LOOSE, CAPACITY, TOPOLOGY_AWARE], ids=["", "loose", "capacity", "aware"])
@pytest.mark.parametrize("order", [("middle", "low"), ("low", "middle")], ids="-".join)
def test_the_least_important_goes_whichever_node_is_better(conf: str, order: tuple[str, str]) -> None:
    """The middle one would come back and push out the low one."""
    world = LiveWorld(conf)
    for name, value in (("low", 10), ("middle", 50), ("high", 100)):
        world.priority_class(name, value)
    world.nodes(2, cpu=4)
    for node, name in enumerate(order):
        world.running(name, on=f"n-{node}", cpu=3 if name == "middle" else 2, priority_class=name)
        world.running(f"rest-{node}", on=f"n-{node}", cpu=1 if name == "middle" else 2, priority_class="high")
    world.gang("urgent", cpu=2, priority_class="high", min_resources=None)

    world.play_until_quiet()

    assert world.victims() == ["low-0"]
    assert world.placed("urgent") == 1
