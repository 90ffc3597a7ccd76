"""A table of growing numpy columns, with one row for each object.

A column of amounts has one value per resource and row: `float64[resources, rows]`. Amounts are whole numbers in the
resource's unit, so sums are exact. A column of numbers has one value per row. Each column also has memoryviews
(`table.cells.<name>`), which read a single cell in 0.04 µs, against 0.14 µs through numpy. Arrays and memoryviews are
replaced when a table grows, so never keep them: always ask the table (docs/design.md#tables).

All float columns are slices of one array, `block`. Placing a pod changes about thirty cells of a row, and does so with
one addition (see `Table.vector`), which costs as much as changing two single cells.

By default, each column is contiguous in memory. That suits tables that are read as a whole, like the node table. With
`BY_ROW`, each row is contiguous. That suits long tables that are read row by row.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, override

import numpy as np
import numpy.typing as npt

from vcsched.columns.space import Space

FloatArray = npt.NDArray[np.float64]
IntArray = npt.NDArray[np.int64]
BoolArray = npt.NDArray[np.bool_]
Cells = list["memoryview[float]"]  # one memoryview per resource column


def cells(array: Any) -> Any:
    """Return a memoryview of a one-dimensional array, which reads single cells at a third of the cost of numpy."""
    return memoryview(array)


Dtype = type[Any] | str

# A class that declares columns names what each holds by a type parameter, and each reader of the table puts its own
# type in that place. `Amounts` is one float64 per resource, and these are the others.
_DTYPES: dict[str, Dtype] = {"Number": np.float64, "Count": np.int64, "Flag": np.bool_}

PAD = 8  # rows of a block do not start a power of two apart, or the cells of one table row would share a cache line set


class Sums:
    """The read-only part of a table's interface. `Table` adds the methods that change it."""

    __slots__ = ("capacity", "cells", "n", "space")  # read quicker than what is in a dict

    space: Space
    n: int  # rows that have been given out
    capacity: int
    cells: Any

    def amounts_of(self, name: str, row: int) -> dict[str, float]:
        """Return the non-zero amounts of one row, by resource name, in column order. GPU types are left out."""
        column = getattr(self, name)[:, row]
        return {self.space.names[c]: float(v) for c, v in enumerate(column) if v and ":" not in self.space.names[c]}


class Table(Sums):
    """A growing table of numpy columns, with one row for each object.

    Rows `0..n-1` have been handed out. A freed row is reused, unless the table is `ordered`. There are two kinds of
    columns:

    - `AMOUNTS`: the names of the columns that have one float64 per resource.
    - `NUMBERS`: the columns that have one value per row, as name -> dtype.

    A subclass declares its columns as the annotations of the class that it passes as `columns`. Each column is
    available as an array under its name, and as memoryviews in `cells`.
    """

    __slots__ = ("__dict__", "block")

    AMOUNTS: ClassVar[tuple[str, ...]] = ()
    NUMBERS: ClassVar[Mapping[str, Dtype]] = {}
    BY_ROW: ClassVar[bool] = False

    @override
    def __init_subclass__(cls, columns: type | None = None) -> None:
        super().__init_subclass__()
        if columns is not None:
            kinds = {name: kind.__name__ for name, kind in columns.__annotations__.items()}
            cls.AMOUNTS = tuple(name for name, kind in kinds.items() if kind == "Amounts")
            cls.NUMBERS = {name: _DTYPES[kind] for name, kind in kinds.items() if kind != "Amounts"}

    def __init__(self, space: Space, *, capacity: int = 64, ordered: bool = False) -> None:
        self.space = space
        self.capacity = capacity
        self.ordered = ordered
        self.n = 0
        self.cells = type("Cells", (), {"__slots__": (*self.AMOUNTS, *self.NUMBERS)})()
        self._free: list[int] = []
        self._floats = tuple(name for name, dtype in self.NUMBERS.items() if dtype is np.float64)
        self._others = tuple(name for name in self.NUMBERS if name not in self._floats)
        for name in self._others:
            self._set(name, np.zeros(capacity, dtype=self.NUMBERS[name]))
        self._lay_out(self._new_block(space.width, capacity), space.width)
        space.on_growth(self._widen)

    @property
    def in_use(self) -> int:
        """The number of rows in use. An ordered table never reuses a freed row, and counts its freed rows too."""
        return self.n - len(self._free)

    def new_row(self) -> int:
        """Allocate a zeroed row and return its number. An ordered table only appends, so its rows are in order of
        creation.
        """
        if self._free:
            return self._free.pop()
        if self.n == self.capacity:
            self._lengthen(self.capacity * 2)
        row = self.n
        self.n += 1
        return row

    def free(self, row: int) -> None:
        """Set all cells of a row to zero. `new_row` can then reuse the row, unless the table is ordered."""
        self.block[:, row] = 0.0
        for name in self._others:
            getattr(self, name)[row] = 0
        if not self.ordered:
            self._free.append(row)

    def keep_rows(self, rows: npt.NDArray[np.intp]) -> None:
        """Compact the table: keep only `rows`, and renumber them 0, 1, 2 and so on.

        Use this only on an ordered table.
        """
        block = self._new_block(self.space.width, self.capacity)
        block[:, : len(rows)] = self.block[:, rows]
        self._lay_out(block, self.space.width)
        for name in self._others:
            old = getattr(self, name)
            kept = np.zeros_like(old)
            kept[: len(rows)] = old[rows]
            self._set(name, kept)
        self.n = len(rows)

    def vector(self, amounts: Mapping[str, Mapping[int, float]], numbers: Mapping[str, float]) -> FloatArray:
        """Return a vector of changes that can be added to a row of `block`.

        - `amounts`: column name -> resource column -> the amount to add.
        - `numbers`: column name -> the number to add.
        """
        vector = np.zeros(len(self.block))
        for place, name in enumerate(self.AMOUNTS):
            for column, amount in amounts.get(name, {}).items():
                vector[place * self.space.width + column] = amount
        for place, name in enumerate(self._floats, start=len(self.AMOUNTS) * self.space.width):
            vector[place] = numbers.get(name, 0.0)
        return vector

    def _new_block(self, width: int, capacity: int) -> FloatArray:
        height = len(self.AMOUNTS) * width + len(self._floats)
        if self.BY_ROW:
            return np.zeros((capacity, height)).T
        return np.zeros((height, capacity + PAD))[:, :capacity]

    def _lay_out(self, block: FloatArray, width: int) -> None:
        """Make `block` the storage of all float columns, and point each column's array and memoryviews at its slice.

        `width` is the number of resources.
        """
        self.block = block
        """All float columns in one array, indexed [column, row]. The `AMOUNTS` come first, each with one column per
        resource. The float columns of `NUMBERS` follow.
        """
        for place, name in enumerate(self.AMOUNTS):
            self._set(name, block[place * width : (place + 1) * width])
        for place, name in enumerate(self._floats, start=len(self.AMOUNTS) * width):
            self._set(name, block[place])

    def _set(self, name: str, array: Any) -> None:
        setattr(self, name, array)
        views: Any = [cells(a) for a in array] if array.ndim == 2 else cells(array)
        setattr(self.cells, name, views)

    def _widen(self, width: int) -> None:
        block = self._new_block(width, self.capacity)
        before = (len(self.block) - len(self._floats)) // max(1, len(self.AMOUNTS))
        for place in range(len(self.AMOUNTS)):
            block[place * width : place * width + before] = self.block[place * before : (place + 1) * before]
        block[len(self.AMOUNTS) * width :] = self.block[len(self.AMOUNTS) * before :]
        self._lay_out(block, width)

    def _lengthen(self, capacity: int) -> None:
        before, self.capacity = self.capacity, capacity
        block = self._new_block(self.space.width, capacity)
        block[:, :before] = self.block
        self._lay_out(block, self.space.width)
        for name in self._others:
            old = getattr(self, name)
            longer = np.zeros(capacity, dtype=old.dtype)
            longer[:before] = old
            self._set(name, longer)
