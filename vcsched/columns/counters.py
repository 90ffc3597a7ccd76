"""Counts pods of some kind on each node, and sums the counts by domain, such as a rack or a zone.

A `Tally` is one such counter, and `Domains` says which node row is in which domain. Counts are stored sparsely, because
there may be a hundred thousand counters (one per job), of which a session reads a few. The sums by domain are arrays,
which are computed when they are first read. From then on `Tally.add` updates each array in 0.2 µs, until the domains
change. See docs/design.md#caches.
"""

import numpy as np
import numpy.typing as npt

Numbers = npt.NDArray[np.intp]


class Clock:
    """A logical clock that several counters share. It numbers their changes, which shows which counter changed last."""

    __slots__ = ("now",)

    def __init__(self) -> None:
        self.now = 0

    def tick(self) -> int:
        self.now += 1
        return self.now


class Domains:
    """A partition of the rows: `of[row]` is the number of the row's domain, or -1 if it belongs to none.

    Immutable: when rows move between domains, a new partition replaces it.
    """

    __slots__ = ("_cells", "_present", "_readers", "of", "size")

    def __init__(self, of: Numbers, size: int) -> None:
        self.of = of
        self.size = size
        self._cells = memoryview(of)
        self._present: Numbers | None = None
        self._readers: list[Tally] = []

    @property
    def present(self) -> Numbers:
        """Numbers of the domains that have a row, ascending."""
        if self._present is None:
            seen = np.unique(self.of)
            self._present = seen[seen >= 0]
        return self._present

    @property
    def readers(self) -> int:
        """The number of `Tally` counters that have cached their sums for these domains."""
        return len(self._readers)

    def forget_sums(self) -> None:
        """Drop the sums over this partition; they are computed again when read."""
        for tally in self._readers:
            tally._sums.pop(self, None)
        self._readers.clear()

    def verify(self) -> None:
        """Check the cached sums by domain against freshly computed ones, and raise `AssertionError` if they differ."""
        for tally in self._readers:
            fresh = [0] * (self.size + 1)
            for row, count in tally.rows.items():
                if row < len(self.of) and self.of[row] >= 0:
                    fresh[self.of[row]] += count
            kept = tally._sums[self].tolist()
            if kept != fresh:
                raise AssertionError(f"sums by domain: kept {kept}, recomputed {fresh}")

    def __len__(self) -> int:
        return len(self._cells)

    def __bool__(self) -> bool:
        return len(self) > 0


class Tally:
    """A count for each row, such as the matching pods on each node, with cached sums by domain.

    `rows` maps a row to its count, and leaves out counts of 0. `changed` is the `Clock` time of the last change.
    """

    __slots__ = ("_clock", "_sums", "changed", "rows")

    def __init__(self, clock: Clock) -> None:
        self.rows: dict[int, int] = {}
        self.changed = 0
        self._clock = clock
        self._sums: dict[Domains, Numbers] = {}

    def add(self, row: int, amount: int) -> None:
        """Count `amount` more (or, negative, fewer) on a row."""
        count = self.rows.get(row, 0) + amount
        if count:
            self.rows[row] = count
        else:
            del self.rows[row]
        self.changed = self._clock.tick()
        for domains, sums in self._sums.items():
            cells = domains._cells
            if row < len(cells) and (domain := cells[row]) >= 0:
                sums[domain] += amount

    def per_domain(self, domains: Domains) -> Numbers:
        """Return the sum of the counts in each domain, as an array of `domains.size + 1` integers.

        The extra last entry is always 0. A row without a domain has the domain number -1, so `sums[domains.of]` gives
        that row 0. Later calls of `add` update the array, so read it at once and do not write to it.
        """
        sums = self._sums.get(domains)
        if sums is None:
            sums = self._sums[domains] = np.zeros(domains.size + 1, dtype=np.intp)
            domains._readers.append(self)
            cells, rows = domains._cells, len(domains)
            for row, count in self.rows.items():
                if row < rows and (domain := cells[row]) >= 0:
                    sums[domain] += count
        return sums
