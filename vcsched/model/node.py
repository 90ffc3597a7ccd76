"""A node: its API object, its row, and the tasks on it (spec 01 §5). Sums are columns of the node table."""

from typing import TYPE_CHECKING, override

from vcsched.model.health import HEALTHY

if TYPE_CHECKING:
    from vcsched.kube.objects import Node as NodeObject
    from vcsched.kube.objects import Taint
    from vcsched.model.task import Task


class Node:
    """A node with its tasks. `tasks` has every task that is placed or pipelined here, by uid, including those of other
    schedulers."""

    __slots__ = ("health", "name", "obj", "row", "tasks")

    def __init__(self, obj: NodeObject, row: int) -> None:
        self.name = obj.metadata.name
        self.obj = obj
        self.row = row
        self.health = HEALTHY  # as of the last session; see `policies.node_health`
        self.tasks: dict[str, Task] = {}

    @property
    def labels(self) -> dict[str, str]:
        return self.obj.metadata.labels

    @override
    def __repr__(self) -> str:
        return f"Node({self.name})"


def name_of(node: Node) -> str:
    """Return a node's name.

    Pass this function, and not an equivalent lambda, to `attribute` to get a column of all node names. Such columns are
    cached by function, so all callers then share one column.
    """
    return node.name


def taints_of(node: Node) -> tuple[Taint, ...]:
    return node.obj.spec.taints
