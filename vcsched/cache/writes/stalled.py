"""Pauses jobs whose volumes were not provisioned in time, so that these jobs do not hold nodes again and again.

The claims keep their selected node, so the provisioner can still answer. The pause ends when the provisioner answers,
by binding the claims or by removing the selected node. The pause also ends when the job gets new pods.
"""

from typing import TYPE_CHECKING, Final

from vcsched.model.status import BINDING
from vcsched.model.waiting.pause import NO_PAUSE, Pause

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.model.job import Job
    from vcsched.model.task import Task

PAUSE_TIMEOUTS: Final = 6  # the pause is so many times the timeout: an hour by default


class _Stall:
    """The pods of one job whose volumes timed out (`tasks`), and how many pods the job had at that time (`pods`)."""

    def __init__(self, pods: int, is_stalled: Callable[[Task], bool]) -> None:
        self.pods = pods
        self.is_stalled = is_stalled
        self.tasks: list[Task] = []


class StalledJobs:
    """Sets `Job.pause` when a job's volumes time out, and clears it when there is a reason to try again."""

    def __init__(self, cluster_state: ClusterState, accounting: Accounting) -> None:
        self._cluster_state = cluster_state
        self._accounting = accounting
        self._jobs: dict[Job, _Stall] = {}

    def add(self, job: Job, task: Task, is_stalled: Callable[[Task], bool], now: float, timeout_s: float) -> None:
        """Pause a job because the volumes of its pod `task` were not provisioned within `timeout_s` seconds.

        `is_stalled(task)` says later whether the pod still waits for the provisioner.
        """
        self._jobs.setdefault(job, _Stall(len(job.tasks), is_stalled)).tasks.append(task)
        until = now + PAUSE_TIMEOUTS * timeout_s
        job.pause = Pause("its volumes did not come in time", max(job.pause.until, until))

    def advance(self, now: float) -> None:
        """End the pause of each job whose provisioner has answered, or that has got new pods."""
        for job, stall in list(self._jobs.items()):
            with self._cluster_state.object_faults.isolate(job):
                if not job.pause.lasts(now) or self._cluster_state.jobs.get(job.key) is not job:
                    del self._jobs[job]
                elif len(job.tasks) > stall.pods or not any(self._is_unanswered(stall, task) for task in stall.tasks):
                    del self._jobs[job]
                    job.pause = NO_PAUSE
                    self._accounting.touch(job)
                    self._cluster_state.changes += 1

    def _is_unanswered(self, stall: _Stall, task: Task) -> bool:
        """Return whether a pod still waits for a claim that a provisioner has to bind."""
        if task.uid not in self._cluster_state.tasks or task.status == BINDING:
            return False
        return stall.is_stalled(task)
