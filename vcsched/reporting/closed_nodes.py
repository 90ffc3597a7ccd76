"""Builds notes on the nodes that a job cannot use because they are set aside or due for maintenance."""

from typing import TYPE_CHECKING

from vcsched.model.waiting import messages
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.policies.node_health.tracker import NodeHealth

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import IntArray
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import JobDemand


def closed_nodes(state: ClusterState, demand: JobDemand) -> list[Why]:
    """Return notes on the nodes that would suit a job's pods, but are set aside or due for maintenance.

    There is at most one note for each of these two causes.
    """
    set_aside: Why | None = None
    due: Why | None = None
    for kind in demand.kinds if state.health.is_active else []:
        closed = kind.reach.closed
        if closed is not None and len(closed.set_aside):
            node, nodes = _named(state, closed.set_aside)
            set_aside = messages.NODES_SET_ASIDE(nodes=nodes, fault=node.health.fault)
        if closed is not None and len(closed.due):
            due = _maintenance(state, closed.due, kind.task)
    return [why for why in (set_aside, due) if why is not None]


def would_suffice(demand: JobDemand) -> bool:
    """Return whether a job would have enough nodes if it could also use nodes set aside or due for maintenance."""
    job = demand.job
    placed = [] if job.has_started() else [task.request for task in job.tasks.values() if task.node is not None]
    closed = [0 if kind.reach.closed is None else kind.reach.closed.slots for kind in demand.kinds]
    return any(closed) and all(
        kind.reach.slots + more >= kind.count + placed.count(kind.task.request)
        for kind, more in zip(demand.kinds, closed, strict=True)
    )


def _maintenance(state: ClusterState, rows: IntArray, task: Task) -> Why:
    node, nodes = _named(state, rows)
    assert node.health.maintenance is not None
    times = node.health.maintenance.words()
    if node.health.is_in_maintenance:
        return messages.IN_MAINTENANCE(nodes=nodes, times=times)
    if state.part(NodeHealth).length_s(task) is not None:
        return messages.MAINTENANCE_TOO_SOON(nodes=nodes, times=times)
    message = messages.MAINTENANCE_NO_SESSIONS if task.work_kind == INTERACTIVE else messages.MAINTENANCE_NO_END
    return message(nodes=nodes, times=times)


def _named(state: ClusterState, rows: IntArray) -> tuple[Node, str]:
    """Return the first node in `rows`, and the start of a sentence, such as "node a and 2 more are"."""
    node = state.node_at[int(rows[0])]
    assert node is not None
    return node, f"node {node.name} is" if len(rows) == 1 else f"node {node.name} and {len(rows) - 1:,} more are"
