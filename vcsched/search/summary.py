"""What all kept answers of a shape say together: where the request fits, who refuses, and the total.

Arrays have one value a node, or one value for all nodes whose numbers are equal (`distinct_nodes`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import BoolArray, FloatArray, IntArray, cells
from vcsched.search.kept_columns import FilterColumn, ScoreColumn, summed, total_at
from vcsched.search.nodes import Nodes
from vcsched.search.room_part import RoomPart

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.tables import NodeSums
    from vcsched.columns.distinct_rows import Numbers
    from vcsched.model.task import Request
    from vcsched.search.rules import Ask

EPSILON = 0.1  # amounts within this count as equal (spec 01); amounts of nodes and requests are integral

ONE_BY_ONE = 12
"""So many rows are scored on floats, more as arrays."""

LOOKED_UP = 64
"""So many are scored one by one as long as most of their scores are remembered."""


class Summary:
    """`idle_ok`, `future_ok`: the request fits what is idle, or will be; `refused`: by a kept filter, or no node."""

    idle_ok: BoolArray
    future_ok: BoolArray
    refused: BoolArray

    def __init__(self, request: Request) -> None:
        self._request = request

    def measure(self, table: NodeSums, n: int, refused: BoolArray, filters: list[FilterColumn]) -> None:
        """All rows of a table; `refused` says what other filters than these refuse."""
        idle_ok, future_ok = self._fitting(table, slice(n))
        refused = refused.copy()
        for kept in filters:
            refused |= kept.codes != 0
        self._set(idle_ok, future_ok, refused)

    @property
    def taking(self) -> BoolArray:
        """Where the request will fit, and nobody refuses."""
        return self.future_ok > self.refused

    @property
    def taking_now(self) -> BoolArray:
        """The same where it fits now, too."""
        return self.idle_ok & self.taking

    def judge(self, table: NodeSums, row: int, refused: bool) -> bool:
        """One row; whether the request fits both what is idle and what will be."""
        idle_ok = future_ok = bool(table.cells.alive[row])
        idle, future = table.cells.idle, table.cells.future
        for column, amount in self._request.items:
            limit = amount - EPSILON
            if idle[column][row] <= limit:
                idle_ok = False
            if future[column][row] <= limit:
                future_ok = False
        self._idle_ok_cells[row], self._future_ok_cells[row] = idle_ok, future_ok
        self._refused_cells[row] = refused
        return idle_ok and future_ok

    def judge_some(self, table: NodeSums, rows: IntArray, refused: BoolArray) -> None:
        """The same for some rows."""
        idle_ok, future_ok = self._fitting(table, rows)
        self.idle_ok[rows], self.future_ok[rows], self.refused[rows] = idle_ok, future_ok, refused

    def _fitting(self, table: NodeSums, rows: IntArray | slice) -> tuple[BoolArray, BoolArray]:
        """Where the request fits what is idle, and where what will be."""
        idle_ok = table.alive[rows].copy()
        future_ok = idle_ok.copy()
        for column, amount in self._request.items:
            limit = amount - EPSILON
            idle_ok &= table.idle[column][rows] > limit
            future_ok &= table.future[column][rows] > limit
        return idle_ok, future_ok

    def lay_out(self, of: Numbers, refused: BoolArray) -> None:
        """From distinct nodes to nodes; `refused` says what is refused of each node beside."""
        self._set(self.idle_ok[of], self.future_ok[of], refused | self.refused[of])

    def _set(self, idle_ok: BoolArray, future_ok: BoolArray, refused: BoolArray) -> None:
        self.idle_ok, self.future_ok, self.refused = idle_ok, future_ok, refused
        self._idle_ok_cells, self._future_ok_cells = cells(idle_ok), cells(future_ok)
        self._refused_cells: memoryview[bool] = cells(refused)


class Totals:
    """What all kept scores add up to. Where few nodes take a task, only those are scored until somebody wants to know
    of others: `values` (float64[n]) has what was added up last, `unscored` (bool[n]) the rows where that is of no use,
    or None if there are none."""

    def __init__(self, cluster_state: ClusterState, room: RoomPart, kept: list[ScoreColumn]) -> None:
        self._cluster_state = cluster_state
        self._room = room
        self._kept = kept
        self.begin(0, None)

    def begin(self, k: int, unscored: BoolArray | None) -> None:
        """Nothing is added up any more of so many nodes or distinct nodes."""
        self.unscored = unscored
        self.set(np.zeros(k))

    def set(self, values: FloatArray) -> None:
        self.values = values
        self._cells: memoryview[float] = cells(values)

    def lay_out(self, of: Numbers) -> None:
        """From distinct nodes to nodes."""
        self.set(self.values[of])

    def score(self, ask: Ask, row: int) -> float:
        """Add up the scores of one row as they are now."""
        self._room.score(ask, row)
        if self.unscored is not None:
            self.unscored[row] = False
        total = self._cells[row] = total_at(row, self._kept)
        return total

    def score_some(self, ask: Ask, rows: IntArray) -> None:
        """The same for some rows."""
        if len(rows) <= (ONE_BY_ONE if self._room.has_odd else LOOKED_UP):
            most = self._room.remembered + ONE_BY_ONE
            for row in rows.tolist():
                self.score(ask, row)
                if self._room.remembered > most:
                    break
            else:
                return
        self._room.score_some(ask, rows)
        self.values[rows] = summed(ask, Nodes(self._cluster_state, rows, len(rows)), self._kept)
        if self.unscored is not None:
            self.unscored[rows] = False

    def forget(self, rows: IntArray) -> None:
        """What was added up of these rows is of no use any more."""
        if self.unscored is None:
            self.unscored = np.zeros(len(self.values), dtype=np.bool_)
        self.unscored[rows] = True

    def at(self, ask: Ask, rows: IntArray) -> FloatArray:
        """The totals of these rows, added up where they were not."""
        if self.unscored is not None and len(missing := rows[self.unscored[rows]]):
            self.score_some(ask, missing)
        return self.values[rows]
