"""Checks whether a task fits one node: free resources, the queue's limits and all filters, also as they will be once
the node's terminating pods are gone."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

import numpy as np

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.columns.space import PODS
from vcsched.model.status import RELEASING
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask


Test = Callable[[], bool]


def has_room(ssn: Session, task: Task, node: Node, more: Sequence[Task] = ()) -> bool:
    """Return whether the task's request fits the node's future idle resources.

    The resources of the tasks in `more` count as idle too.
    """
    future = ssn.node_table.cells.future
    for column, amount in task.request.items:
        room = future[column][node.row]
        if room > amount - EPSILON:
            continue
        name = ssn.space.names[column]
        for victim in more:
            room += victim.request.get(name)
            if room > amount - EPSILON:
                break
        else:
            return False
    return True


def may_hold(ssn: Session, queue: Queue, task: Task) -> bool:
    """Return whether the queue's limits allow the task, both now and after the victims evicted for it are gone."""
    return ssn.allocatable(queue, task) and (
        not ssn.eviction_policy.keeps_nominations or ssn.simulate_allocatable(queue, task)
    )


def fit_test(ssn: Session, ask: Ask, node: Node, queue: Queue | None) -> Test:
    """Return a function that checks whether the task could be pipelined on a node: resources, queue limits and filters.

    The function reads the current cluster state on each call, so it can be called again after each eviction. With the
    switch `evictUnchecked`, it imitates Volcano, which ignores how evictions change pod affinity and spread
    constraints. These filters then keep the answer that they gave when `fit_test` was called. Without a `queue`, no
    limit is checked.
    """
    search, task, row = ssn.search, ask.task, node.row
    frozen = not ssn.eviction_policy.asks_filters
    refused = frozen and search.pods_refuse(ask, row)

    def fits() -> bool:
        if refused or not has_room(ssn, task, node) or (queue is not None and not may_hold(ssn, queue, task)):
            return False
        return not search.reasons_at(ask, row, room=False, skip_pods=frozen)

    return fits


def nominated_node(ssn: Session, task: Task) -> Node | None:
    """Return the nominated node of a pending task, or None if it has none or the node is gone."""
    name = nominated_node_name(task)
    return ssn.nodes.get(name) if name else None


def blockers(ssn: Session, ask: Ask, node: Node) -> list[Task]:
    """Return the pods on other nodes that keep a task off `node`.

    Such a pod has a required anti-affinity with the task across a rack or zone, or holds something that only one pod
    can have.
    """
    found = ssn.cluster_state.counters.repelling(ask.shape.match, node.row) if ask.shape.match else []
    for kind in ask.task.held:
        found += [each for each in kind.rivals(ask.task) if each.node not in (None, node) and not each.hidden]
    return found


class WithoutLeaving:
    """A context manager in which filters see a node as if the node's terminating pods were already gone.

    It also hides held resources, such as devices, that the node still reports for pods that have left. If `ask` is
    given, it also hides the terminating pods on other nodes that keep the task off this node (see `blockers`).
    """

    def __init__(self, ssn: Session, node: Node, ask: Ask | None = None) -> None:
        self._accounting, self._node = ssn.accounting, node
        self._leaving: list[Task] = []
        self._kinds = ssn.cluster_state.held.in_use if ssn.eviction_policy.keeps_nominations else []
        if ssn.eviction_policy.keeps_nominations:
            tasks = list(dict.fromkeys(blockers(ssn, ask, node))) if ask is not None else []
            if ssn.node_table.cells.releasing[PODS][node.row] > 0:
                tasks += node.tasks.values()
            self._leaving = [t for t in tasks if t.status == RELEASING and not (t.hidden or t.lingers)]

    def __enter__(self) -> bool:
        """Hide the terminating pods, and the resources of pods that have left. Return whether there was anything to
        hide.
        """
        for task in self._leaving:
            self._accounting.place(task, RELEASING, task.node, hidden=True)
        if self._kinds:
            self._kinds = [kind for kind in self._kinds if kind.hide_leftovers(self._node)]
        return bool(self._leaving or self._kinds)

    def __exit__(self, _kind: object, _error: object, _traceback: object) -> None:
        for kind in self._kinds:
            kind.show_leftovers(self._node)
        for task in self._leaving:
            self._accounting.place(task, RELEASING, task.node, hidden=False)


def takes(ssn: Session, ask: Ask, node: Node) -> bool:
    """Return whether the task fits the node without a further eviction, once its terminating pods are gone."""
    if not has_room(ssn, ask.task, node):
        return False
    return not ssn.search.reasons_at(ask, node.row, room=False) or _passes_later(ssn, ask, node)


def _passes_later(ssn: Session, ask: Ask, node: Node) -> bool:
    """Return whether filters that refuse a node now will accept it once its terminating pods are gone."""
    with WithoutLeaving(ssn, node, ask) as differs:
        return differs and not ssn.search.reasons_at(ask, node.row, room=False)


def free_node(ssn: Session, ask: Ask, rows: IntArray | None = None, within: NodeSet = ALL_NODES) -> Node | None:
    """Return a node of `within` that the task fits without an eviction.

    Return None if there is none, or if the task does not fit its queue's limits. The nominated node is tried first.
    `rows` may list the rows that have free resources, to shorten the search.
    """
    if ask.queue is None or not may_hold(ssn, ask.queue, ask.task):
        return None
    nominated = nominated_node(ssn, ask.task)
    if nominated is not None and nominated.row in within and takes(ssn, ask, nominated):
        return nominated
    choice = ssn.search.choose(ask, within.rows if rows is None else within.among(rows))
    if choice is not None:
        return ssn.cluster_state.node_at[choice.row]
    nodes = ssn.node_table
    state = ssn.search.state(ask)
    leaving = state.future_ok & ~state.node.refused & (nodes.releasing[PODS, : nodes.n] > 0)
    if not np.count_nonzero(leaving):
        return None
    candidates = ssn.search.tolerable(ask, room=True, rows=within.among(leaving.nonzero()[0]))
    candidates = ssn.reservations.unreserved(ask, candidates)
    for row in candidates.tolist():
        node: Node | None = ssn.cluster_state.node_at[row]
        if node is not None and _passes_later(ssn, ask, node):
            return node
    return None
