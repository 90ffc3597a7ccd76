"""While pods of a queue are made again the others deserve more; nobody is evicted for that."""

from __future__ import annotations

import numpy as np

from tests.actions.playing import LiveWorld
from tests.actions.situations import SHIPPED
from vcsched.plugins.proportion.deserved import divide
from vcsched.plugins.proportion.restarts import without_gaps


def cluster() -> LiveWorld:
    """Two queues share a node; in `busy` a job waits that needs more than its half."""
    world = LiveWorld(SHIPPED)
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    world.nodes(1, cpu=4)
    world.queue("steady")
    world.queue("busy")
    world.running("steady", on="n-0", pods=2, cpu=1, queue="steady")
    world.running("low", on="n-0", pods=2, cpu=1, queue="busy", priority_class="low")
    world.gang("large", cpu=3, queue="busy", priority_class="high", min_resources=None)
    return world


def test_nobody_goes_for_a_job_that_may_not_start_when_restarted_pods_are_back() -> None:
    world = cluster()
    pods = ["steady-0", "steady-1"]
    for run in range(4):
        world.play(3)
        for pod in pods:
            world.vanish(pod)
        world.play()
        pods = [world.pod(f"again-{run}-{number}", gang="steady", cpu=1)["metadata"]["name"] for number in range(2)]

    assert world.victims() == []
    assert "steady uses 2 of 4; this pod needs 3" in world.why("large")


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
