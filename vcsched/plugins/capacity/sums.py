"""What each queue of a tree holds together with its descendants, kept from session to session (spec 05 §8.8, §9.2).

The queue table has only the sums of a queue's own jobs. When a session opens, the sums of the changed queues are
recomputed from it. Each placement or eviction then updates a queue and its ancestors.
"""

from math import isnan
from typing import TYPE_CHECKING, override

import numpy as np

from vcsched.columns.change_log import Cursor
from vcsched.columns.journal import SumLedger
from vcsched.columns.table import cells
from vcsched.reporting.queue_statuses import rows_of_queues

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.queues.tree import Tree

UNKNOWN = -1.0


class TreeUsage(SumLedger):
    """The usage of each queue of a tree together with its descendants, indexed [column][row].

    - `cells`: what the queues hold, including pipelined pods.
    - `claims`: what admitted jobs still lack of their minimums, minus what jobs hold beyond their minimums.

    The object is replaced when the tree changes.
    """

    lasting = True

    def __init__(self, ssn: Session, tree: Tree) -> None:
        table, width = ssn.queue_table, ssn.space.width
        self._paths = [tree.paths.get(tree.at[row].name, ()) if row in tree.at else () for row in range(table.n)]
        self._sums = tree.sums(np.concatenate((table.charged, table.inqueue, table.elastic))[:, : table.n])
        block = np.zeros((2 * width + 1, table.n), order="F")  # the cells of a queue lie together
        self.shares: memoryview[float] = cells(block[0])  # cached by `QueueAmounts`; UNKNOWN if outdated
        self.amounts: FloatArray = block[1 : 1 + width]
        self.cells: Cells = [cells(column) for column in self.amounts]
        self.claims: Cells = [cells(column) for column in block[1 + width :]]
        self.moved = set(range(table.n))  # rows that may hold or claim something else than when the session opened
        self._cursor: Cursor[Queue] = Cursor()

    def begin(self, ssn: Session) -> None:
        """Recompute the sums of the queues that have changed since the last session opened."""
        rows = rows_of_queues(ssn, self._cursor.take(ssn.cluster.queue_log))
        own, sums, width = ssn.queue_table.cells, self._sums, len(self.cells)
        self.moved.update(sums.update(rows, own.charged + own.inqueue + own.elastic))
        for row in self.moved:
            self.shares[row] = UNKNOWN
            for column in range(width):
                self.cells[column][row] = sums.at(row, column)
                self.claims[column][row] = sums.at(row, width + column) - sums.at(row, 2 * width + column)
        self.moved.clear()

    def of_all(self) -> list[float] | None:
        """Return what all queues together held when the session opened, by column; None if that is not known."""
        held = [self._sums.of_all[column] for column in range(len(self.cells))]
        return None if isnan(sum(held)) else held

    def forget_shares(self) -> None:
        """Invalidate the cached shares, because the deserved amounts have changed."""
        np.asarray(self.shares).fill(UNKNOWN)

    @override
    def count(self, task: Task, sign: float) -> None:
        job = task.job
        if job is None or job.queue is None:
            return
        path = self._paths[job.queue.row]
        for row in path:
            self.moved.add(row)
            self.shares[row] = UNKNOWN
        for column, amount in task.request.items:
            amount *= sign
            column_cells = self.cells[column]
            for row in path:
                column_cells[row] = column_cells[row] + amount  # in the compiled extension += would make objects
