"""Bounds: how large the pods are that could go alone from each node, by how dear they are, and what all that could go
hold together. What they rule out is impossible; what they allow may still fail.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Collection, Iterable, Sequence
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.rowlog import RowLog
from vcsched.columns.table import cells

if TYPE_CHECKING:
    from vcsched.cache.tables import NodeSums
    from vcsched.columns.table import BoolArray, Cells, FloatArray
    from vcsched.model.task import Request

Held = tuple[int, int, "Request"]
"""A pod that could go: its kind, its level if it could go alone, else -1, and what it asks."""

LEVELS = 8
"""Priorities that are told apart; where there are more, neighbours count as the lowest of them."""


def levels(priorities: Iterable[int]) -> list[int]:
    """The lowest priority of each level, ascending; none where there are no priorities."""
    known = sorted(set(priorities))
    return known[:: -(-len(known) // LEVELS)] if known else []


class Bounds:
    """Pods are of some `kinds`, of which the first go first, and within a kind by priority: that is their level.
    `largest` (float64[n, C, levels]) has what the largest pods of a level and those below it hold, `together`
    (float64[kinds, C, n]) what all of a kind and those before it do. `steps` are the lowest priorities of a kind's
    levels, `log` has the rows that have changed. A row that is not `known` could give all that is in use with a
    single pod, whatever `largest` has."""

    def __init__(self, priorities: Iterable[int], kinds: int, nodes: NodeSums, width: int) -> None:
        self.n = n = nodes.n
        self._nodes = nodes
        self.steps = levels(priorities) or [0]
        self.levels, self._width = kinds * len(self.steps), width
        self.log = RowLog()
        self.largest: FloatArray = np.empty((n, width, self.levels))
        self.together: FloatArray = np.tile(nodes.used[:width, :n], (kinds, 1, 1))
        self.known: BoolArray = np.zeros(n, dtype=np.bool_)
        self.known_cells: memoryview[bool] = cells(self.known)
        self._largest_cells: memoryview[float] = cells(self.largest.reshape(-1))
        self._together_cells: list[Cells] = [[cells(column) for column in kind] for kind in self.together]

    def level(self, kind: int, priority: int) -> int:
        """Where such a pod stands."""
        if priority < self.steps[0]:
            self.steps[0] = priority
        return kind * len(self.steps) + bisect_right(self.steps, priority) - 1

    def forget(self, rows: Collection[int]) -> None:
        """Nothing is known of these rows any more."""
        where = np.fromiter(rows, np.int64, len(rows))
        self.together[:, :, where] = self._nodes.used[: self._width, where]
        self.known[where] = False
        self.log.rows.extend(rows)

    def note(self, rows: Sequence[int], pods: list[list[Held]]) -> None:
        """The pods that could go from each of these rows. Most have none, or few."""
        where = np.array(rows) if len(rows) > 1 else rows[0]
        self.largest[where] = self.together[:, :, where] = 0.0
        self.known[where] = True
        self.log.rows.extend(rows)
        for row, held in zip(rows, pods, strict=True):
            counts: dict[Held, int] = {}
            for like in held:
                counts[like] = counts.get(like, 0) + 1
            for (kind, level, request), count in counts.items():
                self._add(row, kind, level, request, count)

    def _add(self, row: int, kind: int, level: int, request: Request, count: int) -> None:
        largest, together = self._largest_cells, self._together_cells
        for column, amount in request.items:
            for each in range(kind, len(together)):
                sums = together[each][column]
                sums[row] = sums[row] + count * amount
            if level >= 0:
                first = (row * self._width + column) * self.levels
                for cell in range(first + level, first + self.levels):
                    if largest[cell] >= amount:
                        break
                    largest[cell] = amount

    def first_level(self, row: int, column: int, lack: float, level: int) -> int:
        """The first level from this one on with a pod that holds more than is lacking of a resource; else `levels`, or
        one more if not even all together do."""
        if self._together_cells[-1][column][row] <= lack:
            return self.levels + 1
        if self.known_cells[row]:
            first = (row * self._width + column) * self.levels
            while level < self.levels and self._largest_cells[first + level] <= lack:
                level += 1
        return level
