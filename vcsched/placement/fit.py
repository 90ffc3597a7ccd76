"""Whether a task fits a node now: room, queue share and all filters."""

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
    """Whether the task's request fits the node's future room plus what these tasks would free."""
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
    """Whether the queue may hold the task, now and when those have gone who must go for it."""
    return ssn.allocatable(queue, task) and (
        not ssn.eviction_policy.keeps_nominations or ssn.simulate_allocatable(queue, task)
    )


def fit_test(ssn: Session, ask: Ask, node: Node, queue: Queue) -> Test:
    """A test whether the task could be promised room on a node now: queue share, room, all filters.

    Volcano ignores what evictions change for pod affinity and spread. With its rules, the answers of these
    filters from before the first eviction are used.
    """
    search, task, row = ssn.search, ask.task, node.row
    frozen = not ssn.eviction_policy.asks_filters
    refused = frozen and search.pods_refuse(ask, row)

    def fits() -> bool:
        if refused or not has_room(ssn, task, node) or not may_hold(ssn, queue, task):
            return False
        return not search.reasons_at(ask, row, room=False, skip_pods=frozen)

    return fits
