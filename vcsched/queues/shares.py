"""The shares of queues, as `proportion` and `capacity` offer them to the rest of the scheduler.

A share is no limit: a queue may borrow beyond it. It decides which job goes first, and which may reclaim. Arrays are by
resource column and queue row.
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

    `exist` is set if a plugin divides the cluster among queues, and `allow_borrowing` unless the switch
    `sharesAreLimits` is on.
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
        """Return whether further amounts would take a queue beyond its current share."""

    def is_reached(self, queue: Queue) -> bool:
        """Return whether a queue has used up its share, so that its further jobs borrow and wait for other queues'
        jobs.
        """

    def would_reclaim(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether a queue could reclaim some amounts, for pods that do not exist yet."""

    def is_within_limit(self, queue: Queue, task: Task) -> bool:
        """Return whether a task fits its queue's capabilities without using what is guaranteed to other queues."""

    def is_within_capability(self, queue: Queue, task: Task) -> bool:
        """Return whether a queue is open, and could hold a task on a cluster of any size."""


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
