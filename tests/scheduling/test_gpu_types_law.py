"""On random mixed clusters, evictions end, and no team waits for a type of which it has less than its part."""

import random

import pytest

from tests.generators.effort import SEED
from tests.scheduling.mixed import GPU, Mixed

TEAMS = "abc"
CHOICES = "h100", "a100", "t4", "h100", "", "", "h100 a100", "a100 t4"


def check(seed):
    rng = random.Random(seed)
    part = {name: rng.randint(1, 2) for name in CHOICES[:3]}
    plugin, evicts = rng.choice(["proportion", "capacity"]), rng.choice(["reclaim,", "gangreclaim,"])
    world = Mixed(plugin, evicts, **{name: nodes * len(TEAMS) for name, nodes in part.items()})
    world.teams(TEAMS, deserved={f"{GPU}:{name}": 8 * nodes for name, nodes in part.items()})
    batches = {f"{rng.choice(TEAMS)}{number}-": rng.choice(CHOICES) for number in range(8)}
    for name, types in batches.items():
        world.submit(name, types, jobs=rng.randint(1, 5), cpu=rng.choice([1, 60]))
    for _ in range(3):  # the back-off between two queues ends
        world.now += 3600
        world.wait()
    evictions = len(world.victims())

    world.restart()
    world.wait()

    assert len(world.victims()) == evictions
    for job in world.cache.cluster_state.pending_jobs().values():
        if (types := batches[job.name[:3]]) in part:
            assert world.pods_by_type(job.queue_name)[types] >= part[types], (job.name, world.why(job.name))


@pytest.mark.seeded
@pytest.mark.parametrize("number", [*range(4), *[pytest.param(n, marks=pytest.mark.fuzz) for n in range(4, 150)]])
def test_each_team_gets_its_part_of_the_type_that_it_waits_for(number):
    check(f"{SEED}/{number}")
