"""Enforces the limits that are no part of a share, such as `pods` in the capability of a queue. One rule serves both
`proportion` and `capacity`."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.framework.plugin import Plugin
from vcsched.framework.rule_points import Limit
from vcsched.model.amounts.limits import Excess
from vcsched.model.waiting.blocked import RetryHint
from vcsched.queues.demand import needs_of
from vcsched.queues.limits import least_unused
from vcsched.queues.reasons import over_limit

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.limits import Capability


class PodLimit(Plugin):
    """Enforces `Capability.wanted`. It runs after the configured plugins while `Limits.go_beyond_shares`."""

    name = "pod-limit"
    _ssn: Session

    def open(self, ssn: Session) -> None:
        self._ssn, ssn.within_pod_limit = ssn, self.fits
        ssn.allocatable.add(self, self.fits, why=self.why_not, hint=self.hint, alike=self.alike, under=self.under)

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue may have this pod, and the others that its gang lacks."""
        return not self._exceeded(queue, task)

    def why_not(self, queue: Queue, task: Task) -> Why | str:
        if task.job is None or not (exceeded := self._exceeded(queue, task)):
            return ""
        capability, column, wanted = exceeded[0]
        excess = Excess(self._ssn.space.names[column], capability.used(column), capability.most[column], wanted)
        return over_limit(capability.queue, [excess], needs_of(task.job))

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        if not (exceeded := self._exceeded(queue, task)):
            return None
        over, column = self._ssn.limits.over(task.job or queue.name), exceeded[0][1]
        amount = 1.0 if column == PODS else exceeded[0][2]
        return RetryHint(partial(least_unused, over, column), amount, (*over, column))

    def alike(self, task: Task) -> tuple[Capability, ...]:
        return tuple(self._ssn.limits.over(task.job or ""))

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the limits that refuse a pod, each with the queues whose pods count against it."""
        queues, exceeded = self._ssn.queues, self._exceeded(queue, task)
        return [Limit([queues[name] for name in each.members], {column}) for each, column, _ in exceeded]

    def _exceeded(self, queue: Queue, task: Task) -> list[tuple[Capability, int, float]]:
        held = 0.0 if task.job is None else self._ssn.job_table.cells.charged[PODS][task.job.row]
        return [
            (each, column, amount)
            for each in self._ssn.limits.over(task.job or queue.name)
            for column, amount in each.wanted(task, held).items()
            if amount > 0 and amount > each.unused(column)
        ]
