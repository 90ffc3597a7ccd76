"""preempt: a starving job evicts less important pods of its own queue (spec 04 §6).

Queues are handled in queue order. There are two steps in each queue:

- The starving jobs evict pods of other jobs, in job order. Each further replica of a service may evict in the same way.
- Each job that has pods on nodes evicts its own less important pods, to start its more important pending pods.

`eviction.search` finds the victims. This module says which pods may be victims, and how ties between equal costs are
broken.
"""

from functools import partial
from typing import TYPE_CHECKING, ClassVar, override

import numpy as np

from vcsched.actions.eviction.retry.idle_runs import IdleRuns
from vcsched.actions.eviction.retry.patience import let_reclaim_go_first, waiting_owners
from vcsched.actions.eviction.search.cost import loss_of
from vcsched.actions.eviction.search.preemptors import Preemptors, by_queue, pending_jobs
from vcsched.actions.eviction.search.reference import preempt_search
from vcsched.actions.eviction.search.rules import Cost, VictimRules
from vcsched.actions.eviction.search.victim_search import VictimSearch
from vcsched.actions.eviction.victims.candidates import PreemptionContext
from vcsched.actions.eviction.victims.limits import LimitVictims
from vcsched.actions.eviction.victims.lower_jobs import JobVictims, LowerJobs
from vcsched.actions.eviction.victims.shares import under_limit
from vcsched.actions.placement.fit import may_hold
from vcsched.framework.orders import queue_of_queues, waiting_tasks
from vcsched.model.status import EVICTABLE
from vcsched.topology.topology import has_network_topology

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable

    from vcsched.actions.eviction.search.dry_run import Eviction
    from vcsched.actions.eviction.search.index import Bounds
    from vcsched.columns.table import FloatArray
    from vcsched.framework.rule_points import Victims
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Deferral, Job
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask


class Preempt:
    name: ClassVar = "preempt"

    def __init__(self) -> None:
        self._preemptors = Preemptors()
        self._lower_jobs = LowerJobs()
        self._idle = IdleRuns()
        self._search: VictimSearch | None = None

    def execute(self, ssn: Session) -> None:
        self.run(ssn, self.name, whole_gangs=ssn.configuration.arguments_of(self.name).bool("wholeGangs", False))

    def run(self, ssn: Session, action: str, *, whole_gangs: bool) -> None:
        """Preempt, with the arguments and name of `action`. With `whole_gangs`, choose a gang's victims all at once."""
        ssn.before_preemption()
        search = self._search = self._search or (VictimSearch() if whole_gangs else preempt_search(ssn))
        lower_jobs, voters = self._lower_jobs, ssn.unified_evictable if whole_gangs else ssn.preemptable
        lower_jobs.begin(ssn, voters)
        search.begin(BetweenJobs(ssn, action, voters, lower_jobs))

        if ssn.eviction_policy.protects:
            classes = self._preemptors.find(
                ssn, lower_jobs.has_losers, lower_jobs.possible_preemptors, lower_jobs.version
            )
        else:  # the plugins may allow a victim of any priority
            classes = [[job] for job in pending_jobs(ssn)]
        if not ssn.configuration.preempts:
            classes = [routed for jobs in classes if (routed := [job for job in jobs if job.is_routed()])]
        if search.skips_jobs and self._idle.repeats(ssn, lower_jobs.version):
            lower_jobs.keep_indexes()
            return
        if ssn.topology.uses_volcano_search:  # Volcano's preempt skips a job with a network topology
            classes = [jobs for jobs in classes if not has_network_topology(jobs[0])]
        grows = search.skips_jobs and not ssn.compat.reclaims_minimum_only
        could_help = search.could_help if search.skips_jobs else None
        jobs_of = by_queue(ssn, classes, could_help, lambda job: grows and job.is_service())

        queues = queue_of_queues(ssn, jobs_of)
        while queues:
            jobs = jobs_of[queues.pop()]
            for job in jobs:
                with ssn.guard(job):
                    search.make_room_for(job, jobs.further_pods(job))
            for job in [] if whole_gangs else jobs.members:
                with ssn.guard(job):
                    _within_job(ssn, search, lower_jobs, job)
        search.end()
        self._idle.end(ssn)


def _within_job(ssn: Session, search: VictimSearch, lower_jobs: LowerJobs, job: Job) -> None:
    """Evict a job's less important pods to start its more important pending pods, one at a time, until that fails."""
    if (search.skips_jobs and job.is_all_pending()) or ssn.topology.layout(job) is not None:
        return
    rules = WithinJob(ssn, Preempt.name, ssn.preemptable, lower_jobs)
    for task in waiting_tasks(ssn, job):
        if search.skips_jobs and not any(
            rules.is_victim(task, own) and _is_lower(own, task) for own in job.tasks.values()
        ):
            return
        if not search.exchange(task, rules):
            return


class BetweenJobs(VictimRules):
    """The victim rules of preemption between jobs: victims are pods of less important jobs in the same queue."""

    def __init__(self, ssn: Session, action: str, voters: Victims, lower_jobs: LowerJobs) -> None:
        super().__init__(ssn, action, voters)
        self._lower_jobs = lower_jobs
        self._limit_victims: dict[Hashable, LimitVictims] = {}
        self._owners: list[Job] | None = None

    @override
    def may_evict_for(self, task: Task) -> bool:
        return not task.never_preempts

    @override
    def may_evict_for_part(self, job: Job, tasks: list[Task]) -> bool:
        return True

    @override
    def index(self, ask: Ask) -> tuple[JobVictims, int]:
        assert ask.job is not None
        assert ask.queue is not None
        return self._lower_jobs.index(self.ssn, ask.queue, ask.job.priority), 1

    @override
    def context(self, ask: Ask) -> PreemptionContext:
        return PreemptionContext(self.ssn, ask, self.action, partial(self._wants, ask.task), self.voters)

    def _wants(self, preemptor: Task, victim: Task) -> bool:
        return self.is_victim(preemptor, victim) and (
            _is_lower(victim, preemptor) or not self.ssn.eviction_policy.protects
        )

    def is_victim(self, preemptor: Task, victim: Task) -> bool:
        """Return whether `victim` is an evictable pod of another job in the preemptor's queue, ignoring priorities."""
        job, other = preemptor.job, victim.job
        is_rival = job is not None and other is not None and other is not job and other.queue is job.queue
        return is_rival and _may_be_evicted(victim, preemptor)

    @override
    def may_end_hold(self, task: Task, held: Task) -> bool:
        job, holder = task.job, held.job
        is_rival = job is not None and holder is not None and holder.queue is job.queue
        return is_rival and held.preemptable and _is_lower(held, task)

    @override
    def limit_victims(self, ask: Ask) -> Iterable[Task] | None:
        assert ask.queue is not None
        if may_hold(self.ssn, ask.queue, ask.task):
            return None
        index, limit = self.index(ask)[0], under_limit(self.ssn, ask)
        key = index, (frozenset(limit.columns), limit.covers) if limit is not None else None
        if key not in self._limit_victims:
            self._limit_victims[key] = LimitVictims(index.jobs, limit)
        return self._limit_victims[key]

    @override
    def cost(self, ctx: PreemptionContext, eviction: Eviction) -> Cost:
        """Return the cost of an eviction: its `Loss`, then whether it breaks a gang, then the number of victims."""
        return *loss_of(self.ssn, eviction.victims), eviction.breaks_a_gang, len(eviction.victims)

    @override
    def deferral(self, job: Job, statement: Statement) -> Deferral | None:
        if self._owners is None:
            self._owners = waiting_owners(self.ssn)
        return let_reclaim_go_first(self.ssn, job, statement, self._owners)

    @override
    def lower_bound(self, bounds: Bounds) -> list[FloatArray]:
        level, priority, work = bounds.level_of_several(), bounds.highest_priority(), bounds.work(self.ssn)
        breaks = (level == bounds.levels) | (bounds.priority(level) > priority)
        return [priority, work, breaks.astype(np.float64), np.where(breaks, bounds.gang_size, bounds.pods(level))]

    @override
    def count_attempt(self, victims: int) -> None:
        self.ssn.metrics.preemption_tried(victims)


class WithinJob(BetweenJobs):
    """The victim rules of preemption within a job: victims are less important pods of the task's own job."""

    @override
    def index(self, ask: Ask) -> tuple[JobVictims, int]:
        assert ask.job is not None
        return self._lower_jobs.index_of_own_pods(self.ssn, ask.job), 1

    @override
    def is_victim(self, preemptor: Task, victim: Task) -> bool:
        return victim.job is preemptor.job and _may_be_evicted(victim, preemptor)


def _may_be_evicted(victim: Task, preemptor: Task) -> bool:
    """Return whether a pod is evictable and preemptable. A best-effort preemptor may evict only best-effort pods."""
    return victim.status in EVICTABLE and victim.preemptable and (victim.best_effort or not preemptor.best_effort)


def _is_lower(victim: Task, preemptor: Task) -> bool:
    """Return whether the victim is less important than the preemptor.

    Within a job, the pods' priorities are compared. Between jobs, the victim's job must have a lower priority. In
    addition, the victim's own pod priority must be below that of the preemptor or of the preemptor's job.
    """
    job, other = preemptor.job, victim.job
    if job is None or other is None:
        return False
    if other is job:
        return victim.priority < preemptor.priority
    mine = max(job.priority, preemptor.pod.spec.priority or job.priority)
    return other.priority < job.priority and (victim.pod.spec.priority or other.priority) < mine
