"""numa-aware: pods whose CPUs are pinned go where they are side by side (spec 07 §1).

CPUs chosen for pods that are bound already are read off their annotations. Those of pods that have ended are free.
"""

import math
from collections.abc import Iterable
from typing import Any

from tests.support.oracle.model.node import Node
from tests.support.oracle.model.numa import (
    Cpu,
    Cpus,
    Machine,
    admits,
    allocate,
    hints,
    merge,
    numa_nodes,
    read_cpus,
    take,
)
from tests.support.oracle.model.quantity import milli
from tests.support.oracle.model.selectors import Object, annotation
from tests.support.oracle.model.task import Task

from .base import Plugin

ERROR, UNRESOLVABLE = 1, 3
Reasons = list[tuple[int, str]]


class Kubelet:
    """What a Numatopology says of its node, and the CPUs that are free in this session."""

    def __init__(self, spec: Object) -> None:
        policies = spec.get("policies") or {}
        self.pins = policies.get("CPUManagerPolicy") == "static"
        self.policy: str = policies.get("TopologyManagerPolicy") or ""
        self.machine: Machine = {int(key): Cpu(**place) for key, place in (spec.get("cpuDetail") or {}).items()}
        resources = spec.get("numares") or {}
        self.is_known = "cpu" in resources
        self.free = read_cpus(resources["cpu"]["allocatable"]) if self.is_known else set()
        kept = math.ceil(milli((spec.get("resReserved") or {}).get("cpu", 0)) / 1000)
        self.reserved = take(self.machine, set(self.machine), kept) or set()
        self.pods = spec.get("podAllocations") or []

    def occupy(self, chosen: Iterable[tuple[Task, Cpus]]) -> None:
        """CPUs chosen in earlier sessions are taken, all of them while one pod is not reported (07 §1.3.5)."""
        chosen = list(chosen)
        if not all(self.has(task) for task, _ in chosen):
            for _, cpus in chosen:
                self.free -= cpus

    def has(self, task: Task) -> bool:
        """Whether the kubelet has given the pod its CPUs."""
        return any(
            pod.get("uid") == task.uid or (pod.get("namespace"), pod.get("name")) == (task.namespace, task.name)
            for pod in self.pods
        )

    def choose(self, task: Task) -> Cpus | str:
        """The CPUs of a pod, or the container for which there are none."""
        free, chosen = self.free - self.reserved, set[int]()
        for container in task.pod_spec["containers"]:
            request = milli(container["resources"]["requests"].get("cpu", 0)) / 1000
            if not request or request % 1:
                continue
            best = merge(self.policy, [hints(self.machine, free, int(request))], numa_nodes(self.machine))
            if not admits(self.policy, best):
                return str(container["name"])
            cpus = allocate(self.machine, free, best.nodes or (), int(request))
            free -= cpus
            chosen |= cpus
        return chosen


class NumaAware(Plugin):
    def open(self) -> None:
        self.weight = self.int_argument("weight", 1)
        self.kubelets = {obj["metadata"]["name"]: Kubelet(obj["spec"]) for obj in self.session.of_kind("Numatopology")}
        self.held: dict[str, Cpus] = {}
        for name, kubelet in self.kubelets.items():
            tasks = self.session.nodes[name].tasks() if name in self.session.nodes else []
            texts = [(task, annotation(task.pod, "volcano.sh/numa-cpus")) for task in tasks]
            kubelet.occupy((task, read_cpus(text)) for task, text in texts if text)

    def predicate(self, task: Task, node: Node) -> Reasons:
        if not is_guaranteed(task):
            return []
        kubelet, policy = self.kubelets.get(node.name), policy_of(task)
        if policy and (obstacle := obstacle_for(policy, kubelet)):
            return [(ERROR, obstacle)]
        chosen = self.choose(task, node.name)
        return [(UNRESOLVABLE, f"container {chosen} cannot be assigned by numa")] if isinstance(chosen, str) else []

    def choose(self, task: Task, name: str) -> Cpus | str:
        """What the pod would get there; nothing where its kubelet does not care."""
        kubelet = self.kubelets.get(name)
        cares = kubelet is not None and kubelet.pins and kubelet.policy not in ("", "none") and kubelet.is_known
        return kubelet.choose(task) if kubelet is not None and cares else set()

    def batch_node_order(self, task: Task, nodes: list[Node]) -> dict[str, float]:
        """The fewer NUMA nodes the better."""
        if not policy_of(task) or not is_guaranteed(task):
            return {}
        counts = {}
        for node in nodes:
            chosen = self.choose(task, node.name)
            machine: Any = self.kubelets[node.name].machine if node.name in self.kubelets else {}
            counts[node.name] = len({machine[cpu].numa for cpu in chosen}) if not isinstance(chosen, str) else 0
        most = max(counts.values())
        return {name: self.weight * (100 - (100 * count // most if most else 0)) for name, count in counts.items()}

    def on_allocate(self, task: Task) -> None:
        if is_guaranteed(task) and not task.being_unevicted:
            chosen = self.choose(task, task.node)
            if chosen and not isinstance(chosen, str):
                self.kubelets[task.node].free -= chosen
                self.held[task.uid] = chosen

    def on_deallocate(self, task: Task) -> None:
        if task.uid in self.held:
            self.kubelets[task.node].free |= self.held.pop(task.uid)


def policy_of(task: Task) -> str:
    policy = annotation(task.pod, "volcano.sh/numa-topology-policy") or ""
    return "" if policy == "none" else policy


def is_guaranteed(task: Task) -> bool:
    """Every container has limits for cpu and memory, and asks for just that."""
    for container in task.pod_spec["containers"]:
        resources = container.get("resources") or {}
        requests, limits = resources.get("requests") or {}, resources.get("limits") or {}
        if any(not limits.get(name) or requests.get(name) != limits[name] for name in ("cpu", "memory")):
            return False
    return True


def obstacle_for(policy: str, kubelet: Kubelet | None) -> str:
    """Why a pod with a policy cannot go to a node, whatever is free there (07 §1.5.2)."""
    if kubelet is None:
        return "numa info is empty"
    if not kubelet.pins:
        return "cpu manager policy isn't static"
    if kubelet.policy != policy:
        return f"task topology policy[{policy}] is different with node[{kubelet.policy}]"
    if not kubelet.is_known:
        return "no topo information"
    return "" if kubelet.free else "cpu allocatable map is empty"
