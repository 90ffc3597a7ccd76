"""Who waits for room is not tried before there is room for all pods that it lacks."""

import pytest

from tests.support.plugins.asking import world_with
from vcsched.search import openings

by_size = pytest.mark.parametrize(
    "one_by_one", [pytest.param(0, id="as arrays", marks=pytest.mark.inside), pytest.param(16, id="on floats")]
)


@by_size
def test_room_is_counted_as_pods_come_and_go(one_by_one: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(openings, "ONE_BY_ONE", one_by_one)
    world = world_with("gang", "predicates")
    world.nodes(3, cpu=4)
    world.gang("wide", pods=13, cpu=1)
    world.session()
    blocked = world.job("wide").blocked
    assert blocked is not None
    condition = blocked.conditions[0]
    assert (condition.measure(), condition.needed) == (12, 13)

    small = world.gang("small", pods=2, cpu=2)
    world.session()
    assert condition.measure() == 8

    for pod in small.pods:
        world.delete(pod)
    world.sync()
    assert condition.measure() == 12

    world.node("new", cpu=1)
    world.session()
    assert world.bound("wide") == 13


@by_size
def test_a_node_that_refuses_a_pod_is_no_room_for_it(one_by_one: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(openings, "ONE_BY_ONE", one_by_one)
    world = world_with("gang", "predicates")
    world.node("mine", cpu=1, labels={"kind": "a"})
    world.node("other", cpu=8, labels={"kind": "b"})
    world.gang("wide", pods=2, cpu=1, node_selector={"kind": "a"})
    world.session()
    blocked = world.job("wide").blocked
    assert blocked is not None

    world.gang("beside", cpu=1, node_selector={"kind": "b"})
    world.session()

    assert blocked.conditions[0].measure() == 1
