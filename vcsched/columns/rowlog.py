"""The row log: which rows changed since a certain position.

A kept column (a filter's result, a score) remembers a position in the log; the rows behind that position
are the ones to repair. Appending costs 0.03 µs and finding the one row that the last placement changed
0.1 µs, where a search through row versions costs 3.3 µs at 5,000 rows. Such versions are kept for those who missed
many changes: they are brought up to date once for all who ask.
"""

import numpy as np

from vcsched.columns.table import IntArray

FEW = 256  # so many entries are gone through one by one


class RowLog:
    """An append-only list of row numbers with a trimmed start."""

    __slots__ = ("_asked", "_distinct", "_last", "_noted", "base", "rows")

    def __init__(self) -> None:
        self.rows: list[int] = []
        self.base = 0  # how many were trimmed
        self._asked = -1, -1  # many ask for the same
        self._distinct: list[int] = []
        self._last: IntArray = np.zeros(0, dtype=np.int64)  # the position after the last entry of each row
        self._noted = 0  # up to this position

    @property
    def position(self) -> int:
        """Where the log ends now."""
        return self.base + len(self.rows)

    def since(self, position: int, limit: int) -> list[int] | None:
        """Rows logged since `position`, each once; None if that is trimmed away or more than `limit`. The list is the
        log's own."""
        rows = self.rows
        start = position - self.base
        count = len(rows) - start
        if count == 1 and start >= 0:
            return rows[-1:]
        if start < 0:
            return None
        if count > FEW:
            many = self.all_since(position)
            return many.tolist() if many is not None and len(many) <= limit else None
        asked = position, count
        if asked != self._asked:
            self._asked, self._distinct = asked, list(set(rows[start:]))
        return self._distinct if len(self._distinct) <= limit else None

    def few_since(self, position: int, limit: int) -> list[int] | None:
        """The same for who takes `all_since` otherwise: None also where it would take as long to find out."""
        return self.since(position, limit) if self.position - position <= 4 * limit else None

    def all_since(self, position: int) -> IntArray | None:
        """The same for those who take many rows at once, in ascending order; None only if that is trimmed away."""
        if position < self.base:
            return None
        first, end = max(self._noted, self.base), self.position
        if first < end:
            self._note(self.rows[first - self.base :], first)
            self._noted = end
        return (self._last > position).nonzero()[0]

    def _note(self, rows: list[int], position: int) -> None:
        """These rows were logged from this position on."""
        if (short := max(rows) + 1 - len(self._last)) > 0:
            self._last = np.concatenate((self._last, np.zeros(short, dtype=np.int64)))
        last = self._last.data
        for row in rows:
            position += 1
            last[row] = position

    def trim(self, keep: int) -> None:
        """Forget all but the last `keep` entries, or a few more: each time all that stay are moved."""
        drop = len(self.rows) - keep
        if drop > keep // 8:
            del self.rows[:drop]
            self.base += drop
