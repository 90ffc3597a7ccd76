"""Combines the cached columns of a shape into one result per node: whether the request fits, whether a filter refuses
the node, and its total score.

The arrays have one value for each node, or one for each group of equal nodes (see `distinct_nodes`).
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import BoolArray, FloatArray, IntArray, cells
from vcsched.search.kept_columns import FilterColumn, ScoreColumn, summed, total_at
from vcsched.search.nodes import Nodes
from vcsched.search.room_part import RoomPart

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.sums.tables import NodeSums
    from vcsched.columns.distinct_rows import Numbers
    from vcsched.model.task import Request
    from vcsched.search.rules import Ask

EPSILON = 0.1  # amounts within this count as equal (spec 01); amounts of nodes and requests are integral

ONE_BY_ONE = 12
"""Up to this number of rows are computed in a Python loop; more are computed with numpy."""

LOOKED_UP = 64
"""Up to this number of rows are scored in a Python loop, as long as most of their scores are cached."""


class Summary:
    """Whether each node row can take a pod of one shape.

    - `idle_ok`: the request fits the resources that are idle now.
    - `future_ok`: the request fits the resources that will be idle.
    - `refused`: a cached filter refuses the node, or the row has no node.
    """

    idle_ok: BoolArray
    future_ok: BoolArray
    refused: BoolArray

    def __init__(self, request: Request) -> None:
        self._request = request

    def measure(self, table: NodeSums, n: int, refused: BoolArray, filters: list[FilterColumn]) -> None:
        """Recompute `idle_ok`, `future_ok` and `refused` for the first `n` rows of `table`.

        A row counts as refused if one of `filters` refuses it, or if it is set in the argument `refused`.
        """
        idle_ok, future_ok = self._fitting(table, slice(n))
        refused = refused.copy()
        for kept in filters:
            refused |= kept.codes != 0
        self._set(idle_ok, future_ok, refused)

    @property
    def taking(self) -> BoolArray:
        """A mask of the nodes that no cached filter refuses, and that fit the request once terminating
        pods are gone.
        """
        return self.future_ok > self.refused

    @property
    def taking_now(self) -> BoolArray:
        """A mask of the nodes that can run the pod at once: those in `taking` whose idle resources already fit the
        request.
        """
        return self.idle_ok & self.taking

    def evaluate(self, table: NodeSums, row: int, refused: bool) -> bool:
        """Recompute one node, and store `refused`, the filters' result for it.

        Return whether the request fits both the resources that are idle now and those that will be idle.
        """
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

    def evaluate_some(self, table: NodeSums, rows: IntArray, refused: BoolArray) -> None:
        """Recompute these rows with numpy. `refused` is the filters' result for each of them."""
        idle_ok, future_ok = self._fitting(table, rows)
        self.idle_ok[rows], self.future_ok[rows], self.refused[rows] = idle_ok, future_ok, refused

    def _fitting(self, table: NodeSums, rows: IntArray | slice) -> tuple[BoolArray, BoolArray]:
        """Return `idle_ok` and `future_ok` for these rows."""
        idle_ok = table.alive[rows].copy()
        future_ok = idle_ok.copy()
        for column, amount in self._request.items:
            limit = amount - EPSILON
            idle_ok &= table.idle[column][rows] > limit
            future_ok &= table.future[column][rows] > limit
        return idle_ok, future_ok

    def lay_out(self, of: Numbers, refused: BoolArray) -> None:
        """Expand the arrays from one value per group of equal nodes to one per node.

        `of` is each node's group. The nodes in the mask `refused` are marked as refused too, whatever their group.
        """
        self._set(self.idle_ok[of], self.future_ok[of], refused | self.refused[of])

    def _set(self, idle_ok: BoolArray, future_ok: BoolArray, refused: BoolArray) -> None:
        self.idle_ok, self.future_ok, self.refused = idle_ok, future_ok, refused
        self._idle_ok_cells, self._future_ok_cells = cells(idle_ok), cells(future_ok)
        self._refused_cells: memoryview[bool] = cells(refused)


class Totals:
    """Cache of each node's total score for one shape, by row.

    When a node's free resources change, `ShapeState` marks its row in the mask `unscored`, and `at` recomputes the
    total when it is next read. `unscored` is None if no row is marked.
    """

    def __init__(self, cluster_state: ClusterState, room: RoomPart, kept: list[ScoreColumn]) -> None:
        self._cluster_state = cluster_state
        self._room = room
        self._kept = kept
        self.begin(0, None)

    def begin(self, k: int, unscored: BoolArray | None) -> None:
        """Reset the totals to `k` zeros, one for each node or each group of equal nodes.

        The totals in the mask `unscored` will be computed when they are read.
        """
        self.unscored = unscored
        self.set(np.zeros(k))

    def set(self, values: FloatArray) -> None:
        self.values = values
        self._cells: memoryview[float] = cells(values)

    def lay_out(self, of: Numbers) -> None:
        """Expand the totals from one value per group of equal nodes to one per node. `of` is each node's group."""
        self.set(self.values[of])

    def score(self, ask: Ask, row: int) -> float:
        """Recompute and return the total of one row."""
        self._room.score(ask, row)
        if self.unscored is not None:
            self.unscored[row] = False
        total = self._cells[row] = total_at(row, self._kept)
        return total

    def score_some(self, ask: Ask, rows: IntArray) -> None:
        """Recompute the totals of these rows: one by one while most are cache hits, otherwise with numpy."""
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
        """Invalidate the totals of these rows."""
        if self.unscored is None:
            self.unscored = np.zeros(len(self.values), dtype=np.bool_)
        self.unscored[rows] = True

    def at(self, ask: Ask, rows: IntArray) -> FloatArray:
        """Return the totals of these rows, recomputing those that are invalid."""
        if self.unscored is not None and len(missing := rows[self.unscored[rows]]):
            self.score_some(ask, missing)
        return self.values[rows]
