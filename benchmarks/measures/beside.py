"""The daemon beside kube-scheduler, on 1,000 nodes of the real API server.

Each scheduler gets a control plane of its own with the same nodes and pods. Its CPU time runs from its start to the
last bind, so it includes the first lists, and for vcsched the I/O process. `BESIDE_PODS` sets the number of pods.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from benchmarks import clusters, machine
from benchmarks.figures import Figure, amount, ratio
from benchmarks.measures.start import MeasuredDaemon
from tests.controlplane.beside import kube_scheduler
from tests.controlplane.kubectl import install
from tests.controlplane.launch import ControlPlane
from tests.e2e.api import Api
from vcsched.kube.keys import TOPOLOGY_REQUIRED
from vcsched.simulator.world import World

OURS, THEIRS = "volcano", "upstream"
NODES, PODS = 1_000, int(os.environ.get("BESIDE_PODS", "10000"))
PATIENCE_S = 1_800.0
RACK = "example.com/rack"
GROUP_GATES = "--feature-gates=GenericWorkload=true,GangScheduling=true,TopologyAwareWorkloadScheduling=true"
GROUPS = "scheduling.k8s.io/v1alpha2"


class Cost(NamedTuple):
    """What one scheduler took: CPU milliseconds a pod, and its peak resident megabytes."""

    cpu_ms: float
    memory_mb: float


def plain() -> list[Figure]:
    """10,000 pods without PodGroups, beside kube-scheduler."""

    def fill(api: Api, scheduler: str) -> None:
        world = World(scheduler=scheduler)
        world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY)
        for number in range(PODS):
            world.pod(f"p{number}", cpu=1, memory="1Gi")
        api.create(world.objects())

    return compared(cost_of(OURS, fill, PODS), cost_of(THEIRS, fill, PODS))


def in_racks() -> list[Figure]:
    """10,000 pods in gangs of 4, one of 50 racks each, beside kube-scheduler's topology-aware groups."""

    def fill(api: Api, scheduler: str) -> None:
        world = World(scheduler=scheduler)
        racks = [f"r{number // 20}" for number in range(NODES)]
        world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY, labels={RACK: racks})
        for name in (f"g{number}" for number in range(PODS // 4)):
            if scheduler == OURS:
                world.gang(name, pods=4, cpu=1, memory="1Gi", annotations={TOPOLOGY_REQUIRED: RACK})
                continue
            spec = {
                "schedulingPolicy": {"gang": {"minCount": 4}},
                "schedulingConstraints": {"topology": [{"key": RACK}]},
            }
            group = {"apiVersion": GROUPS, "kind": "PodGroup", "metadata": {"name": name}, "spec": spec}
            api.call(api.request("POST", f"apis/{GROUPS}/namespaces/default/podgroups", group))
            for index in range(4):
                world.pod(f"{name}-{index}", cpu=1, memory="1Gi", spec={"schedulingGroup": {"podGroupName": name}})
        api.create(world.objects())

    return compared(cost_of(OURS, fill, PODS), cost_of(THEIRS, fill, PODS, has_groups=True), cpu_at_most=1 / 3)


def compared(
    ours: Cost, theirs: Cost, *, cpu_at_most: float | None = None, memory_at_most: float | None = None
) -> list[Figure]:
    """Return the figures of both schedulers and their ratios."""
    return [
        amount("vcsched, CPU a pod", "ms", [ours.cpu_ms], note=f"kube-scheduler {theirs.cpu_ms:.2f}"),
        amount("vcsched, memory", "MB", [ours.memory_mb], note=f"kube-scheduler {theirs.memory_mb:.0f}"),
        ratio("… CPU to kube-scheduler", [ours.cpu_ms / theirs.cpu_ms], at_most=cpu_at_most),
        ratio("… memory to kube-scheduler", [ours.memory_mb / theirs.memory_mb], at_most=memory_at_most),
    ]


def cost_of(scheduler: str, fill: Callable[[Api, str], None], pods: int, *, has_groups: bool = False) -> Cost:
    """Let one scheduler bind the pods that `fill` creates. `has_groups` turns on the PodGroups of Kubernetes."""
    gates = (GROUP_GATES,) if has_groups else ()
    served = (*gates, f"--runtime-config={GROUPS}=true") if has_groups else ()
    with (
        tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder,
        ControlPlane(Path(folder), flags=served) as plane,
    ):
        install(plane.admin)
        with contextlib.closing(Api(plane.admin)) as api:
            fill(api, scheduler)
            with _started(scheduler, plane, Path(folder), gates) as pid:
                give_up, peak_mb = time.monotonic() + PATIENCE_S, 0.0
                while api.list("Pod", fieldSelector="spec.nodeName=", limit="1"):
                    if time.monotonic() > give_up:
                        raise RuntimeError(f"{scheduler} has not bound all pods within {PATIENCE_S:.0f} s")
                    time.sleep(1.0)
                    peak_mb = max(peak_mb, machine.resident_mb(pid))
                return Cost(1e3 * machine.cpu_s(pid) / pods, peak_mb)


@contextlib.contextmanager
def _started(scheduler: str, plane: ControlPlane, folder: Path, gates: tuple[str, ...]) -> Iterator[int]:
    if scheduler == OURS:
        account = plane.service_account_kubeconfig("volcano-system", "vcsched-scheduler")
        with contextlib.closing(MeasuredDaemon(account)) as daemon:
            yield daemon.pid
    else:
        with kube_scheduler(folder, plane.admin, scheduler, *gates, percent=0) as pid:
            yield pid
