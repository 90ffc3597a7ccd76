"""Starts a session early when a job arrives that could start (`--schedule-at-once`).

This only shortens the pause of `--schedule-period`. The session still waits a moment, so that the other pods of the
same workload can arrive. That wait is skipped for a single pod that arrives in a quiet period. After a session that
used much CPU time, the next one always waits longer.
"""

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from collections.abc import Collection

    from vcsched.model.job import Job

GATHER_S = 0.05
APART_S = 0.1  # between the begins of two sessions
IDLE_S = 0.25  # without a job that could start, after which a pod is not taken for part of a burst
REST = 4.0  # times the last session's CPU time; its waits for a core, as beside a trial, would count five times over


class AtOnce:
    """Decides how early the next session may begin after a job has arrived, instead of waiting for `--schedule-period`.

    All times are monotonic.
    """

    def __init__(self) -> None:
        self._began = self._rested = self._arrived = 0.0

    def ran(self, began: float, ended: float, cpu_s: float) -> None:
        """Record when a session began and ended, and how much CPU time it used."""
        self._began, self._rested = began, ended + REST * cpu_s

    def due(self, jobs: Collection[Job], now: float) -> float | None:
        """Return the time at which to begin a session for these new or changed jobs, or None if none of them could
        start.
        """
        if not any(map(could_start, jobs)):
            return None
        was_idle, self._arrived = now - self._arrived >= IDLE_S, now
        if was_idle and _is_lone_pod(jobs):
            return max(now, self._rested)
        return max(now + GATHER_S, self._began + APART_S, self._rested)


def _is_lone_pod(jobs: Collection[Job]) -> bool:
    """Return whether the only waiting job among `jobs` is a single pod without a PodGroup.

    There is no point in waiting for further pods of such a job. A gang, in contrast, may still get more, even beyond
    its minimum.
    """
    first, *others = (job for job in jobs if job.counts[PENDING] or job.pending_phase)
    return not others and first.bare and first.min_available <= 1 and first.counts[PENDING] == 1


def could_start(job: Job) -> bool:
    """Return whether a job is worth an early session.

    A job with pods needs enough of them for its minimum, and one must be pending without a gate. A job without pods
    must be waiting for admission.
    """
    if job.queue is None:
        return False
    if not job.tasks:
        return job.pending_phase
    return job.counts[PENDING] > job.gated_count and readiness.valid(job.counts) >= job.min_available
