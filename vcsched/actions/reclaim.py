"""reclaim: a job evicts pods of other queues that hold more than their share (spec 04 §7).

Queues that are below their share are handled in queue order, and each queue's starving jobs in job order. After that,
arrays and elastic jobs take the rest of their queue's share.

`eviction.search.victim_search` finds the victims. This module says which pods may be victims, and how ties are broken.
"""

from functools import partial
from typing import TYPE_CHECKING, ClassVar, override

import numpy as np

from vcsched.actions.eviction.retry.idle_runs import IdleRuns
from vcsched.actions.eviction.retry.patience import deferral_of
from vcsched.actions.eviction.search.cost import loss_of
from vcsched.actions.eviction.search.preemptors import Preemptors, by_queue, pending_jobs
from vcsched.actions.eviction.search.reference import reclaim_search
from vcsched.actions.eviction.search.rules import Cost, VictimRules
from vcsched.actions.eviction.search.victim_search import VictimSearch
from vcsched.actions.eviction.victims.candidates import PreemptionContext
from vcsched.actions.eviction.victims.limits import LimitVictims
from vcsched.actions.eviction.victims.over_share import OverShare
from vcsched.actions.eviction.victims.shares import is_claimed_back, may_take, predictors, share_lets_go, under_limit
from vcsched.actions.eviction.whole_gangs.own_types import OwnTypes
from vcsched.conf.action_arguments import patience_s
from vcsched.framework.orders import queue_of_queues
from vcsched.model import readiness
from vcsched.model.job import Deferral
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import time_text
from vcsched.shares.crowding import may_have_pool

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Iterator

    from vcsched.actions.eviction.search.dry_run import Eviction
    from vcsched.actions.eviction.search.index import Bounds
    from vcsched.columns.table import FloatArray
    from vcsched.framework.rule_points import Limit, Victims
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask


class Reclaim:
    name: ClassVar = "reclaim"

    def __init__(self) -> None:
        self._preemptors = Preemptors()
        self._indexes = _Indexes()
        self._idle = IdleRuns()
        self._search: VictimSearch | None = None

    def execute(self, ssn: Session) -> None:
        self.run(ssn, self.name, whole_gangs=ssn.configuration.arguments_of(self.name).bool("wholeGangs", False))

    def run(self, ssn: Session, action: str, *, whole_gangs: bool) -> None:
        """Reclaim, with the arguments and name of `action`. With `whole_gangs`, choose a gang's victims all at once."""
        search = self._search = self._search or (VictimSearch() if whole_gangs else reclaim_search(ssn))
        self._indexes.begin(ssn)
        voters = ssn.unified_evictable if whole_gangs else ssn.reclaimable
        rules = BetweenQueues(ssn, action, voters, self._indexes)
        search.begin(rules)

        if search.skips_jobs:
            classes = self._preemptors.find(ssn, rules.is_below_share, rules.entitled, rules.entitlement_version())
            if self._idle.repeats(ssn, rules.entitlement_version()):
                return
        else:
            classes = [[job] for job in pending_jobs(ssn)]
        has_shares = bool(ssn.preemptive.registered and ssn.reclaimable.weighs_queues)
        grows = has_shares and search.skips_jobs and not ssn.compat.reclaims_minimum_only
        jobs_of = by_queue(ssn, classes, search.could_help if search.skips_jobs else None, lambda _: grows)

        # In Volcano's order a queue moves up while it waits, when others reclaim from it.
        queues = queue_of_queues(ssn, jobs_of, all_move=not ssn.eviction_policy.reclaim_spares)
        while queues:
            queue = queues.pop()
            with ssn.isolate(queue):
                if not ssn.overused(queue) and rules.is_below_share(queue):
                    for job in rules.entitled(queue, jobs_of[queue]):
                        with ssn.guard(job):
                            search.make_room_for(job, jobs_of[queue].further_pods(job))
        search.end()
        self._idle.end(ssn)


class _Indexes:
    """The victim indexes of one action, by the `Queue.protectors` of the queues that they serve.

    Most clusters need only the index for no protectors. Another is made when a job first asks for it. All
    are dropped when the rows of the nodes change, and one when no queue has its protectors any more.
    """

    def __init__(self) -> None:
        self._all: dict[tuple[Queue, ...], OverShare] = {}
        self._version = -1

    def begin(self, ssn: Session) -> None:
        """Start a run of the action."""
        state = ssn.cluster_state
        if self._version != state.global_version:
            self._version, in_use = state.global_version, {(), *[queue.protectors for queue in ssn.queues.values()]}
            self._all = {key: index for key, index in self._all.items() if key in in_use and index.epoch == state.epoch}
        for index in self._all.values():
            index.begin(ssn)

    def of(self, ssn: Session, queue: Queue | None) -> OverShare:
        """Return the index for the jobs of a queue. For None, return that of the queues without protectors."""
        key = () if queue is None else queue.protectors
        index = self._all.get(key)
        if index is None:
            index = self._all[key] = OverShare(ssn, key)
            index.begin(ssn)
        return index


class BetweenQueues(VictimRules):
    """The victim rules of reclaim: victims are pods of other queues that exceed their share.

    A pod is not a victim if its queue could reclaim the resources back.
    """

    prefers_one_victim: ClassVar[bool] = True
    holds_free_resources: ClassVar[bool] = True

    def __init__(self, ssn: Session, action: str, voters: Victims, indexes: _Indexes) -> None:
        super().__init__(ssn, action, voters)
        self._indexes = indexes
        self._limit_victims: dict[Hashable, LimitVictims] = {}
        self._own_types: OwnTypes | None = None
        self._avoids_cycles = ssn.eviction_policy.reclaim_spares
        self.victims_compete = self._avoids_cycles and bool(ssn.reclaimable.spares)
        self._predictors = predictors(ssn) if self._avoids_cycles else []
        # Of the plugins that entitle a queue to reclaim; None for one that has to be asked about each task.
        self._shares = [ssn.reclaimable.traits(entry).spares for entry in ssn.preemptive.registered]

    # ------------------------------------------------------------------ which jobs may reclaim

    def is_below_share(self, queue: Queue) -> bool:
        """Return whether the queue is below its share, so that it might reclaim for some pod."""
        return all(shares is None or shares.wants(queue) for shares in self._shares)

    def entitled(self, queue: Queue, jobs: Iterable[Job]) -> Iterator[Job]:
        """Yield those of the queue's `jobs` that have a pending pod for which the queue may reclaim.

        Each job is judged when it is reached, so the evictions for earlier jobs are taken into account.
        """
        state, by_request = self.ssn.cluster_state, None not in self._shares
        changes = state.changes
        may_reclaim: dict[Request, bool] = {}
        for job in jobs:
            if changes != state.changes:
                changes, may_reclaim = state.changes, {}
                if not self.is_below_share(queue):
                    return
            for task in job.pending.values():
                if task.request not in may_reclaim:
                    with self.ssn.isolate(job):
                        may_reclaim[task.request] = not by_request or self.ssn.preemptive(queue, [task])
                if may_reclaim.get(task.request):
                    yield job
                    break

    def entitlement_version(self) -> Hashable:
        """Return a value that changes when `entitled` may answer differently about a queue that has not changed."""
        traits = [self.ssn.reclaimable.traits(entry) for entry in self.ssn.reclaimable.registered]
        depends_on_others = any(each.spares is not None and each.takes_back is None for each in traits)
        index = self._indexes.of(self.ssn, None)
        return index, index.version(), self.ssn.uid if depends_on_others else ""

    @override
    def may_evict_for_all(self, job: Job, tasks: list[Task]) -> bool:
        """Return False if a gang of equal pods lacks more than its queue's share covers, and otherwise True.

        Evictions do not enlarge the share, so such a gang could not start by reclaiming.
        """
        missing = job.missing_pods()
        if missing < 2 or not self._predictors or not self.ssn.job_pipelined:
            return True
        return len({task.request for task in tasks}) > 1 or self.ssn.preemptive(job.queue, tasks[:missing])

    @override
    def may_evict_for(self, task: Task) -> bool:
        assert task.job is not None
        return not task.never_preempts and self.ssn.preemptive(task.job.queue, [task])

    @override
    def may_evict_for_part(self, job: Job, tasks: list[Task]) -> bool:
        return self.ssn.preemptive(job.queue, tasks)

    @override
    def evicting(self, job: Job, tasks: list[Task]) -> list[Task]:
        """Return the tasks of a gang for which victims may be reclaimed.

        If the gang may reclaim as a whole, the result includes pods that may not reclaim alone. An example is a
        launcher without GPUs in a queue that deserves only GPUs.
        """
        entitled = dict.fromkeys(super().evicting(job, tasks))
        others = [task for task in tasks if task not in entitled and not task.never_preempts]
        if entitled and others and self.ssn.preemptive(job.queue, [*entitled, *others][: max(1, job.min_available)]):
            return [*entitled, *others]
        return list(entitled)

    # ------------------------------------------------------------------ which pods they may evict

    @override
    def index(self, ask: Ask) -> tuple[OverShare, int]:
        index = self._indexes.of(self.ssn, ask.queue)
        index.refresh_for(ask.queue)
        if may_have_pool(ask.task):
            index.add_crowded(ask)
        return index, index.kinds_for(ask)

    @override
    def context(self, ask: Ask) -> PreemptionContext:
        index = self._indexes.of(self.ssn, ask.queue)
        wanted = partial(self._wants, ask, self._avoids_cycles and index.would_exceed_share(ask))
        return PreemptionContext(self.ssn, ask, self.action, wanted, self.voters, between_queues=True)

    def _wants(self, ask: Ask, exceeds_share: bool, victim: Task) -> bool:
        """Return whether reclaim considers a pod as a victim for the pending task in `ask`.

        `exceeds_share` says that the task would take its own queue beyond its share. In that case a victim is ruled out
        if its queue could at once reclaim the resources back.
        """
        if not may_take(self.ssn, ask, victim):
            return False
        home = victim.job.queue if victim.job is not None else None
        return not (
            exceeds_share and home is not None and all(each.claims(home, victim.request) for each in self._predictors)
        )

    @override
    def objection(self, ctx: PreemptionContext, eviction: Eviction) -> Task | None:
        """Return a victim whose queue could at once reclaim the resources back, or None.

        An eviction of a single pod is not checked if the plugins can predict this, because such pods were already ruled
        out.
        """
        if not self._avoids_cycles or (self._predictors and len(eviction.victims) == 1):
            return None
        return next((victim for victim in eviction.victims if is_claimed_back(self.ssn, ctx.ask.task, victim)), None)

    @override
    def may_end_hold(self, task: Task, held: Task) -> bool:
        """Return whether the held pod's job borrows, or has crashed on the nodes that were freed for it."""
        ssn, job, holder = self.ssn, task.job, held.job
        if job is None or holder is None or (home := holder.queue) is None or not ssn.queue_shares.allow_borrowing:
            return False
        if not (home.reclaimable if home is job.queue else home.is_reclaimable_by(job.queue)):
            return False
        is_crashing = holder.has_crashed and holder.freed_until > ssn.steady and ssn.expects_pods(holder)
        return is_crashing or (home is not job.queue and share_lets_go(ssn, task, held))

    @override
    def revise(self, job: Job, statement: Statement) -> None:
        if self._avoids_cycles and self.ssn.type_columns.typed and self.ssn.queue_shares.allow_borrowing:
            self._own_types = self._own_types or OwnTypes(self)
            self._own_types.revise(job, statement)

    @override
    def limit_victims(self, ask: Ask) -> Iterable[Task] | None:
        """Return the pods that count against the queue limit that blocks the task, or None if no limit blocks the task.

        Reclaim can relieve only a limit that several queues have in common, such as the limit of their parent. For any
        other limit the result is empty.
        """
        limit = under_limit(self.ssn, ask)
        if limit is None:
            return None
        if all(queue is ask.queue for queue in limit.queues):
            return ()
        # All queues under a common limit use the same list of pods. `_wants` skips those of the reclaiming queue.
        key = frozenset(limit.queues), frozenset(limit.columns), limit.covers
        if key not in self._limit_victims:
            self._limit_victims[key] = LimitVictims(partial(_jobs_under, limit), limit)
        return self._limit_victims[key]

    # ------------------------------------------------------------------ what they cost

    @override
    def cost(self, ctx: PreemptionContext, eviction: Eviction) -> Cost:
        """Return the cost of an eviction: its `Loss`, followed by tie-breakers.

        At an equal loss, the preferences are, in order:

        - not taking a queue below its share by breaking a gang;
        - the fewest victims;
        - a single victim whose queue keeps its share;
        - the lowest priorities.
        """
        below_share = eviction.breaks_a_gang and ctx.goes_below_share(eviction.victims)
        priorities = eviction.priorities
        return *loss_of(self.ssn, eviction.victims), below_share, len(priorities), eviction.kind, sum(priorities)

    @override
    def deferral(self, job: Job, statement: Statement) -> Deferral | None:
        if not self._avoids_cycles:
            return None
        has_survivors = readiness.holding(job.counts) > 0 and not job.has_started()
        if job.has_crashed and not has_survivors and (left_s := job.freed_until - self.ssn.steady) > 0:
            now = self.ssn.now
            return Deferral(now, now + left_s, messages.CRASHED(time=time_text(now + left_s, now)), now + left_s)
        return deferral_of(self.ssn, job, statement, patience_s(self.ssn.configuration.arguments_of(self.action)))

    @override
    def lower_bound(self, bounds: Bounds) -> list[FloatArray]:
        level = bounds.level_of_one()
        one_suffices, breaks = level < bounds.levels, bounds.level_of_several() == bounds.levels
        pods = np.where(breaks, bounds.gang_size, np.maximum(bounds.pods(level), 2))
        return [
            bounds.highest_priority(),
            bounds.work(self.ssn),
            np.zeros(len(level)),
            np.where(one_suffices, 1.0, pods),
            np.where(one_suffices, bounds.kind(level), 0.0),
        ]


def _jobs_under(limit: Limit) -> list[Job]:
    return [job for queue in limit.queues for job in queue.jobs.values()]
