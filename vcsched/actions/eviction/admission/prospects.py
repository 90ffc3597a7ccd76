"""Predicts whether evictions could free enough for a job that admission has rejected for lack of resources.

`preempt` and `reclaim` only act for admitted jobs. Without this prediction, an important gang with `minResources` would
never be admitted to a full cluster, and would wait behind the jobs that it may evict.
"""

from itertools import islice
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.eviction.admission.best_case import BestCase
from vcsched.actions.eviction.admission.entitlements import Demand, Entitlements
from vcsched.actions.eviction.admission.obtainable import Obtainable, expects_resources, lower_jobs
from vcsched.columns.space import PODS
from vcsched.framework.search_budget import steps_taken
from vcsched.model.waiting import codes
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.model.waiting.blocked import RetryHint


class EvictionProspects:
    """Predicts, during one run of `enqueue`, whether evictions could free enough resources for a rejected job.

    It compares resource totals first. If the job's pods exist, it then tries to place them in a dry run. The eviction
    actions decide later which pods are victims. After `could_make_room` has returned False, `hints` says when to retry
    that job.
    """

    def __init__(self, ssn: Session, obtainable: Obtainable, entitlements: Entitlements) -> None:
        self._ssn, self._amounts, self._entitlements = ssn, obtainable, entitlements
        self._reclaims = ssn.configuration.reclaims and not ssn.compat.admission_ignores_evictions
        self._obtainable: dict[tuple[Queue, int], list[float] | None] = {}
        self.hints: list[RetryHint] = []
        self._over_share: dict[Request, list[Queue]] = {}
        self._best_cases: dict[tuple[Queue, int | None], BestCase] = {}  # see `_may_fit`
        self._admitted_tasks: dict[Queue, list[Task]] = {}
        self._admitted_amounts: dict[Queue, FloatArray] = {}  # what the jobs that this run has admitted need

    def could_make_room(self, job: Job) -> bool:
        """Return whether the job may evict, and evictions could free its minimum."""
        ssn, queue, self.hints = self._ssn, job.queue, []
        preempts = ssn.configuration.lets_preempt(job) and not ssn.compat.admission_ignores_evictions
        if not (preempts or self._reclaims) or queue is None:
            return False
        if job.refusal is not None and job.refusal.stage == codes.QUEUE_FAULT:
            return False
        if not queue.is_open() or _never_preempts(job):
            return False
        minimum = ssn.admission_minimum(job)
        if not all(name in ssn.space.index for name in minimum):
            return False
        asked = [(ssn.space.index[name], amount) for name, amount in minimum.items()]
        if preempts and self._by_preempting(job, queue, asked):
            return True
        if not self._reclaims:
            return False
        count = max(1, job.min_available)
        tasks = list(islice(job.pending.values(), count)) if len(job.pending) >= count else []
        for amounts in [{}] if tasks else self._with_types(job, dict(minimum)):
            demand = Demand(queue, tasks, amounts)
            if self.may_reclaim(demand):
                return not tasks or self._may_fit(job, queue, None)
            self.hints.append(self._entitlements.hint(demand))
        return False

    def _with_types(self, job: Job, minimum: dict[str, float]) -> list[dict[str, float]]:
        """Return the alternative sets of amounts that a job without pods might reclaim, depending on its GPU type.

        If the job's GPU types are known, the only alternative is `minimum` with these types added. Otherwise the
        alternatives are `minimum` itself, and `minimum` with its GPUs counted as each of the cluster's types in turn.
        """
        if job.min_types is not None:
            return [minimum | job.min_types]
        names, of_base = self._ssn.space.names, self._ssn.type_columns.of_base
        asked = [(base, minimum[names[base]]) for base in of_base if names[base] in minimum]
        return [minimum, *[minimum | {names[each]: amount} for base, amount in asked for each in of_base[base]]]

    def may_reclaim(self, demand: Demand) -> bool:
        """Return whether queue shares allow a job's queue to reclaim the pods or amounts in `demand`."""
        queue, tasks, minimum = demand
        return self._by_reclaiming(queue, tasks) if tasks else self._by_reclaiming_later(queue, minimum)

    def admitted(self, job: Job) -> None:
        """Record that a job was admitted, so that its needs are subtracted from what later jobs can obtain."""
        if job.queue is not None and job.queue in self._admitted_tasks:
            self._admitted_tasks[job.queue] += job.pending.values()
        if self._reclaims and job.queue is not None and job.min_resources:
            amounts = self._admitted_amounts.setdefault(job.queue, np.zeros(self._ssn.space.width))
            amounts += self._ssn.job_table.minimum[:, job.row]
        for (queue, priority), obtainable in self._obtainable.items():
            if obtainable is not None and queue is job.queue and priority <= job.priority:
                self._amounts.subtract(obtainable, job)

    def _by_preempting(self, job: Job, queue: Queue, asked: list[tuple[int, float]]) -> bool:
        if job.priority <= min(self._ssn.cluster_state.priorities.counts):
            return False
        key = queue, job.priority
        if key not in self._obtainable:
            self._obtainable[key] = self._amounts.of(queue, job.priority)
        obtainable = self._obtainable[key]
        if obtainable is None:
            return False
        for column, amount in asked:
            if obtainable[column] <= amount - EPSILON:
                self.hints.append(self._amounts.hint(queue, job.priority, column, amount))
                return False
        return self._may_fit(job, queue, job.priority)

    def _may_fit(self, job: Job, queue: Queue, below: int | None) -> bool:
        """Return whether a job might fit the nodes if all possible victims were gone.

        - If `below` is a priority, the victims are the jobs of `queue` with a lower priority.
        - If `below` is None, the victims are the jobs of the queues from which `queue` may reclaim.
        """
        if not job.pending:
            return True
        ssn, search = self._ssn, ("enqueue", job.uid, below)
        if not ssn.search_budget.allows(search, job):
            self.hints.append(ssn.blocked_jobs.next_session())
            return False
        start = steps_taken(ssn)
        if self._best_case(queue, below).may_fit(job):
            return True
        ssn.search_budget.failed(search, steps_taken(ssn) - start, job)
        self.hints.append(ssn.blocked_jobs.later_if_changed())
        return False

    def _best_case(self, queue: Queue, below: int | None) -> BestCase:
        if (queue, below) not in self._best_cases:
            if below is None:
                others = [other for other in self._ssn.queues.values() if other.is_reclaimable_by(queue)]
                losers = [each for other in others for each in other.jobs.values()]
            else:
                losers = lower_jobs(self._ssn, queue, below)
            self._best_cases[queue, below] = BestCase(self._ssn, losers)
        return self._best_cases[queue, below]

    def _by_reclaiming_later(self, queue: Queue, minimum: Mapping[str, float]) -> bool:
        """Return whether the queue could reclaim a job's `minimum` resources, once the job's pods exist.

        The queue's share must also cover the minimums of the jobs that were admitted earlier. This check is for jobs
        such as vcjobs, whose controller creates pods only after admission.
        """
        ssn = self._ssn
        before = ssn.queue_table.inqueue[:, queue.row] + self._admitted_amounts.get(queue, 0.0)
        index, types, table = ssn.space.index, ssn.type_columns, ssn.queue_table
        typed = [index[name] for name in minimum if index[name] in types.typed]
        for base in {types.base_of(column) for column in typed}:  # admitted minima have no types, but their pods do
            own = [column for column in typed if types.base_of(column) == base]
            pending = table.requested[:, queue.row] - table.alloc[:, queue.row]
            before[[base, *own]] = max(before[base] - pending[base], 0.0) + pending[own].min()
        asked = {name: amount + float(before[index[name]]) for name, amount in minimum.items() if amount > 0}
        charged = ssn.cluster_state.held.charged_for(asked)
        wanted = {index[name]: amount for name, amount in charged.items() if amount and index.get(name, PODS) != PODS}
        return ssn.queue_shares.would_reclaim(queue, wanted)

    def _by_reclaiming(self, queue: Queue, tasks: list[Task]) -> bool:
        """Return whether the queue could reclaim resources for these pending pods.

        Two conditions must hold:

        - The queue's share covers these pods plus the pods of jobs that were admitted earlier.
        - Another queue exceeds its share.
        """
        ssn = self._ssn
        rules = ssn.reclaimable.spares
        if not rules or not ssn.preemptive(queue, tasks):
            return False
        requests = {task.request for task in tasks}
        for request in requests - self._over_share.keys():
            queues = [other for other in ssn.queues.values() if other.reclaimable and other.jobs]
            self._over_share[request] = [other for other in queues if all(rule.could(other, request) for rule in rules)]
        if not any(other.is_reclaimable_by(queue) for request in requests for other in self._over_share[request]):
            return False
        if queue not in self._admitted_tasks:
            admitted = [other for other in queue.jobs.values() if expects_resources(ssn, other)]
            self._admitted_tasks[queue] = [task for other in admitted for task in other.pending.values()]
        return ssn.preemptive(queue, [*self._admitted_tasks[queue], *tasks])


def _never_preempts(job: Job) -> bool:
    return bool(job.pending) and all(task.never_preempts for task in job.pending.values())
