"""Finds the pending requests that cannot start only because of a narrow limit, such as a user's cap.

These requests must not count for shares or admission. Otherwise one user's backlog would take shares and admissions
from jobs that could start.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.change_log import Cursor
from vcsched.columns.table import FloatArray
from vcsched.queues.limits import Capability

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job


class _Kind(NamedTuple):
    """The key of a group of similar pending jobs.

    The jobs have the same narrow limits (such as per-user caps), queue `row` and priority. `needs` has the (column,
    amount) pairs that each job needs to start, or for its next pod.
    """

    limits: tuple[Capability, ...]
    row: int
    needs: tuple[tuple[int, float], ...]
    priority: int


class _Sums:
    """Sums over a group of similar pending jobs. The arrays are by resource column.

    - `jobs`: the number of jobs.
    - `pending`: the requests of their pending pods.
    - `passed_over`: the `minResources` of the jobs that were admitted, but that `allocate` could not start.
    """

    def __init__(self, jobs: int, pending: FloatArray, passed_over: FloatArray) -> None:
        self.jobs, self.pending, self.passed_over = jobs, pending, passed_over

    def add(self, other: _Sums, sign: int) -> None:
        self.jobs += sign * other.jobs
        self.pending = self.pending + sign * other.pending
        self.passed_over = self.passed_over + sign * other.passed_over


class CappedDemand:
    """Computes the pending requests that cannot start because of a narrow limit, such as a per-user cap.

    `by_queue` has these requests by queue row, as of the last `refresh`.

    The requests of similar pending jobs (a `_Kind`) are summed and cached, so that a session's cost does not grow with
    the number of jobs. The cache is updated from `job_log`, and emptied when a limit changes.
    """

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._limits: object = None  # `Limits.by_queue` when the sums were begun
        self._cursor: Cursor[Job] = Cursor()
        self._of_job: dict[Job, tuple[_Kind, _Sums]] = {}
        self._of_kind: dict[_Kind, _Sums] = {}
        self._stopped: list[_Kind] = []  # those of which no job can start
        self.by_queue: dict[int, FloatArray] = {}

    def refresh(self) -> None:
        """Recount the jobs that have changed, and recompute `by_queue`.

        The unused amount of each limit is divided among the groups of similar jobs that wait for that limit.
        """
        limits = self._state.limits
        if self._limits is not limits.by_queue():
            self._limits, self._cursor, self._of_job, self._of_kind = limits.by_queue(), Cursor(), {}, {}
        self.by_queue, self._stopped = {}, []
        if not limits.narrow_columns():
            return
        changed = self._cursor.take(self._state.job_log)
        for job in [*self._of_job, *self._state.pending_jobs().values()] if changed is None else changed:
            with self._state.object_faults.isolate(job):
                self._recount(job)
        given: dict[tuple[Capability, int], float] = {}
        for kind, sums in self._of_kind.items():
            part = _fraction_within_limits(kind, sums, given)
            if part < 1.0:
                self.by_queue[kind.row] = np.floor((1.0 - part) * sums.pending) + self.by_queue.get(kind.row, 0.0)
            if any(amount > each.unused(column) for each in kind.limits for column, amount in kind.needs):
                self._stopped.append(kind)

    def passed_over(self, priority: int, column: int) -> float:
        """Return the summed `minResources` of the admitted jobs that a per-user cap keeps from starting, in one column.

        A job counts if it has at least `priority`, and is in `ClusterState.passed_over` because it could not start.
        """
        sums = [self._of_kind[kind] for kind in self._stopped if kind.priority >= priority]
        return sum([float(each.passed_over[column]) for each in sums], 0.0)

    def _recount(self, job: Job) -> None:
        state = self._state
        if (old := self._of_job.pop(job, None)) is not None:
            self._of_kind[old[0]].add(old[1], -1)
            if not self._of_kind[old[0]].jobs:
                del self._of_kind[old[0]]
        if job.queue is None or not job.pending or not (needs := state.limits.narrow_needs(job)):
            return
        table, zero = state.job_table, np.zeros(state.space.width)
        kind = _Kind(tuple(state.limits.narrow(job)), job.queue.row, tuple(needs.items()), job.priority)
        minimum = table.minimum[:, job.row].copy() if job.key in state.passed_over else zero
        self._of_job[job] = kind, _Sums(1, table.requested[:, job.row] - table.alloc[:, job.row], minimum)
        self._of_kind.setdefault(kind, _Sums(0, zero, zero)).add(self._of_job[job][1], 1)


def _fraction_within_limits(kind: _Kind, sums: _Sums, given: dict[tuple[Capability, int], float]) -> float:
    """Return the fraction of a group's pending requests that fits the group's narrow limits, such as per-user caps.

    `kind` and `sums` describe the group of similar jobs. `given` has what earlier groups have taken, by limit and
    column. This group's amounts are added to `given`.
    """
    part, asked = 1.0, {column: max(float(sums.pending[column]), amount * sums.jobs) for column, amount in kind.needs}
    for limit in kind.limits:
        for column, amount in kind.needs:
            left = limit.unused(column) - given.get((limit, column), 0.0)
            part = min(part, left / asked[column] if left >= amount else 0.0)
    for limit in kind.limits:
        for column, amount in asked.items():
            given[limit, column] = given.get((limit, column), 0.0) + part * amount
    return part
