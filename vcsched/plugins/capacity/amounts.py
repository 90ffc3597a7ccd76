"""The amounts of queues in one session: what each queue holds, may hold and deserves, for quick access to single
values.

Created when a session opens, from the limits, which are kept while no queue changes, and the sums of the queue table.
Then each operation updates what queues hold. Spec 05 §8.1, §8.8, §9.2.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import cells
from vcsched.plugins.capacity.sums import UNKNOWN, TreeUsage
from vcsched.queues.demand import main_resource
from vcsched.queues.tree import Path, Tree

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.plugins.capacity.limits import QueueBounds
    from vcsched.queues.tree import Children


class LimitCells(NamedTuple):
    """Limits once more, for quick access to single values; made when they change. Those of a queue lie together, since
    they are read together."""

    most: Cells
    deserved: Cells
    guarantee: Cells
    named: list[list[bool]]
    nothing: list[bool]

    @classmethod
    def of(cls, limits: QueueBounds) -> LimitCells:
        blocks = map(np.asfortranarray, (limits.most, limits.deserved, limits.guarantee))
        most, deserved, guarantee = [[cells(column) for column in block] for block in blocks]
        return cls(most, deserved, guarantee, limits.named.tolist(), limits.nothing.tolist())


class QueueAmounts:
    """`held`, `claims`, `most`, `deserved` and `guarantee` are cells [column][row]; a claim is what admitted jobs
    lack of their minimum, less what jobs hold beyond theirs. The amounts of a queue include those of its descendants.

    `ways` has, for queues that may have jobs, the rows whose limits apply: the queue's own, then those of its
    ancestors.
    """

    def __init__(
        self,
        ssn: Session,
        tree: Tree,
        held: TreeUsage | None,
        limits: QueueBounds,
        limit_cells: LimitCells,
        tolerance: FloatArray,
    ) -> None:
        table = ssn.queue_table
        self.tree = tree
        self.ways = tree.ways
        self.limits = limits
        self.tolerance = tolerance
        self.ledger = held
        if held is None:
            self.held: Cells = table.cells.charged
            self.claims: Cells = [memoryview(column) for column in table.inqueue - table.elastic]
        else:
            self.held, self.claims = held.cells, held.claims
        self._opening_shares: list[float] = []  # of all queues, as they were when the session opened
        self.frozen: dict[int, Children] = {}  # queues with children, where their shares stay so until it ends
        if held is not None and ssn.compat.inner_shares_stand:
            self._opening_shares = shares(held.amounts, limits, tolerance).tolist()
            self.frozen = tree.below
        self.most, self.deserved, self.guarantee, self.named, self.nothing = limit_cells
        self.least: list[float] = tolerance.tolist()
        self._types = ssn.type_columns
        self._any_resource = ssn.compat.reclaims_by_any_resource

    # ------------------------------------------------------------------ shares

    def share(self, row: int) -> float:
        """What a queue holds divided by what it deserves, in the resource where this is highest; 1 if it deserves
        nothing. In a tree few of those asked for have changed since somebody last asked."""
        if self.ledger is None:
            return self._share(row)
        if self.frozen and row in self.frozen:
            return self._opening_shares[row]
        share = self.ledger.shares[row]
        if share == UNKNOWN:
            share = self.ledger.shares[row] = self._share(row)
        return share

    def _share(self, row: int) -> float:
        if self.nothing[row]:
            return 1.0
        share = 0.0
        for column in range(len(self.deserved)):
            due = self.deserved[column][row]
            if due >= self.least[column] and (part := self.held[column][row] / due) > share:
                share = part
        return share

    # ------------------------------------------------------------------ room

    def fits(self, path: Path, task: Task) -> bool:
        """Whether all these queues may hold one more such task."""
        for column, amount in task.request.items:
            if amount > 0 and column != PODS:
                held, most = self.held[column], self.most[column]
                for row in path:
                    if held[row] + amount > most[row]:
                        return False
        return True

    def deserves_some(self, row: int, more: dict[int, float]) -> bool:
        """Whether a queue that held so much more would stay within its deserved amount in one of these resources."""
        for column, amount in more.items():
            least = self.least[column]
            held, deserved = self.held[column][row] + amount, self.deserved[column][row]
            if held - deserved < least and (held >= least or deserved >= least):
                return True
        return False

    def deserves_main(self, row: int, wanted: dict[int, float], *, are_held: bool = False) -> bool:
        """Whether a queue stays within its deserved amount of the main resource with these amounts, which it may hold
        already."""
        share = [deserved[row] for deserved in self.deserved]
        main = main_resource(wanted, share, self._types)
        return main is not None and self.deserves_some(row, {main: 0.0 if are_held else wanted[main]})

    def may_reclaim(self, row: int, wanted: dict[int, float], *, are_held: bool = False) -> bool:
        """Whether a queue's deserved amounts entitle it to reclaim these amounts, or with `are_held` to keep them."""
        if self._any_resource:
            return self.deserves_some(row, dict.fromkeys(wanted, 0.0) if are_held else wanted)
        return self.deserves_main(row, wanted, are_held=are_held)

    def lacks_some(self, row: int) -> bool:
        """Whether there is a pod so small that the queue would stay within its deserved amount with one more."""
        for column, deserved in enumerate(self.deserved):
            due = deserved[row]
            if due > 0 and column != PODS and self.held[column][row] - due < self.least[column]:
                return True
        return False

    def lacks(self, queue: Queue, request: Request) -> bool:
        """Whether a queue would hold less than it deserves of something without such a pod."""
        row = queue.row
        for column, amount in request.as_pending().items:
            left = self.held[column][row] - amount
            if amount > 0 and column != PODS and self.deserved[column][row] - left >= self.least[column]:
                return True
        return False

    def admits(self, queue: str, asked: Iterable[tuple[int | None, float]]) -> bool:
        """Whether all limits on the way up leave these amounts (by column) beside what is held and claimed. Asked for
        every job that wants in; who is refused learns why elsewhere."""
        way = self.ways[queue]
        for column, amount in asked:
            if column is None:
                return False
            if amount > 0 and column != PODS:
                held, claims, most = self.held[column], self.claims[column], self.most[column]
                for row in way:
                    if held[row] + claims[row] + amount > most[row]:
                        return False
        return True

    def copy_of(self, row: int) -> list[float]:
        """A copy of what a queue holds, one amount per column."""
        return [held[row] for held in self.held]


def shares(held: FloatArray, limits: QueueBounds, tolerance: FloatArray) -> FloatArray:
    """float64[rows]: the share of every queue; see `QueueAmounts.share`."""
    parts = np.zeros_like(held)
    np.divide(held, limits.deserved, out=parts, where=limits.deserved >= tolerance[:, None])
    most: FloatArray = np.where(limits.nothing, 1.0, parts.max(axis=0))
    return most
