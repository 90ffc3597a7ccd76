"""Remembers the recent peak of each queue's requests.

While a queue's pods are being recreated, the queue briefly requests less, and the shares of other queues grow. These
other queues must not evict pods to fill a share that will shrink again. So evictions are judged by the peaks.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.status import SUCCEEDED

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.model.job import Job

REMEMBERED_S = 60.0


class RequestPeaks:
    """Tracks the most that each queue has requested in the last one to two minutes, by resource and queue row."""

    def __init__(self) -> None:
        self._since = -np.inf
        self._earlier: FloatArray = np.zeros((0, 0))
        self._lately: FloatArray = np.zeros((0, 0))

    def forget(self, jobs: list[Job], status: int = SUCCEEDED) -> None:
        """Lower the peaks by the requests of the pods of `jobs` that have `status`.

        Call this for pods whose requests will not come back, such as pods that have succeeded.
        """
        if not jobs:
            return
        gone = np.zeros_like(self._lately)
        for job in jobs:
            if job.queue is None or job.queue.row >= gone.shape[1]:
                continue
            for task in job.tasks.values():
                for column, amount in task.request.as_demand().items if task.status == status else ():
                    if column < len(gone):
                        gone[column, job.queue.row] += amount
        self._earlier, self._lately = self._earlier - gone, self._lately - gone

    def highest(self, now: float, requested: FloatArray) -> FloatArray:
        """Record the queues' current requests, and return their recent peaks. `now` is a monotonic time."""
        if now - self._since >= REMEMBERED_S or self._lately.shape != requested.shape:
            is_next = now - self._since < 2 * REMEMBERED_S and self._lately.shape == requested.shape
            self._earlier = self._lately if is_next else requested
            self._since, self._lately = now, requested
        elif (requested > self._lately).any():
            self._lately = np.maximum(requested, self._lately)
        most: FloatArray = np.maximum(self._earlier, self._lately)
        return most
