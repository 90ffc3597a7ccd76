"""Checks whether a task fits one node: free resources, the queue's limits and all filters."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask


Test = Callable[[], bool]


def has_room(ssn: Session, task: Task, node: Node, more: Sequence[Task] = ()) -> bool:
    """Return whether the task's request fits the node's future idle resources plus those that the tasks in `more` would
    free."""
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


def fit_test(ssn: Session, ask: Ask, node: Node, queue: Queue) -> Test:
    """Return a function that checks whether the task could be pipelined on a node as the cluster is at that call.

    Volcano ignores what evictions change for pod affinity and spread constraints. Under its rules, those filters keep
    the answer that they gave when this function was called.
    """
    search, task, row = ssn.search, ask.task, node.row
    frozen = not ssn.eviction_policy.asks_filters
    refused = frozen and search.pods_refuse(ask, row)

    def fits() -> bool:
        if refused or not has_room(ssn, task, node) or not may_hold(ssn, queue, task):
            return False
        return not search.reasons_at(ask, row, room=False, skip_pods=frozen)

    return fits
