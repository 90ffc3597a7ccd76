"""Worlds with nodes whose kubelets pin CPUs."""

from typing import Any

from tests.support.harness import SessionWorld
from vcsched.kube import keys
from vcsched.kube.link import Bind
from vcsched.model.rules.numa import write_set
from vcsched.resources.numa.nodes import NumaNodes
from vcsched.simulator.gangs import Gang

CONF = """
actions: "allocate, backfill"
tiers:
- plugins: [{name: priority}, {name: gang}]
- plugins: [{name: predicates}, {name: numa-aware}]
"""
SINGLE = "single-numa-node"


class NumaWorld(SessionWorld):
    """Nodes of 8 CPUs in two NUMA nodes; gangs are Guaranteed."""

    def __init__(self, conf: str = CONF) -> None:
        super().__init__(conf)

    def machines(self, count: int, *, cpus: int = 8, **options: Any) -> None:
        for node in self.nodes(count, cpu=cpus):
            self.numa_topology(node["metadata"]["name"], cpus=cpus, **options)

    def pinned(self, name: str, *, cpu: float, policy: str = SINGLE, **options: Any) -> Gang:
        """A gang whose CPUs are pinned; `policy` "" names none."""
        annotations = {keys.NUMA_TOPOLOGY_POLICY: policy} if policy else {}
        return self.gang(name, cpu=cpu, memory="1Gi", guaranteed=True, annotations=annotations, **options)

    def cpus(self) -> dict[str, str]:
        """The node and CPUs of each pod that was bound with some."""
        return {m.name: f"{m.node} {m.annotations[keys.NUMA_CPUS]}" for m in self.of_type(Bind) if m.annotations}

    def free(self, node: str) -> str:
        """The CPUs of a node that are free for further pods."""
        cluster_state = self.cache.cluster_state
        known = cluster_state.part(NumaNodes).known(cluster_state.nodes.numa[cluster_state.nodes_by_name[node].row])
        return write_set(known.free) if known is not None and known.free is not None else "nothing is known"

    def confirm(self) -> None:
        """The watch shows every bind, with the annotations that came along."""
        for message in self.of_type(Bind):
            pod = self.get("Pod", message.name, message.namespace)
            pod["metadata"].setdefault("annotations", {}).update(message.annotations or {})
        super().confirm()
