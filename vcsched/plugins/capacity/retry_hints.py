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
    """Builds the retry hints for the jobs that `capacity` refuses.

    One instance serves all sessions, because later sessions evaluate a hint against their own amounts.
    """

    _amounts: QueueAmounts

    def begin(self, ssn: Session, amounts: QueueAmounts, *, is_stopped: bool) -> None:
        """Switch to a new session's amounts. `is_stopped` means that an error in the queue tree stops all jobs."""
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
        """Return a hint for a job that was not admitted, which is met when the queue in `row` has enough left."""
        column = self._column[excess.name]
        return RetryHint(partial(self._unclaimed, row, column), excess.asked, ("unclaimed", row, column))

    def of_queue(self) -> RetryHint:
        """Return a hint that is met when a Queue object changes.

        While an error in the queue tree stops all jobs, the hint is met after any change in the cluster.
        """
        cluster = self._cluster
        if self._is_stopped:
            return RetryHint(lambda: cluster.changes, cluster.changes + 1, "changes")
        return STANDS

    def _free(self, row: int, column: int) -> float:
        return self._amounts.most[column][row] - self._amounts.held[column][row]

    def _unclaimed(self, row: int, column: int) -> float:
        return self._free(row, column) - self._amounts.claims[column][row]
