"""Openings: for how many pods of a shape there is room, and how often room was freed that they could take, or storage
for their claims.

While there is too little, a job whose pods are all of one shape need not be tried. For others the place matters, too:
they are tried whenever such room was freed. Only the rows are looked at that have changed since somebody last asked.

A plugin may keep some of the room from some jobs. That room is counted, too, and the plugin says what is left for whom.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple
from weakref import WeakValueDictionary

import numpy as np
from mypy_extensions import mypyc_attr

from vcsched.search import failures
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.model.form import Shape
    from vcsched.model.waiting.blocked import RetryHint
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.search.live_part import LivePart
    from vcsched.search.rules import Ask, Filter
    from vcsched.search.shape_state import ShapeState

MANY = 512
"""A row takes no more pods than that."""

ONE_BY_ONE = 64
"""So many changed rows are looked at on floats, more as arrays."""


def can_be_counted(live: LivePart) -> bool:
    """Whether beside room and node nothing decides but storage, and one plugin that tells what it keeps from a job."""
    rules = [column.filter for column in live.filters if column.filter.reads != "storage"]
    return not rules or (len(rules) == 1 and rules[0].reads == "job" and rules[0].lack is not None)


@mypyc_attr(weakrefs=True)
class Openings:
    """Those of one shape; shared by all who wait for room with it. Made, and `none_left` or `only_kept_left` called,
    when no node takes a further pod. `rows` has for how many pods each row had room when `room` was last asked."""

    __slots__ = (
        "__weakref__",
        "_cluster_state",
        "_freed",
        "_freed_at",
        "_freed_storage_at",
        "_lack_of_job",
        "_room",
        "_room_at",
        "_shape",
        "_states",
        "_storage_at",
        "rows",
    )  # fmt: skip

    def __init__(self, state: ShapeState, states: Mapping[Shape, ShapeState]) -> None:
        cluster_state = self._cluster_state = state.cluster_state
        self._shape = state.shape
        self._states = states  # know the nodes that refuse a shape whatever room they have
        self._freed_at = cluster_state.freed_log.position
        self._freed_storage_at = self._storage
        self._freed = 0
        self._lack_of_job = state.live.of_job[0].filter.lack if state.live.of_job else None
        self.none_left()
        if self._lack_of_job is not None:
            self.only_kept_left(state)

    def left_for(self, ask: Ask) -> RetryHint | None:
        """For how many pods of this job there is room; None where all jobs have the same."""
        return None if self._lack_of_job is None else self._lack_of_job(ask, self)

    def is_kept_alike(self, asks: Iterable[Ask], lack: RetryHint) -> bool:
        """Whether the same room is left for all these pods: one that says how long it runs may have more."""
        return all((each := self.left_for(ask)) is not None and each.name == lack.name for ask in asks)

    @property
    def _storage(self) -> int:
        """Another number when storage for the pods' claims may be there."""
        need = self._shape.need
        return need.changed if need is not None else 0

    def none_left(self) -> None:
        """No node takes one more pod now."""
        self._room_at, self._storage_at = self._cluster_state.room_log.position, self._storage
        self._room = 0.0
        self.rows: dict[int, int] = {}

    def only_kept_left(self, state: ShapeState) -> None:
        """No node takes one more pod of some job now, though one may of another. The state must be up to date."""
        self.none_left()
        takes = state.future_ok & ~state.summary.refused
        for column in state.live.filters:
            if column.filter.reads != "job":
                takes &= column.codes == 0
        self._look_at_many(takes.nonzero()[0])

    def room(self) -> float:
        """For how many pods there is room now, at most."""
        log = self._cluster_state.room_log
        end = log.base + len(log.rows)
        if self._room_at != end:
            if self._room != inf:
                if (few := log.few_since(self._room_at, ONE_BY_ONE)) is not None:
                    self._look_at(few)
                elif (many := log.all_since(self._room_at)) is not None:
                    self._look_at_many(many)
                else:
                    self._room = inf  # the log does not go back so far
            self._room_at = end
        if self._storage_at != self._storage:
            self._room = inf
        return self._room

    def freed(self) -> int:
        """How often by now room was freed for a pod."""
        if self._freed_storage_at != self._storage:
            self._freed_storage_at = self._storage
            self._freed += 1
        log = self._cluster_state.freed_log
        end = log.base + len(log.rows)
        if self._freed_at != end:
            rows = log.all_since(self._freed_at)
            self._freed_at = end
            if rows is None or self._take_each(rows):
                self._freed += 1
        return self._freed

    def _look_at(self, rows: list[int]) -> None:
        for row in rows:
            takes = self._takes(row)
            if row in self.rows:
                self._room -= self.rows.pop(row)
            if takes:
                self._room += takes
                self.rows[row] = takes

    def _look_at_many(self, changed: IntArray) -> None:
        """The same as arrays."""
        if self.rows:
            changed = np.concatenate((changed, np.fromiter(self.rows, np.int64, len(self.rows))))
        self.rows = self._take_each(changed)
        self._room = float(sum(self.rows.values()))

    def _take_each(self, rows: IntArray) -> dict[int, int]:
        """Those of many rows that take a pod, and how many."""
        future, state = self._cluster_state.nodes.future, self._states.get(self._shape)
        if state is not None and state.node.is_current and state.node.refuses:
            rows = rows[~state.node.refused.take(rows, mode="clip")]  # rows beyond the last have no room
        most: Any = MANY
        for column, amount in self._shape.request.items:
            most = np.minimum(most, (future[column][rows] + EPSILON) / max(amount, EPSILON))
        some = most >= 1
        return dict(zip(rows[some].tolist(), most[some].astype(np.int64).tolist(), strict=True))

    def _takes(self, row: int) -> int:
        """How many pods a row takes."""
        future = self._cluster_state.nodes.cells.future
        most = inf
        for column, amount in self._shape.request.items:
            free = future[column][row] + EPSILON
            if free <= amount:
                return 0
            if amount * most > free:
                most = free / amount
        state = self._states.get(self._shape)
        return 0 if state is not None and _refuses(state, row) else int(min(most, MANY))


def _refuses(state: ShapeState, row: int) -> bool:
    """Whether the node of a row is known to refuse the shape, whatever room it has."""
    node = state.node
    return node.is_current and row < len(node.refused) and node.refused_cells[row]


class _Refused(NamedTuple):
    """Why no node took a shape: in which session, for which state of its columns, and whether room counted."""

    session: int
    changed: int
    room: bool
    record: FitRecord


class Full:
    """Shapes that no node took, and why. Thousands may ask the same in one session: while no room has been freed for
    them, they get the answer of the first. `openings` last while somebody waits for such room."""

    def __init__(self) -> None:
        self.openings: WeakValueDictionary[Shape, Openings] = WeakValueDictionary()
        self._refused: dict[Shape, _Refused] = {}
        self._of_jobs: dict[Hashable, FitRecord] = {}  # of those from whom room is kept alike, in this session
        self._filters: list[Filter] = []
        self._session = 0

    def begin(self, filters: list[Filter]) -> None:
        """A session begins. Other scores make no difference to openings, other filters do."""
        self._session += 1
        self._of_jobs.clear()
        if filters != self._filters:
            self._filters = filters
            self.openings.clear()

    def forget(self, shape: Shape) -> None:
        """Its columns have been dropped."""
        self._refused.pop(shape, None)

    def stays(self, ask: Ask) -> bool:
        """Whether a task of this shape was refused in this session, and no room is there for this one since."""
        openings = self._since_refused(ask.shape)
        return openings is not None and (openings.room() < 1 or self.is_kept_from(ask))

    def is_kept_from(self, ask: Ask) -> bool:
        """Whether it is known that what room there is for the shape is kept from this job."""
        openings = self.openings.get(ask.shape)
        lack = openings.left_for(ask) if openings is not None else None
        return lack is not None and lack.measure() < 1

    def known(self, ask: Ask, *, room: bool) -> FitRecord | None:
        """Why no node takes the task, if that was found out in this session and still holds."""
        openings = self._since_refused(ask.shape)
        if openings is None or self._refused[ask.shape].room != room:
            return None
        lack = openings.left_for(ask)
        if lack is None:
            return self._refused[ask.shape].record if openings.room() < 1 else None
        return self._of_jobs.get(lack.name) if room and lack.measure() < 1 else None

    def note(self, ask: Ask, state: ShapeState, *, room: bool) -> FitRecord:
        """Find out why, from columns that are up to date."""
        before = self._refused.get(ask.shape)
        if before is not None and before.room == room and before.changed == state.changed:
            record = before.record
        else:
            record = failures.record(state.cluster_state, state, room=room, rows=None)
        self._refused[ask.shape] = _Refused(self._session, state.changed, room, record)
        openings = self.openings.get(ask.shape)
        if room and openings is not None and (lack := openings.left_for(ask)) is not None:
            self._of_jobs[lack.name] = record
        return record

    def _since_refused(self, shape: Shape) -> Openings | None:
        refused = self._refused.get(shape)
        return self.openings.get(shape) if refused is not None and refused.session == self._session else None
