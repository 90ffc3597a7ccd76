"""Reserves part of a user's cap for that user's first waiting job.

Otherwise the user's smaller jobs would take the cap bit by bit as it becomes free, and a large job would never start.
"""

from collections import deque
from functools import partial
from itertools import takewhile
from math import inf
from operator import is_not
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.framework.orders import job_less, job_queue
from vcsched.model.lengths import likely_ends
from vcsched.model.rules.quota import KEEPS_PLACE_S
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.codes import OF_RESOURCES, QUOTA
from vcsched.model.waiting.words import named
from vcsched.queues.demand import by_column, minimum_of, needed_tasks
from vcsched.queues.user_caps import UserCap, runs

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why

REORDER_S: Final = 60.0
"""The seconds after which the order of a user's waiting jobs is recomputed."""


class Behind(NamedTuple):
    """The reason why a job must wait: it fits its user's `cap` alone, but not together with the earlier job `first`.

    `amount` is what both jobs together need of the resource in `column`.
    """

    cap: UserCap
    first: Job
    column: int
    amount: float


class _Line(NamedTuple):
    """The jobs of one user that have waited long enough for the user's cap to be reserved for them.

    - `jobs`: these jobs, in job order.
    - `kept`: the amounts to reserve, for each job that has been examined so far.
    """

    jobs: deque[Job]
    kept: dict[Job, dict[int, float]]


class CapLines:
    """Finds the waiting job for which each user's cap is reserved, so that the user's smaller jobs cannot starve it.

    The order of the waiting jobs is cached for each cap under which a job was tried. The cache is emptied every
    `REORDER_S` seconds.
    """

    _ssn: Session

    def __init__(self) -> None:
        self._lines: dict[UserCap, _Line] = {}
        self._until = -inf

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn = ssn
        if not self._until - REORDER_S <= ssn.now < self._until:
            self._lines, self._until = {}, ssn.now + REORDER_S
        self._lines = {cap: line for cap, line in self._lines.items() if cap.waiting}
        for cap, line in self._lines.items():
            while line.jobs and (line.jobs[0] not in cap.waiting or not line.kept.get(line.jobs[0], True)):
                line.jobs.popleft()

    def behind(self, job: Job) -> Behind | None:
        """Return why a job must leave the rest of its user's cap to an earlier waiting job, or None if it need not.

        A job that has a reservation, or is a partially bound gang, never has to wait for another job.
        """
        ssn = self._ssn
        caps = ssn.cluster_state.user_caps.over(job)
        if not caps or job.reserved is not None or (runs(ssn.cluster_state, job) and not job.has_started()):
            return None
        for cap in caps:
            first = self._first(cap)
            if first is None or first is job or not job_less(ssn, first, job):
                continue
            needs = ssn.limits.narrow_needs(job)
            for column, kept in self._lines[cap].kept[first].items():
                if 0 < needs.get(column, 0.0) <= cap.unused(column) < needs[column] + kept:
                    return Behind(cap, first, column, needs[column] + kept)
        return None

    def reason(self, job: Job, found: Behind) -> Why:
        """Return the message that tells a job for which earlier job its user's cap is reserved."""
        user, first = str(found.cap.user), named(found.first, job.namespace)
        return messages.CAP_KEPT(user=user, queue=found.cap.queue, first=first)

    def hint(self, found: Behind) -> RetryHint:
        """Return a retry hint for a job that must leave its user's cap to an earlier job.

        The hint is met when both jobs fit the cap, when the earlier job no longer waits, or when the order of the
        waiting jobs is recomputed.
        """
        return RetryHint(partial(self._has_moved, found, self._until), 1.0, (found, self._until))

    def _has_moved(self, found: Behind, until: float) -> float:
        fits = found.cap.unused(found.column) >= found.amount
        return inf if fits or found.first not in found.cap.waiting or until != self._until else 0.0

    def _first(self, cap: UserCap) -> Job | None:
        line = self._lines.get(cap)
        if line is None:
            line, ordered = self._lines.setdefault(cap, _Line(deque(), {})), job_queue(self._ssn)
            for job in cap.waiting:
                if job.created <= self._ssn.now - KEEPS_PLACE_S:
                    ordered.push(job)
            while ordered:
                line.jobs.append(ordered.pop())
        for job in line.jobs:
            if job in cap.waiting:
                if job not in line.kept:
                    line.kept[job] = self._kept_for(job, cap)
                if line.kept[job]:
                    return job
        return None

    def _kept_for(self, job: Job, cap: UserCap) -> dict[int, float]:
        """Return the amounts of a user's cap to reserve for a waiting job, by resource column.

        Return {} if reserving would not help the job start. For example, the job may also exceed its user's cap in a
        queue further down the tree, or pods that are unlikely to end may hold too much of the cap.
        """
        ssn = self._ssn
        if not self._lacks_only_room(job):
            return {}
        has_pods = len(job.pending) >= job.missing_pods()
        needs = ssn.limits.narrow_needs(job) if has_pods else by_column(ssn.space, minimum_of(job)) | cap.per_job(job)
        for lower in takewhile(partial(is_not, cap), ssn.cluster_state.user_caps.over(job)):
            if any(amount > lower.unused(column) for column, amount in needs.items()):
                return {}
        needs = {column: amount for column, amount in needs.items() if cap.most[column] < inf}
        lasting = [
            held
            for other, held in cap.holders.items()
            if not all(likely_ends(task, job, ssn.now) for task in other.tasks.values() if task.node is not None)
        ]
        for column, amount in needs.items():
            if amount + sum([held.get(column, 0.0) for held in lasting], 0.0) > cap.most[column]:
                return {}
        return needs

    def _lacks_only_room(self, job: Job) -> bool:
        ssn, queue, refusal = self._ssn, job.queue, job.refusal
        if queue is None or (refusal is not None and (refusal.stage not in OF_RESOURCES or refusal.stage == QUOTA)):
            return False
        if ssn.usable.is_held_back(job):
            return False
        may_buy = ssn.scale_ups.could_grow_for(job)
        if len(job.pending) >= job.missing_pods():
            tasks = needed_tasks(job)
            return not any(task.gated or (not may_buy and ssn.usable.is_unmet(queue, task)) for task in tasks)
        if not job.pending_phase:  # its pods are being created
            return job.key not in ssn.cluster_state.passed_over
        minimum = by_column(ssn.space, job.min_resources or {})
        fits = all(amount <= ssn.usable.in_service[column] for column, amount in minimum.items())
        return refusal is not None and (fits or may_buy)
