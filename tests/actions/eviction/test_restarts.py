"""While pods of a queue are made again the others deserve more; nobody is evicted for that."""

import numpy as np
import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.restarting_queue import cluster
from tests.support.actions.situations import SHIPPED
from vcsched.plugins.proportion.deserved import divide
from vcsched.plugins.proportion.restarts import without_gaps


def test_nobody_goes_for_a_job_that_may_not_start_when_restarted_pods_are_back() -> None:
    world = cluster()
    pods = ["steady-0", "steady-1"]
    for run in range(4):
        world.play(3)
        for pod in pods:
            world.vanish(pod)
        world.play()
        pods = [world.pod(f"again-{run}-{number}", gang="steady", cpu=1)["metadata"]["name"] for number in range(2)]

    world.play()
    assert world.victims() == []
    assert "steady uses 2 and others 2 of 4; this pod needs 3" in world.why("large")


def test_what_a_queue_has_given_up_for_good_is_worth_an_eviction() -> None:
    world = cluster()
    world.play()
    for number in range(2):
        world.vanish(f"steady-{number}")
    world.play(3)
    assert world.victims() == []

    world.now += 120.0
    world.play_until_quiet()

    assert world.victims() == ["low-1"]
    assert world.placed("large") == 1


@pytest.fixture(params=["reclaim, preempt", "preempt, reclaim", "gangreclaim, gangpreempt"])
def borrowing(request) -> LiveWorld:
    """Queue `a` runs two gangs of 3 nodes, far above its share if the other queues were busy."""
    world = LiveWorld(SHIPPED.replace("preempt, reclaim", request.param), leave_after=3, come_back=False)
    for name, value in (("low", 10), ("middle", 50), ("high", 100)):
        world.priority_class(name, value)
    world.nodes(9, cpu=1)
    world.queue("a", reclaimable=False)
    world.queue("b", weight=9)
    world.queue("c")
    world.gang("low", pods=3, cpu=1, queue="a", priority_class="low")
    world.gang("middle", pods=3, cpu=1, queue="a", priority_class="middle")
    world.gang("other", cpu=1, queue="c")
    world.play(2)
    return world


def cancel(world, gang, pods):
    for number in range(pods):
        world.vanish(f"{gang}-{number}")
    world.take("PodGroup", gang)


def assert_only_the_lowest_gang_goes(world, pods, priority_class="high"):
    world.gang("urgent", pods=pods, cpu=1, queue="a", priority_class=priority_class)
    world.play(world.leave_after + 4)

    assert sorted(world.victims()) == ["low-0", "low-1", "low-2"]
    assert world.placed("urgent") == pods


@pytest.mark.slow
@pytest.mark.parametrize("priority_class", ["middle", "high"])
@pytest.mark.parametrize("pods", [3, 5])
def test_a_pending_job_that_is_cancelled_does_not_affect_preemption_in_other_queues(borrowing, pods, priority_class):
    borrowing.gang("cancelled", pods=5, cpu=1, queue="b")
    borrowing.play(2)
    cancel(borrowing, "cancelled", 5)

    assert_only_the_lowest_gang_goes(borrowing, pods, priority_class)


@pytest.mark.slow
@pytest.mark.parametrize(("pods", "newcomers", "leave_after"), [(3, 0, 3), (4, 0, 3), (3, 2, 3), (3, 2, 100)])
def test_preemption_avoids_only_what_deleted_pods_have_left_idle(borrowing, pods, newcomers, leave_after):
    borrowing.leave_after = leave_after
    borrowing.gang("cancelled", pods=5, min_member=1, cpu=1, queue="b")
    borrowing.play(2)
    assert borrowing.placed("cancelled") == 2
    cancel(borrowing, "cancelled", 5)
    if pods == 4:
        borrowing.node("added", cpu=1)
    for number in range(newcomers):  # they take the idle nodes in the session that preempts
        borrowing.gang(f"new{number}", cpu=1, queue="a", priority_class="high")

    assert_only_the_lowest_gang_goes(borrowing, pods)


@pytest.mark.slow
def test_the_short_way_finds_what_dividing_anew_would() -> None:
    rng = np.random.default_rng(7)
    tolerance = np.full(3, 0.1)
    differ = 0
    for _ in range(300):
        total = np.array([rng.integers(4, 30), rng.integers(4, 30), 100.0])
        requested = rng.integers(0, 20, (3, 4)).astype(float)
        most = requested + rng.integers(0, 6, (3, 4)) * rng.integers(0, 2, 4)
        alive = np.ones(4, dtype=np.bool_)
        weight = rng.integers(1, 4, 4).astype(float)
        no_guarantees, no_groups = np.zeros((3, 4)), np.zeros(0)
        rest = (np.full((3, 4), np.inf), no_guarantees, no_groups, no_groups, no_guarantees)
        deserved, _ = divide(tolerance, total, alive, alive, weight, requested, *rest)
        then, _ = divide(tolerance, total, alive, alive, weight, most, *rest)

        found = without_gaps(tolerance, total, deserved, most, alive, alive, weight, requested, *rest)

        assert np.allclose(found, np.minimum(deserved, then))
        differ += found is not deserved
    assert 0 < differ < 300
