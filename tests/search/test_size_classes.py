"""Jobs of many sizes share retry conditions, and start exactly as they would without."""

import random

import pytest

from tests.support.harness import SessionWorld
from vcsched.framework import blocked_jobs


def play(seed):
    """Return the binds of a backlog of single pods, each of its own size, and the most lines that they waited in."""
    rng, world = random.Random(seed), SessionWorld()
    world.nodes(3, cpu=8, memory="32Gi")
    world.queue("other")
    pods, lines = {}, 0
    for number in range(150):
        size = {"cpu": f"{rng.randint(2000, 4000)}m", "memory": f"{rng.randint(5000, 12_000)}Mi"}
        (pod,) = world.gang(f"j{number}", min_resources=None, queue=rng.choice(["default", "other"]), **size).pods
        pods[f"default/{pod['metadata']['name']}"] = pod
    for step in range(40):
        if step == 20:
            world.node("new", cpu=5, memory="32Gi")
        world.session()
        lines = max(lines, len(world.scheduler.blocked_jobs.lines()))
        world.delete(pods.pop(rng.choice(sorted(pods.keys() & world.binds()))))
    return list(world.binds().items()), lines


@pytest.mark.slow
@pytest.mark.inside
@pytest.mark.parametrize("seed", range(3))
def test_size_classes_change_no_bind(seed, monkeypatch):
    binds, lines = play(seed)
    monkeypatch.setattr(blocked_jobs, "MANY_CONDITIONS", 1000)
    expected, without = play(seed)

    assert binds == expected
    assert len(binds) > 40
    assert lines < without / 2
