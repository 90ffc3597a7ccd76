"""A vcjob's gang that goes whole is restarted by its controller: one pod leaves first, so that it can follow."""

import pytest

from tests.actions.restarting import RestartingWorld
from tests.support.actions.situations import SHIPPED
from vcsched.kube.link import Evict


def cluster(*, leave_after: int = 1) -> RestartingWorld:
    """A job of three pods fills the node, and a more important one comes."""
    world = RestartingWorld(SHIPPED, leave_after=leave_after)
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    world.nodes(1, cpu=3)
    world.vcjob("train", on="n-0", pods=3, cpu=1, priority_class="low")
    world.gang("urgent", cpu=1, priority_class="high", min_resources=None)
    return world


@pytest.mark.slow
@pytest.mark.parametrize("leave_after", [0, 1, 3])
def test_a_job_whose_gang_was_evicted_comes_back(leave_after: int) -> None:
    world = cluster(leave_after=leave_after)

    world.play(12)
    assert world.placed("urgent") == 1
    assert world.phases["train"] in ("Pending", "Running")

    world.finish("urgent-0")
    world.play(8)
    assert world.placed("train") == 3


def test_one_pod_leaves_first_and_the_others_two_seconds_later() -> None:
    world = cluster(leave_after=9)
    sent = []
    for _ in range(4):
        world.play()
        sent.append(len(world.of_type(Evict)))

    assert sent == [1, 1, 3, 3]
    assert len(world.evictions()) == 3


def test_whom_the_controller_has_ended_is_not_evicted_besides() -> None:
    world = cluster(leave_after=0)

    world.play(6)

    assert len(world.of_type(Evict)) == 1
    assert not world.cache.outbox.in_flight


def test_a_scheduler_that_ends_leaves_no_gang_in_pieces() -> None:
    world = cluster(leave_after=9)
    world.play()

    world.cache.finish()

    assert len([message for message in world.cache.link.take() if isinstance(message, Evict)]) == 2
