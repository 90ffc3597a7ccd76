"""The run times that a simulation of the future assumes for pods that state none.

The jobs that have ended would give too short an estimate, because long jobs are more likely to be still running. So the
distribution of run times is estimated from both ended and running jobs, by the method of Kaplan and Meier.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.model.lengths import AT_LEAST_S, never_ends
from vcsched.model.status import RUNNING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.task import Task

_GOLDEN = 0.6180339887498949


class RunTimes:
    """The distribution of run times, estimated from the run times of finished jobs and the ages of running jobs."""

    def __init__(self, finished: Iterable[float], running: Iterable[float]) -> None:
        self._lengths, ages = sorted(finished), sorted(running)
        self._ended: list[float] = []  # the probability that a job has ended after each of the lengths
        surviving = 1.0
        for number, length in enumerate(self._lengths):
            at_risk = len(self._lengths) - number + len(ages) - bisect_left(ages, length)
            surviving *= 1 - 1 / at_risk
            self._ended.append(1 - surviving)
        self._quantiles: dict[str, float] = {}

    @classmethod
    def of(cls, state: ClusterState, now: float) -> RunTimes:
        """Return the distribution of run times for the finished and running jobs of a cluster."""
        running = (next((t for t in job.tasks.values() if t.status == RUNNING), None) for job in state.jobs.values())
        ages = [age_s(task, now) for task in running if task is not None and not never_ends(task)]
        return cls(state.lengths.recorded(), ages)

    def left_s(self, key: str, ran_s: float) -> float:
        """Return how much longer a pod of the job `key` is assumed to run, given that it has run for `ran_s` seconds.

        Different jobs get different results, which together follow the distribution. Instead of a random number, each
        job is assigned a fixed quantile: the first job gets the median, and later jobs get quantiles that spread evenly
        between 0 and 1.

        For a pod that has outlasted all recorded run times, the median assumption is that it runs as long again.
        """
        quantile = self._quantiles.setdefault(key, (0.5 + len(self._quantiles) * _GOLDEN) % 1)
        first = bisect_right(self._lengths, ran_s)
        if first == len(self._lengths):
            return max(ran_s, AT_LEAST_S) * quantile / (1 - quantile)
        before = self._ended[first - 1] if first else 0.0
        wanted = before + quantile * (1 - before)
        if (found := bisect_left(self._ended, wanted, first)) < len(self._lengths):
            return self._lengths[found] - ran_s
        return self._lengths[-1] * (1 - self._ended[-1]) / (1 - wanted) - ran_s


def age_s(task: Task, now: float) -> float:
    """Return how long a pod has run."""
    started = task.pod.status.start_time
    return max(0.0, now - started.timestamp()) if started is not None else 0.0
