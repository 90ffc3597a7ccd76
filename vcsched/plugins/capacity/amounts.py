"""What each queue holds, may hold and deserves in one session, with fast access to single values.

The amounts are created when a session opens, from the cached limits and the sums of the queue table. Each placement or
eviction then updates what the queues hold. Spec 05 §8.1, §8.8, §9.2.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import cells
from vcsched.plugins.capacity.sums import UNKNOWN, TreeUsage
from vcsched.queues.demand import main_resource
from vcsched.queues.tree import Path, Tree
from vcsched.shares.totals import share_ratios

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.plugins.capacity.limits import QueueBounds
    from vcsched.queues.tree import Children


class LimitCells(NamedTuple):
    """A copy of `QueueBounds` that is faster than numpy arrays for reading single values.

    It is rebuilt when the bounds change. The values of one queue are adjacent in memory, because they are read
    together.
    """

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
    """What each queue holds, deserves and may hold in one session. A queue's amounts include its descendants.

    - `held`, `deserved`, `guarantee`, and the limit `most`: amounts, indexed [column][row].
    - `claims`: what admission counts as used besides `held`. That is what admitted jobs still lack of their minimums,
      minus what jobs hold beyond their minimums.
    - `ways`: for each queue that may have jobs, the rows of the queues whose limits apply. The queue's own row comes
      first, and then the rows of its ancestors.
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
        self.ledger = held
        if held is None:
            self.held: Cells = table.cells.charged
            self.claims: Cells = [memoryview(column) for column in table.inqueue - table.elastic]
        else:
            self.held, self.claims = held.cells, held.claims
        self._opening_shares: list[float] = []  # by row, when the session opened
        self.frozen: dict[int, Children] = {}  # the parent queues that keep their opening share
        if held is not None and ssn.compat.inner_shares_stand:
            self._opening_shares = shares(held.amounts, limits, tolerance).tolist()
            self.frozen = tree.below
        self.most, self.deserved, self.guarantee, self.named, self.nothing = limit_cells
        self.least: list[float] = tolerance.tolist()
        self._types = ssn.type_columns
        self._any_resource = ssn.compat.reclaims_by_any_resource

    # ------------------------------------------------------------------ shares

    def share(self, row: int) -> float:
        """Return the fraction of its deserved amount that a queue holds, in the resource where that is highest.

        The result is 1 for a queue that deserves nothing. In a tree it is cached until the queue's usage changes.
        """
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

    # ------------------------------------------------------------------ limits

    def fits(self, path: Path, task: Task) -> bool:
        """Return whether a task fits the limit of each queue in `path`, on top of what that queue holds."""
        for column, amount in task.request.items:
            if amount > 0 and column != PODS:
                held, most = self.held[column], self.most[column]
                for row in path:
                    if held[row] + amount > most[row]:
                        return False
        return True

    def deserves_some(self, row: int, more: dict[int, float]) -> bool:
        """Return whether a queue could add `more` and stay within what it deserves of at least one such resource."""
        for column, amount in more.items():
            least = self.least[column]
            held, deserved = self.held[column][row] + amount, self.deserved[column][row]
            if held - deserved < least and (held >= least or deserved >= least):
                return True
        return False

    def deserves_main(self, row: int, wanted: dict[int, float], *, are_held: bool = False) -> bool:
        """Return whether a queue could add `wanted` and still stay within its deserved amount.

        Only the main resource of `wanted` is checked. Set `are_held` if the queue holds the `wanted` amounts already.
        """
        share = [deserved[row] for deserved in self.deserved]
        main = main_resource(wanted, share, self._types)
        return main is not None and self.deserves_some(row, {main: 0.0 if are_held else wanted[main]})

    def may_reclaim(self, row: int, wanted: dict[int, float], *, are_held: bool = False) -> bool:
        """Return whether the queue in `row` may reclaim `wanted`, because it would stay within its deserved amount.

        Set `are_held` if the queue holds `wanted` already, to ask whether it is entitled to keep these amounts.
        """
        if self._any_resource:
            return self.deserves_some(row, dict.fromkeys(wanted, 0.0) if are_held else wanted)
        return self.deserves_main(row, wanted, are_held=are_held)

    def lacks_some(self, row: int) -> bool:
        """Return whether a queue is at or below its deserved amount in at least one resource that it deserves."""
        for column, deserved in enumerate(self.deserved):
            due = deserved[row]
            if due > 0 and column != PODS and self.held[column][row] - due < self.least[column]:
                return True
        return False

    def lacks(self, queue: Queue, request: Request) -> bool:
        """Return whether losing a pod with this request would leave a queue below what it deserves of a resource."""
        row = queue.row
        for column, amount in request.as_pending().items:
            left = self.held[column][row] - amount
            if amount > 0 and column != PODS and self.deserved[column][row] - left >= self.least[column]:
                return True
        return False

    def admits(self, queue: str, asked: Iterable[tuple[int | None, float]]) -> bool:
        """Return whether a job's minimum fits the limits of `queue` and its ancestors, so that it may be admitted.

        `asked` has the minimum as (column, amount) pairs. What the queues hold and what admitted jobs still lack both
        count as used. This check is kept cheap, because it runs for every job that awaits admission. To explain a
        refusal, use `LimitReasons`.
        """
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
        """Return a copy of what a queue holds, by column."""
        return [held[row] for held in self.held]


def shares(held: FloatArray, limits: QueueBounds, tolerance: FloatArray) -> FloatArray:
    """Return the fraction of its deserved amount that each queue holds, as `QueueAmounts.share` does, by queue row."""
    return np.where(limits.nothing, 1.0, share_ratios(held, limits.deserved, tolerance))
