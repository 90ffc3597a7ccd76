"""Enforces the queue limits that `proportion` and `capacity` do not: the limit on `pods`, and the caps on users."""

from functools import partial
from math import inf
from typing import TYPE_CHECKING, override

from vcsched.columns.space import PODS
from vcsched.framework.plugin import ABSTAIN, REJECT, Plugin
from vcsched.framework.rule_points import Limit
from vcsched.model.amounts.limits import Excess
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.plugins._automatic.cap_line import Behind, CapLines
from vcsched.queues.demand import needs_of
from vcsched.queues.limits import least_unused
from vcsched.queues.user_caps import may_have_other_gangs, whole_of
from vcsched.shares.type_filter import OVER_NARROW_LIMIT, choices, has_types, refuse_types

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.plugin import Ask
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.limits import Capability


class QueueLimits(Plugin):
    """Enforces the queue limits that `proportion` and `capacity` do not, such as pod counts and users' caps.

    This plugin runs after the configured plugins, while `Limits.has_limits_beyond_shares` returns True.
    """

    name = "pod-limit"
    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._lines = CapLines()

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        ssn.within_limits.add(self, self.fits)
        ssn.allocatable.add(self, self.fits, why=self.why_not, hint=self.hint, alike=self.alike, under=self.under)
        if columns := ssn.limits.narrow_columns():
            ssn.cluster_state.user_caps.follow()  # the log of changes lasts only two sessions
            ssn.behind_cap.add(self, self.is_behind)
            ssn.job_enqueueable.add(self, self.vote, is_limit=True, unblocks=True)
        self._lines.begin(ssn)
        if any(column in ssn.type_columns.typed for column in columns):
            refuse_types(self, ssn, OVER_NARROW_LIMIT, self.refused_types, has_types)

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue's limits allow this pod, together with the other pods that its gang lacks."""
        return not self._exceeded(queue, task) and self._behind(task) is None

    def is_behind(self, job: Job) -> bool:
        """Return whether a job must wait because the rest of its user's cap is reserved for an earlier job."""
        return self._lines.behind(job) is not None

    def why_not(self, queue: Queue, task: Task) -> Why | str:
        if task.job is None:
            return ""
        if not (exceeded := self._exceeded(queue, task)):
            return "" if (found := self._behind(task)) is None else self._lines.reason(task.job, found)
        capability, column, wanted = exceeded[0]
        excess = Excess(self._ssn.space.names[column], capability.used(column), capability.most[column], wanted)
        return capability.reason(capability.queue, [excess], needs_of(task.job))

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        if not (exceeded := self._exceeded(queue, task)):
            return None if (found := self._behind(task)) is None else self._lines.hint(found)
        over, (capability, column, amount) = self._ssn.limits.over(task.job or queue.name), exceeded[0]
        if task.job is not None and column in capability.per_job(task.job):  # hints are multiplied by a gang's pods
            hint = RetryHint(lambda: inf if least_unused(over, column) >= amount else 0.0, 1.0, (*over, column))
            return self._or_when_running(hint, task.job, capability, column)
        return RetryHint(partial(least_unused, over, column), 1.0 if column == PODS else amount, (*over, column))

    def alike(self, task: Task) -> tuple[Capability, ...]:
        return tuple(self._ssn.limits.over(task.job or ""))

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the limits that refuse a pod, each with the queues whose pods count against it."""
        found, exceeded = [], self._exceeded(queue, task)
        if (behind := self._behind(task)) is not None:
            exceeded.append((behind.cap, behind.column, behind.amount))
        for each, column, _ in exceeded:
            counted = PODS if task.job is not None and column in each.per_job(task.job) else column
            queues = [self._ssn.queues[name] for name in each.members]
            found.append(Limit(queues, {counted}, each.covers if each.is_narrow else None))
        return found

    def refused_types(self, ask: Ask) -> tuple[str, ...]:
        """Return the GPU types that a pod accepts, but with which the pod would exceed a narrow limit.

        A narrow limit covers only some jobs of a queue. An example is a user's cap.
        """
        narrow = [] if ask.job is None else self._ssn.limits.narrow(ask.job)
        names, types = self._ssn.space.names, choices(self._ssn, ask.task) if narrow else {}
        return tuple([names[column] for column, amount in types.items() if amount > least_unused(narrow, column)])

    def vote(self, job: Job) -> int:
        """Reject the admission of a job that would exceed a narrow limit, such as its user's cap; otherwise abstain.

        Running jobs, admitted jobs, and an earlier job for which the cap is reserved all count against the limit.
        """
        ssn = self._ssn
        may_preempt = ssn.configuration.lets_preempt(job) and job.priority > min(ssn.cluster_state.priorities.counts)
        below = job.priority if may_preempt else None
        for column, amount in ssn.limits.narrow_needs(job).items():
            for limit in ssn.limits.narrow(job):
                left = partial(_left_to_admit, limit, job.queue_name, below, column)
                if amount > left():
                    exceeded = ssn.diagnoser.over_capabilities(job)
                    held = messages.HELD_FOR_ADMITTED(queue=limit.title(job.queue_name))
                    ssn.refusals.record(job, exceeded[0] if exceeded else held)
                    hint = RetryHint(left, amount, ("admit", limit, job.queue_name, below, column))
                    ssn.retry_on_hint(job, self._or_when_running(hint, job, limit, column))
                    return REJECT
        if (found := self._lines.behind(job)) is None:
            return ABSTAIN
        ssn.refusals.record(job, self._lines.reason(job, found))
        ssn.retry_on_hint(job, self._lines.hint(found))
        return REJECT

    def _or_when_running(self, hint: RetryHint, job: Job, limit: Capability, column: int) -> RetryHint:
        """Extend a hint about a cap on jobs, so that it is also met once another gang of the job's workload runs."""
        if not (column in limit.per_job(job) and may_have_other_gangs(job)):
            return hint
        caps, whole = self._ssn.cluster_state.user_caps, whole_of(job)

        def measure() -> float:
            return inf if caps.has_running_gang(limit.queue, whole) else hint.measure()

        return RetryHint(measure, hint.needed, (hint.name, limit, whole))

    def _behind(self, task: Task) -> Behind | None:
        return None if task.job is None else self._lines.behind(task.job)

    def _exceeded(self, queue: Queue, task: Task) -> list[tuple[Capability, int, float]]:
        held = 0.0 if task.job is None else self._ssn.job_table.cells.charged[PODS][task.job.row]
        return [
            (each, column, amount)
            for each in self._ssn.limits.over(task.job or queue.name)
            for column, amount in each.wanted(task, held).items()
            if amount > 0 and amount > each.unused(column)
        ]


def _left_to_admit(limit: Capability, queue: str, below: int | None, column: int) -> float:
    """Return how much of a limit is available for admitting a new job of a queue, in one resource column.

    If the priority `below` is given, the resources of jobs with a lower priority count as available, because these jobs
    can be preempted.
    """
    left = limit.unused(column) - limit.admitted(column)
    return left if below is None else left + limit.held_below(queue, below, column)
