"""Preemption for routed jobs, in configurations that have no action for preemption.

kube-scheduler evicts less important pods for every pod. A pod that admission has taken away from it keeps that right,
within its queue.
"""

from typing import TYPE_CHECKING

from vcsched.actions.preempt import Preempt
from vcsched.columns.change_log import Cursor

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class RoutedPreemption:
    """Keeps the set of routed jobs with pending pods, so that `preempt` runs only in sessions that have one."""

    def __init__(self) -> None:
        self.action = Preempt()
        self._changes: Cursor[Job] = Cursor()
        self._waiting: set[Job] = set()

    def is_needed(self, ssn: Session) -> bool:
        """Return whether a routed job waits that is more important than some other job."""
        state = ssn.cluster_state
        if ssn.configuration.preempts:
            return False
        jobs = self._changes.take(state.job_log)
        if jobs is None:
            jobs, self._waiting = state.jobs.values(), set()
        self._waiting.difference_update(jobs)
        self._waiting.update(state.object_faults.select(jobs, lambda job: job.pending and job.is_routed()))
        lowest = min(state.priorities.counts, default=0)
        return any(job.priority > lowest for job in self._waiting)
