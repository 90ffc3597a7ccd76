"""Estimates the resources that a job could get by preempting in its queue, from sums alone and without nodes."""

from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.waiting.blocked import RetryHint

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


class _InQueue(NamedTuple):
    """The resources that preemption could obtain in one queue. Each list is indexed by resource column.

    - `amounts`: what less important jobs hold, minus what admitted jobs still need.
    - `charged`, `inqueue`: copies of the queue's sums from when `amounts` was computed. If the queue's sums differ now,
      `amounts` is stale.
    """

    amounts: list[float]
    has_victims: bool
    charged: list[float]
    inqueue: list[float]


class Obtainable:
    """Cache of the resources that a job could obtain by preempting, by queue and by the job's priority.

    The cache lasts across sessions, because the retry hints of blocked jobs read it. A hint is about one resource. It
    recomputes its entry when the queue's usage of that resource has changed, or what the queue's admitted jobs need of
    it.
    """

    _ssn: Session

    def __init__(self) -> None:
        self._known: dict[tuple[Queue, int], _InQueue] = {}
        self._version = -1

    def begin(self, ssn: Session) -> None:
        self._ssn = ssn
        self._free: list[float] = []
        if self._version != ssn.cluster_state.global_version:
            self._version, self._known = ssn.cluster_state.global_version, {}

    def of(self, queue: Queue, priority: int) -> list[float] | None:
        """Return the resources, by column, that a job of this priority could obtain by preempting in the queue.

        That is what is free for the queue, plus what its less important jobs hold, minus what its admitted jobs of at
        least this priority still need. Return None if no less important job could lose a pod.
        """
        found = self._read(queue, priority)
        amounts = [amount + self._free_for(queue, column) for column, amount in enumerate(found.amounts)]
        return amounts if found.has_victims else None

    def hint(self, queue: Queue, priority: int, column: int, needed: float) -> RetryHint:
        """Return a retry hint that is met when preemption could obtain `needed` of the resource in `column`."""
        return RetryHint(partial(self._measure, queue, priority, column), needed, ("preempt", queue, priority, column))

    def subtract(self, amounts: list[float], job: Job) -> None:
        """Subtract the resources that an admitted job still needs from `amounts`, in place."""
        for name, amount in self._ssn.admission_minimum(job).items():
            if name in self._ssn.space.index:
                amounts[self._ssn.space.index[name]] -= amount

    def _measure(self, queue: Queue, priority: int, column: int) -> float:
        known, cells = self._known.get((queue, priority)), self._ssn.queue_table.cells
        sums = cells.charged[column][queue.row], cells.inqueue[column][queue.row]
        if known is None or sums != (known.charged[column], known.inqueue[column]):
            known = self._read(queue, priority)
        return known.amounts[column] + self._free_for(queue, column)

    def _free_for(self, queue: Queue, column: int) -> float:
        ssn = self._ssn
        self._free = self._free or (ssn.total - ssn.total_used).tolist()
        return max(0.0, min(self._free[column], ssn.limits.left(queue.name, column)))

    def _read(self, queue: Queue, priority: int) -> _InQueue:
        ssn, table = self._ssn, self._ssn.queue_table
        rows = [job.row for job in lower_jobs(ssn, queue, priority)]
        amounts: list[float] = ssn.job_table.alloc[:, rows].sum(axis=1).tolist()
        for job in queue.jobs.values():
            if job.priority >= priority and expects_resources(ssn, job) and not job.is_ready():
                self.subtract(amounts, job)
        sums = table.charged[:, queue.row].tolist(), table.inqueue[:, queue.row].tolist()
        found = self._known[queue, priority] = _InQueue(amounts, bool(rows), *sums)
        return found


def expects_resources(ssn: Session, job: Job) -> bool:
    """Return whether an admitted job is expected to get its resources, so that later jobs of its queue cannot count on
    them.

    The answer is False for a job that has found neither nodes nor victims. Such a job may never start, and must not
    keep other jobs from evicting.
    """
    if job.phase != "Inqueue":
        return False
    if job.key not in ssn.cluster_state.passed_over or job.reserved is not None:
        return True
    is_deferred = job.deferral is not None and job.deferral.holds(ssn.now)
    return is_deferred or any(task.nominated for task in job.pending.values())


def lower_jobs(ssn: Session, queue: Queue, priority: int) -> list[Job]:
    """Return the jobs of a queue that have a lower priority than `priority`, and have pods that could be preempted."""
    lower = [job for job in queue.jobs.values() if job.priority < priority and not job.is_all_pending()]
    return [job for job in lower if ssn.preemptable.could_lose(job)]
