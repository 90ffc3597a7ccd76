"""Tracks which rows have the highest value, such as the nodes with the best score, while single rows change.

Searching 5,000 rows for the maximum and all rows that have it costs 8 µs. Placing a pod changes only one row, and
updating a list of the best rows takes just 0.3 µs. With thousands of tied rows, building that list costs more than one
search, so the list is built only when a change affects one of the best rows.
"""

from bisect import bisect_left, insort
from collections.abc import Callable

import numpy as np

from vcsched.columns.table import FloatArray, cells

NEVER = float("-inf")
"""The value of a row that cannot be chosen; NaN has the same effect."""


_NOWHERE = np.zeros(0, dtype=np.intp)


class BestRows:
    """Tracks which rows have the highest value. Call `rebuild` with all values, and then `change` for each row whose
    value changes.
    """

    __slots__ = ("_found", "_listed", "best", "stale")

    def __init__(self) -> None:
        self.best = NEVER
        self.stale = True  # ties must be searched again in all values
        self._found = cells(_NOWHERE)
        # Row numbers with a minus, in ascending order: so the first row, which is picked most, leaves at the end.
        self._listed: list[int] | None = None

    @property
    def ties(self) -> list[int]:
        """The rows of the highest value, in order."""
        return self._found.tolist() if self._listed is None else [-row for row in reversed(self._listed)]

    def rebuild(self, values: FloatArray) -> None:
        """Find the highest value and its rows among all values."""
        self.best = values.item(values.argmax()) if len(values) else NEVER
        self._found = cells((values == self.best).nonzero()[0] if self.best != NEVER else _NOWHERE)
        self._listed = None
        self.stale = False

    def change(self, row: int, old: float, new: float) -> None:
        """Record that a row's value has changed from `old` to `new`."""
        if self.stale or old == new:
            return
        if new > self.best:
            self.best, self._listed = new, [-row]
            return
        if old == self.best:
            ties = self._list()
            if ties[-1] == -row:
                ties.pop()
            else:
                del ties[bisect_left(ties, -row)]
            if not ties:
                self.stale = True
        elif new == self.best:
            insort(self._list(), -row)

    def _list(self) -> list[int]:
        if self._listed is None:
            self._listed = (-np.asarray(self._found)[::-1]).tolist()
        return self._listed

    def pick(self, values: FloatArray, choose: Callable[[int], int]) -> int:
        """Return a row with the highest value, or -1 if no row can be chosen.

        `values` has the current value of every row. `choose` breaks a tie: it gets the number of tied rows, and returns
        the index of the winner among them.
        """
        if self.stale:
            self.rebuild(values)
        if self._listed is None:
            count = len(self._found)
            return int(self._found[choose(count) if count > 1 else 0]) if count else -1
        count = len(self._listed)
        return -self._listed[~choose(count) if count > 1 else 0]
