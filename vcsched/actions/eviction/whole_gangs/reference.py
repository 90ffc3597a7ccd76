"""Volcano's victim search for `gangpreempt` and `gangreclaim`, which `gangVictimScope: all` selects (spec 04 §9).

It first looks for a domain that needs no victims. Then, in each domain, it adds victims in a fixed order, one bundle at
a time, takes the first plan in which all pending pods fit, and spares some victims that the plan does not need. A
*bundle* is either the pods that one job can spare in the domain, or the job's other pods there.
"""

from collections import Counter
from functools import cmp_to_key
from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.actions.eviction.search.committer import EvictionCommitter
from vcsched.actions.eviction.search.preemptors import is_starving, pending_jobs
from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.victims.candidates import closed_for_good
from vcsched.actions.placement.domain_search import required_sub_jobs
from vcsched.actions.placement.pod_run import is_pipelined, is_ready
from vcsched.actions.placement.role_errors import RoleErrors
from vcsched.columns.journal import EVICT
from vcsched.conf.action_arguments import nomination_ttl_s
from vcsched.framework import orders
from vcsched.framework.points import EvictionContext
from vcsched.model import podflags
from vcsched.model.hypernode import ROOT
from vcsched.model.protection import is_waived
from vcsched.model.status import EVICTABLE, RUNNING
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Plan, Statement
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task

type _Pending = list[tuple[SubJob, list[Task]]]


class _Bundle(NamedTuple):
    """Pods of one job in one domain that are evicted together. If `is_whole`, the job then falls below its minimum."""

    job: Job
    is_whole: bool
    tasks: list[Task]


class ReferenceGangSearch:
    """Volcano's victim search for one run of `gangpreempt` or `gangreclaim`."""

    def __init__(self, ssn: Session, action: str) -> None:
        self._ssn, self._action, self._reclaims = ssn, action, action == "gangreclaim"
        arguments = ssn.configuration.arguments_of(action)
        self._most_domains = arguments.int("maxDomains", 8, least=1)
        self._allows_whole = arguments.bool("allowWholeBundle", True)

    def run(self) -> None:
        """Evict for each starving job, in queue order and job order."""
        ssn, outcome = self._ssn, EvictionCommitter(self._ssn, self._action, reprieves=False)
        queues, jobs_of = orders.by_queue(ssn, [job for job in pending_jobs(ssn) if is_starving(ssn, job)])
        while queues:
            queue = queues.pop()
            jobs = jobs_of[queue.name]
            is_skipped = self._reclaims and ssn.overused(queue)
            while jobs and not is_skipped:
                job = jobs.pop()
                with ssn.guard(job):
                    if (statement := self._evict_for(job)) is not None:
                        outcome.commit(statement, job)
                        job.nominated_until = ssn.steady + nomination_ttl_s(ssn.configuration.arguments_of("allocate"))

    def _evict_for(self, job: Job) -> Statement | None:
        ssn, pending = self._ssn, self._pending(job)
        tasks = [task for _, some in pending for task in some]
        if not tasks or any(task.never_preempts for task in tasks):
            return None
        if self._reclaims and not ssn.preemptive(job.queue, tasks):
            return None
        ssn.topology.locate(job)
        plan, statement = self._plan(job, pending, self._total(tasks)), ssn.statement()
        return statement if plan and not statement.replay(plan) else None

    def _plan(self, job: Job, pending: _Pending, need: FloatArray) -> Plan:
        """Return the evictions and placements for a job whose pending pods request `need`, or () if there are none."""
        ssn, table = self._ssn, self._ssn.node_table
        groups = ssn.gradient_for_job(job, ROOT, "evict") or ([] if self._is_hard(job) else [[ROOT]])
        free_in: dict[str, FloatArray] = {}
        for domain in list(dict.fromkeys([name for group in groups for name in group]))[: self._most_domains]:
            rows = self._rows(domain)
            free_in[domain] = (table.idle[:, rows] + table.releasing[:, rows]).sum(axis=1)
            if _covers(free_in[domain], need) and (plan := self._try(job, pending, [], domain)):
                return plan
        for domain, before in free_in.items():
            taken: list[_Bundle] = []
            free = before
            for bundle in self._bundles(EvictionContext(self._action, job, None, domain), need, self._rows(domain)):
                taken.append(bundle)
                free = free + self._total(bundle.tasks)
                if _covers(free, need) and (plan := self._try(job, pending, taken, domain)):
                    return self._with_fewer(job, pending, taken, domain, plan)
        return ()

    def _with_fewer(self, job: Job, pending: _Pending, taken: list[_Bundle], domain: str, plan: Plan) -> Plan:
        """Return a plan with fewer victims than `plan`, which evicts all bundles in `taken`, or else `plan` itself.

        First the last bundle is cut short by bisection, if its pods can go singly. Then the victims on nodes that the
        job does not use are spared, if it fits without any of them.
        """
        *earlier, last = taken
        too_few, enough = 0, len(last.tasks)
        while not last.is_whole and enough - too_few > 1:
            middle = (too_few + enough) // 2
            shorter = [*earlier, _Bundle(last.job, False, last.tasks[:middle])]
            if found := self._try(job, pending, shorter, domain):
                enough, taken, plan = middle, shorter, found
            else:
                too_few = middle
        used = {op.node for op in plan if op.kind != EVICT}
        cut = [(bundle, [task for task in bundle.tasks if task.node in used]) for bundle in taken]
        near = [bundle if bundle.is_whole else _Bundle(bundle.job, False, tasks) for bundle, tasks in cut if tasks]
        return (self._try(job, pending, near, domain) or plan) if near and near != taken else plan

    def _pending(self, job: Job) -> _Pending:
        """Return (sub-job, its pending pods) for each sub-job of a job, in placement order.

        If the job already has its minimum, return only the first sub-job.
        """
        ssn, required = self._ssn, required_sub_jobs(self._ssn, job)

        def compare(a: SubJob, b: SubJob) -> int:
            return (b.key in required) - (a.key in required) or (-1 if orders.sub_job_less(ssn, a, b) else 1)

        tasks = [task for task in orders.waiting_tasks(ssn, job) if not task.best_effort]
        subs = sorted({task.subjob: None for task in tasks if task.subjob is not None}, key=cmp_to_key(compare))
        return [
            (sub, [task for task in tasks if task.subjob is sub]) for sub in (subs[:1] if ssn.job_ready(job) else subs)
        ]

    def _is_hard(self, job: Job) -> bool:
        asked = [job.topology, *[sub.topology for sub in job.subjobs.values()]]
        return bool(self._ssn.gradient_for_job) and any(
            self._ssn.topology.tier_limit(job, each) is not None for each in asked
        )

    def _rows(self, domain: str) -> IntArray:
        table = self._ssn.node_table
        return self._ssn.nodes_of(domain).among(table.alive[: table.n].nonzero()[0])

    def _total(self, tasks: list[Task]) -> FloatArray:
        total: FloatArray = np.zeros(len(self._ssn.node_table.idle))
        for task in tasks:
            for column, amount in task.request.items:
                total[column] += amount
        return total

    # ------------------------------------------------------------------ bundles (§9.3, §9.4)

    def _bundles(self, context: EvictionContext, need: FloatArray, rows: IntArray) -> list[_Bundle]:
        by_job: dict[Job, list[Task]] = {}
        for row in rows.tolist():
            node = self._ssn.cluster_state.node_at[row]
            for task in list(node.tasks.values()) if node is not None else []:
                if task.job is not None and self._is_victim(context.job, task.job, task):
                    by_job.setdefault(task.job, []).append(task)

        def compare(a: _Bundle, b: _Bundle) -> int:
            return self._compare(context.job, need, a, b)

        bundles = sorted(
            [each for job, tasks in by_job.items() for each in _split(job, tasks)], key=cmp_to_key(compare)
        )
        candidates = [task for bundle in bundles for task in bundle.tasks]
        allowed = set(self._ssn.unified_evictable(context, candidates) if candidates else [])
        kept = []
        for job, is_whole, tasks in bundles:
            left = [task for task in tasks if task in allowed]
            if left and (not is_whole or (self._allows_whole and len(left) == len(tasks))):
                kept.append(_Bundle(job, is_whole, left))
        return sorted(kept, key=cmp_to_key(compare))

    def _is_victim(self, job: Job, other: Job, task: Task) -> bool:
        may_go = (task.preemptable and podflags.is_gang_victim(other.obj)) or is_waived(task, job)
        if other is job or other.queue is None or not may_go or task.status not in EVICTABLE:
            return False
        if self._reclaims:
            return other.queue.is_reclaimable_by(job.queue)
        return other.queue is job.queue and other.priority < job.priority

    def _compare(self, job: Job, need: FloatArray, a: _Bundle, b: _Bundle) -> int:
        if a.is_whole != b.is_whole:
            return 1 if a.is_whole else -1
        if not self._reclaims and a.job is not b.job and (order := self._ssn.job_order.compare(a.job, b.job)):
            return 1 if order < 0 else -1
        if a.job.queue is not b.job.queue and a.job.queue and b.job.queue and job.queue:
            return -1 if orders.loses_first(self._ssn, a.job.queue, b.job.queue, job.queue) else 1
        return -1 if self._tie_breaker(a, need) < self._tie_breaker(b, need) else 1

    def _tie_breaker(self, bundle: _Bundle, need: FloatArray) -> tuple[float, float, str, str]:
        youth = 0.0 if self._reclaims else bundle.job.created
        return -self._efficiency(bundle, need), -youth, bundle.job.key, bundle.tasks[0].uid

    def _efficiency(self, bundle: _Bundle, need: FloatArray) -> float:
        """Return what evicting a bundle of victims gains, divided by what it destroys. Higher is better.

        The gain is the resources that the bundle frees, and the loss is the requests of the bundle's whole job. Both
        are measured as fractions of `need`, the pending gang's requests. A bundle that does not break its job gets
        infinity.
        """
        asked = need > 0
        gain = float((np.minimum(self._total(bundle.tasks), need)[asked] / need[asked]).sum())
        loss = float((self._total(list(bundle.job.tasks.values()))[asked] / need[asked]).sum())
        return gain / loss if bundle.is_whole and loss else inf

    # ------------------------------------------------------------------ a plan (§9.5)

    def _try(self, job: Job, pending: _Pending, bundles: list[_Bundle], domain: str) -> Plan:
        """Return the plan that evicts these bundles and places the job in the domain, or () if the job does not fit."""
        ssn, statement = self._ssn, self._ssn.statement()
        was_ready, is_placed = ssn.job_ready(job), False
        for victim in [task for bundle in bundles for task in bundle.tasks]:
            statement.evict(victim, self._action)
        for sub, tasks in pending:
            groups = ssn.gradient_for_sub_job(sub, domain, "evict") if self._is_hard(job) else [[domain]]
            is_placed = any(self._pipeline(sub, tasks, name, statement) for group in groups for name in group)
            if not is_placed or was_ready or ssn.job_pipelined(job):
                break
        if is_placed and ssn.job_pipelined(job):
            return statement.plan()
        statement.rollback()
        return ()

    def _pipeline(self, sub: SubJob, tasks: list[Task], domain: str, statement: Statement) -> bool:
        """Pipeline all these pods in a domain, or none, and return whether they were pipelined."""
        ssn, job, mark, table = self._ssn, sub.job, statement.mark(), self._ssn.node_table
        errors = RoleErrors() if RoleErrors.are_kept(ssn, "allocate") else None
        for task in tasks:
            rows, closed = self._rows(domain), closed_for_good(ssn, task)
            if not closed[table.alive[: table.n]].all():
                rows = rows[~closed[rows]]
            is_allowed = len(rows) > 0 and ssn.allocatable(job.queue, task) and ssn.pre_predicate(task) is None
            row = self._best_row(task, rows, errors) if is_allowed else None
            node = ssn.cluster_state.node_at[row] if row is not None else None
            if node is None or statement.pipeline(task, node, after_eviction=True):
                break
        else:
            if is_ready(ssn, job, sub) or is_pipelined(ssn, job, sub):
                return True
        statement.rollback(mark)
        return False

    def _best_row(self, task: Task, rows: IntArray, errors: RoleErrors | None) -> int | None:
        search, n = self._ssn.search, self._ssn.node_table.n
        ask = search.ask(task)
        found = search.feasible(ask, room=True, rows=rows)
        if errors is not None and task.role:
            found = found[
                ~errors.closed_to_role(task, np.isin(np.arange(n), rows), np.isin(np.arange(n), found))[found]
            ]
        idle = found[search.state(ask).idle_ok[found]]
        return search.best(ask, idle if len(idle) else found) if len(found) else None


def _covers(free: FloatArray, need: FloatArray) -> bool:
    return bool((free > need - EPSILON)[need > 0].all())


def _split(job: Job, tasks: list[Task]) -> list[_Bundle]:
    """Divide a job's possible victims into at most two bundles: the pods that the job can spare, and those that its
    minimums need.
    """
    tasks = sorted(tasks, key=lambda task: (task.priority, task.status == RUNNING, task.uid))
    surplus = gangs.spare(job)
    if surplus < 0:
        return [_Bundle(job, False, tasks)]
    roles = {role: job.role_ready_count(role) - least for role, least in job.enforced_roles.items()}
    ready = {sub for sub in job.subjobs.values() if sub.is_ready()} if job.policies else set()
    groups = Counter([sub.policy for sub in ready if sub.policy])
    groups.subtract(job.group_minimums())
    safe: list[Task] = []
    whole: list[Task] = []
    for task in tasks:
        sub = task.subjob if task.subjob in ready else None
        if surplus <= 0 or roles.get(task.role, 1) <= 0 or (sub is not None and groups[sub.policy] <= 0):
            whole.append(task)
            continue
        safe.append(task)
        surplus -= 1
        if task.role in roles:
            roles[task.role] -= 1
        if sub is not None:
            ready.discard(sub)
            groups[sub.policy] -= 1
    return [_Bundle(job, is_whole, some) for is_whole, some in ((False, safe), (True, whole)) if some]
