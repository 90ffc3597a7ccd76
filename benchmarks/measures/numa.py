"""Placements a second where kubelets pin CPUs, and what the plugin numa-aware costs pods that name no policy."""

from typing import Any

from benchmarks.figures import Figure, Watch, rate, ratio
from benchmarks.measures.session import PER_S
from benchmarks.stage import Stage, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.keys import NUMA_TOPOLOGY_POLICY
from vcsched.simulator.world import World

NODES, GANGS, PODS = 1_000, 50, 100
CPUS = 64
PAIRS = 9
SINGLE = "single-numa-node"
WITH_PLUGIN = BUILT_IN + "  - name: numa-aware\n"


def numa() -> list[Figure]:
    """5,000 pods of 4 CPUs on 1,000 nodes of 64 in two NUMA nodes, whose policy is single-numa-node."""
    ours, pinned, shared = _objects(SINGLE), _objects("", guaranteed=True), _objects("")
    watch = Watch()
    for _ in range(3):
        _place(ours, WITH_PLUGIN, watch)
    return [
        rate("policy single-numa-node", PER_S, GANGS * PODS, watch.laps),
        _beside_none("no policy, CPUs shared", shared, at_least=0.95),
        # the kubelet holds these to its own policy, so the plugin chooses CPUs for each and writes them to it
        _beside_none("no policy, CPUs pinned by the kubelet", pinned, at_least=0.9),
    ]


def _objects(policy: str, *, guaranteed: bool = False) -> list[Any]:
    """The cluster and its pods, decoded once for all schedulers."""
    world = World()
    world.queue("default")
    for node in world.nodes(NODES, cpu=CPUS, memory="256Gi"):
        world.numa_topology(node["metadata"]["name"], cpus=CPUS)
    annotations = {NUMA_TOPOLOGY_POLICY: policy} if policy else {}
    for number in range(GANGS):
        pinned = guaranteed or bool(policy)
        world.gang(f"g{number}", pods=PODS, cpu=4, memory="1Gi", guaranteed=pinned, annotations=annotations)
    return wire(world.objects())


def _beside_none(name: str, objects: list[Any], *, at_least: float) -> Figure:
    """How fast pods are placed with the plugin, as a part of the speed without it. The two take turns, and the quickest
    of each are compared: a lap takes a seventh of a second, and other work on the machine only ever makes it longer."""
    without, with_plugin = Watch(), Watch()
    for _ in range(PAIRS):
        _place(objects, BUILT_IN, without)
        _place(objects, WITH_PLUGIN, with_plugin)
    quickest = [min(lap.cpu_s for lap in watch.laps) for watch in (without, with_plugin)]
    return ratio(f"{name}: with the plugin to without", [quickest[0] / quickest[1]], at_least=at_least)


def _place(objects: list[Any], configuration: str, watch: Watch) -> None:
    stage = Stage(World(), configuration)
    stage.put(objects)
    stage.cache.drain()
    with watch.measure():
        bound = stage.scheduler.run_once().bound
    if bound != GANGS * PODS:
        raise RuntimeError(f"{bound} pods were bound instead of {GANGS * PODS}")
