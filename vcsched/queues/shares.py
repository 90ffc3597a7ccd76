"""The interface through which `proportion` and `capacity` tell the rest of the scheduler what each queue deserves.

A share is not a limit, because a queue may borrow beyond its share. Shares decide which job goes first, and which job
may reclaim. Arrays are indexed by resource column and queue row.
"""

from typing import TYPE_CHECKING, Protocol

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.queues.table import QueueSums


class Shares(Protocol):
    """The fair shares of the queues in one session.

    - `exist`: whether some plugin divides the cluster among the queues.
    - `allow_borrowing`: whether a queue may exceed its share. It is False under the switch `sharesAreLimits`.
    """

    exist: bool
    allow_borrowing: bool

    @property
    def keeps_guarantees(self) -> bool:
        """Whether resources are kept free for the guarantee of some queue."""

    def current(self) -> FloatArray:
        """Return what each queue deserves under the present demand."""

    def own(self) -> FloatArray:
        """Return what each queue would deserve if all queues were busy."""

    def given(self) -> FloatArray:
        """Return what each queue would deserve if all queues were busy and all nodes were in service."""

    def exceeds(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether a queue would exceed its current share if it also held `wanted`, which is by column."""

    def is_reached(self, queue: Queue) -> bool:
        """Return whether a queue has used up its share.

        Any further job of such a queue would borrow, and so comes after the jobs of queues that are within their
        shares.
        """

    def would_reclaim(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether a queue could reclaim `wanted` from other queues, for a job whose pods do not exist yet."""

    def is_within_limit(self, queue: Queue, task: Task) -> bool:
        """Return whether a task fits its queue's capabilities without using what is guaranteed to other queues."""

    def is_within_capability(self, queue: Queue, task: Task) -> bool:
        """Return whether a queue is open, and a task fits its capabilities. The size of the cluster is ignored."""


class NoShares:
    """The `Shares` of a cluster that no plugin divides. Every queue owns everything."""

    def __init__(self, table: QueueSums) -> None:
        self._table, self.exist, self.allow_borrowing = table, False, False
        self.keeps_guarantees = False

    def current(self) -> FloatArray:
        return np.full(self._table.charged.shape, np.inf)

    def own(self) -> FloatArray:
        return self.current()

    def given(self) -> FloatArray:
        return self.current()

    def exceeds(self, queue: Queue, wanted: dict[int, float]) -> bool:
        return False

    def is_reached(self, queue: Queue) -> bool:
        return False

    def would_reclaim(self, queue: Queue, wanted: dict[int, float]) -> bool:
        return False

    def is_within_limit(self, queue: Queue, task: Task) -> bool:
        return True

    def is_within_capability(self, queue: Queue, task: Task) -> bool:
        return True
