"""The retry hints of `capacity`. Each measures what is free in the queue or ancestor that refused a job."""

from functools import partial
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.model.waiting.blocked import STANDS, RetryHint

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.amounts.limits import Excess
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.capacity.amounts import QueueAmounts


class RetryHints:
    """Builds retry hints. It outlives sessions, because a hint is measured against the amounts of later ones."""

    _amounts: QueueAmounts

    def begin(self, ssn: Session, amounts: QueueAmounts, *, is_stopped: bool) -> None:
        """Switch to the amounts of a new session. `is_stopped` says that one fault stops the jobs of all queues."""
        self._amounts = amounts
        self._cluster = ssn.cluster
        self._column = ssn.space.index
        self._is_stopped = is_stopped

    def of_task(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a hint for the nearest queue or ancestor whose limit refuses a task, or None if no limit does."""
        amounts = self._amounts
        for row in amounts.ways.get(queue.name, ()):
            for column, amount in task.request.items:
                if amount > 0 and column != PODS and amounts.held[column][row] + amount > amounts.most[column][row]:
                    return RetryHint(partial(self._free, row, column), amount, ("free", row, column))
        return None

    def of_job(self, row: int, excess: Excess) -> RetryHint:
        """Return a hint for the excess that refused a job's admission, in the queue with this row."""
        column = self._column[excess.name]
        return RetryHint(partial(self._unclaimed, row, column), excess.asked, ("unclaimed", row, column))

    def of_queue(self) -> RetryHint:
        """Return a retry hint that is met when a queue changes, or after any change while one fault stops all
        queues.
        """
        cluster = self._cluster
        if self._is_stopped:
            return RetryHint(lambda: cluster.changes, cluster.changes + 1, "changes")
        return STANDS

    def _free(self, row: int, column: int) -> float:
        return self._amounts.most[column][row] - self._amounts.held[column][row]

    def _unclaimed(self, row: int, column: int) -> float:
        return self._free(row, column) - self._amounts.claims[column][row]
