"""A plan: which nodes a gang will find free soonest, and when.

Every node has a course: what is idle there now, and what each of its pods gives back when it ends. Tasks take
the earliest places, the largest tasks first. The plan is done when the last of them has its place.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Collection, Container, Iterable, Iterator
from itertools import islice
from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.model import readiness
from vcsched.model.status import RELEASING
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


EndsOf = Callable[["Collection[Task]"], "list[float]"]
"""When the pods of a node will probably be gone."""

LOOKED_AT = 200
"""So many nodes are looked at pod by pod, or twice as many as are needed."""

SOONEST_S = 60.0
"""What is free by now is kept for so long before it is planned again."""


class Part(NamedTuple):
    """What is kept on one node, by column, and the pods that are to be gone by then."""

    amounts: dict[int, float]
    leaving: frozenset[str]


class Plan(NamedTuple):
    """The unix time at which the gang can start, and what it keeps on which nodes."""

    at: float
    parts: dict[str, Part]


class _Course:
    """What becomes free on one node, in order of time."""

    def __init__(self, ssn: Session, node: Node, ends_of: EndsOf) -> None:
        idle = ssn.node_table.cells.idle
        self.node = node
        self._idle = [column[node.row] for column in idle]
        self._ends_of = ends_of
        self._known_ends: list[tuple[float, Task]] | None = None
        self.kept: dict[int, float] = {}

    @property
    def _ends(self) -> list[tuple[float, Task]]:
        if self._known_ends is None:
            tasks = self.node.tasks.values()
            self._known_ends = sorted(zip(self._ends_of(tasks), tasks, strict=True), key=itemgetter(0))
        return self._known_ends

    def when(self, request: Request, now: float) -> float:
        """When the node will hold one more such task beside what is kept there; infinity if never."""
        short = {
            column: amount + self.kept.get(column, 0.0) - self._idle[column]
            for column, amount in request.items
            if amount + self.kept.get(column, 0.0) - self._idle[column] >= EPSILON
        }
        if not short:
            return now
        for end, task in self._ends:
            for column, amount in task.request.items:
                if column in short:
                    short[column] -= amount
                    if short[column] < EPSILON:
                        del short[column]
            if not short:
                return end
        return math.inf

    def keep(self, request: Request) -> None:
        for column, amount in request.items:
            self.kept[column] = self.kept.get(column, 0.0) + amount

    def part(self, at: float) -> Part:
        return Part(self.kept, frozenset(task.uid for end, task in self._ends if end <= at or task.status == RELEASING))


def needed_by(job: Job) -> list[Task]:
    """The pending tasks that the gang needs to start: first those that a role lacks, then any."""
    waiting = [task for task in job.pending.values() if not task.best_effort and not task.gated]
    missing = {role: least - job.role_ready_count(role) for role, least in job.role_minimum.items()}
    needed, others = [], []
    for task in waiting:
        if job.roles_enforced and missing.get(task.role, 0) > 0:
            missing[task.role] -= 1
            needed.append(task)
        else:
            others.append(task)
    more = job.min_available - readiness.counted(job.counts) - len(needed)
    return needed + others[: max(0, more)]


def make_plan(ssn: Session, tasks: Iterable[Task], taken: Container[str], ends_of: EndsOf) -> Plan | None:
    """The earliest places for these tasks on nodes that are not `taken`; None if there will never be enough."""
    by_form: dict[Form, list[Task]] = {}
    for task in tasks:
        by_form.setdefault(task.form, []).append(task)
    courses: dict[int, _Course] = {}

    def places(rows: IntArray, request: Request) -> Iterator[tuple[float, int]]:
        """When each of these nodes will hold one more such task, and its row."""
        for row in rows.tolist():
            node = ssn.cluster.node_at[row]
            if node is None or node.name in taken:
                continue
            if row not in courses:
                courses[row] = _Course(ssn, node, ends_of)
            yield courses[row].when(request, ssn.now), row

    at = ssn.now + SOONEST_S
    for alike in sorted(by_form.values(), key=lambda alike: _size(ssn, alike[0].request), reverse=True):
        request = alike[0].request
        tolerable = ssn.search.tolerable(ssn.search.ask(alike[0]))
        near = _nearest(ssn, tolerable, request, max(LOOKED_AT, 2 * len(alike)))
        free = filter(lambda place: place[0] == ssn.now, places(_free(ssn, near, request), request))
        soonest = list(islice(free, len(alike)))
        if len(soonest) < len(alike):  # else nobody has to know when pods end elsewhere
            soonest = list(places(near, request))
        heapq.heapify(soonest)
        for _ in alike:
            when, row = soonest[0] if soonest else (math.inf, -1)
            if when == math.inf:
                return None
            courses[row].keep(request)
            at = max(at, when)
            heapq.heapreplace(soonest, (courses[row].when(request, ssn.now), row))
    return Plan(at, {course.node.name: course.part(at) for course in courses.values() if course.kept})


def _free(ssn: Session, rows: IntArray, request: Request) -> IntArray:
    """The nodes that hold one such task now, in order."""
    idle = ssn.node_table.idle
    for column, amount in request.items:
        rows = rows[idle[column, rows] > amount - EPSILON]
    return np.sort(rows)


def _nearest(ssn: Session, rows: IntArray, request: Request, count: int) -> IntArray:
    """The nodes that lack least of what is asked, and of equals those with the fewest pods: one large pod ends sooner
    than the last of eight small ones."""
    if len(rows) <= count:
        return rows
    future, lacking = ssn.node_table.future, np.zeros(len(rows))
    for column, amount in request.items:
        if amount > 0:
            lacking += np.clip(amount - future[column, rows], 0.0, None) / amount
    return rows[np.lexsort((ssn.node_table.view_pods[rows], lacking))[:count]]


def _size(ssn: Session, request: Request) -> float:
    """The largest part of the cluster that a request takes, over all resources."""
    return max((amount / ssn.total[column] for column, amount in request.items if ssn.total[column]), default=0.0)
