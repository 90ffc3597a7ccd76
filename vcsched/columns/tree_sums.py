"""Sums over a tree of rows: each row's own amounts plus those of its descendants.

The sums are kept from session to session. When a row changes, only that row and its ancestors are updated.
"""

from collections.abc import Mapping, Sequence
from math import nan

import numpy as np

from vcsched.columns.table import Cells, FloatArray, cells

EXACT = 2.0**53


class TreeSums:
    """For each row of a tree, such as the queue tree, the sum of the row's own amounts and those of its descendants.

    - `ways`: maps each row to its path up the tree: the row itself and its ancestors.
    - `own`: each row's own amounts, as float64[resources, rows].
    - `total`: the sums, as float64[rows, resources].
    - `of_all`: the sum over all rows, by resource. An entry becomes NaN once it has been too large to be exact.
    """

    def __init__(self, ways: Mapping[int, Sequence[int]], own: FloatArray) -> None:
        self._width, rows = len(own), own.shape[1]
        self._ways = [tuple(ways.get(row, ())) for row in range(rows)]
        self.total: FloatArray = np.zeros((rows, self._width))
        self.of_all: memoryview[float] = cells(np.zeros(self._width))
        self._total: memoryview[float] = cells(self.total.reshape(-1))
        self._own: memoryview[float] = cells(np.zeros(own.size))
        self.update(list(range(rows)), [cells(column) for column in own])

    def at(self, row: int, column: int) -> float:
        """Return one cell of `total`."""
        return self._total[row * self._width + column]

    def update(self, rows: list[int], own: Cells) -> dict[int, None]:
        """Update the sums after the own amounts of `rows` may have changed. `own[column][row]` is the current amount.

        Return the rows whose sums have changed, as the keys of a dict.
        """
        width, before, total = len(own), self._own, self._total
        above: dict[int, None] = {}
        for row in rows:
            way: tuple[int, ...] = ()
            first = row * width
            for column in range(width):  # few cells of few rows change: arrays would take longer
                amount = own[column][row]
                change = amount - before[first + column]
                if change != 0.0:
                    before[first + column] = amount
                    together = self.of_all[column] + change
                    self.of_all[column] = together if together < EXACT else nan
                    way = self._ways[row]
                    for each in way:
                        total[each * width + column] = total[each * width + column] + change
            for each in way:
                above[each] = None
        return above
