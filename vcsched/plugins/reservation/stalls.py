"""The time limit of reservations that make no progress.

A pod of unknown run time may run for ever, and the nodes that were drained beside it would idle as long. So a
reservation is given up when the number of pods that it waits for has not fallen for `stalled-after`. For as long again,
no new reservation waits for any pod that has outlasted it, or gangs would take turns at waiting for such pods. The
job's next reservation gets twice the time, so that it outlasts pods that do end.
"""

from dataclasses import dataclass
from math import inf
from typing import TYPE_CHECKING

from vcsched.model.status import RELEASING
from vcsched.model.waiting.pause import NO_PAUSE, Pause

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task


@dataclass(slots=True)
class _Progress:
    """The time limit of a job's reservation, the fewest pods that it has waited for, and the steady time at which that
    number was reached."""

    limit_s: float
    fewest: float = inf
    since: float = 0.0


class Stalls:
    """The progress of the waiting jobs that have or had a reservation, and the pause after the last stall."""

    def __init__(self, limit_s: float) -> None:
        self._limit_s = limit_s
        self._jobs: dict[str, _Progress] = {}  # by job key
        self._began = 0.0  # the unix time at which the last stall began
        self._pause = NO_PAUSE

    def gives_up(self, job: Job, awaited: int, now: float, steady: float) -> bool:
        """Record how many pods a job's new plan waits for. Returns True, and starts the pause, if its time is up."""
        progress = self._jobs.setdefault(job.key, _Progress(self._limit_s))
        if awaited < progress.fewest:
            progress.fewest, progress.since = float(awaited), steady
        if steady - progress.since < progress.limit_s:
            return False
        self._began = now - (steady - progress.since)
        self._pause = Pause("a reservation has stalled", steady + progress.limit_s)
        self._jobs[job.key] = _Progress(2 * progress.limit_s)
        return True

    def is_paused(self, steady: float) -> bool:
        """Return whether the pause after a stall lasts."""
        return self._pause.lasts(steady)

    def has_outlasted(self, task: Task, steady: float) -> bool:
        """Return whether a pod ran throughout the last stall, while the pause after that lasts."""
        if not self.is_paused(steady) or task.status == RELEASING:
            return False
        started = task.pod.status.start_time
        return (task.created if started is None else started.timestamp()) <= self._began

    def forget(self, key: str) -> None:
        """Forget a job that has started or left its queue."""
        self._jobs.pop(key, None)
