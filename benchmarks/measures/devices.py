"""Gangs whose pods claim one GPU each through DRA, beside the same gangs with whole `nvidia.com/gpu`.

Every GPU has a UUID of its own, and every claim a class and a CEL selector. In memory, a lap is the session with the
messages that it writes. On the real API server the claims exist beforehand, and each scheduler's CPU time runs from
its start to the last bind, so it includes the first lists.
"""

import os

from benchmarks import clusters
from benchmarks.figures import Figure, Watch, rate, ratio
from benchmarks.measures import beside
from benchmarks.measures.session import PER_S
from benchmarks.stage import Stage
from tests.support.e2e.api import Api
from vcsched.kube.keys import NVIDIA_GPU
from vcsched.simulator.devices import DRIVER
from vcsched.simulator.world import World

NODES, GPUS, GANGS, PODS = 5_000, 8, 100, 100
REAL_NODES, REAL_GANGS = 1_000, int(os.environ.get("DEVICE_GANGS", "80"))
TIMES = 5
SELECTOR = f'device.attributes["{DRIVER}"].model == "h100"'
WHOLE, CLAIMED, BESIDE, PLAIN = "a whole nvidia.com/gpu each", "a claim each", "no devices, beside slices", "no devices"


def devices() -> list[Figure]:
    """10,000 pods on 5,000 nodes of 8 GPUs: whole GPUs, one GPU by class and selector, and pods without devices."""
    worlds = {name: _world(name) for name in (WHOLE, CLAIMED, PLAIN, BESIDE)}
    watches = {name: Watch() for name in worlds}
    for _ in range(TIMES):
        for name, world in worlds.items():
            stage = Stage(world)
            with watches[name].measure():
                report = stage.scheduler.run_once()
            if report.bound != GANGS * PODS:
                raise RuntimeError(f"{name}: {report.bound} pods were placed instead of {GANGS * PODS}")
    figures = [rate(name, PER_S, GANGS * PODS, watch.laps) for name, watch in watches.items()]
    for name, other, least in ((CLAIMED, WHOLE, 1 / 8), (BESIDE, PLAIN, 0.9)):
        laps = zip(watches[other].laps, watches[name].laps, strict=True)
        figures.append(ratio(f"… {name}, to {other}", [a.cpu_s / b.cpu_s for a, b in laps], at_least=least))
    return figures


def _world(name: str) -> World:
    world = World()
    world.queue("default")
    world.claim_template("gpu", selector=SELECTOR)
    for number in range(GANGS):
        asked = {WHOLE: {"requests": {NVIDIA_GPU: 1}}, CLAIMED: {"devices": {"gpu": "gpu"}}}.get(name, {})
        world.gang(f"g{number}", pods=PODS, cpu=1, memory="1Gi", **asked)
    world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY, resources={NVIDIA_GPU: GPUS} if name == WHOLE else {})
    if name in (CLAIMED, BESIDE):
        _publish(world, NODES)
    return world


def _publish(world: World, nodes: int) -> None:
    world.device_class()
    for index in range(nodes):
        world.devices(f"n-{index}", GPUS, attributes={"model": "h100"}, capacity={"memory": "80Gi"})


def beside_kube_scheduler() -> list[Figure]:
    """8,000 pods (100 × DEVICE_GANGS) with a claim each on 1,000 nodes of the real API server, beside
    kube-scheduler."""
    return beside.compared(_with_claims, REAL_GANGS * PODS, cpu_at_most=1 / 3, memory_at_most=2.0)


def _with_claims(api: Api, scheduler: str) -> None:
    world = World(scheduler=scheduler)
    world.nodes(REAL_NODES, cpu=clusters.CPU, memory=clusters.MEMORY)
    _publish(world, REAL_NODES)
    for number in range(REAL_GANGS):
        for pod in world.gang(f"g{number}", pods=PODS, cpu=1, memory="1Gi", devices=["gpu"]).pods:
            name = pod["spec"]["resourceClaims"][0]["resourceClaimName"] = pod["metadata"]["name"]
            world.resource_claim(name, selector=SELECTOR)
    api.create(world.objects())
