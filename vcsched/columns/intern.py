"""Columns for attributes with few distinct values, such as a node label. Each value is stored once, and each row has
the id of its value.

A test of an attribute ("does the label match?", "are the taints tolerated?") runs once per distinct value, and the
results are copied to the rows. A filter over 5,000 nodes then costs one call per distinct value and one numpy indexing
step.
"""

from collections.abc import Callable, Hashable
from typing import Any

import numpy as np
import numpy.typing as npt

from vcsched.columns.table import BoolArray, FloatArray


class InternColumn[V: Hashable]:
    """A column with few distinct values, each stored once: `ids[row]` is an index into `values`.

    Neither `ids` nor `values` ever shrinks. To read the column, call `select`, and then `where` or `map` on the result.
    """

    __slots__ = ("_index", "ids", "values")

    def __init__(self, capacity: int) -> None:
        self.values: list[V] = []
        self._index: dict[V, int] = {}
        self.ids: npt.NDArray[np.int32] = np.zeros(capacity, dtype=np.int32)

    def intern(self, value: V) -> int:
        """Return the id of a value, assigning one if the value is new."""
        found = self._index.get(value)
        if found is None:
            found = self._index[value] = len(self.values)
            self.values.append(value)
        return found

    def set(self, row: int, value: V) -> None:
        if row >= len(self.ids):
            longer = np.zeros(max(row + 1, 2 * len(self.ids)), dtype=np.int32)
            longer[: len(self.ids)] = self.ids
            self.ids = longer
        self.ids[row] = self.intern(value)

    def select(self, rows: Any) -> InternView[V]:
        """Return the column restricted to `rows` (a slice or an index array)."""
        return InternView(self.values, self.ids[rows])


class InternView[V: Hashable]:
    """Some rows of an interned column."""

    __slots__ = ("ids", "values")

    def __init__(self, values: list[V], ids: npt.NDArray[np.int32]) -> None:
        self.values = values
        self.ids = ids

    def where(self, test: Callable[[V], object]) -> BoolArray:
        """Return a mask of the rows whose value passes `test`, which is called once per distinct value."""
        return np.fromiter((test(v) for v in self.values), dtype=np.bool_, count=len(self.values))[self.ids]

    def map(self, function: Callable[[V], float]) -> FloatArray:
        """Return `function` of each row's value, as float64. It is called once per distinct value."""
        return np.fromiter((function(v) for v in self.values), dtype=np.float64, count=len(self.values))[self.ids]
