"""Maintains the metric of each queue's pods by status. Only the jobs that have changed are recounted (spec 12)."""

from typing import TYPE_CHECKING

from vcsched.columns.change_log import Cursor
from vcsched.model.status import NAMES, STATUSES

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.metrics.series import PlainSeries
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue

_LABELS = [name.lower() for name in NAMES]


class TaskCounts:
    """Maintains the metric of each queue's pods by status. Every status has a series, so that a count of 0 is shown."""

    def __init__(self) -> None:
        self._cursor: Cursor[Job] = Cursor()
        self._counted: dict[Job, tuple[Queue, list[int]]] = {}
        self._sums: dict[Queue, list[int]] = {}
        self._version = -1

    def update(self, state: ClusterState, series: PlainSeries) -> None:
        """Bring the series up to date. Called before a session."""
        changed, moved = self._cursor.take(state.job_log), set["Queue"]()
        if self._version != state.global_version:
            self._version = state.global_version
            self._sums = {queue: self._sums.get(queue) or [0] * STATUSES for queue in state.queues.values()}
            moved.update(self._sums)
        for job in [*self._counted, *state.attached.values()] if changed is None else changed:
            with state.object_faults.isolate(job):
                old, new = self._counted.pop(job, None), None
                if job.queue is not None:
                    new = self._counted[job] = job.queue, job.counts[:STATUSES]
                for counted, sign in ((old, -1), (new, 1)) if old != new else ():
                    if counted is not None and (sums := self._sums.get(counted[0])) is not None:
                        sums[:] = [total + sign * count for total, count in zip(sums, counted[1], strict=True)]
                        moved.add(counted[0])
        for queue in moved:
            for label, count in zip(_LABELS, self._sums[queue], strict=True):
                series.set((queue.name, label), count)
