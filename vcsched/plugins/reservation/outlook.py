"""Caches when each node's pods are expected to end, which reservations need to predict when a node will be free."""

from collections.abc import Callable
from math import inf
from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.lengths import never_ends
from vcsched.model.task import Request, Task
from vcsched.queues.demand import total_with_pods
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node

PODS_IN_A_STEP = 16
"""Reading the expected ends of this many pods costs one step of the search budget."""

EndsOf = Callable[[list[Task]], list[float]]
"""A function that returns the expected end of each pod of one node as a unix time; infinity if it never ends."""


class Ends(NamedTuple):
    """The expected end times of a node's pods.

    - `in_order`: (unix time, pod) for the pods that will end, earliest first.
    - `requests`: each pod's request as it was before any dry run. Removing a pod in a dry run can raise the request of
      another pod that shares a claim with it.
    """

    in_order: list[tuple[float, Task]]
    requests: dict[Task, Request]


class Outlook:
    """Cache of when the pods of each node will end, shared by the reservation plans of one session.

    Key: a node's row. Value: its `Ends`, and the requests of its pods that never end. A row is invalidated when the
    node's pods change. All rows are invalidated when a namespace's run-time estimates gain or lose trust.
    """

    def __init__(self, ssn: Session, ends_of: EndsOf) -> None:
        self._ssn, self._ends_of = ssn, ends_of
        self._position, self._estimate_changes = ssn.cluster.room_log.position, ssn.cluster.lengths.estimate_changes
        self._ends: dict[int, Ends] = {}
        self._never_ending: dict[int, dict[int, float]] = {}

    def refresh(self) -> None:
        """Drop the entries of the nodes that have changed. Call it before reading the cache."""
        log, estimate_changes = self._ssn.cluster.room_log, self._ssn.cluster.lengths.estimate_changes
        changed = (
            log.since(self._position, self._ssn.node_table.n) if estimate_changes == self._estimate_changes else None
        )
        self._position, self._estimate_changes = log.position, estimate_changes
        if changed is None:
            self._ends, self._never_ending = {}, {}
        for row in changed or ():
            self._ends.pop(row, None)
            self._never_ending.pop(row, None)

    def ends_on(self, node: Node) -> Ends:
        """Return when the pods of a node end."""
        ends = self._ends.get(node.row)
        if ends is None:
            tasks = list(node.tasks.values())
            self._ssn.search_budget.other_steps += 1 + len(tasks) // PODS_IN_A_STEP
            ending = [each for each in zip(self._ends_of(tasks), tasks, strict=True) if each[0] < inf]
            ends = Ends(sorted(ending, key=itemgetter(0)), {task: task.request for task in tasks})
            self._ends[node.row] = ends
        return ends

    def could_hold(self, node: Node, request: Request) -> bool:
        """Return whether a request fits on a node beside the pods that never end."""
        row, alloc = node.row, self._ssn.node_table.cells.alloc
        held = self._never_ending.get(row)
        if held is None:
            held = self._never_ending[row] = total_with_pods([task for task in node.tasks.values() if never_ends(task)])
        return all(alloc[column][row] - held.get(column, 0.0) > amount - EPSILON for column, amount in request.items)
