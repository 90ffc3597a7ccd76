"""At once: a session that begins before its time, because something came that could start.

The pause of `--schedule-period` stays as it is; this only ends it earlier (`--schedule-at-once`). What belongs together
has a moment to arrive together, and the longer the last session took, the longer the thread rests. Only a lone pod
on an idle cluster does not wait for others.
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
    """Knows the last session, and when the next one may begin. Times are monotonic."""

    def __init__(self) -> None:
        self._began = self._rested = self._arrived = 0.0

    def ran(self, began: float, ended: float, cpu_s: float) -> None:
        """A session has run."""
        self._began, self._rested = began, ended + REST * cpu_s

    def due(self, jobs: Collection[Job], now: float) -> float | None:
        """When to begin for the sake of these jobs, which have come or changed; None if none could start."""
        if not any(map(could_start, jobs)):
            return None
        was_idle, self._arrived = now - self._arrived >= IDLE_S, now
        if was_idle and _is_lone_pod(jobs):
            return max(now, self._rested)
        return max(now + GATHER_S, self._began + APART_S, self._rested)


def _is_lone_pod(jobs: Collection[Job]) -> bool:
    """Whether all that waits is one pod without a PodGroup. A gang may still get pods, even beyond its minimum."""
    first, *others = (job for job in jobs if job.counts[PENDING] or job.pending_phase)
    return not others and first.bare and first.min_available <= 1 and first.counts[PENDING] == 1


def could_start(job: Job) -> bool:
    """Whether a job has what it takes: its gang is whole, or it waits to be admitted before its pods are made."""
    if job.queue is None:
        return False
    if not job.tasks:
        return job.pending_phase
    return job.counts[PENDING] > job.gated_count and readiness.valid(job.counts) >= job.min_available
