"""Sums over a tree of rows: what each row has together with those below it, kept from session to session.

Only rows that have changed are added up again, each along its way to the top.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np

from vcsched.columns.table import FloatArray, IntArray, cells


class TreeSums:
    """`ways` has, for each row, the rows that it counts for: itself and those above it. `total` is float64[rows, C]."""

    def __init__(self, ways: Mapping[int, Sequence[int]], own: FloatArray) -> None:
        self._ways = ways
        self.total: FloatArray = np.zeros(own.shape[::-1])
        self._total: memoryview[float] = cells(self.total.reshape(-1))
        self._own: memoryview[float] = cells(np.zeros(own.size))
        self.update(np.arange(own.shape[1]), own)

    def update(self, rows: IntArray, own: FloatArray) -> list[int]:
        """Take in what some rows have themselves now, float64[C, k]; returns the rows whose sums are others."""
        listed: list[int] = rows.tolist()
        now: memoryview[float] = cells(own.T.ravel())
        width, before, total = len(own), self._own, self._total
        above: list[int] = []
        for place, row in enumerate(listed):
            way: tuple[int, ...] = ()
            for column in range(width):  # few cells of few rows change: arrays would take longer
                amount = now[place * width + column]
                change = amount - before[row * width + column]
                if change != 0.0:
                    before[row * width + column] = amount
                    way = way or tuple(self._ways.get(row, ()))
                    for each in way:
                        total[each * width + column] = total[each * width + column] + change
            above.extend(way)
        return list(dict.fromkeys(above))
