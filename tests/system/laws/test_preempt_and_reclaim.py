"""Law: `preempt` and `reclaim` do not work against each other.

Queue `a` has borrowed GPUs of queue `b`. One of its jobs has just ended, so reclaim may wait for the next.
"""

import random

import pytest
import yaml

from tests.support.mixed_gpus import GPU
from tests.support.plugins.reserving import START
from tests.system.laws.configurations import cluster, configuration, seeds_of
from tests.system.week.clock import HOUR
from vcsched.kube import keys

pytestmark = pytest.mark.slow


def busy_cluster(seed, conf, borrowers_priority):
    """Return a cluster in which `a` holds 20 GPUs and `b` the other 4, and the GPU-hours of work of each pod."""
    rng, world, started = random.Random(seed), cluster(conf, 3).teams(deserved={GPU: 12}), {}
    world.now = START
    halves = [[("b", 4)], *[rng.choice([[("a", 4)], [("a", 2)] * 2]) for _ in range(4)]]
    rng.shuffle(halves)
    jobs = [(f"h100-{half // 2}", *job) for half, jobs in enumerate([*halves, [("a", 4)]]) for job in jobs]
    for number, (node, team, gpus) in enumerate(jobs):
        name, priority = f"{team}{number}", borrowers_priority if team == "a" else ""
        world.add_job(name, gpus=gpus, priority_class=priority, node_selector={keys.HOSTNAME: node})
        world.play(2)
        started[f"{name}-0"] = gpus, world.now
        world.tick(pause_s := rng.randint(1, 4) * HOUR)
        world.now += pause_s
    world.finish(f"{name}-0")
    world.add_job("a-next", gpus=4, annotations={keys.PREEMPTABLE: "false"}, priority_class="high")
    world.play(3)
    return world, {pod: gpus * (world.now - since) / HOUR for pod, (gpus, since) in started.items()}


def submit(world, name, **options):
    world.add_job(name, **options)
    world.play_until_quiet()


def work_lost(seed, conf):
    world, work = busy_cluster(seed, yaml.safe_dump(conf), "high")
    world.come_back = False
    submit(world, "b-new", gpus=4, priority_class="high")
    return sum(work[pod] for pod in world.victims()), world


def spares_work(seed):
    """Compare with a reclaim that never waits and is not followed by preempt. Return the queues that lose pods."""
    conf = yaml.safe_load(configuration(random.Random(seed), actions=["preempt", "reclaim"]))
    reclaim, preempt = sorted(conf["actions"].split(", ")[2:4], reverse=True)
    impatient = {"configurations": [{"name": reclaim, "arguments": {"patience": "0s"}}]}

    lost, world = work_lost(seed, conf | {"actions": f"enqueue, allocate, {reclaim}, {preempt}"})
    at_once, plain = work_lost(seed, conf | impatient | {"actions": f"enqueue, allocate, {reclaim}"})

    story = f"seed {seed}: {lost} and {at_once} GPU-hours{world.history()}\n{world.conf}"
    assert lost <= at_once + 0.1 or not plain.placed("b-new"), story
    assert world.placed("b-new"), story
    return {pod[0] for pod in world.victims()}


@seeds_of(12, 300)
def test_preempt_destroys_no_more_work_than_reclaim_waits_to_spare(seeds):
    assert set().union(*map(spares_work, seeds)) == {"a", "b"}


def is_not_reclaimed(seed):
    """A job of `a` outranks its other jobs, and comes while a job of `b` waits. Return whether that one still waits."""
    rng = random.Random(seed)
    world, _ = busy_cluster(seed, configuration(rng, actions=["preempt", "reclaim"]), "")
    submit(world, "b-owner", gpus=rng.choice([4, 4, 8]))

    submit(world, "a-new", gpus=rng.choice([2, 4, 8]), priority_class="high")

    assert "a-new-0" not in world.victims(), f"seed {seed}{world.history()}\n{world.conf}"
    return not world.placed("b-owner")


@seeds_of(20, 400)
def test_no_job_evicts_another_only_to_be_reclaimed_by_an_owner_that_was_waiting(seeds):
    assert sum(map(is_not_reclaimed, seeds)) > len(seeds) / 5


@seeds_of(20, 400)
def test_nor_by_an_owner_that_came_in_the_same_session(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        world, _ = busy_cluster(seed, configuration(rng, actions=["preempt", "reclaim"]), "")
        world.add_job("b-owner", gpus=rng.choice([4, 4, 8]))

        submit(world, "a-new", gpus=rng.choice([2, 4, 8]), priority_class="high")

        assert "a-new-0" not in world.victims(), f"seed {seed}{world.history()}\n{world.conf}"
        assert world.placed("a-new") or world.placed("b-owner"), f"seed {seed}{world.history()}\n{world.conf}"
