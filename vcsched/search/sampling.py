"""Node sampling: ending the search once enough nodes are found (spec 03 §8, 04 §2.5).

Off by default, since all nodes are examined at once anyway. It is on with an explicit --percentage-nodes-to-find, and
with the reference's rules in clusters of more than 100 nodes. Each search starts after the last node of the previous
one, so that all nodes are used.
"""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass
from weakref import WeakValueDictionary

import numpy as np

from vcsched.cache.tables import NodeSums
from vcsched.columns.table import BoolArray, IntArray


@dataclass(frozen=True, slots=True)
class SamplingFlags:
    """The three flags of the command line."""

    minimum_nodes: int = 100  # --minimum-feasible-nodes
    minimum_percentage: int = 5  # --minimum-percentage-nodes-to-find
    percentage: int = 0  # --percentage-nodes-to-find; 0: none given


class Sampling:
    """Cuts the feasible nodes of a search down to those that would have been found first."""

    def __init__(self, flags: SamplingFlags, *, adaptive: bool) -> None:
        self._flags = flags
        self.is_on = adaptive or 0 < flags.percentage < 100
        self._cursor = 0
        self._places: IntArray | None = None  # the feasible ones of the last search, if that moved the cursor
        self._next = 0  # the first of them from the cursor on
        self._shared: WeakValueDictionary[bytes, IntArray] = WeakValueDictionary()

    def wanted(self, count: int) -> int:
        """How many feasible nodes a search over `count` nodes is to find."""
        flags = self._flags
        if count <= flags.minimum_nodes or flags.percentage >= 100 or not self.is_on:
            return count
        percentage = flags.percentage if flags.percentage > 0 else max(50 - count // 125, flags.minimum_percentage)
        return max(count * percentage // 100, flags.minimum_nodes)

    def begin(self, nodes: NodeSums) -> None:
        """A session begins. These nodes are there until it ends."""
        if not self.is_on:
            return
        alive, self._places = nodes.alive[: nodes.n], None
        self._nodes: IntArray | None = None if alive.all() else np.flatnonzero(alive)
        self._count = nodes.n if self._nodes is None else len(self._nodes)

    def found(self, fits: BoolArray, examined: IntArray | None) -> IntArray:
        """The rows of `fits` (bool[n]) that a search reaches, in ascending order; `examined` has the rows of the search
        in its order, if it is not through all nodes."""
        if examined is None:
            return self.reached(fits.nonzero()[0])
        places = fits[examined].nonzero()[0]
        rows: IntArray = examined[self._found(places, len(examined)) if self.is_on else places]
        rows.sort()
        return rows

    def begin_at_front(self) -> None:
        """A search has looked at a single node, after which the next one begins with the first."""
        self._cursor, self._places = 0, None

    def reached(self, rows: IntArray) -> IntArray:
        """Those of these feasible rows, which ascend, that a search through all nodes would reach."""
        if not self.is_on:
            return rows
        if self._nodes is None:
            return self._found(rows, self._count)
        return self._nodes[self._found(self._nodes.searchsorted(rows), self._count)]

    def shared(self, rows: IntArray) -> IntArray:
        """One array for all who keep these rows: a search through the same as the last one knows where it begins."""
        return self._shared.setdefault(rows.tobytes(), rows) if self.is_on else rows

    def move(self, rows: IntArray) -> None:
        """The same where nobody asks which ones: only the next search begins elsewhere."""
        self._move(rows if self._nodes is None else self._nodes.searchsorted(rows), self._count)

    def _found(self, places: IntArray, count: int) -> IntArray:
        """Those of the feasible places among `count` that are reached; both ascend."""
        first, end = self._move(places, count)
        if end <= len(places):
            return places if end - first == len(places) else places[first:end]
        return np.concatenate((places[: end - len(places)], places[first:]))

    def _move(self, places: IntArray, count: int) -> tuple[int, int]:
        """Search once: from which to which feasible place, beyond the last one from the front again."""
        feasible, wanted = len(places), self.wanted(count)
        if count:
            self._cursor %= count
        if feasible <= wanted:
            self._places = None
            return 0, feasible
        if places is self._places:
            first = self._next
        else:
            self._cells: memoryview[int] = places.data
            first = bisect_left(self._cells, self._cursor)
        last = (first + wanted) % feasible
        self._cursor = (self._cells[last] + 1) % count
        self._places, self._next = places, last + 1 if self._cursor else 0
        return first, first + wanted
