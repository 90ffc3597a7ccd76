"""Who comes before a waiting job is told in the order in which the next session takes them."""

from functools import partial

import pytest

from tests.support.harness import SessionWorld
from vcsched.answers.trials.ahead import ahead
from vcsched.answers.trials.branch import Branch
from vcsched.client.explain import words

pytestmark = pytest.mark.slow


def told(world: SessionWorld, key: str) -> list[str]:
    return words.ahead(Branch(partial(ahead, world.cache, world.scheduler, {"key": f"default/{key}"})).answer(60.0))


def test_a_gang_hears_who_is_ahead_and_who_has_passed_it(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.gang("first", pods=3, cpu=2, priority=5)
    world.gang("large", pods=5, cpu=1)
    world.gang("small", pods=2, cpu=1)
    world.session()

    assert world.bound("small") == 2
    assert told(world, "large") == [
        "ahead  1 in this queue, first first",
        "       passed by small: younger, but running",
    ]
    assert told(world, "first")[0] == "ahead  nothing in this queue"
    assert told(world, "small") == []


def test_queues_with_a_smaller_share_have_their_turn_first(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    for queue in ("rich", "poor", "idle"):
        world.queue(queue)
    world.queue("closed", state="Closed")
    world.gang("runs", pods=3, cpu=1, queue="rich")
    world.session()
    world.confirm()
    for number in range(2):
        world.gang(f"p{number}", pods=2, cpu=1, queue="poor", min_resources=None)
    world.gang("r", pods=2, cpu=1, queue="rich", min_resources=None)
    world.gang("c", cpu=1, queue="closed")
    world.session()

    assert told(world, "r") == ["ahead  nothing in this queue", "       queues whose turn comes first: poor (2)"]
    assert told(world, "p1") == ["ahead  1 in this queue, first p0"]


def test_the_plugins_that_are_configured_say_who_is_ahead() -> None:
    """Under drf alone who holds something comes later; the gang plugin would first complete it."""
    world = SessionWorld("{actions: allocate, tiers: [{plugins: [{name: drf}, {name: predicates}]}]}")
    world.nodes(1, cpu=1)
    world.gang("holds", pods=3, cpu=1, on=["n-0"])
    world.gang("other", pods=3, cpu=1)
    world.session()

    assert told(world, "holds") == ["ahead  1 in this queue, first other"]
    assert told(world, "other") == ["ahead  nothing in this queue"]
