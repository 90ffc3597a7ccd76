"""Openings: for how many pods of a shape there is room, and how often room was freed that they could take, or storage
for their claims.

While there is too little, a job whose pods are all of one shape need not be tried. For others the place matters, too:
they are tried whenever such room was freed. Only the rows are looked at that have changed since somebody last asked.

A plugin may keep some of the room from some jobs. That room is counted, too, and the plugin says what is left for whom.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from math import inf
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.picture import Picture
    from vcsched.columns.table import IntArray
    from vcsched.model.form import Shape
    from vcsched.model.waiting.blocked import Lack
    from vcsched.search.live_part import LivePart
    from vcsched.search.shape_state import ShapeState

MANY = 512
"""A row takes no more pods than that."""

ONE_BY_ONE = 64
"""So many changed rows are looked at on floats, more as arrays."""


def can_be_counted(live: LivePart) -> bool:
    """Whether beside room and node nothing decides but storage, and one plugin that tells what it keeps from a job."""
    rules = [column.filter for column in live.filters if column.filter.reads != "storage"]
    return not rules or (len(rules) == 1 and rules[0].reads == "job" and rules[0].lack is not None)


class Openings:
    """Those of one shape; shared by all who wait for room with it. Made, and `none_left` or `only_kept_left` called,
    when no node takes a further pod. `rows` has for how many pods each row had room when `room` was last asked."""

    __slots__ = (
        "__weakref__", "_freed", "_freed_at", "_freed_storage_at", "_picture", "_room",
        "_room_at", "_shape", "_states", "_storage_at", "lack_of_job", "rows",
    )  # fmt: skip

    def __init__(self, picture: Picture, shape: Shape, states: Mapping[Shape, ShapeState], live: LivePart) -> None:
        self._picture = picture
        self._shape = shape
        self._states = states  # know the nodes that refuse a shape whatever room they have
        self._freed_at = picture.freed_log.position
        self._freed_storage_at = self._storage
        self._freed = 0
        self.lack_of_job: Callable[..., Lack | None] | None = live.of_job[0].filter.lack if live.of_job else None
        self.none_left()

    @property
    def _storage(self) -> int:
        """Another number when storage for the pods' claims may be there."""
        need = self._shape.need
        return need.changed if need is not None else 0

    def none_left(self) -> None:
        """No node takes one more pod now."""
        self._room_at, self._storage_at = self._picture.room_log.position, self._storage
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
        log = self._picture.room_log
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
        log = self._picture.freed_log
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
        future, state = self._picture.nodes.future, self._states.get(self._shape)
        if state is not None and state.node.is_current and state.node.refuses:
            rows = rows[~state.node.refused.take(rows, mode="clip")]  # rows beyond the last have no room
        most: Any = MANY
        for column, amount in self._shape.request.items:
            most = np.minimum(most, (future[column][rows] + EPSILON) / max(amount, EPSILON))
        some = most >= 1
        return dict(zip(rows[some].tolist(), most[some].astype(np.int64).tolist(), strict=True))

    def _takes(self, row: int) -> int:
        """How many pods a row takes."""
        future = self._picture.nodes.cells.future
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
