"""preempt: a starving job evicts pods of other jobs in its queue, then its own tasks of lower priority (spec 04 §6).

Evictions are committed only when the job is promised all the room it needs; a task that finds no node is skipped, and
evictions for a job that does not get enough room are undone.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from vcsched.eviction.freeable import Freeable, Nobody
from vcsched.eviction.limits import is_at_limit, make_way
from vcsched.eviction.on_node import make_room
from vcsched.eviction.outcome import Outcome
from vcsched.eviction.shares import under_limit
from vcsched.eviction.topology_aware import TopologyAware
from vcsched.eviction.victims import PreemptionContext, closed_for_good, rows_to_try
from vcsched.eviction.waiting.attempts import Memory, claim, stage, task_signature
from vcsched.eviction.waiting.equivalence import preemptors_by_queue
from vcsched.eviction.waiting.lower import LowerJobs
from vcsched.eviction.waiting.preemptors import EligibleJobs, Preemptors, is_starving, pre_filters_pass
from vcsched.eviction.waiting.rights import Right, has_lower_sibling, is_lower, is_rival, is_sibling, may_preempt
from vcsched.framework.orders import queue_of_queues, waiting_tasks
from vcsched.model.status import PIPELINED
from vcsched.placement.fit import fit_test, has_room
from vcsched.placement.nominations import free_node
from vcsched.placement.role_errors import RoleErrors

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.eviction.on_node import Eviction
    from vcsched.eviction.victims import TaskTest
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

ENOUGH_NODES = 16
"""How many nodes are compared where it takes more than it might; more would take time and seldom be better."""


class Preempt:
    name: ClassVar = "preempt"

    def __init__(self) -> None:
        self._memory = Memory()
        self._preemptors = Preemptors()
        self._eligible = EligibleJobs(self._preemptors, self._preemptors.hear)
        self._lower = LowerJobs(self._preemptors)

    def execute(self, ssn: Session) -> None:
        arguments = ssn.configuration.arguments_of(self.name)
        aware = arguments.bool("enableTopologyAwarePreemption", False)
        self._dry_run = TopologyAware(ssn, arguments) if aware else None
        self._errors = RoleErrors() if RoleErrors.are_kept(ssn, self.name) else None
        self._lower.begin(ssn)
        self._nobody = Nobody(ssn)
        self._losing = None if ssn.eviction_policy.protects else ssn.preemptable.losing_queues()
        self._outcome = Outcome(ssn, self.name)
        eligible = self._eligible.find(ssn) if ssn.eviction_policy.protects else self._eligible.everybody(ssn)
        has_hope = partial(self._has_hope, ssn) if ssn.eviction_policy.preempt_spares else None
        jobs_of = preemptors_by_queue(ssn, eligible, partial(_takes_part, ssn), has_hope)
        queues = queue_of_queues(ssn, jobs_of)
        while queues:
            jobs = jobs_of.pop(queues.pop())
            jobs.review()
            while jobs:
                job = jobs.pop()
                with ssn.guard(job):
                    self._between_jobs(ssn, job)
                if job.counts[PIPELINED]:
                    jobs.review()
            for job in jobs.listed:  # twins hold nothing
                with ssn.guard(job):
                    self._inside(ssn, job)
        self._outcome.close()

    # ------------------------------------------------------------------ the two stages

    def _between_jobs(self, ssn: Session, job: Job) -> None:
        victims = self._victims(ssn, job)
        remembers = ssn.eviction_policy.preempt_spares
        if remembers and not any(self._has_hope(ssn, task) for task in job.pending.values()):
            return  # the room that is free is allocate's business
        like = self._eligible.signatures.of(ssn, job, ssn.preemptable) if remembers else None
        if remembers and self._memory.has(ssn, like):
            return
        tasks = waiting_tasks(ssn, job)
        right = claim(ssn, job, ssn.preemptable) if remembers else None
        statement = ssn.statement()
        is_in_need = ssn.job_starving(job)
        for task in tasks:
            if not is_in_need:
                break
            key = (stage(right, job, statement), task_signature(ssn, task)) if remembers else None
            if remembers and self._memory.has(ssn, key):
                continue
            if self._attempt(ssn, task, statement, is_rival, victims):
                is_in_need = ssn.job_starving(job)
            elif remembers:
                self._memory.add(ssn, key)
        if not self._outcome.settle(statement, job) and remembers:
            self._memory.add(ssn, like)

    def _inside(self, ssn: Session, job: Job) -> None:
        if ssn.eviction_policy.preempt_spares and job.is_all_pending():
            return  # it holds nothing, as most
        for task in waiting_tasks(ssn, job):
            statement = ssn.statement()
            if ssn.eviction_policy.preempt_spares and not has_lower_sibling(task, job):
                return
            could_lose = not job.is_all_pending() and ssn.preemptable.who_could_lose([job])
            victims = Freeable(ssn, [job]) if could_lose else self._nobody
            done = self._attempt(ssn, task, statement, is_sibling, victims)
            if done and not ssn.eviction_policy.preempt_spares:
                self._outcome.commit(statement, job)
            elif not done or not self._outcome.settle(statement, job):
                statement.rollback()
                return

    # ------------------------------------------------------------------ one task

    def _has_hope(self, ssn: Session, task: Task) -> bool:
        """Whether the task could get room from lower jobs, or a part of its queue's limit where room is free."""
        return task.job is not None and self._victims(ssn, task.job).could_help(ssn, ssn.search.ask(task))

    def _attempt(self, ssn: Session, task: Task, parent: Statement, may_take: Right, victims: Freeable) -> bool:
        """Find a node for the task, with evictions if necessary; the operations are added to `parent`."""
        ask = ssn.search.ask(task)
        if not may_preempt(ssn, ask) or not pre_filters_pass(ssn, task):
            return False
        if ssn.eviction_policy.preempt_spares:
            if (node := free_node(ssn, ask)) is not None:
                return not parent.pipeline(task, node)
            if not victims.tasks:
                return False
        if not victims.tasks and self._nobody.cannot_help(ssn, ask):
            if self._errors is not None and task.role:
                self._rows(ssn, ask)  # for the next ones of its role
            else:
                ssn.search.pass_over(ask)
            return False
        return self._with_evictions(ssn, ask, parent, partial(may_take, task), victims)

    def _with_evictions(self, ssn: Session, ask: Ask, parent: Statement, wanted: TaskTest, victims: Freeable) -> bool:
        task = ask.task

        def lower(victim: Task) -> bool:
            return is_lower(victim, task) and wanted(victim)

        ctx = PreemptionContext(ssn, ask, self.name, lower if ssn.eviction_policy.protects else wanted, ssn.preemptable)
        rows = self._rows(ssn, ask)
        if not len(rows):
            return False
        if not ssn.eviction_policy.preempt_spares or not is_at_limit(ctx):
            return self._on_some_node(ctx, rows, victims, parent)
        statement = ssn.statement()
        lower_tasks = victims.counting_in(under_limit(ssn, ask))
        if make_way(ctx, lower_tasks, statement):
            if (node := free_node(ssn, ask)) is not None:
                found = not statement.pipeline(task, node, after_eviction=True)
            else:
                found = self._on_some_node(ctx, rows, victims, statement)
            if found:
                parent.absorb(statement)
                return True
        statement.rollback()
        return False

    def _on_some_node(self, ctx: PreemptionContext, rows: IntArray, victims: Freeable, parent: Statement) -> bool:
        if self._dry_run is not None:
            return self._dry_run.attempt(ctx, rows, parent)
        could_fit = victims.could_fit(ctx.ask.request, rows)
        if not len(could_fit):
            return False
        ranked = ctx.ssn.search.ranked(ctx.ask, rows, could_fit)
        if ctx.ssn.eviction_policy.preempt_spares:
            return self._on_cheapest_node(ctx, ranked, victims, parent)
        return any(self._on_node(ctx, row, victims, parent) for row in ranked.tolist())

    def _on_cheapest_node(self, ctx: PreemptionContext, rows: IntArray, victims: Freeable, parent: Statement) -> bool:
        """Of all nodes the one where the least important pods go, of equals the fewest, then the first of the rows. A
        more important one would come back and push these out in turn."""
        ssn = ctx.ssn
        best: Eviction | None = None
        seen = 0
        for row, least in victims.cheapest_first(ctx.ask.request, rows):
            if best is not None and (seen == ENOUGH_NODES or best.price <= least):
                break
            trial = ssn.statement()
            found = self._on_node(ctx, row, victims, trial)
            if found is None:
                continue
            if found.price <= least:
                parent.absorb(trial)
                return True
            trial.rollback()
            seen += 1
            if best is None or found.price < best.price:
                best = found
        return best is not None and self._on_node(ctx, best.node.row, victims, parent) is not None

    def _victims(self, ssn: Session, job: Job) -> Freeable:
        """What the jobs hold that could be victims of this one."""
        queue = job.queue
        assert queue is not None
        if self._losing is not None and queue not in self._losing:
            return self._nobody
        return self._lower.of(ssn, queue, job.priority)

    def _rows(self, ssn: Session, ask: Ask) -> IntArray:
        """Rows to try."""
        rows = rows_to_try(ssn, ask, are_all=ssn.eviction_policy.preempt_spares)
        if self._errors is None or not ask.task.role:
            return rows
        looked_at = ssn.node_table.alive[: ssn.node_table.n] & ~closed_for_good(ssn, ask.task)
        passing = np.zeros_like(looked_at)
        passing[rows] = True
        closed = self._errors.stand_against(ask.task, looked_at, passing)
        return rows[~closed[rows]]

    def _on_node(self, ctx: PreemptionContext, row: int, victims: Freeable, parent: Statement) -> Eviction | None:
        ssn, ask, node = ctx.ssn, ctx.ask, ctx.ssn.cluster_state.node_at[row]
        assert node is not None
        assert ask.queue is not None
        allowed = ctx.allowed([task for task in victims.tasks.get(row, ()) if ctx.may_look_at(task)])
        ssn.metrics.preemption_tried(len(allowed))
        if not has_room(ssn, ask.task, node, allowed):
            return None
        enough = fit_test(ssn, ask, node, ask.queue)
        return make_room(ctx, node, allowed, parent, enough, keep_all=not ssn.eviction_policy.preempt_spares)


def _takes_part(ssn: Session, job: Job) -> bool:
    if not is_starving(ssn, job) or job.topology is not None:
        return False
    return not job.policies or all(sub.topology is None for sub in job.subjobs.values())
