"""The victim search: find a node for a task, and the cheapest pods to evict for it.

These steps run for each pending task of a job:

1. If a node has enough free resources, take it.
2. If the task's queue is at a limit, try evicting the least important pods that count against the limit.
3. Take candidate nodes from the victim index, in the order of a lower bound on their cost (see `cost`).
4. On each, make a dry run: evict until the task fits the node and its queue's limit. Then spare the victims that turn
   out to be unnecessary.
5. Stop when no further candidate can be cheaper, and keep the cheapest.

The evictions are committed only if the job then has all the tasks that it needs to start. The action's `VictimRules`
say which pods may be victims, and what they cost.

Some jobs are handed to the package `whole_gangs`, which chooses the victims for all their tasks together. These are the
jobs of `gangpreempt` and `gangreclaim`, and jobs with a topology or sub-groups. It also gets a gang for which the
search above has failed, if the victims or the node of one task may have left none for a later task.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from vcsched.actions.eviction.retry.failures import FailedAttempts
from vcsched.actions.eviction.search.committer import EvictionCommitter
from vcsched.actions.eviction.search.cost import Loss, cheapest_on, victim_priority
from vcsched.actions.eviction.search.dry_run import Eviction, evict_on_node, evict_within_limit
from vcsched.actions.eviction.search.further_pods import FurtherPods, has_parts
from vcsched.actions.eviction.search.idle_holds import IdleHolds
from vcsched.actions.eviction.search.preemptors import distinct_tasks
from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.victims.candidates import Unit, by_preference, rows_to_try
from vcsched.actions.eviction.whole_gangs.one_type import prefer_one_type
from vcsched.actions.eviction.whole_gangs.planner import GangPlanner
from vcsched.actions.placement.backtracking import order_matters
from vcsched.actions.placement.fit import free_node, has_room
from vcsched.columns.journal import EVICT
from vcsched.columns.node_set import NodeSet
from vcsched.framework.orders import waiting_tasks
from vcsched.framework.search_budget import steps_taken
from vcsched.framework.signatures import job_signature, standing, task_signature
from vcsched.model.status import PIPELINED
from vcsched.search.summary import EPSILON
from vcsched.shares.crowding import may_have_pool

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.index import Candidate, Victim
    from vcsched.actions.eviction.search.rules import Cost, VictimRules
    from vcsched.actions.eviction.victims.candidates import PreemptionContext
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.statement import Statement
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

ENOUGH_NODES = 16
"""The search for one task settles for its best plan after this many successful dry runs.

It stops earlier if a dry run costs no more than its node's lower bound, because no later node can be cheaper.
"""

PRICED_NODES = 64
"""The search for one task settles for its best plan after ruling out this many nodes without a dry run.

A node is ruled out if even its cheapest victims cost more than that plan.
"""

LARGE_PLAN = 32
"""If a job's evictions are deferred, its plan is computed again after every change of the cluster, unless the plan has
more placements and evictions than this.
"""

MANY_STEPS = 500
"""A failed search with more steps than this is not repeated after every change (see `framework.search_budget`)."""

PARTNER_SCORE = 1e9
"""A score bonus that steers a job's evictions towards segments and sub-groups that have already lost a pod to that job.

The nodes of their remaining pods get the bonus, because these pods are useless anyway.
"""


class VictimSearch:
    """The victim search of one eviction action. It remembers failed attempts across sessions."""

    skips_jobs: ClassVar[bool] = True
    """Whether the action may skip the jobs that no eviction can help.

    It is False for Volcano's searches, in which even a failed search affects later ones.
    """

    def __init__(self) -> None:
        self._failed = FailedAttempts()
        self._searched: dict[Job, set[str]] = {}  # the domains that an interrupted search has ruled out
        self._free: dict[Shape, IntArray] = {}
        self._free_at = -1, -1
        self._further = 0
        self._batch_has_failed = self._are_holds_lifted = False
        self._partner_rows: set[int] = set()

    def begin(self, rules: VictimRules) -> None:
        """Start a run of the action in a session."""
        self.ssn, self.rules = rules.ssn, rules
        batches = self.skips_jobs and rules.ssn.eviction_policy.keeps_nominations and not self._batch_has_failed
        self._committer = EvictionCommitter(rules.ssn, rules.action, reprieves=self.reprieves(), batches=batches)
        if rules.ssn.journal:
            rules.ssn.reservations.end_used()
        self._failed.begin(rules.ssn)
        takes_holds = self.skips_jobs and rules.ssn.eviction_policy.keeps_nominations and rules.ssn.journal
        self._idle_holds = IdleHolds(rules) if takes_holds else None
        self._searched = {job: names for job, names in self._searched.items() if job.pending}
        self._planner: GangPlanner | None = None
        self._further_pods: dict[Job, FurtherPods] = {}

    def end(self) -> None:
        """End the run of the action."""
        self._committer.close()
        self._batch_has_failed = self._committer.has_failed

    def reprieves(self) -> bool:
        """Return whether victims that turn out to be unnecessary are spared."""
        return True

    # ------------------------------------------------------------------ a job

    def make_room_for(self, job: Job, further: int = 0) -> None:
        """Evict pods for a job's pending tasks, and pipeline these tasks, until the job is no longer starving.

        Then continue for up to `further` pods, segments or sub-groups above the job's minimum. Commit if the job can
        then start, and otherwise undo everything.
        """
        ssn, pipelined = self.ssn, job.counts[PIPELINED]
        self._further = further
        signature = job_signature(ssn, job) if self.rules.voters.judges_alike else job
        before = job.deferral
        search = self.rules.action, signature
        if not self._failed.stands(ssn, signature) and ssn.search_budget.allows(search, job):
            start = steps_taken(ssn)
            self._search(job, signature)
            if job.counts[PIPELINED] == pipelined:
                ssn.search_budget.failed(search, steps := steps_taken(ssn) - start, job)
                if steps > MANY_STEPS and job not in self._searched:
                    self._failed.pause(signature)
            self._failed.deferrals[signature] = job.deferral
        job.deferral = self._failed.deferrals.get(signature) or job.deferral
        if job.deferral is not None and job.deferral.holds(ssn.now):
            ssn.wake_at(job.deferral.until)
            if before is None or not before.holds(ssn.now):
                ssn.accounting.touch(job)

    def _search(self, job: Job, signature: Hashable) -> None:
        try:
            self.ssn.preemptor_changed(job)
            if self._further and not self.ssn.job_starving(job):
                self._above_minimum(job)
            else:
                self._for_job(job, signature)
                self._without_holds(job, signature)
        finally:
            self.ssn.preemptor_changed(None)

    def _without_holds(self, job: Job, signature: Hashable) -> None:
        """If the search for a job has failed, repeat it as if the holds that must give way to the job did not exist."""
        ssn, holds, committer = self.ssn, self._idle_holds, self._committer
        if holds is None or job in self._searched or not ssn.job_starving(job):
            return
        if job.deferral is not None and job.deferral.holds(ssn.now):
            return
        if (task := next(filter(holds.are_in_the_way, distinct_tasks(job)), None)) is None:
            return
        nominated_all, committer.nominates_all, self._are_holds_lifted = committer.nominates_all, True, True
        try:
            with holds.lifted(job, task):
                self._for_job(job, signature)
        finally:
            committer.nominates_all, self._are_holds_lifted = nominated_all, False

    def _for_job(self, job: Job, signature: Hashable) -> None:
        ssn = self.ssn
        tasks = waiting_tasks(ssn, job)
        if not any(map(self._could_victims_help, distinct_tasks(job))) or not self.rules.may_evict_for_all(job, tasks):
            return
        if self.rules.voters is ssn.unified_evictable or has_parts(ssn, job):
            self._for_whole_gang(job, tasks, signature)
            return
        statement = self._unless_deferred(job, signature, partial(self._pod_by_pod, job, tasks))
        if statement is None or self._conclude(statement, job):
            return
        is_intricate = not ssn.compat.first_choice_stands and job.min_available > 1 and order_matters(ssn, tasks)
        if (is_thorough := is_intricate or self._is_limited_by_node(tasks[0])) or self.rules.victims_compete:
            self._for_whole_gang(job, tasks, signature, is_brief=not is_thorough)
        else:
            self._failed.add(ssn, signature)

    def _pod_by_pod(self, job: Job, tasks: list[Task]) -> Statement:
        ssn, statement = self.ssn, self.ssn.statement()
        failed: set[Hashable] = set()  # since the last success, which may have freed more than it needed
        self._partner_rows = set()
        for task in tasks:
            if not ssn.job_starving(job):
                break
            like = task_signature(ssn, task)
            if like in failed or not self.rules.may_evict_for(task):
                continue
            mark = statement.mark()
            if self.place(task, statement):
                failed.clear()
                victims = [op.task for op in statement.ops[mark:] if op.kind == EVICT]
                self._partner_rows |= gangs.rows_of_partners(ssn, victims) if job.min_available > 1 else set()
            elif ssn.cluster_state.uses_caches:
                failed.add(like)
        prefer_one_type(self.rules, job, statement)
        return statement

    def _for_whole_gang(self, job: Job, tasks: list[Task], signature: Hashable, *, is_brief: bool = False) -> None:
        planner = self._planner = self._planner or GangPlanner(self.rules)
        tasks = self.rules.evicting(job, [task for task in tasks if not task.best_effort])
        searched = self._searched.pop(job, set())

        def plan() -> Statement:
            found = planner.plan(job, tasks, searched, is_brief=is_brief)
            prefer_one_type(self.rules, job, found)
            if found:
                searched.clear()
            return found

        statement = self._unless_deferred(job, signature, plan)
        if statement is None or self._conclude(statement, job, is_reprieved=True):
            return
        if planner.is_interrupted:
            self._searched[job] = searched
        else:
            self._failed.add(self.ssn, signature)

    def _above_minimum(self, job: Job) -> None:
        could_help = job in self._further_pods or any(map(self._could_victims_help, distinct_tasks(job)))
        if not (could_help and self._conclude(self.ssn.statement(), job)):
            self._failed.add(self.ssn, job)

    def _conclude(self, statement: Statement, job: Job, *, is_reprieved: bool = False) -> bool:
        """Finish the search for a job: commit `statement` if the job can start, and otherwise undo it. Return whether
        it is kept.

        If the job can start and may grow, pods above its minimum are added first. `is_reprieved` says that unnecessary
        victims have already been spared.
        """
        mark = statement.mark()
        if self._further and self.ssn.job_pipelined(job):
            self._grow(job, statement)
        return self._committer.settle(statement, job, is_reprieved=is_reprieved and mark == statement.mark())

    def _grow(self, job: Job, statement: Statement) -> None:
        """Pipeline pods above the job's minimum, with evictions where necessary, and add the operations to `statement`.

        Each such pod is judged like a new job: it must be allowed to evict, and its evictions may be deferred.
        """
        if job not in self._further_pods:
            self._further_pods[job] = FurtherPods(self.ssn, job)
        pods, left = self._further_pods[job], self._further
        self._partner_rows = set()
        while left and (tasks := pods.candidates()):
            if step := self._unless_deferred(job, job, partial(self._for_one_more, job, tasks, remember=not statement)):
                statement.absorb(step)
                left -= 1
            else:
                pods.give_up(tasks)

    def _for_one_more(self, job: Job, tasks: list[Task], *, remember: bool) -> Statement:
        """Evict victims so that a job can start one more of its pending `tasks`, or one more whole segment or
        sub-group.

        Return the statement with the operations, which is empty on failure. `remember` is passed to `place`.
        """
        step, tasks = self.ssn.statement(), self.rules.evicting(job, tasks)
        planner = self._planner = self._planner or GangPlanner(self.rules)
        if tasks and (has_parts(self.ssn, job) or not planner.allows_whole):
            plan = planner.plan(job, tasks, set()).plan()
            if plan and self.rules.may_evict_for_part(job, [op.task for op in plan if op.kind != EVICT]):
                step.replay(plan)
        elif tasks:
            self.place(tasks[0], step, remember=remember)
        return step

    def _unless_deferred(self, job: Job, signature: Hashable, plan: Callable[[], Statement]) -> Statement | None:
        """Call `plan` to find victims for a job, and return the resulting statement. Return None if the action defers
        the evictions.

        If nodes that are held for other jobs can be taken in place of the victims, these holds are ended, and `plan` is
        called again.
        """
        statement = plan()
        # The loop ends, because each round leaves fewer holds.
        while statement.has_evictions and self.ssn.job_pipelined(job):
            self.rules.revise(job, statement)
            if not statement.has_evictions:
                break
            if self._is_deferred(job, statement, signature):
                return None
            if self._idle_holds is None or not self._idle_holds.give_way(job, statement):
                break
            self._committer.nominates_all = True
            statement = plan()
        return statement

    def _is_deferred(self, job: Job, statement: Statement, signature: Hashable) -> bool:
        """Return whether the action prefers to wait instead of making a job's evictions. If so, undo the evictions."""
        job.deferral = self.rules.deferral(job, statement)
        if job.deferral is None:
            return False
        is_large = len(statement.ops) > LARGE_PLAN
        statement.rollback()
        self._failed.add(self.ssn, signature)
        if is_large:
            self._failed.pause(signature)
        return True

    def _is_limited_by_node(self, task: Task) -> bool:
        """Return whether the task's queue may be at a limit that covers only some nodes, such as a limit on a node
        group.

        A victim on one node can then make room for the task on another.
        """
        return self.ssn.eviction_policy.preempt_spares and self.ssn.limited_by_node(task)

    def exchange(self, task: Task, rules: VictimRules) -> bool:
        """Evict pods of the task's own job to place the task. Commit and return True only if the job can then start."""
        assert task.job is not None
        return self._committer.settle(self._place_under(task, rules), task.job)

    def _place_under(self, task: Task, rules: VictimRules) -> Statement:
        statement, usual, self.rules = self.ssn.statement(), self.rules, rules
        try:
            if rules.may_evict_for(task):
                self.place(task, statement, remember=False)
        finally:
            self.rules = usual
        return statement

    # ------------------------------------------------------------------ a task

    def could_help(self, task: Task) -> bool:
        """Return whether an eviction, or the end of a hold, might help the task.

        If the answer is False, neither helps any other task with the same signature.
        """
        holds = self._idle_holds
        return self._could_victims_help(task) or (holds is not None and holds.are_in_the_way(task))

    def _could_victims_help(self, task: Task) -> bool:
        ssn, rules = self.ssn, self.rules
        ask = ssn.search.ask(task)
        index, kinds = rules.index(ask)
        if len(rows := index.possible_rows(ssn, ask, kinds)):
            return not self._finds_all_reserved(ask, rows)
        if not rules.holds_free_resources and index.is_empty():
            return False
        if not len(self.free_rows(ask)):
            return False
        if self._is_limited_by_node(task):
            return True
        if (victims := rules.limit_victims(ask)) is not None:
            return victims != ()
        return rules.holds_free_resources and not ssn.search.full.is_kept_from(ask)

    def _finds_all_reserved(self, ask: Ask, rows: IntArray) -> bool:
        """Return whether evicting for a job of one pod is pointless, because every node that it could get is reserved
        for other jobs.

        `rows` are the nodes where evictions could make the pod fit. The nodes that are already free are checked too.
        The answer is False if the job's queue is at a limit.
        """
        reservations, job = self.ssn.reservations, ask.task.job
        if not reservations.exist or job is None or len(job.tasks) > 1:
            return False
        if not reservations.reserved_for_others(ask, np.concatenate((rows, self.free_rows(ask)))).all():
            return False
        return self.rules.limit_victims(ask) is None and not self._is_limited_by_node(ask.task)

    def place(self, task: Task, parent: Statement, *, remember: bool = True) -> bool:
        """Pipeline a task on a node, with evictions if necessary, and return whether that worked.

        The operations are added to `parent`. With `remember`, a failure is cached, so that equal tasks do not repeat
        the search.
        """
        ssn, job = self.ssn, task.job
        assert job is not None
        key = None
        if remember and not (parent or self._are_holds_lifted):  # otherwise the state may still be undone
            size = job.min_available if may_have_pool(task) else 0  # a queue's part of a pool must cover the gang
            key = standing(job) if self.rules.voters.judges_alike else job, size, task_signature(ssn, task)
            if self._failed.stands(ssn, key):
                return False
        if not self.pre_filters_pass(task):
            return False
        ask = ssn.search.ask(task)
        node = self.free_node(ask)
        if node is not None:
            return not parent.pipeline(task, node)

        ctx, limit = self.rules.context(ask), self.rules.limit_victims(ask)
        ctx.partner_rows = self._partner_rows
        if limit is not None:
            found = self._at_limit(ctx, limit, parent)
            if not found and key is not None:
                self._failed.add(ssn, key)
            return found

        index = self.rules.index(ask)[0]
        assert ask.queue is not None
        rows = rows_to_try(ssn, ask, are_all=True)
        if key is not None:
            rows = self._failed.rows_to_repeat(ssn, key, index, ask.queue, rows)
        found = any(self._cheapest(ctx, group, parent) for group in by_preference(ssn, rows))
        if not found and key is not None:
            is_local = not ssn.search.state(ask).live.filters  # else pods on other nodes count, too
            self._failed.add(ssn, key, index if is_local else None, ask.queue)
        return found

    def pre_filters_pass(self, task: Task) -> bool:
        """Return whether the task passes the pre-filters, the checks that do not depend on a node."""
        if task.nominated:
            self.ssn.pre_filtered.add(task.uid)
        return self.ssn.pre_predicate(task) is None

    def free_node(self, ask: Ask) -> Node | None:
        """Return a node that takes the task without an eviction, within its queue's limit."""
        rows = self.free_rows(ask)
        return free_node(self.ssn, ask, rows) if len(rows) else None

    def free_rows(self, ask: Ask) -> IntArray:
        """Return the rows with enough free resources for the task, except those that a filter refuses as unresolvable.

        The answer is cached by shape until any node or the cluster state changes.
        """
        state = self.ssn.cluster_state
        if self._free_at != (state.room_log.position, state.changes) or not state.uses_caches:
            self._free_at = state.room_log.position, state.changes
            self._free.clear()
        rows = self._free.get(ask.shape)
        if rows is None:
            fits = state.nodes.alive[: state.nodes.n].copy()
            for column, amount in ask.request.items:
                fits &= state.nodes.future[column, : state.nodes.n] > amount - EPSILON
            rows = self.ssn.search.openable(ask) if fits.any() else fits.nonzero()[0]
            rows = self._free[ask.shape] = rows[fits[rows]]
        return rows

    # ------------------------------------------------------------------ the candidates

    def _at_limit(self, ctx: PreemptionContext, limit: Iterable[Task], parent: Statement) -> bool:
        """Evict victims for a task whose queue is at a limit, and return whether the task was pipelined.

        `limit` has the pods that count against the limit. The cheapest of these plans wins:

        - Evict the least important of those pods, wherever they run. The task then needs a node with free resources.
        - Evict pods on one node, which makes room there and relieves the limit as well.
        """
        ssn = self.ssn
        free, (index, kinds) = self.free_rows(ctx.ask), self.rules.index(ctx.ask)
        has_a_node = len(free) > 0
        is_all_reserved = (
            has_a_node and ssn.reservations.exist and ssn.reservations.reserved_for_others(ctx.ask, free).all()
        )
        if is_all_reserved and not index.could_fit(ssn, ctx.ask, kinds):
            return False
        while True:
            trial = ssn.statement()
            units = evict_within_limit(ctx, trial, limit)
            node = self._node_after(ctx.ask, units) if units is not None else None
            if units is None or node is None or trial.pipeline(ctx.ask.task, node, after_eviction=True):
                trial.rollback()
                return units is not None and self._cheapest(ctx, rows_to_try(ssn, ctx.ask, are_all=True), parent, limit)
            plan = Eviction(node, units)
            rival = self.rules.objection(ctx, plan)
            if rival is None and has_a_node and not ctx.partner_rows:
                parent.absorb(trial)
                return True
            trial.rollback()
            if rival is None:
                return self._cheapest(ctx, rows_to_try(ssn, ctx.ask, are_all=True), parent, limit, plan)
            ctx.exclude_pods_like(rival)

    def _node_after(self, ask: Ask, victims: list[Unit]) -> Node | None:
        """Return a node with room for a task, after `victims` were evicted to bring its queue under a limit; or None.

        If nodes are kept idle for queue guarantees, the victims' nodes are preferred, so that the idle nodes stay
        completely free.
        """
        if not self.ssn.queue_shares.keeps_guarantees or not victims:
            return self.free_node(ask)
        freed = NodeSet(sorted({task.node.row for unit in victims for task in unit if task.node is not None}))
        return free_node(self.ssn, ask, within=freed) or self.free_node(ask)

    def _cheapest(
        self,
        ctx: PreemptionContext,
        rows: IntArray,
        parent: Statement,
        limit: Iterable[Task] | None = None,
        best: Eviction | None = None,
    ) -> bool:
        """Make dry runs on the candidate nodes among `rows`, and apply the cheapest eviction to `parent`.

        `best` is an earlier plan to beat. Return whether an eviction was applied.
        """
        ssn, rules = self.ssn, self.rules
        score = PARTNER_SCORE / 2 if ctx.partner_rows else np.inf  # of `best`, which only a partner's node outscores
        least: Cost = (*rules.cost(ctx, best), -score) if best is not None else ()
        compared = priced = 0
        tried_gangs: set[Job | None] = set()
        index, kinds = rules.index(ctx.ask)
        for candidate in index.cheapest_first(ctx.ask.request, kinds, rows, rules.lower_bound, partial(_scores, ctx)):
            size = len(candidate.bound)
            if best is not None and (
                compared == ENOUGH_NODES
                or priced == PRICED_NODES
                or (*least[:size], least[-1]) <= (*candidate.bound, -candidate.score)
            ):
                break
            if tried_gangs and all(task.job in tried_gangs for task, _ in candidate.victims):
                compared += 1  # the same gang would be evicted for a node with a lower score
                continue
            if best is not None and (cheapest := _least_loss(ctx, candidate)) and cheapest[0] > least[:2]:
                priced += 1
                continue
            trial = ssn.statement()
            found = self._dry_run(ctx, candidate, trial, limit)
            if found is None:
                continue
            if found.breaks_a_gang:
                trial.rollback()  # what the loss of a gang means to its queue is judged on the state before it
            cost = (*rules.cost(ctx, found), -candidate.score)
            if trial and cost[:size] <= candidate.bound:
                parent.absorb(trial)
                return True
            trial.rollback()
            compared += 1
            if cost[:2] > candidate.bound[:2]:
                found, cost = self._improved(ctx, candidate, limit, found, cost)
            if len(found.units) == 1 and found.breaks_a_gang:
                tried_gangs.add(found.victims[0].job)
            if best is None or cost < least:
                best, least = found, cost
        return best is not None and best.apply(ctx, parent)

    def _improved(
        self, ctx: PreemptionContext, candidate: Candidate, limit: Iterable[Task] | None, found: Eviction, cost: Cost
    ) -> tuple[Eviction, Cost]:
        """Look for a cheaper set of victims than `found` on the same node. Return (the cheaper eviction, its cost).

        `found` comes from evicting in the usual order, which can miss the cheapest set if the victims differ in size.
        """
        cheapest, trial = _least_loss(ctx, candidate), self.ssn.statement()
        if cheapest is None or cheapest[0] >= cost[:2]:
            return found, cost
        other = self.on_node(ctx, candidate.node, ctx.allowed(cheapest[1]), trial, limit)
        trial.rollback()
        if other is not None and (lower := (*self.rules.cost(ctx, other), -candidate.score)) < cost:
            return other, lower
        return found, cost

    def _dry_run(
        self, ctx: PreemptionContext, candidate: Candidate, trial: Statement, limit: Iterable[Task] | None
    ) -> Eviction | None:
        """Evict pods on a candidate node until the pending task fits, and pipeline the task there.

        The operations are added to the statement `trial`. On failure, `trial` stays empty, and the result is None.
        """
        ssn, task, node = self.ssn, ctx.ask.task, candidate.node
        for victim, kind in self._lone_victims(ctx, candidate) if self.rules.prefers_one_victim else ():
            found = self.on_node(ctx, node, [victim], trial, limit)
            if found is not None:
                found.kind = kind
                return found
        victims = [victim for victim, _ in candidate.victims if ctx.may_look_at(victim)]
        if not victims or not has_room(ssn, task, node, victims):
            return None
        allowed = ctx.allowed(victims)
        self.rules.count_attempt(len(allowed))
        return self.on_node(ctx, node, allowed, trial, limit) if has_room(ssn, task, node, allowed) else None

    def on_node(
        self,
        ctx: PreemptionContext,
        node: Node,
        allowed: Sequence[Task],
        parent: Statement,
        limit: Iterable[Task] | None = None,
    ) -> Eviction | None:
        """Evict `allowed` pods of a node until the task fits, pipeline the task, and add these operations to `parent`.

        Return None, and change nothing, if the task does not fit or the action objects to a victim. See `evict_on_node`
        for `limit`.
        """
        trial = self.ssn.statement()
        found = evict_on_node(ctx, node, allowed, trial, limit)
        rival = self.rules.objection(ctx, found) if found is not None else None
        if found is not None and rival is not None:
            trial.rollback()
            if len(found.victims) == 1:
                ctx.exclude_pods_like(rival)
            return None
        parent.absorb(trial)
        return found

    def _lone_victims(self, ctx: PreemptionContext, candidate: Candidate) -> Iterator[Victim]:
        """Yield the pods on a node whose eviction alone would free enough for the task, without breaking a gang.

        The plugins must allow each pod as a victim. Of pods with the same priority and the same kind in the victim
        index, only the first is yielded.
        """
        ssn, task = self.ssn, ctx.ask.task
        is_enough: dict[Request, bool] = {}
        classes: dict[tuple[int, float, bool], list[Task]] = {}
        for victim, kind in candidate.victims:
            job = victim.job
            assert job is not None
            if victim.request not in is_enough:
                is_enough[victim.request] = has_room(ssn, task, candidate.node, [victim])
            if is_enough[victim.request] and not gangs.breaks(victim):
                classes.setdefault((kind, victim_priority(victim), gangs.spare(job) <= 0), []).append(victim)
        for key in sorted(classes):
            for victim in ctx.allowed_alone(classes[key]):
                yield victim, key[0]
                if ctx.may_look_at(victim):  # else it was excluded just now, and the next pod may differ from it
                    break


def _least_loss(ctx: PreemptionContext, candidate: Candidate) -> tuple[Loss, list[Task]] | None:
    victims = [victim for victim, _ in candidate.victims if ctx.may_look_at(victim)]
    return cheapest_on(ctx.ssn, candidate.node, ctx.ask.request, victims)


def _scores(ctx: PreemptionContext) -> FloatArray:
    """Return the score of each row for the task, normalised among all nodes where evictions could help."""
    ssn = ctx.ssn
    rows, scores = ssn.search.openable(ctx.ask), np.full(ssn.node_table.n, -np.inf)
    scores[rows] = np.fmax(ssn.search.scores(ctx.ask, rows), -np.inf)  # NaN comes last
    if ctx.partner_rows:
        scores[list(ctx.partner_rows)] += PARTNER_SCORE
    return scores
