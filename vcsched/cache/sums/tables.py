"""The tables of the cluster state: nodes and jobs (docs/design.md#tables). Only `accounting` writes them.

A node has two sets of sums:

- The scheduler's own sums (`alloc` … `pipelined`) say what may be given out.
- The *Kubernetes view* (`view_*`) says what the filters and scorers of Kubernetes would see. It has the node's
  allocatable amounts without oversubscription. It leaves out the pods that were evicted in this session.
"""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Protocol

from vcsched.columns.intern import InternColumn
from vcsched.columns.space import Space
from vcsched.columns.table import BoolArray, Cells, FloatArray, Sums, Table

if TYPE_CHECKING:
    from vcsched.kube.objects import Namespace
    from vcsched.model.node import Node


class NodeColumns[Amounts, Number, Flag]:
    """The declaration of every column of the node table.

    The type parameters let one declaration serve several views. The table has the columns as numpy arrays, and
    `table.cells` has them as memoryviews. `search.nodes` gives them to filters and scores, as arrays for many nodes or
    as floats for one node.
    """

    alloc: Amounts  # allocatable, oversubscription included
    used: Amounts
    idle: Amounts  # alloc - used; may be negative
    releasing: Amounts  # part of used that is leaving
    pipelined: Amounts  # requests of pipelined tasks
    future: Amounts  # idle + releasing - pipelined
    view_alloc: Amounts
    view_used: Amounts
    alive: Flag
    view_pods: Number  # pods that count on the node
    view_nonzero_cpu: Number  # milli; containers without a request count with the scorers' default
    view_nonzero_memory: Number  # bytes; with the same default
    numa: Number  # the id of the state of the node's CPUs, written by `resources.numa.nodes`; 0 if it is unknown
    cards: Number  # the shared devices of the node and their use, as a number of `resources.shared_gpus`; 0: none


class NodeSums(Sums, NodeColumns[FloatArray, FloatArray, BoolArray]):
    """The read-only view of the node table, with one row for each node in first-seen order.

    A deleted node leaves a row in which `alive` is 0.
    """

    cells: NodeColumns[Cells, memoryview[float], memoryview[int]]


class NodeTable(Table, NodeSums, columns=NodeColumns):
    """The writable node table. Only `accounting` writes to it; readers see `NodeSums`."""

    def __init__(self, space: Space) -> None:
        super().__init__(space, capacity=256, ordered=True)


class JobColumns[Amounts]:
    """Every column of the job table."""

    alloc: Amounts  # of tasks that hold resources: Allocated, Binding, Bound, Running
    charged: Amounts  # alloc, and inside a session also Pipelined tasks; what shares are computed from
    total: Amounts  # of all tasks, whatever their status
    requested: Amounts  # of tasks that hold resources or are Pending
    gated: Amounts  # of tasks gated by something other than their queue's gate
    minimum: Amounts  # spec.minResources


class JobSums(Sums, JobColumns[FloatArray]):
    """The read-only view of the job table, with one row for each job."""

    cells: JobColumns[Cells]


class JobTable(Table, JobSums, columns=JobColumns):
    """The writable job table. Only `accounting` writes to it; readers see `JobSums`."""

    BY_ROW = True  # jobs are mostly read one by one


class Cluster(Protocol):
    """The part of the cluster state that `cache.affinity` and `search` read: nodes, namespaces and workloads."""

    @property
    def nodes(self) -> NodeSums:
        """The node table."""

    @property
    def node_at(self) -> list[Node | None]:
        """The node of each row; None where one is gone."""

    @property
    def namespaces(self) -> Mapping[str, Namespace]: ...
    @property
    def workloads(self) -> Mapping[type, Mapping[str, Any]]:
        """Services and controllers by kind and key."""

    def label(self, key: str) -> InternColumn[str | None]:
        """Return the interned column with each node's value of a label."""

    def attribute(self, read: Callable[[Node], Any]) -> InternColumn[Any]:
        """Return the interned column with the result of `read(node)` for each node."""
