"""Law: shares come from capacity that can be used and from demand that can be met.

A random cluster is played twice, the second time with idle nodes that no pod can use and with pods that can never
start. Each queue must end up with the same number of pods.
"""

import random

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, HIERARCHICAL, SHIPPED, TREE

CONFS = {
    "proportion": SHIPPED.replace(
        "enablePreemptable: false", "enablePreemptable: false\n    enableReclaimable: false", 1
    ),
    "capacity": CAPACITY,
    "tree": TREE.replace("enablePreemptable: false", "enablePreemptable: false, enableReclaimable: false"),
    "hierarchical drf": HIERARCHICAL,
}
OUT_OF_SERVICE = (
    {"unschedulable": True},
    {"taints": ["node-role.kubernetes.io/control-plane:NoSchedule"]},
    {"taints": ["node.kubernetes.io/not-ready:NoExecute"]},
)
IMPOSSIBLE = ({"cpu": 500}, {"cpu": 1, "node_selector": {"pool": "none"}}, {"cpu": 1, "gates": ["example.com/wait"]})
DAEMON_SET = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent", "uid": "agent"}}


def submit(world, queue, jobs):
    for number in range(jobs):
        world.gang(f"{queue}{number}", cpu=1, queue=queue, min_resources=None)


def running(world, queue):
    return sum(world.placed(f"{queue}{number}") for number in range(12))


def held_by_queue(conf: str, seed: int, *, is_noisy: bool) -> dict[str, int]:
    """Queue `a` fills the cluster, then the others come. Returns how many pods each runs in the end."""
    rng, noise, world = random.Random(seed), random.Random(seed), LiveWorld(conf)
    nodes, queues = rng.randint(2, 3), "abc"[: rng.randint(2, 3)]
    for number in range(nodes):
        world.node(f"n-{number}", cpu=5)
        world.pod(f"agent-{number}", node=f"n-{number}", cpu=1, owner=DAEMON_SET, scheduler="default-scheduler")
    world.queue("root")
    for name in queues:
        weight = rng.randint(1, 3)
        tree = {"volcano.sh/hierarchy": f"root/{name}", "volcano.sh/hierarchy-weights": f"1/{weight}"}
        guarantee = {"cpu": 2} if rng.random() < 0.4 else None
        world.queue(name, weight=weight, deserved={"cpu": weight + 1}, guarantee=guarantee, annotations=tree)
    if is_noisy:
        for number in range(noise.randint(1, 3)):
            world.node(f"out-{number}", cpu=noise.randint(4, 30), **noise.choice(OUT_OF_SERVICE))
        for number in range(noise.randint(0, 2)):
            options = {"queue": noise.choice(queues), "min_resources": None, **noise.choice(IMPOSSIBLE)}
            world.gang(f"never-{number}", pods=6, min_member=1, **options)
    restarts = rng.random() < 0.3
    for name in queues:
        submit(world, name, 4 * nodes)
        if restarts:
            world.restart()
        world.play_until_quiet()
        if name == "a":
            first = running(world, "a")
    return {"first": first} | {name: running(world, name) for name in queues}


@pytest.mark.slow
@pytest.mark.parametrize("conf", CONFS)
@pytest.mark.parametrize("seeds", [range(2), pytest.param(range(2, 20), marks=pytest.mark.fuzz)], ids=["few", "many"])
def test_unusable_nodes_and_impossible_pods_change_no_share(conf, seeds):
    for seed in seeds:
        plain, noisy = (held_by_queue(CONFS[conf], seed, is_noisy=is_noisy) for is_noisy in (False, True))
        assert noisy == plain, f"seed {seed}"


@pytest.mark.parametrize("conf", ["proportion", "capacity", "tree"])
@pytest.mark.parametrize(("compatibility", "placed"), [("", (2, 2)), ("sharesCountAll: true", (4, 0))])
def test_guarantees_shrink_together_when_half_of_the_cluster_is_cordoned(conf, compatibility, placed):
    world = LiveWorld(CONFS[conf] + f"compatibility: {{{compatibility}}}")
    world.node("n", cpu=4)
    world.node("out", cpu=4, unschedulable=True)
    world.queue("root")
    for name in "ab":
        world.queue(name, guarantee={"cpu": 4}, deserved={"cpu": 4})
    for number in range(4):
        world.running(f"a{number}", on="n", cpu=1, queue="a")
    submit(world, "b", 4)

    world.play_until_quiet()

    assert (running(world, "a"), running(world, "b")) == placed
