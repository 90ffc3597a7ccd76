"""Ends reservations that make no progress.

A pod of unknown run time may run for ever, and the gang's drained nodes would idle just as long. So a reservation
*stalls*, and is given up, when the number of pods that it waits for has not fallen for `stalled-after`.

A pause of the same length follows. During the pause, no new reservation waits for a pod that ran throughout the stall.
Otherwise one gang after another would wait for the same pods.

The pods may only have been slow. So the job's next reservation may wait twice as long before it stalls.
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
    """The progress of a job's reservation.

    - `fewest`: the lowest number of pods that the reservation has had to wait for so far.
    - `since`: the monotonic time at which that number was reached.
    - `limit_s`: the reservation is given up after this many seconds without progress.
    """

    limit_s: float
    fewest: float = inf
    since: float = 0.0


class Stalls:
    """Detects reservations that make no progress, and tracks the pause that follows the last such stall."""

    def __init__(self, limit_s: float) -> None:
        self._limit_s = limit_s
        self._jobs: dict[str, _Progress] = {}  # by job key
        self._began = 0.0  # the unix time at which the last stall began
        self._pause = NO_PAUSE

    def gives_up(self, job: Job, awaited: int, now: float, steady: float) -> bool:
        """Record that a job's reservation waits for `awaited` pods. Return True if that has not fallen for too long.

        The reservation has then stalled, and a pause begins. During the pause, no new reservation waits for the pods
        that ran throughout the stall.
        """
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
        """Return whether the pause that follows a stalled reservation is still in effect."""
        return self._pause.lasts(steady)

    def has_outlasted(self, task: Task, steady: float) -> bool:
        """Return whether a pod ran throughout the last stalled reservation, so that new ones must not wait for it.

        The result is False once the pause after that stall has ended.
        """
        if not self.is_paused(steady) or task.status == RELEASING:
            return False
        started = task.pod.status.start_time
        return (task.created if started is None else started.timestamp()) <= self._began

    def forget(self, key: str) -> None:
        """Forget a job that has started or left its queue."""
        self._jobs.pop(key, None)
