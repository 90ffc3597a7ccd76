"""Enforces `pods` in the capability of a queue. Pods are no part of a share, so one rule serves both `proportion` and
`capacity`."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.framework.plugin import Plugin
from vcsched.framework.rule_points import Limit
from vcsched.kube import keys
from vcsched.model.amounts.limits import Excess
from vcsched.model.status import SUCCEEDED
from vcsched.model.waiting.blocked import RetryHint
from vcsched.queues.demand import needs_of
from vcsched.queues.reasons import over_limit

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.limits import Capability


class PodLimit(Plugin):
    """Enforces limits on the number of pods. It runs after the configured plugins while some queue has one."""

    name = "pod-limit"
    _ssn: Session

    def open(self, ssn: Session) -> None:
        self._ssn, ssn.within_pod_limit = ssn, self.fits
        ssn.allocatable.add(self, self.fits, why=self.why_not, hint=self.hint, alike=_no_difference, under=self.under)

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue may have this pod, and the others that its gang lacks."""
        return not self._exceeded(queue, task)

    def why_not(self, queue: Queue, task: Task) -> Why | str:
        if task.job is None or not (exceeded := self._exceeded(queue, task)):
            return ""
        excess = Excess(keys.PODS, exceeded[0].used(PODS), exceeded[0].most[PODS], self._wanted(task))
        return over_limit(exceeded[0].queue, [excess], needs_of(task.job))

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        left = partial(self._ssn.limits.left, queue.name, PODS)
        return RetryHint(left, 1.0, ("pods", queue.name)) if self._exceeded(queue, task) else None

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the limits that refuse a pod, each with the queues whose pods count against it."""
        queues = self._ssn.queues
        return [Limit([queues[name] for name in each.members], {PODS}) for each in self._exceeded(queue, task)]

    def _exceeded(self, queue: Queue, task: Task) -> list[Capability]:
        limits = self._ssn.limits
        if queue.row not in limits.pod_limits():
            return []
        return [each for each, _ in limits.exceeded(queue.name, {PODS: self._wanted(task)})]

    def _wanted(self, task: Task) -> float:
        """Return how many pods to count: all that the gang lacks, because pods without requests are placed last."""
        job, pods = task.job, dict(task.request.items).get(PODS, 1.0)
        if job is None:
            return pods
        return max(pods, job.min_available - job.counts[SUCCEEDED] - self._ssn.job_table.cells.charged[PODS][job.row])


def _no_difference(task: Task) -> None:
    """Return None for every pod, because the limit treats all pods of a job alike."""
