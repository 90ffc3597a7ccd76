"""The row log: which rows of a table have changed since a certain position in the log.

A cached column, such as a filter's results or a score, remembers a position in the log. It recomputes only the rows
that were logged after that position.

Appending a row costs 0.03 µs, and finding the one row that the last placement changed costs 0.1 µs. The alternative,
scanning a version number for each row, costs 3.3 µs at 5,000 rows. That is faster only for a reader that has missed
many changes, and `all_since` does it for such readers.
"""

import numpy as np

from vcsched.columns.table import IntArray

FEW = 256  # so many entries are gone through one by one


class RowLog:
    """An append-only log of the rows that have changed. Old entries can be trimmed from its start."""

    __slots__ = ("_asked", "_distinct", "_last", "_noted", "base", "rows")

    def __init__(self) -> None:
        self.rows: list[int] = []
        self.base = 0  # how many were trimmed
        self._asked = -1, -1  # the last query, which many readers repeat
        self._distinct: list[int] = []
        self._last: IntArray = np.zeros(0, dtype=np.int64)  # the position after the last entry of each row
        self._noted = 0  # up to this position

    @property
    def position(self) -> int:
        """Where the log ends now."""
        return self.base + len(self.rows)

    def since(self, position: int, limit: int) -> list[int] | None:
        """Return the distinct rows logged since `position`. Return None if that position has been trimmed, or there are
        more than `limit` rows. The caller must not change the list.
        """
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
        """Return the distinct rows logged since `position`, if the changes are few enough to handle one by one.

        Return None where `since` does, and also if more than `4 * limit` entries were logged, repeats included. The
        caller should then use `all_since`.
        """
        return self.since(position, limit) if self.position - position <= 4 * limit else None

    def all_since(self, position: int) -> IntArray | None:
        """Return the distinct rows logged since `position` as an ascending array, or None if that position has been
        trimmed. This is the fast way for many rows.
        """
        if position < self.base:
            return None
        first, end = max(self._noted, self.base), self.position
        if first < end:
            self._note(self.rows[first - self.base :], first)
            self._noted = end
        return (self._last > position).nonzero()[0]

    def _note(self, rows: list[int], position: int) -> None:
        """Record the latest log position of each of `rows`, which were logged from `position` on."""
        if (short := max(rows) + 1 - len(self._last)) > 0:
            self._last = np.concatenate((self._last, np.zeros(short, dtype=np.int64)))
        last = self._last.data
        for row in rows:
            position += 1
            last[row] = position

    def trim(self, keep: int) -> None:
        """Drop all but the last `keep` entries of the log, if it has grown more than an eighth beyond that.

        Trimming moves all remaining entries, so it is not worth doing for less.
        """
        drop = len(self.rows) - keep
        if drop > keep // 8:
            del self.rows[:drop]
            self.base += drop
