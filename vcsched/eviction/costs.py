"""Prices: for one shape, how many and how important pods would have to go on each node at least.

Tasks of a shape ask one after the other, and between two of them few nodes change. So the price of every node is kept,
and only of those that changed it is worked out again when the next task asks.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import cells
from vcsched.eviction.shares import SURPLUS
from vcsched.model import readiness
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from numpy.typing import NDArray

    from vcsched.columns.table import BoolArray, FloatArray, IntArray
    from vcsched.eviction.bounds import Bounds
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

ONE_BY_ONE = 48
"""So many rows are brought up to date on floats, more as arrays."""

SCORED = 16
"""The same for their scores."""

FEW = 64
"""So many rows are picked one by one before all are sorted."""

ENOUGH_NODES = 16
"""How many nodes with possible evictions are compared; more would take time and seldom be better."""


@dataclass(slots=True)
class Place:
    """A node where evictions could make room, and the least that it takes there."""

    row: int
    pods: int
    kind: int
    priority: int
    score: float
    alone: Iterable[Task] = ()  # where one pod is enough: those of the lowest level, one after the other
    gang: Job | None = None  # that has to go whole, if it takes one and there is no other


class NodeCosts:
    """`of` (int8[n]): the level of the first pod that makes room alone, else the number of levels, or `nobody` where
    not even all would. `free` are rows where the room is there already, as far as sums tell."""

    def __init__(self, bounds: Bounds) -> None:
        self._bounds = bounds
        self.nobody = bounds.levels + 1
        self.free: set[int] = set()
        self._node_changed = -1
        self._room_at = self._bounds_at = -1

    def refresh(self, ssn: Session, ask: Ask) -> None:
        """Bring every price up to date."""
        room, bounds = ssn.cluster_state.room_log, self._bounds.log
        room_at, bounds_at = self._room_at, self._bounds_at
        if room_at == room.position and bounds_at == bounds.position:
            return
        self._room_at, self._bounds_at = room.position, bounds.position
        if room_at < 0 or self._node_changed != ssn.search.state_at(ask, ()).node.changed:
            self._work_out(ssn, ask)
            return
        moved, seen = room.few_since(room_at, ONE_BY_ONE), bounds.few_since(bounds_at, ONE_BY_ONE)
        if moved is not None and seen is not None:
            self._repair(ssn, moved, seen)
            return
        all_moved, all_seen = room.all_since(room_at), bounds.all_since(bounds_at)
        if all_moved is None or all_seen is None:
            self._work_out(ssn, ask)
        else:
            self._repair_many(ssn, all_moved, all_seen)

    def are_all(self, rows: IntArray) -> bool:
        """Whether these open rows are all there are."""
        return len(rows) == self._open

    def among(self, rows: IntArray) -> NDArray[np.int8]:
        """int8[n]: a copy of all prices, in which nobody could go from other rows than these open ones."""
        if self.are_all(rows):
            return self.of.copy()
        some = np.full_like(self.of, self.nobody)
        some[rows] = self.of[rows]
        return some

    def scores(self, ssn: Session, ask: Ask, rows: IntArray) -> FloatArray:
        """How good these rows are for the task, compared among each other."""
        behind = rows[self._behind[rows]]
        if len(behind) > SCORED:
            self._behind[:] = False
            scores = ssn.search.scores(ask, rows)
        else:
            self._behind[behind] = False
            scores = ssn.search.scores(ask, rows, behind.tolist())
        return scores

    # ------------------------------------------------------------------ one row, on floats

    def _repair(self, ssn: Session, moved: list[int], seen: list[int]) -> None:
        """The room of some rows has changed, and the bounds of some."""
        future = ssn.node_table.cells.future
        for row in moved:
            self._behind_cells[row] = True
            if not self._refused_cells[row] and self._is_room(future, row):
                self.free.add(row)
            else:
                self.free.discard(row)
        for row in moved + seen:
            if self._is_open_cells[row]:
                self._of_cells[row] = self._price(future, row)

    def _is_room(self, future: list[memoryview[float]], row: int) -> bool:
        for column, limit in self._limits:  # noqa: SIM110 (asked for every row that changed: a loop costs half of all())
            if future[column][row] <= limit:
                return False
        return True

    def _price(self, future: list[memoryview[float]], row: int) -> int:
        level = self._bounds.first_level(row, PODS, 0.0, 0)
        for column, limit in self._limits:
            if level < self.nobody and (lack := limit - future[column][row]) >= 0:
                level = self._bounds.first_level(row, column, lack, level)
        return level

    # ------------------------------------------------------------------ many rows, as arrays

    def at(self, ssn: Session, rows: IntArray) -> NDArray[np.int8]:
        """The prices of these open rows as things stand; all others may be behind."""
        if len(rows) <= ONE_BY_ONE:
            room = ssn.node_table.cells.future
            return np.array([self._price(room, row) for row in rows.tolist()], dtype=np.int8)
        future, enough = ssn.node_table.future, self._are_enough(ssn, rows, -1)
        of: NDArray[np.int8] = ~enough * np.int8(self.nobody)
        places = (enough & self._bounds.known[rows]).nonzero()[0]
        if len(places):
            some = rows[places]
            largest = self._bounds.largest.take(some, axis=0)
            too_small = largest[:, PODS] <= 0
            for column, limit in self._limits:
                lack = limit - future[column][some]
                if np.count_nonzero(lack >= 0):  # most often one resource is lacking
                    too_small |= largest[:, column] <= lack[:, None]
            of[places] = too_small.sum(axis=1, dtype=np.int8)  # what a level can do, those above it can
        return of

    def where_some_go(self, ssn: Session, rows: IntArray, kinds: int) -> IntArray:
        """Those of the rows where all pods of the first kinds together would make room."""
        return rows[self._are_enough(ssn, rows, kinds - 1)]

    def _are_enough(self, ssn: Session, rows: IntArray, kind: int) -> BoolArray:
        """Whether all pods of a kind and those before it would make room on these rows."""
        future, together = ssn.node_table.future, self._bounds.together[kind]
        enough: BoolArray = together[PODS][rows] > 0
        for column, limit in self._limits:
            enough &= together[column][rows] > limit - future[column][rows]
        return enough

    def _repair_many(self, ssn: Session, moved: IntArray, seen: IntArray) -> None:
        self._behind[moved] = True
        self._find_free(ssn, np.concatenate((moved, np.array(list(self.free), dtype=np.int64))))
        changed = np.concatenate((moved, seen))
        changed = changed[self._is_open[changed]]
        self.of[changed] = self.at(ssn, changed)

    def _find_free(self, ssn: Session, rows: IntArray) -> None:
        """No others than these rows can have room."""
        free = ~self._refused[rows]
        for column, limit in self._limits:
            free &= ssn.node_table.future[column][rows] > limit
        self.free = set(rows[free].tolist())

    def _work_out(self, ssn: Session, ask: Ask) -> None:
        state = ssn.search.state(ask)
        n = self._bounds.n
        self._limits = [(column, amount - EPSILON) for column, amount in ask.request.items]
        self._node_changed = state.node.changed
        self._refused, self._refused_cells = state.node.refused, state.node.refused_cells
        opened = ssn.search.openable(ask)
        if state.openable is None or state.openable.changed != state.node.changed:
            opened = np.arange(n)  # else what is closed stays so until its node object changes
        self.of = np.full(n, self.nobody, dtype=np.int8)
        self.of[opened] = self.at(ssn, opened)
        self._open = len(opened)
        is_open = self._is_open = np.zeros(n, dtype=np.bool_)
        is_open[opened] = True
        self._is_open_cells: memoryview[bool] = cells(is_open)
        self._find_free(ssn, opened)
        self._of_cells: memoryview[int] = cells(self.of)
        self._behind = np.zeros(n, dtype=np.bool_)
        self._behind_cells: memoryview[bool] = cells(self._behind)


def best_first(scores: FloatArray) -> Iterator[tuple[int, float]]:
    """Places by descending score, with it; most often the first ones are all that is asked for."""
    left = scores.copy()
    for count in range(len(left)):
        best = int(left.argmax())
        score = float(left[best])
        if score != score:  # no number at all; such nodes come last
            scores = np.nan_to_num(scores, nan=-np.inf)
        if count == FEW or not score > -np.inf:
            order = np.argsort(-scores, kind="stable")[count:]
            yield from zip(order.tolist(), scores[order].tolist(), strict=True)
            return
        left[best] = -np.inf
        yield best, score


def where_several_go(
    ssn: Session,
    ask: Ask,
    rows: IntArray,
    scores: FloatArray,
    givers: Callable[[int], list[tuple[Task, bool]]],
    not_enough: Callable[[Sequence[int]], None],
    lowest: int,
) -> Iterator[Place]:
    """These rows by score, so many at a time, and of these first where the least has to go. `givers` has the pods that
    could go from a row, and whether they could go alone; `not_enough` hears where all of them do not make room. No job
    has a priority below the `lowest`."""
    some: list[Place] = []
    for place, score in best_first(scores):
        row = int(rows[place])
        least = _least(ssn, ask, row, givers(row), lowest)
        if least is None:
            not_enough((row,))
            continue
        pods, priority, gang = least
        some.append(Place(row, pods, SURPLUS, priority, score, gang=gang))
        if len(some) == ENOUGH_NODES:
            yield from sorted(some, key=_dearness)
            some = []
    yield from sorted(some, key=_dearness)


def _least(
    ssn: Session, ask: Ask, row: int, givers: list[tuple[Task, bool]], lowest: int
) -> tuple[int, int, Job | None] | None:
    """How many pods have to go at least where one is not enough, and the highest priority among them. Where those that
    could go alone do not make room together, a gang goes, and all of it unless gangs may go in part: which one, if
    there is no choice."""
    future = ssn.node_table.cells.future
    lacks = [(column, amount - EPSILON - future[column][row]) for column, amount in ask.request.items]
    if not _covers([task.request for task, _ in givers], lacks):
        return None
    if not ssn.eviction_policy.whole_gangs or _covers([task.request for task, is_alone in givers if is_alone], lacks):
        return 2, lowest, None
    broken = list(dict.fromkeys([task.job for task, is_alone in givers if not is_alone and task.job is not None]))
    pods, priority = min([readiness.holding(job.counts) for job in broken]), min([job.priority for job in broken])
    return pods, priority, broken[0] if len(broken) == 1 else None


def _covers(requests: list[Request], lacks: list[tuple[int, float]]) -> bool:
    together: dict[int, float] = {}
    for request in requests:
        for column, amount in request.items:
            together[column] = together.get(column, 0.0) + amount
    return all(together.get(column, 0.0) > lack for column, lack in lacks)


def _dearness(place: Place) -> tuple[int, int]:
    return place.pods, place.priority
