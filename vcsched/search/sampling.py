"""Node sampling: a search considers only the first few feasible nodes that it finds (spec 03 §8, 04 §2.5).

Sampling is off by default, because the filters run on all nodes at once anyway. An explicit --percentage-nodes-to-find
turns it on. So does Volcano's adaptive percentage, in clusters of more than 100 nodes. A cursor makes each search start
where the previous one stopped, so that all nodes are used.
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
    """Limits a search to a sample of the feasible nodes: those that a round-robin scan through the nodes finds first.

    A cursor remembers where the last scan stopped. `adaptive` selects Volcano's default, in which the percentage falls
    as the cluster grows.
    """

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
        """Return the feasible nodes that one search samples, as ascending rows, and advance the cursor.

        `fits` is the mask of the feasible nodes. `examined` lists the rows that are searched, in order, or is None for
        all nodes.
        """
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
        """Return those of the feasible `rows` that one search through all nodes samples, and advance the cursor.

        `rows` must be ascending.
        """
        if not self.is_on:
            return rows
        if self._nodes is None:
            return self._found(rows, self._count)
        return self._nodes[self._found(self._nodes.searchsorted(rows), self._count)]

    def steps(self, rows: IntArray) -> memoryview[int]:
        """Precompute how a search through all nodes moves the sampling cursor, if `rows` (ascending) are the feasible
        nodes.

        The result maps each cursor position to the position after that search. Pass it to `step`.
        """
        places, count = rows if self._nodes is None else self._nodes.searchsorted(rows), self._count
        after, wanted = np.arange(count), self.wanted(count)
        if len(places) > wanted:
            after = (places.take(places.searchsorted(after) + wanted, mode="wrap") + 1) % count
        steps: memoryview[int] = cells(after)
        return steps

    def step(self, steps: memoryview[int]) -> None:
        """Advance the cursor as a search would, without running the search.

        The argument comes from the method `steps`.
        """
        if self._count:
            self._cursor = steps[self._cursor % self._count]

    def _found(self, places: IntArray, count: int) -> IntArray:
        """Return the sample that one search takes from the feasible nodes, and advance the cursor.

        `places` are the ascending positions of the feasible nodes in a list of `count` nodes. The result is a subset of
        `places`, also ascending.
        """
        feasible, wanted = len(places), self.wanted(count)
        if count:
            self._cursor %= count
        if feasible <= wanted:
            return places
        first = int(places.searchsorted(self._cursor))
        end = first + wanted
        self._cursor = (places.item(end % feasible) + 1) % count
        return places[first:end] if end <= feasible else np.concatenate((places[: end - feasible], places[first:]))
