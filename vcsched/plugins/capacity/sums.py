"""What each queue of a tree holds together with its descendants, kept from session to session (spec 05 §8.8, §9.2).

The queue table has the sums of a queue's own jobs. Here the amounts of a queue include those of its descendants. When
a session opens, those of queues that changed are brought up to date; then each operation does so, level by level.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import EVICT, Ledger, Op

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.plugins.capacity.tree import Path, Tree


class Held(Ledger):
    """What queues and their descendants are charged and claim: `cells` and `claims`, [column][row]. Lives as long as
    the tree."""

    lasting = True

    def __init__(self, ssn: Session, tree: Tree) -> None:
        self._paths = tree.paths
        self._sums = tree.sums(_charged_and_claims(ssn, np.arange(ssn.queue_table.n)))
        amounts = self._amounts = np.array(self._sums.total.T, order="F")  # those of a queue lie together
        self.amounts: FloatArray = amounts[: len(amounts) // 2]
        self.cells: Cells = [memoryview(column) for column in self.amounts]
        self.claims: Cells = [memoryview(column) for column in amounts[len(amounts) // 2 :]]
        self.moved: set[int] = set()  # rows that may hold or claim something else than when the session opened
        self.shares: dict[int, float] = {}  # by row, as `Books` found them; forgotten when it holds something else
        self._seen: object = None  # the queues that had changed when a session last opened

    def begin(self, ssn: Session) -> None:
        """A session opens: only queues that changed since the last one did are added up again."""
        rows = np.array([queue.row for queue in ssn.cluster.queues_since(self._seen)], dtype=np.int64)
        self._seen = ssn.cluster.touched_queues
        others = [*self.moved.union(self._sums.update(rows, _charged_and_claims(ssn, rows)))]
        self._amounts[:, others] = self._sums.total.take(others, axis=0).T
        self.moved.clear()
        for row in others:
            self.shares.pop(row, None)

    def apply(self, op: Op, again: Any = None) -> float:
        """Charge a placed task to its queue, or take a victim off."""
        sign = -1.0 if op.kind == EVICT else 1.0
        self._change(op.task, sign)
        return sign

    def undo(self, op: Op, token: Any) -> None:
        self._change(op.task, -token)

    def _change(self, task: Task, sign: float) -> None:
        job = task.job
        if job is None or job.queue is None:
            return
        path: Path = self._paths.get(job.queue.name, ())
        for row in path:
            self.moved.add(row)
            if row in self.shares:
                del self.shares[row]
        cells = self.cells
        for column, amount in task.request.items:
            amount *= sign
            column_cells = cells[column]
            for row in path:
                column_cells[row] = column_cells[row] + amount  # in machine code += would make objects


def _charged_and_claims(ssn: Session, rows: IntArray) -> FloatArray:
    """float64[2C, k]"""
    return np.concatenate((ssn.queue_table.charged[:, rows], claims_of(ssn, rows)))


def claims_of(ssn: Session, rows: IntArray) -> FloatArray:
    """What admitted jobs of these queues lack of their minimum, less what jobs hold beyond theirs."""
    table = ssn.queue_table
    claims: FloatArray = table.inqueue[:, rows] - table.elastic[:, rows]
    return claims
