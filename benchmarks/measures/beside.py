"""The daemon beside kube-scheduler, on 1,000 nodes of the real API server.

Each scheduler gets a control plane of its own with the same nodes and pods. Its CPU time runs from its start to the
last write, so it includes the first lists and the Events, and for vcsched the I/O process. `BESIDE_PODS` sets the
number of pods; `schedulers` has the other settings.
"""

import os
import time
from collections.abc import Callable
from typing import NamedTuple

from benchmarks import clusters, machine
from benchmarks.figures import Figure, amount
from benchmarks.measures.schedulers import OURS, ROUNDS, Scheduler, schedulers, side_by_side
from benchmarks.startup import real_cluster
from tests.support.e2e.api import Api
from vcsched.kube.keys import TOPOLOGY_REQUIRED
from vcsched.simulator.world import World

NODES, PODS = 1_000, int(os.environ.get("BESIDE_PODS", "10000"))
PATIENCE_S = 1_800.0
QUIET_S = 5.0  # without a new Event, after which the writes count as finished
RACK = "example.com/rack"
GROUP_GATES = "--feature-gates=GenericWorkload=true,GangScheduling=true,TopologyAwareWorkloadScheduling=true"
GROUPS = "scheduling.k8s.io/v1alpha2"


class Cost(NamedTuple):
    """What one scheduler took: CPU milliseconds a pod, its peak resident megabytes, and the Events that it wrote."""

    cpu_ms: float
    memory_mb: float
    events: int


def plain() -> list[Figure]:
    """10,000 pods without PodGroups, beside kube-scheduler."""

    def fill(api: Api, scheduler: str) -> None:
        world = World(scheduler=scheduler)
        world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY)
        for number in range(PODS):
            world.pod(f"p{number}", cpu=1, memory="1Gi")
        api.create(world.objects())

    return compared(fill, PODS)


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

    return compared(fill, PODS, has_groups=True, cpu_at_most=1 / 3)


def compared(
    fill: Callable[[Api, str], None],
    pods: int,
    *,
    has_groups: bool = False,
    cpu_at_most: float | None = None,
    memory_at_most: float | None = None,
) -> list[Figure]:
    """Let each scheduler bind the pods that `fill` creates. `has_groups` gives kube-scheduler its PodGroups."""
    costs: dict[Scheduler, list[Cost]] = {scheduler: [] for scheduler in schedulers()}
    for scheduler in [*costs] * ROUNDS:
        gates = (GROUP_GATES,) if has_groups and scheduler.name != OURS else ()
        served = (*gates, f"--runtime-config={GROUPS}=true") if gates else ()
        with real_cluster(*served) as (plane, api):
            fill(api, scheduler.name)
            with scheduler.started(plane, *gates) as pid:
                costs[scheduler].append(_until_the_last_write(api, pid, pods))
    cpu = {scheduler: [cost.cpu_ms for cost in own] for scheduler, own in costs.items()}
    memory = {scheduler: [cost.memory_mb for cost in own] for scheduler, own in costs.items()}
    return [
        *side_by_side("CPU a pod", "ms", cpu, cpu_at_most),
        *side_by_side("memory", "MB", memory, memory_at_most),
        *(amount(f"written, {each.title}", "Events", [cost.events for cost in own]) for each, own in costs.items()),
    ]


def _until_the_last_write(api: Api, pid: int, pods: int) -> Cost:
    """Wait until all pods are bound and no more Events come. Their number is not known, since some may be dropped."""
    began = wrote = time.monotonic()
    cost, is_binding = Cost(0.0, 0.0, 0), True
    while time.monotonic() < wrote + QUIET_S:
        if time.monotonic() > began + PATIENCE_S:
            raise RuntimeError(f"the scheduler has not finished within {PATIENCE_S:.0f} s")
        time.sleep(1.0)
        page = api.call(api.request("GET", "api/v1/namespaces/default/events", query={"limit": "1"}))
        events = len(page["items"]) + page["metadata"].get("remainingItemCount", 0)
        if is_binding or events != cost.events:
            is_binding = is_binding and bool(api.list("Pod", fieldSelector="spec.nodeName=", limit="1"))
            cost = Cost(1e3 * machine.cpu_s(pid) / pods, max(cost.memory_mb, machine.resident_mb(pid)), events)
            wrote = time.monotonic()
    return cost
