"""Law: no user exceeds a cap, whatever the plugins, and the cluster comes to rest with no job waiting needlessly."""

import random
from collections import Counter

import pytest

from tests.support.mixed_gpus import GPU
from tests.system.laws.configurations import cluster, configuration, seeds_of
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

NODES, USERS = 6, ("ann", "bob", "eve")


def check(seed):
    """Jobs of three users come and go in two queues below one cap. Return whether a cap kept a job waiting."""
    rng = random.Random(seed)
    world = cluster(configuration(rng, plugins=["sla"]), NODES)
    most_gpus, most_jobs = rng.choice([8, 16, 24]), rng.randint(1, 3)
    caps = {keys.MAX_GPUS_PER_USER: str(most_gpus), keys.MAX_JOBS_PER_USER: str(most_jobs)}
    world.queue("dept", deserved={GPU: 48}, annotations=caps)
    world.teams(parent="dept", deserved={GPU: 24})
    live, gpus, jobs = {}, Counter(), Counter()

    def story():
        return f"seed {seed}: {caps}, {live}{world.history()}\n{world.conf}"

    def count():
        gpus.clear(), jobs.clear()
        for name, (user, _) in live.items():
            gpus[user] += 8 * world.placed(name)
            jobs[user] += world.placed(name) > 0
        assert max(gpus.values(), default=0) <= most_gpus, story()
        assert max(jobs.values(), default=0) <= most_jobs, story()

    for number in range(10):
        name, user, pods = f"{rng.choice('ab')}{number}", rng.choice(USERS), rng.randint(1, 2)
        options = {"priority_class": rng.choice(["high", "", ""]), "min_resources": rng.choice(["auto", None])}
        world.add_job(name, pods=pods, group_annotations={keys.USER: user}, **options)
        live[name] = user, pods
        if rng.random() < 0.3 and (started := [each for each in live if world.placed(each)]):
            for pod in range(live.pop(ended := rng.choice(started))[1]):
                world.finish(f"{ended}-{pod}")
        if rng.random() < 0.1:
            world.restart()
        world.now += 300
        world.play_until_quiet(check=count)

    waiting = [(user, 8 * pods) for name, (user, pods) in live.items() if not world.placed(name)]
    uncapped = [needs for user, needs in waiting if gpus[user] + needs <= most_gpus and jobs[user] < most_jobs]
    assert not uncapped or max(uncapped) > 8 * NODES - gpus.total(), story()
    return len(uncapped) < len(waiting)


@pytest.mark.slow
@seeds_of(15, 300)
def test_no_user_exceeds_a_cap_and_jobs_that_wait_for_one_keep_no_gpu_idle(seeds):
    assert sum(map(check, seeds)) > len(seeds) / 2


def drain(seed):
    """Jobs under two caps wait long enough to keep places and to reserve. Whenever any is left, some must run."""
    rng = random.Random(seed)
    world = cluster(configuration(rng, plugins=["sla"]), 4)
    caps = {keys.MAX_GPUS_PER_USER: "24", keys.MAX_JOBS_PER_USER: str(rng.randint(1, 3))}
    world.queue("dept", deserved={GPU: 32}, annotations=caps)
    world.teams(parent="dept", deserved={GPU: 16}, annotations={keys.MAX_GPUS_PER_USER: "16"})
    live = {}
    for number in range(24):
        if number < 12:
            name, marks = f"{rng.choice('ab')}{number}", {keys.USER: rng.choice(USERS[:2])}
            live[name] = rng.randint(1, 2)
            options = {"priority_class": rng.choice(["high", "", ""]), "min_resources": rng.choice(["auto", None])}
            gang = world.add_job(name, pods=live[name], gpus=rng.choice([2, 8]), group_annotations=marks, **options)
            for obj in (gang.group, *gang.pods):
                obj["metadata"]["creationTimestamp"] = stamp_of(world.now)
        for _ in range(3):
            world.wait()
        started = [name for name in live if world.placed(name) == live[name]]
        assert started or not live, f"seed {seed}: {caps}, {live}{world.history()}\n{world.conf}"
        if started and (number >= 12 or rng.random() < 0.3):
            for pod in range(live.pop(ended := rng.choice(started))):
                world.finish(f"{ended}-{pod}")


@pytest.mark.slow
@seeds_of(15, 300)
def test_jobs_that_keep_places_under_caps_never_wait_for_each_other(seeds):
    for seed in seeds:
        drain(seed)
