"""Node sampling: ending the search once enough nodes are found (spec 03 §8, 04 §2.5).

Off by default, since all nodes are examined at once anyway. It is on with an explicit --percentage-nodes-to-find, and
with Volcano's rules in clusters of more than 100 nodes. Each search starts after the last node of the previous
one, so that all nodes are used.
"""

from dataclasses import dataclass

import numpy as np

from vcsched.cache.sums.tables import NodeSums
from vcsched.columns.table import BoolArray, IntArray, cells


@dataclass(frozen=True, slots=True)
class SamplingFlags:
    """The command-line flags that control node sampling."""

    minimum_nodes: int = 100  # --minimum-feasible-nodes
    minimum_percentage: int = 5  # --minimum-percentage-nodes-to-find
    percentage: int = 0  # --percentage-nodes-to-find; 0: none given


class Sampling:
    """Reduces the feasible nodes of a search to those that a round-robin scan from a cursor would find first."""

    def __init__(self, flags: SamplingFlags, *, adaptive: bool) -> None:
        self._flags = flags
        self.is_on = adaptive or 0 < flags.percentage < 100
        self._cursor = 0

    def wanted(self, count: int) -> int:
        """Return how many feasible nodes a search over `count` nodes looks for."""
        flags = self._flags
        if count <= flags.minimum_nodes or flags.percentage >= 100 or not self.is_on:
            return count
        percentage = flags.percentage if flags.percentage > 0 else max(50 - count // 125, flags.minimum_percentage)
        return max(count * percentage // 100, flags.minimum_nodes)

    def begin(self, nodes: NodeSums) -> None:
        """Start a session. The set of nodes does not change until it ends."""
        if not self.is_on:
            return
        alive = nodes.alive[: nodes.n]
        self._nodes: IntArray | None = None if alive.all() else np.flatnonzero(alive)
        self._count = nodes.n if self._nodes is None else len(self._nodes)

    def found(self, fits: BoolArray, examined: IntArray | None) -> IntArray:
        """Return the ascending rows of `fits` (bool[n]) that a search reaches, and advance the cursor. `examined` lists
        the rows that are searched, in order; None means all nodes."""
        if examined is None:
            return self.reached(fits.nonzero()[0])
        places = fits[examined].nonzero()[0]
        rows: IntArray = examined[self._found(places, len(examined)) if self.is_on else places]
        rows.sort()
        return rows

    def begin_at_front(self) -> None:
        """Reset the sampling cursor to the first node, as a search that examines a single node does."""
        self._cursor = 0

    def reached(self, rows: IntArray) -> IntArray:
        """Return the feasible `rows` that a sampling search through all nodes would find, and advance the cursor.

        `rows` must be ascending.
        """
        if not self.is_on:
            return rows
        if self._nodes is None:
            return self._found(rows, self._count)
        return self._nodes[self._found(self._nodes.searchsorted(rows), self._count)]

    def steps(self, rows: IntArray) -> memoryview[int]:
        """Return a table that maps each cursor position to the position after one search through all nodes.

        `rows` are the feasible rows of that search, in ascending order.
        """
        places, count = rows if self._nodes is None else self._nodes.searchsorted(rows), self._count
        after, wanted = np.arange(count), self.wanted(count)
        if len(places) > wanted:
            after = (places.take(places.searchsorted(after) + wanted, mode="wrap") + 1) % count
        steps: memoryview[int] = cells(after)
        return steps

    def step(self, steps: memoryview[int]) -> None:
        """Advance the cursor by a table from `steps`, for a search whose result is not needed."""
        if self._count:
            self._cursor = steps[self._cursor % self._count]

    def _found(self, places: IntArray, count: int) -> IntArray:
        """Return the feasible positions that one search among `count` nodes reaches, and advance the cursor. Input and
        result are ascending."""
        feasible, wanted = len(places), self.wanted(count)
        if count:
            self._cursor %= count
        if feasible <= wanted:
            return places
        first = int(places.searchsorted(self._cursor))
        end = first + wanted
        self._cursor = (places.item(end % feasible) + 1) % count
        return places[first:end] if end <= feasible else np.concatenate((places[: end - feasible], places[first:]))
