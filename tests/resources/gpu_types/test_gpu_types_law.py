"""On random mixed clusters, evictions end, and no team waits for a type of which it has less than its part."""

import random

import pytest

from tests.support.generators.effort import SEED
from tests.support.mixed_gpus import GPU, TREE, Mixed

pytestmark = pytest.mark.slow

TEAMS = "abc"
CHOICES = "h100", "a100", "t4", "h100", "", "", "h100 a100", "a100 t4"
NUMBERS = pytest.mark.parametrize(
    "number", [*range(4), *[pytest.param(n, marks=pytest.mark.fuzz) for n in range(4, 150)]]
)


def check(seed, gang_sizes):
    rng = random.Random(seed)
    part = {name: rng.randint(1, 2) for name in CHOICES[:3]}
    plugin, evicts = rng.choice(["proportion", "capacity"]), rng.choice(["reclaim,", "gangreclaim,"])
    world = Mixed(plugin, evicts, **{name: nodes * len(TEAMS) for name, nodes in part.items()})
    world.teams(TEAMS, deserved={f"{GPU}:{name}": 8 * nodes for name, nodes in part.items()})
    batches = {f"{rng.choice(TEAMS)}{number}-": rng.choice(CHOICES) for number in range(8)}
    for name, types in batches.items():
        world.submit(name, types, jobs=rng.randint(1, 5), cpu=rng.choice([1, 60]), pods=rng.choice(gang_sizes))
    for _ in range(3):  # the back-off between two queues ends
        world.now += 3600
        world.wait()
    evictions = len(world.victims())

    world.restart()
    world.wait()

    assert len(world.victims()) == evictions
    for job in world.cache.cluster_state.pending_jobs().values():
        if (types := batches[job.name[:3]]) in part:
            held = world.pods_by_type(job.queue_name)[types]
            assert held + job.min_available > part[types], (job.name, world.why(job.name))


@pytest.mark.seeded
@NUMBERS
def test_each_team_gets_its_part_of_the_type_that_it_waits_for(number):
    check(f"{SEED}/{number}", [1, 1, 2] if number % 2 else [1])


@pytest.mark.limit
@pytest.mark.seeded
@NUMBERS
def test_no_queue_exceeds_a_capability_while_jobs_and_nodes_arrive(number):
    rng = random.Random(f"{SEED}/{number}")
    evicts = rng.choice(["preempt, reclaim,", "gangpreempt, gangreclaim,"])
    world = Mixed(rng.choice(["proportion", "capacity", TREE]), evicts, h100=3)
    limits = {team: (rng.choice(CHOICES[:3]), rng.randint(0, 2), rng.randint(2, 6)) for team in TEAMS}
    for team, (gpu_type, nodes, pods) in limits.items():
        world.teams(team, capability={f"{GPU}:{gpu_type}": 8 * nodes, "pods": pods}, deserved={GPU: 16})
    for step in range(12):
        if rng.random() < 0.4:
            world.add_node(rng.choice(CHOICES[:3]), 10 + step)
        if (running := [pod for pod in world.of("Pod") if pod["spec"].get("nodeName")]) and rng.random() < 0.3:
            world.stop(rng.choice(running)["metadata"]["name"])
        pods, priority = rng.randint(1, 3), rng.choice([{}, {"priority_class": "high"}])

        name = f"{rng.choice(TEAMS)}{step}"
        world.submit(name, rng.choice(CHOICES), pods=pods, min_member=rng.choice([1, pods]), **priority)

        for team, (gpu_type, nodes, pods) in limits.items():
            assert world.pods_by_type(team)[gpu_type] <= nodes
            assert world.pods_by_type(team).total() <= pods


@pytest.mark.limit
@pytest.mark.seeded
@NUMBERS
def test_evictions_end_whatever_pods_request_and_queues_state(number):
    rng = random.Random(f"{SEED}/{number}")
    plugin, evicts = (
        rng.choice(["proportion", "proportion", "capacity", TREE]),
        rng.choice(["reclaim,", "gangreclaim,"]),
    )
    world = Mixed(plugin, evicts, h100=2, a100=2, t4=rng.randint(1, 4))
    world.node("cpu-0", cpu=rng.choice([1, 1000]))
    for team in TEAMS:
        deserved, capped = rng.choice([GPU, GPU, f"{GPU}:h100"]), f"{GPU}:{rng.choice(CHOICES[:3])}"
        world.teams(team, deserved={deserved: rng.choice([8, 16])}, capability=rng.choice([None, {capped: 4}]))
    for step in range(8):
        size = {"gpus": rng.choice([0, 1, 4, 8]), "cpu": rng.choice([4, 16, 32]), "pods": rng.choice([1, 1, 2])}
        world.submit(f"{rng.choice(TEAMS)}{step}-", rng.choice(CHOICES), jobs=rng.randint(1, 4), **size)

    evictions = []
    for _ in range(5):
        world.restart()  # which ends every back-off
        world.wait()
        evictions.append(len(world.victims()))

    assert evictions[2] == evictions[-1]
