"""Idle resources that the last session held for pods that do not run yet, so that the jobs they block can be told.

To a filter such a node is simply full. Its resources are held for a pipelined pod and the rest of its gang, for the
replacement of a lost pod, for a pod of a later stage, or for a bind that waits for volumes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from vcsched.columns.journal import ALLOCATE, OPEN, PIPELINE, UNDONE

if TYPE_CHECKING:
    from collections.abc import Container, Iterable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.journal import Op
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


class IdleResourceHold(NamedTuple):
    """A node with resources that are held for a job, and what that job waits for."""

    node_name: str
    job_key: str
    waits_for: str


class IdleResourceHolds:
    """The holds of the last session, by node. Answers are cached by request until the next `record`."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._nodes: list[tuple[IdleResourceHold, list[float], list[float]]] = []  # with unused and available amounts
        self._found: dict[Request, list[IdleResourceHold]] = {}
        self._told: dict[IdleResourceHold, set[str]] = {}  # keys of the jobs whose reason has named a hold

    def record(self, journal: Iterable[Op], replacing: Container[Job], held_binds: Iterable[Task]) -> None:
        """Note the holds of a session that is about to close. `replacing` are the jobs that expect replacement pods.
        Jobs that were told of a hold which has ended are touched, so that their reasons are written again."""
        self._found = {}
        holds: dict[Node, IdleResourceHold] = {}
        unbound: dict[Node, set[Task]] = {}
        for op in journal:
            if op.node is None:
                continue
            if op.kind == ALLOCATE and op.state == OPEN:  # the pod fits now, and waits for the rest of its gang
                unbound.setdefault(op.node, set()).add(op.task)
            elif op.kind != PIPELINE or op.state == UNDONE:
                continue
            if op.node not in holds:
                waits_for = "replacement pods" if op.task.job in replacing else "pods to terminate"
                holds[op.node] = IdleResourceHold(op.node.name, op.task.job_key, waits_for)
        for task in held_binds:
            if task.node is not None:
                holds.setdefault(task.node, IdleResourceHold(task.node.name, task.job_key, _awaited_by(task)))
                unbound.setdefault(task.node, set()).add(task)
        state, current = self._cluster_state, set(holds.values())
        for ended in [hold for hold in self._told if hold not in current]:
            state.touched.update({key: state.jobs[key] for key in self._told.pop(ended) if key in state.jobs})
        table = state.nodes
        self._nodes = []
        for node, hold in holds.items():
            unused: list[float] = table.idle[:, node.row].tolist()
            for task in unbound.get(node, ()):
                for column, amount in task.request.items:
                    unused[column] += amount
            self._nodes.append((hold, unused, table.future[:, node.row].tolist()))

    def against(self, task: Task) -> IdleResourceHold | None:
        """Return a hold of another job without which a node would have the resources for a pending task, or None."""
        request = task.request
        if self._nodes and request not in self._found:
            self._found[request] = [
                hold for hold, unused, left in self._nodes if _covers(unused, request) and not _covers(left, request)
            ]
        for hold in self._found.get(request, ()):
            if hold.job_key != task.job_key:
                self._told.setdefault(hold, set()).add(task.job_key)
                return hold
        return None


def _covers(amounts: list[float], request: Request) -> bool:
    return all(amount <= 0 or (column < len(amounts) and amounts[column] >= amount) for column, amount in request.items)


def _awaited_by(task: Task) -> str:
    """Return what a held bind waits for. A pod that holds neither waits for another pod of its gang."""
    if task.is_placeholder:
        return "its operator to create more pods"
    if (task.devices is None) == (not task.volume_claims):
        return "volumes or devices"
    return "volumes" if task.volume_claims else "devices"
