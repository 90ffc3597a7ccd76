"""Random clusters in which nodes reject pods and go into maintenance, while jobs of two queues come and go."""

import random
from math import inf

import pytest

from tests.support.node_health.worlds import GPU, HOUR, REJECTED, Cluster
from vcsched.kube import keys


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_no_pod_runs_into_a_maintenance_and_every_job_starts_in_the_end(seed):
    rng, world = random.Random(seed), Cluster(6)
    world.queue("other")
    state, down = world.cache.cluster_state, {}

    def advance(seconds):
        waiting = [task for task in state.tasks.values() if not task.node_name]
        world.after(seconds)
        for task in [task for task in waiting if task.node is not None]:
            start, end = down.get(task.node_name, (0, 0))
            assert world.now >= end or world.now + (task.pod.spec.active_deadline_seconds or inf) < start
            assert not task.node.health.is_set_aside
        for task in [task for task in waiting if task.node is not None]:
            if len(task.job.tasks) == 1 and rng.random() < 0.2:
                world.end(task.name, reason=REJECTED)
            else:
                world.run(task.name)

    for step in range(60):
        if step < 20:
            options = {"spec": rng.choice([{}, *({"activeDeadlineSeconds": hours * HOUR} for hours in (1, 3))])}
            options |= {"annotations": rng.choice([{}, {keys.TOPOLOGY_REQUIRED: "rack"}]), "pods": rng.randint(1, 3)}
            world.gang(
                f"j{step}", queue=rng.choice(["default", "other"]), requests={GPU: rng.choice([2, 8])}, **options
            )
            name, in_s = f"n-{rng.randrange(6)}", rng.randrange(4 * HOUR)
            world.maintain(name, in_s=in_s, for_s=HOUR)
            down[name] = world.now + in_s, world.now + in_s + HOUR
            world.sync()
        advance(900)
        for job in [job for job in state.jobs.values() if step >= 20 or rng.random() < 0.3]:
            for task in [task for task in job.tasks.values() if task.node is not None]:
                world.end(task.name, "Succeeded")

    assert not [job for job in state.jobs.values() if job.pending]
