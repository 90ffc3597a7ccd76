"""Counts how many pods of one form fit the present nodes, by topology domain."""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.kube.keys import TAINTS_OF_NODE_STATE
from vcsched.model.podflags import is_daemon
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.taints import untolerated
from vcsched.policies.autoscaler.autoscaler import REMOVAL_TAINTS, Autoscaler, created, is_leaving
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class Room(NamedTuple):
    """How many pods of one form fit the present nodes, by topology domain. Without a topology, the only domain is "".

    - `capacity`: how many pods would fit if the nodes were empty.
    - `free`: how many pods fit now.
    - `newest`: the creation time of the youngest node that fits such a pod now.
    - `bought`: the nodes that fit such a pod now, and that the autoscaler may remove.
    - `has_pool`: whether any node of the autoscaler suits the form, even a full node.

    A node that is being removed is part of `capacity` but not of `free`, because it may still count in its pool's size.
    """

    capacity: dict[str, float]
    free: dict[str, float]
    newest: float
    bought: list[Node]
    has_pool: bool

    def used(self, domain: str) -> float:
        return self.capacity.get(domain, 0.0) - self.free.get(domain, 0.0)

    def empty_rows(self) -> set[int]:
        """Return the rows of the `bought` nodes that run only daemon pods.

        The autoscaler would remove these nodes if no pending pod seemed to need them.
        """
        return {node.row for node in self.bought if is_empty(node)}


def is_empty(node: Node) -> bool:
    return all(is_daemon(each.pod) for each in node.tasks.values())


def slots_of(ssn: Session, job: Job, task: Task, amounts: FloatArray) -> FloatArray:
    """Return, by node row, how many pods like `task` fit into `amounts` (float64[resources, nodes]).

    The count is 0 for a node that the pod cannot use, or that is being removed.
    """
    state = ssn.cluster_state
    slots = ssn.usable.pools().slots(task.form, ssn.usable.groups_of(job), amounts, state.health.runs_into(task))
    slots[state.attribute(is_leaving).select(slice(state.nodes.n)).where(bool)] = 0.0
    return slots


def deceptive_nodes(ssn: Session, job: Job, task: Task) -> list[Node]:
    """Return the nodes on which a pod seems to fit as the autoscaler sees it, but on which it cannot start.

    While such a node exists, the autoscaler adds none for the pod. These nodes are set aside, due for maintenance, or
    occupied by pods that the autoscaler ignores.
    """
    state, autoscaler = ssn.cluster_state, ssn.part(Autoscaler)
    if not autoscaler.adds_nodes_for(task):
        return []
    reach = ssn.usable.pools().reach(task.form, ssn.usable.groups_of(job), state.health.runs_into(task))

    def with_room(rows: list[int], amounts: FloatArray) -> set[int]:
        slots = slots_in(np.maximum(amounts[:, rows], 0.0), task.form.request.items).tolist()
        return {row for row, each in zip(rows, slots, strict=True) if each}

    used = [row for row in autoscaler.rows_with_ignored_pods() if reach.allowed[row]]
    rows = with_room(used, state.nodes.alloc) - with_room(used, state.nodes.idle)
    if reach.closed is not None:
        rows |= with_room([*reach.closed.set_aside.tolist(), *reach.closed.due.tolist()], state.nodes.idle)
    return [node for row in sorted(rows) if (node := state.node_at[row]) is not None]


def _count(ssn: Session, job: Job, task: Task, label: str) -> Room:
    """Count how many pods like `task` fit the present nodes, for each value of the node label `label`.

    If `label` is "", all nodes count as one domain.
    """
    state, n = ssn.cluster_state, ssn.node_table.n
    free = slots_of(ssn, job, task, np.maximum(state.nodes.idle[:, :n], 0.0))
    nodes = [node for row in np.flatnonzero(free).tolist() if (node := state.node_at[row]) is not None]
    column = state.label(label)

    def by_domain(slots: FloatArray) -> dict[str, float]:
        sums = np.bincount(column.ids[:n], weights=slots).tolist()
        return {value or "": each for value, each in zip(column.values, sums, strict=False) if each}

    newest = max([created(node) for node in nodes], default=0.0)
    bought = [node for node in nodes if ssn.part(Autoscaler).may_remove(node)]
    capacity = slots_of(ssn, job, task, state.nodes.alloc[:, :n])
    leaving = [node.row for node in ssn.part(Autoscaler).leaving.values() if _suited(node, task)]
    capacity[leaving] = slots_in(state.nodes.alloc[:, leaving], task.form.request.items)
    has_pool = bool(capacity[ssn.part(Autoscaler).removable_rows].any())
    return Room(by_domain(capacity), by_domain(free), newest, bought, has_pool)


def _suited(node: Node, task: Task) -> bool:
    """Return whether a pod could use a node that is being removed, if the node did not have the taints
    of its removal.
    """
    own = [each for each in node.obj.spec.taints if not each.key.startswith((*REMOVAL_TAINTS, TAINTS_OF_NODE_STATE))]
    return rule_of(task.form).matches(node.labels, "") and not untolerated(own, task.form.spec.tolerations)


class Rooms:
    """Cache of `Room`s, which count how many pods fit the present nodes.

    The key is the pod's form, its queue's node groups, the maintenance that the pod would run into, and the topology
    label. Any change of a node or its resources clears the cache.
    """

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
