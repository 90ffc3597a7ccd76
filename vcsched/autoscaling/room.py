"""Counts how many pods of one form fit the present nodes, by topology domain."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.cache.autoscaling.autoscaler import created, is_leaving
from vcsched.model.podflags import is_daemon
from vcsched.model.rules.node_affinity import rule_of
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class Room(NamedTuple):
    """How many pods of a form fit the nodes of each domain, when empty (`capacity`) and now (`free`). `newest` is the
    creation time of the youngest node with a free slot, and `bought` are the autoscaler's nodes with a free slot.
    `has_pool` is set if any node of the autoscaler suits the form, free or not."""

    capacity: dict[str, float]
    free: dict[str, float]
    newest: float
    bought: list[Node]
    has_pool: bool

    def used(self, domain: str) -> float:
        return self.capacity.get(domain, 0.0) - self.free.get(domain, 0.0)

    def empty_nodes(self) -> list[str]:
        """Return the names of the `bought` nodes that run only daemon pods. Asking for nodes delays their removal."""
        return [node.name for node in self.bought if all(is_daemon(each.pod) for each in node.tasks.values())]


def slots_of(ssn: Session, job: Job, task: Task, amounts: FloatArray) -> FloatArray:
    """Return, by node row, how many pods like `task` fit into `amounts` (float64[C, n]); 0 on unusable nodes."""
    state = ssn.cluster_state
    slots = ssn.usable.pools().slots(task.form, ssn.usable.groups_of(job), amounts, state.health.runs_into(task))
    slots[state.attribute(is_leaving).select(slice(state.nodes.n)).where(bool)] = 0.0
    return slots


def leaving_slots(ssn: Session, task: Task) -> float:
    """Return how many pods like `task` fit the nodes marked for removal, which may still count in a pool's size."""
    nodes = [node for node in ssn.cache.autoscaler.leaving.values() if rule_of(task.form).matches(node.labels, "")]
    return float(slots_in(ssn.node_table.alloc[:, [node.row for node in nodes]], task.form.request.items).sum())


def _count(ssn: Session, job: Job, task: Task, label: str) -> Room:
    """Return the `Room` for a pod, with a domain for each value of `label`. Without a label, all nodes form one."""
    state, n = ssn.cluster_state, ssn.node_table.n
    free = slots_of(ssn, job, task, np.maximum(state.nodes.idle[:, :n], 0.0))
    nodes = [node for row in np.flatnonzero(free).tolist() if (node := state.node_at[row]) is not None]
    column = state.label(label)

    def by_domain(slots: FloatArray) -> dict[str, float]:
        sums = np.bincount(column.ids[:n], weights=slots).tolist()
        return {value or "": each for value, each in zip(column.values, sums, strict=False) if each}

    newest = max([created(node) for node in nodes], default=0.0)
    bought = [node for node in nodes if ssn.cache.autoscaler.may_remove(node)]
    capacity = slots_of(ssn, job, task, state.nodes.alloc[:, :n])
    has_pool = bool(capacity[ssn.cache.autoscaler.removable_rows].any())
    return Room(by_domain(capacity), by_domain(free), newest, bought, has_pool)


class Rooms:
    """Cache of `Room` by form, node groups, maintenance and label. Any change of a node or its resources clears it."""

    def __init__(self) -> None:
        self._rooms: dict[Hashable, Room] = {}
        self._version: Hashable = None

    def of(self, ssn: Session, job: Job, task: Task, label: str) -> Room:
        if self._version != (version := (ssn.cluster_state.room_log.position, ssn.usable.pools())):
            self._version, self._rooms = version, {}
        key = task.form, ssn.usable.groups_of(job), ssn.cluster_state.health.runs_into(task), label
        if key not in self._rooms:
            self._rooms[key] = _count(ssn, job, task, label)
        return self._rooms[key]
