"""LeastAllocated and MostAllocated: prefer emptier or fuller nodes (spec 06 §3.3).

Amounts are counted as in Kubernetes. A node's size is the allocatable of its Node object, and a container without a
request counts as 100m cpu and 200 MiB memory. Scores are whole numbers. Floating-point division gives the same results
as Kubernetes' integers for nodes with up to 90 TB of memory.
"""

from typing import TYPE_CHECKING, Any, override

from vcsched.kube.keys import CPU, MEMORY

if TYPE_CHECKING:
    from vcsched.columns.maths import Maths
    from vcsched.framework.plugin import Ask, Nodes, Plugin
    from vcsched.framework.session import Session

MAX_SCORE = 100.0


class LeastAllocated:
    """The score that prefers emptier nodes: the fraction that stays free, averaged over cpu and memory."""

    def __init__(self, weight: int) -> None:
        self.weight = weight

    def register(self, plugin: Plugin, ssn: Session) -> None:
        ssn.batch_node_order.add(plugin, vector=self.score, reads="room")

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by how much stays free after placing the pod: 0 to 100, times the weight."""
        return _average(ask, nodes, _free_part) * self.weight


class MostAllocated(LeastAllocated):
    """The score that prefers fuller nodes: the fraction in use with the pod, averaged over cpu and memory."""

    @override
    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by how much is in use after placing the pod: 0 to 100, times the weight."""
        return _average(ask, nodes, _used_part) * self.weight


def _free_part(maths: Maths, whole: Any, wanted: Any) -> Any:
    """Return the percentage of `whole` that stays free if `wanted` is used; 0 where `whole` is 0 or too small."""
    return maths.where(wanted > whole, 0.0, maths.trunc(maths.div((whole - wanted) * MAX_SCORE, whole)))


def _used_part(maths: Maths, whole: Any, wanted: Any) -> Any:
    """Return the percentage of `whole` that `wanted` uses, at most 100; 0 where `whole` is 0."""
    return maths.trunc(maths.div(maths.minimum(wanted, whole) * MAX_SCORE, whole))


def _average(ask: Ask, nodes: Nodes, part: Any) -> Any:
    """Return each node's mean percentage over cpu and memory, where `part` is `_free_part` or `_used_part`.

    A resource that the node lacks is left out. A node that has neither gets 0.
    """
    maths, request, alloc = nodes.maths, ask.request, nodes.view_alloc
    cpu, memory = alloc[CPU], alloc[MEMORY]
    of_cpu = part(maths, cpu, nodes.view_nonzero_cpu + request.nonzero_cpu)
    of_memory = part(maths, memory, nodes.view_nonzero_memory + request.nonzero_memory)
    return maths.trunc(maths.div(of_cpu + of_memory, (cpu != 0) * 1.0 + (memory != 0) * 1.0))
