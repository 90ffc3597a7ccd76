"""Law: a broken gang is whole again or stands in nobody's way."""

import random

import pytest

from tests.support.mixed_gpus import GPU
from tests.support.node_health.stranded_pods import VCJOB, owned_by
from tests.system.laws.configurations import cluster, configuration, seeds_of


def check(seed):
    """A gang loses a node, perhaps after its minimum was raised. Return whether it had to make way."""
    rng = random.Random(seed)
    size, spare, added = rng.randint(2, 3), rng.randint(0, 1), rng.choice([0, 2, 3])
    world = cluster(configuration(rng), size + spare).teams(deserved={GPU: 32})
    nodes = [f"h100-{number}" for number in range(size)]
    owned_by(world.add_job("a-train", pods=size + added, min_member=size, on=nodes, phase="Running"), VCJOB)
    for pod in [world.remove("Pod", f"a-train-{size + number}") for number in range(added)]:
        world.play()
        world.get("PodGroup", "a-train")["spec"]["minMember"] = size + added
        world.show(world.get("PodGroup", "a-train"))
        world.add(pod)
    world.wait()

    world.drain(rng.choice(nodes))
    world.submit(name := rng.choice(["a-other", "b-other"]), pods=size + spare - 1)
    for _ in range(3):
        world.wait()

    story = f"seed {seed}: {size} pods and {added} more, {spare} spare nodes{world.history()}\n{world.conf}"
    assert world.placed("a-train") == size + added or world.placed(name), story
    return world.placed(name) > 0


@pytest.mark.slow
@seeds_of(20, 400)
def test_a_gang_that_has_lost_a_pod_is_completed_or_makes_way(seeds):
    assert sum(map(check, seeds)) > len(seeds) / 2
