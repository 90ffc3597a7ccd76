"""Groups the table rows that have equal cells, so that a formula is evaluated once for each group.

A cluster has thousands of nodes, but they come in few sizes and are filled in few ways. A formula is evaluated for one
row of each group, and one numpy indexing step copies the results to all rows. The groups are updated from the row log,
at 3 µs per changed row. A full rebuild costs 0.3 µs per row.
"""

from itertools import count

import numpy as np
import numpy.typing as npt

from vcsched.columns.rowlog import RowLog
from vcsched.columns.table import BoolArray, Table, cells

Numbers = npt.NDArray[np.intp]


class DistinctRows[T: Table]:
    """A deduplicated copy of a table.

    The table `samples` has one row, called a sample, for each group of equal rows in the original. A sample whose group
    has become empty keeps its old cells until a new sample reuses its row.
    """

    def __init__(self, table: T, log: RowLog) -> None:
        self._table = table
        self._log = log
        self._seen = 0
        self._numbered: tuple[int, ...] = ()
        self._others = [name for name, dtype in table.NUMBERS.items() if dtype is not np.float64]
        self._sample_of: dict[bytes, int] = {}
        self._keys: list[bytes] = []
        self._free: list[int] = []
        self._frozen: Numbers | None = None
        self._set_rows(np.zeros(0, dtype=np.intp), np.zeros(0, dtype=np.intp))
        self.samples: T = type(table)(table.space)

    def refresh(self, epoch: int) -> None:
        """Update the samples from the rows that have changed. `epoch` changes when the table's rows are renumbered."""
        table, log = self._table, self._log
        numbered = (epoch, table.n, table.space.width)
        if self._seen == log.position and numbered == self._numbered:
            return
        changed = log.since(self._seen, max(64, table.n // 16)) if numbered == self._numbered else None
        self._seen, self._numbered = log.position, numbered
        self._frozen = None
        if changed is None:
            self._read_all()
        else:
            for row in changed:
                self._read(row)

    @property
    def of(self) -> Numbers:
        """For each row of the original table, the row of `samples` that equals it. A later `refresh` does not change an
        array that was returned.
        """
        if self._frozen is None:
            self._frozen = self._of.copy()
        return self._frozen

    @property
    def in_use(self) -> BoolArray:
        """A mask over the rows of `samples`: true where at least one row of the original table equals the sample."""
        used: BoolArray = self._counts[: self.samples.n] > 0
        return used

    # ------------------------------------------------------------------ all rows

    def _read_all(self) -> None:
        table = self._table
        n, floats = table.n, len(table.block)
        others = [getattr(table, name)[:n] for name in self._others]
        matrix = np.empty((n, floats + len(others)))
        matrix[:, :floats] = table.block[:, :n].T
        for place, column in enumerate(others, start=floats):
            matrix[:, place] = column
        keys = matrix.view(f"V{matrix.strides[0]}").ravel().tolist()
        first_row: dict[bytes, int] = {}
        first = np.fromiter(map(first_row.setdefault, keys, count()), dtype=np.intp, count=n)
        rows = np.array(list(first_row.values()), dtype=np.intp)
        samples = self.samples
        samples.n = 0
        while samples.n < len(rows):
            samples.new_row()
        samples.block[:, : len(rows)] = table.block[:, rows]
        for name, column in zip(self._others, others, strict=True):
            getattr(samples, name)[: len(rows)] = column[rows]
        self._keys = list(first_row)
        self._sample_of = {key: sample for sample, key in enumerate(self._keys)}
        self._free = []
        sample_of_row = np.zeros(n, dtype=np.intp)
        sample_of_row[rows] = np.arange(len(rows))
        of = sample_of_row[first]
        self._set_rows(of, np.bincount(of, minlength=samples.capacity))

    def _set_rows(self, of: Numbers, counts: Numbers) -> None:
        self._of = of
        self._counts = counts
        self._of_cells, self._count_cells = cells(of), cells(counts)

    # ------------------------------------------------------------------ one row

    def _read(self, row: int) -> None:
        table = self._table
        others = [getattr(table, name)[row] for name in self._others]
        key = table.block[:, row].tobytes() + np.array(others, dtype=np.float64).tobytes()
        sample = self._sample_of.get(key)
        before = self._of_cells[row]
        if sample == before:
            return
        self._count_cells[before] -= 1
        if not self._count_cells[before]:
            del self._sample_of[self._keys[before]]
            self._free.append(before)
        if sample is None:
            sample = self._new_sample(key)
            self.samples.block[:, sample] = table.block[:, row]
            for name, value in zip(self._others, others, strict=True):
                getattr(self.samples, name)[sample] = value
        self._of_cells[row] = sample
        self._count_cells[sample] += 1

    def _new_sample(self, key: bytes) -> int:
        samples = self.samples
        if self._free:
            sample = self._free.pop()
            self._keys[sample] = key
        else:
            sample = samples.new_row()
            self._keys.append(key)
            if samples.capacity > len(self._counts):
                more = np.zeros(samples.capacity - len(self._counts), dtype=np.intp)
                self._set_rows(self._of, np.concatenate([self._counts, more]))
        self._sample_of[key] = sample
        return sample
