"""The same gangs with and without volumes, in turn: what a claim for each pod costs a session, and what it costs the
others that there are rules about volumes. And what claims and volumes cost a scheduler at rest.

Claims and volumes are as a cloud has them: volumes are reached from one zone, a driver has a limit for each node, and
says how much storage is left in each zone.
"""

import tempfile
import time
from pathlib import Path
from typing import Any

from benchmarks import clusters, machine
from benchmarks.figures import Figure, Watch, amount, duration, rate, ratio
from benchmarks.measures.idle import LARGE, at_rest
from benchmarks.measures.session import PER_S
from benchmarks.measures.start import MeasuredDaemon
from benchmarks.stage import Stage, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.keys import ZONE
from vcsched.simulator.cluster import Settings
from vcsched.simulator.process import ApiServerProcess
from vcsched.simulator.volumes import PROVISIONER
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

NODES, GANGS, PODS = 5_000, 100, 100
ZONES = ("a", "b", "c")
TIMES = 5
SETTLING_S = 10.0
WITHOUT_RULES = BUILT_IN.replace(
    "name: predicates",
    "name: predicates\n    arguments: {predicate.NodeVolumeLimitsEnable: false, predicate.VolumeBindingEnable: false, "
    "predicate.VolumeZoneEnable: false}",
)

Obj = dict[str, Any]


def volumes() -> list[Figure]:
    """10,000 pods on 5,000 nodes in three zones: without claims, with a volume in a zone each, with a new one each."""
    plain = _world(None)
    worlds = {
        "no volumes": (plain, BUILT_IN),
        "no volumes, and no rules about them": (plain, WITHOUT_RULES),
        "a bound zonal volume each": (_world(bound=True), BUILT_IN),
        "a new volume each": (_world(bound=False), BUILT_IN),
    }
    watches = {name: Watch() for name in worlds}
    for _ in range(TIMES):
        for name, (world, configuration) in worlds.items():
            stage = Stage(world, configuration)
            if configuration is BUILT_IN:
                stage.put(wire(_storage()))
                stage.cache.drain()
            with watches[name].measure():
                report = stage.scheduler.run_once()
            if report.bound != GANGS * PODS:
                raise RuntimeError(f"{name}: {report.bound} pods were placed instead of {GANGS * PODS}")
    figures = [rate(name, PER_S, GANGS * PODS, watch.laps) for name, watch in watches.items()]
    for name, other, least in (
        ("no volumes", "no volumes, and no rules about them", 0.95),
        ("a bound zonal volume each", "no volumes", 0.5),
        ("a new volume each", "no volumes", 0.3),
    ):
        laps = zip(watches[other].laps, watches[name].laps, strict=True)
        figures.append(ratio(f"… {name}, to {other}", [a.cpu_s / b.cpu_s for a, b in laps], at_least=least))
    return figures


def _world(bound: bool | None) -> World:
    world = World()
    world.queue("default")
    world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY, labels={ZONE: ZONES})
    world.storage_class()
    for number in range(GANGS):
        gang = world.gang(f"g{number}", pods=PODS, cpu=1, memory="1Gi")
        for index, pod in enumerate(gang.pods if bound is not None else ()):
            name = f"g{number}-{index}"
            world.claim(name, zone=ZONES[number % 3] if bound else "")
            pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    return world


def _storage() -> list[Obj]:
    """What the driver says: 25 volumes a node, and storage in every zone."""
    drivers = [{"name": PROVISIONER, "allocatable": {"count": 25}}]
    limits = [
        {"kind": "CSINode", "metadata": {"name": f"n-{index}"}, "spec": {"drivers": drivers}} for index in range(NODES)
    ]
    left = [
        {
            "kind": "CSIStorageCapacity",
            "metadata": {"name": zone, "namespace": "default"},
            "storageClassName": "standard",
            "capacity": "100Ti",
            "nodeTopology": {"matchLabels": {ZONE: zone}},
        }
        for zone in ZONES
    ]
    driver = {"kind": "CSIDriver", "metadata": {"name": PROVISIONER}, "spec": {"storageCapacity": True}}
    return [driver, *left, *limits]


def claims() -> list[Figure]:
    """5,000 nodes and 140,000 running pods with a volume each."""
    without = _resident_mb(clusters.running(*LARGE))
    world = _with_volumes(clusters.running(*LARGE))
    more = _resident_mb(world) - without
    return [
        amount("memory for 140,000 claims and volumes", "MB", [more], at_most=300, note=f"{without:,.0f} without"),
        duration("… a session in which nothing happened", at_rest(Stage(world))),
    ]


def _with_volumes(world: World) -> World:
    for number, pod in enumerate(list(world.of("Pod"))):
        name = pod["metadata"]["name"]
        world.claim(name, zone=ZONES[number % len(ZONES)])
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    return world


def _resident_mb(world: World) -> float:
    """Memory of a scheduler that has taken all this in."""
    with (
        tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder,
        ApiServerProcess(world.objects(), Settings(pace=Pace(start_s=3600))) as server,
    ):
        daemon = MeasuredDaemon(server.write_kubeconfig(Path(folder) / "kubeconfig"))
        try:
            daemon.wait_until()
            time.sleep(SETTLING_S)
            return machine.resident_mb(daemon.pid)
        finally:
            daemon.close()
