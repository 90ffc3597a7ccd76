"""Law: reservations follow the configured order of jobs, so no job waits for a whole backlog that is behind it.

The backlog is old enough to reserve. A job of it that has a reservation already may still start first.
"""

import random
from datetime import UTC, datetime

import pytest

from tests.system.laws.configurations import cluster, configuration, seeds_of
from vcsched.kube.keys import USER

DAY = 86400


def add(world, name, ago_s, **options):
    gang = world.add_job(name, **options)
    for obj in (gang.group, *gang.pods):
        obj["metadata"]["creationTimestamp"] = datetime.fromtimestamp(world.now - ago_s, UTC).strftime("%FT%TZ")


def check(seed):
    """A newcomer goes before a heavy user, by fair share or by priority. The running jobs then end."""
    rng = random.Random(seed)
    is_by_priority = rng.random() < 0.3
    world = cluster(configuration(rng, plugins=["reservation", *["fairshare"] * (not is_by_priority)]), 2)
    world.queue("a", deserved={"nvidia.com/gpu": 16})
    pods, gpus = rng.choice([(1, 1), (1, 2), (1, 8), (2, 8), (2, 2)])
    backlog = [f"a{number}" for number in range(16 // (pods * gpus) + 12)]
    for name in backlog:
        add(world, name, 2 * DAY, pods=pods, gpus=gpus, annotations={USER: "heavy"})
    world.play(3)
    world.now += 3600
    size, wants = rng.choice([(1, 4), (1, 8), (2, 4), (2, 8)])
    world.priority_class("first", 100 * is_by_priority, preemption_policy="Never")
    add(world, "anew", 0, pods=size, gpus=wants, annotations={USER: "new"}, priority_class="first")
    for _ in range(4):  # to be due, to be admitted, to reserve, and a back-off
        world.now += 610
        world.play(2)
    ahead = [name for name in backlog if world.placed(name)] + [name for name in backlog if world.job(name).reserved]

    for name in ahead:
        for index in range(world.placed(name)):
            world.finish(f"{name}-{index}")
        world.play(2)

    assert world.placed("anew") == size, f"seed {seed}: {size} x {wants} behind {pods} x {gpus}\n{world.conf}"


@pytest.mark.slow
@seeds_of(12, 300)
def test_a_job_does_not_wait_for_a_backlog_that_is_behind_it(seeds):
    for seed in seeds:
        check(seed)
