"""Finds the smallest amount of a resource with which any job of a queue can start.

`parts` rounds each queue's fair share to a multiple of this amount.

Walking the jobs of all changed queues would take longer than dividing the cluster. So each job's starting amount is
cached by its row, and only the jobs that have changed are read.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class Smallest:
    """Cache of the resources that each job needs to start, kept across sessions to find each queue's smallest job."""

    def __init__(self) -> None:
        self._starts: FloatArray = np.zeros((0, 0))  # [column, row of a job]; infinite where it asks for none
        self._queue_of: IntArray = np.zeros(0, dtype=np.int64)  # row of its queue; -1: it has none
        self._changed: list[Job] = []  # in the last session

    def begin(self, ssn: Session) -> None:
        """Start a session: update the entries of the jobs that have changed."""
        shape = ssn.space.width, ssn.job_table.capacity
        is_known = self._starts.shape == shape
        if is_known:
            self._note(ssn, [*self._changed, *ssn.cluster.departed.values(), *ssn.touched.values()])
        # If several jobs of one name left between two sessions, `departed` has only the last.
        if not is_known or np.count_nonzero(self._queue_of >= 0) != len(ssn.jobs):
            self._starts, self._queue_of = np.full(shape, np.inf), np.full(shape[1], -1)
            self._note(ssn, list(ssn.jobs.values()))

    def end(self, ssn: Session) -> None:
        """End a session. Remember its changed jobs, so that the next session reads their requests again."""
        self._changed = list(ssn.touched.values())

    def _note(self, ssn: Session, jobs: list[Job]) -> None:
        self._queue_of[[job.row for job in jobs]] = -1  # first, since a new job may have the row of one that is gone
        queues = {job: job.queue.row for job in jobs if job.queue is not None}
        rows = np.array([job.row for job in queues], dtype=np.int64)
        asked = ssn.job_table.requested[:, rows]
        least = np.array([max(1, job.min_available) for job in queues], dtype=np.float64)
        starts = asked * np.minimum(1.0, least / np.maximum(asked[PODS], 1.0))
        self._starts[:, rows] = np.where(starts > 0, starts, np.inf)
        self._queue_of[rows] = list(queues.values())

    def of(self, ssn: Session, column: int) -> FloatArray:
        """Return, by queue row, the least amount of a resource that any job of the queue needs to start.

        The value is infinity if no job of the queue requests the resource.
        """
        n, least = ssn.job_table.n, np.full(ssn.queue_table.n + 1, np.inf)  # the last for jobs without a queue
        np.minimum.at(least, self._queue_of[:n], self._starts[column, :n])
        return least[:-1]
