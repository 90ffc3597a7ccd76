"""Cached answers of nodegroup, usage and resource-strategy-fit never change a decision."""

import random

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry
from vcsched.kube.keys import NODE_GROUP, NODE_GROUP_LIMITS
from vcsched.kube.link import Measured
from vcsched.model.load import NodeLoad

CONF = conf(["gang"], ["predicates", "nodegroup", entry("usage"), "resource-strategy-fit"], actions="allocate")
GROUPS = "abc"


def change_queue(rng, queue):
    lists = {
        f"{kind}DuringSchedulingIgnoredDuringExecution": rng.sample(GROUPS, 1) for kind in ("required", "preferred")
    }
    queue["spec"]["affinity"] = {"nodeGroupAffinity": lists}
    limits = f'{{"{rng.choice(GROUPS)}": {{"cpu": "{rng.randint(1, 6)}"}}}}'
    queue["metadata"]["annotations"] = {NODE_GROUP_LIMITS: limits} if rng.random() < 0.5 else {}


def play(seed, *, uses_caches):
    """Return the binds after each of a series of random events."""
    rng, world = random.Random(seed), SessionWorld(CONF)
    world.cache.cluster_state.uses_caches = uses_caches
    nodes = world.nodes(6, cpu=4, labels={NODE_GROUP: list(GROUPS)})
    queues, gangs, binds = [world.queue(name) for name in "pq"], [], []
    for queue in queues:
        change_queue(rng, queue)
    world.sync()
    for step in range(40):
        event = rng.choice(["job", "job", "job", "end", "queue", "label", "loads", "time"])
        if event == "job":
            gangs.append(world.gang(f"g{step}", pods=rng.randint(1, 3), cpu=rng.randint(1, 2), queue=rng.choice("pq")))
        elif event == "end" and gangs:
            gang = gangs.pop(rng.randrange(len(gangs)))
            for obj in (gang.group, *gang.pods):
                world.delete(obj)
        elif event == "queue":
            change_queue(rng, queue := rng.choice(queues))
            world.upsert([queue])
        elif event == "label":
            (node := rng.choice(nodes))["metadata"]["labels"][NODE_GROUP] = rng.choice(GROUPS)
            world.upsert([node])
        elif event == "loads":
            names = [node["metadata"]["name"] for node in rng.sample(nodes, 4)]
            world.cache.link.put(Measured({n: NodeLoad(rng.uniform(40, 99), 10.0, world.now) for n in names}))
        elif event == "time":
            world.now += 200
        world.session()
        binds.append(world.binds())
    return binds


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, 1, 40, *(pytest.param(seed, marks=pytest.mark.fuzz) for seed in range(41, 120))])
def test_decisions_are_the_same_without_caches(seed):
    cached = play(seed, uses_caches=True)
    assert cached[-1]
    assert cached == play(seed, uses_caches=False)
