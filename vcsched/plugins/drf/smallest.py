"""The least with which a job of each queue starts: parts of the cluster are multiples of it.

To walk the jobs of all queues that have changed would take longer than to divide the cluster. So what each job starts
with is kept by its row, and only jobs that have changed are looked at.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class Smallest:
    """Kept over sessions."""

    def __init__(self) -> None:
        self._starts: FloatArray = np.zeros((0, 0))  # [column, row of a job]; infinite where it asks for none
        self._queue_of: IntArray = np.zeros(0, dtype=np.int64)  # row of its queue; -1: it has none
        self._changed: list[Job] = []  # in the last session

    def begin(self, ssn: Session) -> None:
        """A session begins."""
        shape = ssn.space.width, ssn.job_table.capacity
        is_known = self._starts.shape == shape
        if is_known:
            self._note(ssn, [*self._changed, *ssn.cluster.departed.values(), *ssn.touched.values()])
        # of jobs of the same name that have left between two sessions only the last is heard of
        if not is_known or np.count_nonzero(self._queue_of >= 0) != len(ssn.jobs):
            self._starts, self._queue_of = np.full(shape, np.inf), np.full(shape[1], -1)
            self._note(ssn, list(ssn.jobs.values()))

    def end(self, ssn: Session) -> None:
        """A session ends; jobs that have lost pods in it ask for less."""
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
        """float64[rows of queues]: that of one resource; infinite where no job asks for any."""
        n, least = ssn.job_table.n, np.full(ssn.queue_table.n + 1, np.inf)  # the last for jobs without a queue
        np.minimum.at(least, self._queue_of[:n], self._starts[column, :n])
        return least[:-1]
