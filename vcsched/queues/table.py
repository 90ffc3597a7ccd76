"""The table of queues: what each one holds, requests and states in its spec (docs/design.md#tables)."""

from collections.abc import Iterable
from typing import override

import numpy as np

from vcsched.columns.table import BoolArray, Cells, FloatArray, IntArray, Sums, Table


class QueueColumns[Amounts, Number, Count, Flag]:
    """The columns of the queue table. A sum covers the queue's own jobs, but not the jobs of its child queues."""

    alloc: Amounts
    charged: Amounts
    requested: Amounts
    inqueue: Amounts  # reserved for admitted jobs: what their minimum still lacks (spec 05 §1.2)
    admitted: Amounts  # whole minimum of jobs in phase Inqueue (overcommit counts that)
    running_reserve: Amounts  # what running jobs still lack of their minimum
    elastic: Amounts  # what jobs hold beyond their minimum
    capability: Amounts  # spec.capability; +inf where unlimited
    guarantee: Amounts
    deserved: Amounts  # spec.deserved
    alive: Flag
    jobs: Count
    weight: Number


class QueueSums(Sums, QueueColumns[FloatArray, FloatArray, IntArray, BoolArray]):
    """The queue table as its readers see it, with one row for each queue."""

    cells: QueueColumns[Cells, memoryview[float], memoryview[int], memoryview[int]]

    def guaranteed_columns(self, row: int, request: Iterable[tuple[int, float]], pods: int) -> list[int]:
        """Return the resource columns in which the queue in `row` stays within its guarantee if it starts more pods.

        `pods` is the number of new pods, and `request` has the (column, amount) pairs that each of them requests.
        """
        charged, guarantee = self.cells.charged, self.cells.guarantee
        return [c for c, amount in request if amount and charged[c][row] + pods * amount <= guarantee[c][row]]


class QueueTable(Table, QueueSums, columns=QueueColumns):
    """The queue table with the operations that `cache.sums.accounting` needs to write it."""

    BY_ROW = True  # like the job table

    @override
    def _widen(self, width: int) -> None:
        before = len(self.capability)
        super()._widen(width)
        self.capability[before:, self.alive] = np.inf  # no queue limits a new resource yet
