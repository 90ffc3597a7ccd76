"""What evictions could free on each node, and how little it takes there, from one pass over the tasks (design-notes
§2.12).

Without it, all nodes would be tried victim by victim for a job that no eviction can help. What it says are bounds: they
exclude nodes that could not make room even if all candidates were evicted, and no node takes fewer or less important
ones. They remain valid during a session: an evicted pod counts both as free room and as a candidate, since its
eviction may be undone.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import FloatArray, IntArray
from vcsched.eviction import gangs
from vcsched.eviction.bounds import levels
from vcsched.eviction.limits import Counted
from vcsched.model import readiness
from vcsched.model.status import EVICTABLE
from vcsched.placement.fit import has_room, may_hold
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task
    from vcsched.search.openings import Openings
    from vcsched.search.rules import Ask

EvictionCost = tuple[bool, int, int]
"""What evictions take: whether a gang goes whole, the highest priority among the victims, how many they are."""


class _Level(NamedTuple):
    """What pods up to a priority hold on each node that has some, and the largest of them, float64[C, k + 1]. Of gangs
    only what they can spare."""

    priority: int
    together: FloatArray
    largest: FloatArray


class _Arrays(NamedTuple):
    """The place of each row among the k with such tasks, and what these hold there, float64[C, k + 1]. Rows without
    any have the last place, where they hold nothing."""

    place: IntArray
    amounts: FloatArray


class Freeable:
    """`tasks` are the evictable tasks of some jobs by the row of their node, `amounts` what they hold there, by column.
    Jobs of which plugins let nobody go do not count."""

    def __init__(self, ssn: Session, jobs: Iterable[Job]) -> None:
        self._nodes, self._go_whole = ssn.node_table, ssn.eviction_policy.whole_gangs
        self.tasks: dict[int, list[Task]] = {}
        held: dict[tuple[int, int, bool, Request], int] = {}  # row, priority, whether its gang can spare it
        for job in ssn.preemptable.who_could_lose(jobs):
            spared = job.min_available < 2 or gangs.spare(job) != 0
            for row, alike in _evictable(job):
                self.tasks.setdefault(row, []).extend(alike)
                like = row, job.priority, spared, alike[0].request
                held[like] = held.get(like, 0) + len(alike)
        self.amounts = {row: [0.0] * ssn.space.width for row in self.tasks}
        for (row, _, _, request), count in held.items():
            amounts = self.amounts[row]
            for column, amount in request.items:
                amounts[column] += count * amount
        self._held = held
        self._arrays: _Arrays | None = None  # for those who look at all nodes
        self._levels: list[_Level] | None = None  # worked out when somebody has to choose
        self._counted = Counted()
        self._asked_at = -1
        self._helps: dict[Shape, bool] = {}
        self._fits: dict[Request, bool] = {}

    def invalidate(self) -> None:
        """Another session has begun: room that was promised in the last one is free again."""
        self._asked_at = -1

    def could_help(self, ssn: Session, ask: Ask) -> bool:
        """Whether the task could fit some node that takes such ones if these tasks went, or its queue's limit where
        room is free."""
        if self._asked_at != ssn.cluster_state.changes:  # others have made room, or taken it
            self._asked_at = ssn.cluster_state.changes
            self._helps.clear()
            self._fits.clear()
        helps = self._helps.get(ask.shape)
        if helps is None:
            helps = self._helps[ask.shape] = any(
                self._would_fit(ask.request, row, amounts) and _is_among(row, ssn.search.openable(ask))
                for row, amounts in self.amounts.items()
            )
        assert ask.queue is not None
        return helps or (not may_hold(ssn, ask.queue, ask.task) and self._is_needless(ask.request))

    def _would_fit(self, request: Request, row: int, more: list[float]) -> bool:
        future = self._nodes.cells.future
        for column, amount in request.items:  # noqa: SIM110 (asked for every row: a loop costs half of all())
            if future[column][row] + more[column] <= amount - EPSILON:
                return False
        return True

    def _is_needless(self, request: Request) -> bool:
        """Whether there is room for the request if nobody goes; these tasks could only help against a limit."""
        known = self._fits.get(request)
        if known is None:
            fits = np.full(self._nodes.n, len(self.tasks) > 0)
            for column, amount in request.items:
                fits &= self._nodes.future[column, : self._nodes.n] > amount - EPSILON
            known = self._fits[request] = bool(fits.any())
        return known

    def counting_in(self, limit: Limit | None) -> Iterable[Task]:
        """Those of these tasks that count in a limit, the least important first."""
        return self._counted.among(None, self.tasks.values(), limit)

    def could_fit(self, request: Request, rows: IntArray) -> IntArray:
        """Those of the rows where the request would fit if all these tasks went."""
        place, amounts = self._as_arrays()
        for column, amount in request.items:
            room = self._nodes.future[column][rows]
            if self.tasks:
                room += amounts[column][place[rows]]
            rows = rows[room > amount - EPSILON]
            if not len(rows):
                break
        return rows

    def _as_arrays(self) -> _Arrays:
        if self._arrays is None:
            place = np.full(self._nodes.n, -1)
            place[list(self.amounts)] = np.arange(len(self.amounts))
            amounts = np.array([*self.amounts.values(), [0.0] * self._nodes.space.width])
            self._arrays = _Arrays(place, np.ascontiguousarray(amounts.T))
        return self._arrays

    def cheapest_first(self, request: Request, rows: IntArray) -> Iterator[tuple[int, EvictionCost]]:
        """Those of the rows where the request could fit, with the least that it takes there: first by that, then in
        the order given."""
        if self._levels is None:
            self._levels = self._by_level()
        place = self._as_arrays().place
        rows = rows[place[rows] >= 0]
        at = place[rows]
        lacks = [(column, amount - EPSILON - self._nodes.future[column, rows]) for column, amount in request.items]
        left = np.ones(len(rows), dtype=np.bool_)
        for level in self._levels:
            fits = left & (level.together[PODS, at] > 0)
            for column, lack in lacks:
                fits &= level.together[column, at] > lack
            places = fits.nonzero()[0]
            if not len(places):
                continue
            pods = np.ones(len(places))
            for column, lack in lacks:
                largest = level.largest[column, at[places]]
                np.maximum(pods, np.ceil(lack[places] / np.maximum(largest, EPSILON)), out=pods)
            for place in np.argsort(pods, kind="stable"):
                yield int(rows[places[place]]), (False, level.priority, int(pods[place]))
            left &= ~fits
        others = [(row, self._cheapest_gang(row)) for row in self.could_fit(request, rows[left]).tolist()]
        yield from sorted(others, key=itemgetter(1)) if self._go_whole else others

    def _cheapest_gang(self, row: int) -> EvictionCost:
        """The least that it takes on a node where a gang has to go."""
        jobs = [task.job for task in self.tasks[row] if task.job is not None and task.status in EVICTABLE]
        prices = [(True, job.priority, readiness.holding(job.counts)) for job in jobs if job.min_available > 1]
        return min(prices, default=(True, 0, 0))

    def _by_level(self) -> list[_Level]:
        steps = levels(priority for _, priority, _, _ in self._held)
        place, amounts = self._as_arrays()
        shape = (len(steps), *amounts.shape)
        together, largest = np.zeros(shape), np.zeros(shape)
        for (row, priority, spared, request), count in self._held.items():
            level, at = bisect_right(steps, priority) - 1, place[row]
            for column, amount in request.items if spared else ():
                together[level, column, at] += count * amount
                if amount > largest[level, column, at]:
                    largest[level, column, at] = amount
        np.add.accumulate(together, out=together)
        np.maximum.accumulate(largest, out=largest)
        return [_Level(*level) for level in zip(steps, together, largest, strict=True)]


def _evictable(job: Job) -> list[tuple[int, list[Task]]]:
    """Its pods that may go, with their rows; neighbours that ask the same on one node are listed together."""
    found: list[tuple[int, list[Task]]] = []
    alike: list[Task] = []
    for task in job.tasks.values():
        if task.node is not None and task.preemptable and (task.status in EVICTABLE or task.hidden):
            if not alike or alike[0].node is not task.node or alike[0].request is not task.request:
                alike = []
                found.append((task.node.row, alike))
            alike.append(task)
    return found


def _is_among(row: int, rows: IntArray) -> bool:
    """Whether it is among these rows, which are in order."""
    return len(rows) > 0 and rows.item(rows.searchsorted(row) % len(rows)) == row


class Nobody(Freeable):
    """What those of whom nobody may go could free. They help where there is room already."""

    def __init__(self, ssn: Session) -> None:
        super().__init__(ssn, ())
        self._full: dict[Shape, Openings] = {}  # shapes for which there was no room at some moment
        self._free: dict[Shape, Node | None] = {}  # a node that had some; None: other things decide, too

    def cannot_help(self, ssn: Session, ask: Ask) -> bool:
        """Whether no node has room for the task as things stand."""
        openings = self._full.get(ask.shape)
        if openings is None:
            if ask.shape in self._free:
                node = self._free[ask.shape]
                if node is None or has_room(ssn, ask.task, node):
                    return False
            openings, rows = ssn.search.openings(ask), self.could_fit(ask.request, ssn.search.openable(ask))
            if openings is None or len(rows):
                self._free[ask.shape] = ssn.cluster_state.node_at[rows[0]] if openings is not None else None
                return False
            openings.none_left()
            self._full[ask.shape] = openings
        return openings.room() < 1
