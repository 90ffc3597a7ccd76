"""Gives nodes to pending tasks one by one, until their job or sub-group has its minimum (spec 04 §4.4).

The result is a statement if the minimum is allocated or pipelined. Otherwise everything is undone. For each task that
is refused, the reason and a retry condition are added to `Reasons`. A job without sub-groups is treated as a single
sub-job.
"""

import logging
from collections import deque
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.actions.placement.choice_log import log_choice
from vcsched.actions.placement.fit import free_node, may_hold
from vcsched.actions.placement.role_errors import RoleErrors
from vcsched.cache.writes.refusing import RefusingNodes
from vcsched.cache.writes.status_writer import StatusWriter
from vcsched.columns.node_set import NodeSet
from vcsched.model import readiness
from vcsched.model.task import Attempt
from vcsched.model.waiting.blocked import STANDS, RetryCondition, RetryHint
from vcsched.model.waiting.fit_errors import FitRecord
from vcsched.search.failures import only
from vcsched.search.rules import Choice

if TYPE_CHECKING:
    from vcsched.actions.placement.domain_packing import Packer
    from vcsched.actions.placement.reasons import Reasons
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.form import Form, Shape
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

log = logging.getLogger(__name__)

REFUSED = "node(s) to which the API server refused binds, or whose kubelet admits no pod"


class Mode(NamedTuple):
    """Which resources the placer may use: idle ones (`allocates`), those being freed (`pipelines`), or both."""

    allocates: bool
    pipelines: bool

    @property
    def explains(self) -> bool:
        """Whether a failure in this mode is reported as the job's reason to wait. The other modes serve dry runs."""
        return self.allocates and self.pipelines


ALLOCATE_OR_WAIT: Final = Mode(allocates=True, pipelines=True)
ALLOCATE_NOW: Final = Mode(allocates=True, pipelines=False)
AFTER_EVICTIONS: Final = Mode(allocates=False, pipelines=True)
"""The mode in which every pod is pipelined, and terminating pods count as gone for all filters."""


class PodRun:
    """Places the tasks of a job or sub-group greedily, one by one, during one action.

    Between calls, it remembers for which roles of a sub-job a task has found no node.
    """

    def __init__(self, ssn: Session, mode: Mode) -> None:
        self._ssn = ssn
        self._allocates, self._pipelines, self._explains = mode.allocates, mode.pipelines, mode.explains
        self._failed_roles: dict[str, dict[str, dict[Shape, FitRecord | None]]] = {}  # by sub-job, role and shape
        self._keeps_errors = mode.explains and RoleErrors.are_kept(ssn, "allocate")
        if mode.explains and ssn.compat.role_skip:  # also for what an earlier action could not place
            for uid in ssn.refusals.fits:
                self._note_role(ssn.cluster_state.tasks[uid])

    def forget(self, sub: SubJob) -> None:
        """Forget which roles of a sub-job have found no node. Call this before the sub-job is tried on another node
        set.
        """
        self._failed_roles.pop(sub.key, None)

    def run(
        self,
        job: Job,
        sub: SubJob,
        tasks: deque[Task],
        nodes: NodeSet,
        reasons: Reasons,
        *,
        hypernode: str = "",
        packer: Packer | None = None,
        wanted: int = 0,
    ) -> Statement | None:
        """Take tasks from the left of `tasks` and place them on `nodes`, until the sub-job `sub` has its minimum.

        Return the statement if that minimum is allocated or pipelined. Otherwise undo everything, and return None.
        Failures are added to `reasons`.

        - `wanted`: if not 0, the call succeeds if it places at least this many tasks.
        - `packer`: gets the first try at choosing each task's node.
        - `hypernode`: the name of the domain of `nodes`, for messages.
        """
        ssn, given, queue = self._ssn, nodes, job.queue
        assert queue is not None
        if self._allocates and ssn.part(RefusingNodes):
            rows = rows_accepting_binds(ssn, job, nodes.rows)
            if rows is not nodes.rows:
                nodes, packer = NodeSet(rows), None
        statement = ssn.dry_run()
        pipelined: set[Shape] = set()
        full: set[Shape] = set()
        bounded: set[tuple[Shape, int]] = set()
        errors = RoleErrors() if self._keeps_errors else None
        refused_share: set[Form] = set()
        is_scored = sub.topology is not None and ssn.topology.uses_volcano_search
        while tasks:
            task, placed = tasks.popleft(), len(statement.ops)
            if not (ssn.allocatable(queue, task) if self._allocates else may_hold(ssn, queue, task)):
                if self._explains and task.form not in refused_share:
                    refused_share.add(task.form)
                    self._over_share(job, task, placed, reasons)
                continue
            if task.gated:
                reasons.gated = task
                reasons.conditions.append(None)
                continue
            if task.role and self._explains and self._skips_role(sub, task, reasons):
                continue
            if (refused := ssn.pre_predicate(task)) is not None:
                reasons.conditions.append(ssn.blocked_jobs.shared(STANDS) if refused.stands else None)
                self._failed(task, ssn.refusals.before_nodes(refused), reasons)
            else:
                ask = ssn.search.ask(task)
                if ask.shape in full or (ask.shape in pipelined and placed >= wanted and self._has_enough(job, sub)):
                    continue
                if is_scored:
                    task.hypernode = ssn.topology.running_domain(sub)
                if (choice := self._find(ask, nodes, packer, errors)) is not None:
                    self._take(statement, task, choice)
                    if not choice.idle:
                        pipelined.add(ask.shape)
                    if self._is_done(job, sub) and len(statement.ops) >= wanted:
                        return statement
                    continue
                task.hypernode = ""
                if not self._explains:
                    full.add(ask.shape)
                    continue
                if (ask.shape, placed) not in bounded:  # one condition covers all equal pods of the job
                    bounded.add((ask.shape, placed))
                    reasons.conditions.append(self._capacity_condition(job, ask, nodes, placed))
                record = self._no_node(ask, nodes, given, reasons)
                self._failed(task, record.within(hypernode) if hypernode else record, reasons)
            if not self._goes_on(job, sub, wanted, placed + len(tasks)):
                break
        if len(statement.ops) >= wanted if wanted else self._is_done(job, sub) or self._may_wait(job, sub):
            return statement
        give_up(statement, reasons)
        return None

    def _is_done(self, job: Job, sub: SubJob) -> bool:
        """Return whether a sub-job has its minimum, so that no further task is tried."""
        if self._allocates:
            return is_ready(self._ssn, job, sub)
        return sub.is_pipelined() if job.policies else job.is_pipelined() and self._ssn.job_pipelined(job)

    def _may_wait(self, job: Job, sub: SubJob) -> bool:
        return self._explains and is_pipelined(self._ssn, job, sub)

    # ------------------------------------------------------------------ one task

    def _find(self, ask: Ask, nodes: NodeSet, packer: Packer | None, errors: RoleErrors | None) -> Choice | None:
        """Return the task's nominated node, or else the packer's choice, or else the best node."""
        if not self._allocates:
            choice = packer.choose(ask) if packer is not None else None
            node = free_node(self._ssn, ask, None, nodes) if choice is None else None
            return Choice(node.row, False) if node is not None else choice
        choice = self._nominated(ask, ask.task, nodes, errors) if ask.task.nominated else None
        if choice is None and packer is not None:
            choice = packer.choose(ask)
        if choice is None:
            choice = self._choose(ask, nodes, errors)
        return choice if choice is None or choice.idle or self._pipelines else None

    def _nominated(self, ask: Ask, task: Task, nodes: NodeSet, errors: RoleErrors | None) -> Choice | None:
        """Return the task's nominated node if it is in `nodes` and still takes the task; otherwise None.

        If the node no longer takes the task, and `nodes` is the whole cluster, the pod's nomination is cleared. So is
        one that has expired while the node's pods are still terminating.
        """
        ssn = self._ssn
        node = ssn.nodes.get(task.nominated)
        if node is not None and node.row in nodes:
            rows = np.array([node.row])
            left = self._open_to_role(ask, rows, errors)
            choice = ssn.search.choose(ask, rows if left is None else left)
            may_wait = self._pipelines and (task.job is None or ssn.steady < task.job.nominated_until)
            if choice is not None and (choice.idle or may_wait):
                return choice
        if nodes.rows is None and self._explains:
            ssn.part(StatusWriter).clear_nomination(task)
        return None

    def _choose(self, ask: Ask, nodes: NodeSet, errors: RoleErrors | None) -> Choice | None:
        left = None if errors is None else self._open_to_role(ask, nodes.rows, errors)
        search = self._ssn.search
        return search.choose_in(ask, nodes) if left is None else search.choose(ask, left)

    def _open_to_role(self, ask: Ask, rows: IntArray | None, errors: RoleErrors | None) -> IntArray | None:
        """Return `rows` without the nodes that have refused an earlier pod of the task's role. `rows` may be None for
        all nodes.

        Return None if none of those nodes would take this task anyway, so that the caller need not narrow its search.
        """
        if errors is None or not ask.task.role:
            return None
        passing = self._ssn.search.state(ask).passing(room=True)
        looked_at = self._ssn.node_table.alive[: len(passing)]
        if rows is not None:
            looked_at = only(looked_at, rows)
        closed = errors.closed_to_role(ask.task, looked_at, passing)
        return np.flatnonzero(looked_at & ~closed) if closed.any() else None

    def _take(self, statement: Statement, task: Task, choice: Choice) -> None:
        """Add the task to the statement: allocated if the node's idle resources fit it now, otherwise pipelined."""
        ssn = self._ssn
        node = ssn.cluster_state.node_at[choice.row]
        assert node is not None
        if not self._allocates:
            statement.pipeline(task, node)
            return
        log_choice(ssn, task, choice)
        is_now = choice.idle and not ssn.expects_pods(task.job)
        refusal = statement.allocate(task, node) if is_now else statement.pipeline(task, node)
        if refusal:
            log.warning("pod %s could not be placed on node %s: %s", task.key, node.name, refusal)
            return
        assert task.job is not None
        ssn.observe_placed(task.job)

    def _has_enough(self, job: Job, sub: SubJob) -> bool:
        """Return whether a job or sub-group has enough pods pipelined, so that no more are.

        Resources that are being released are held only for a gang's minimum, and not for all its pods.
        """
        return not self._ssn.compat.reserve_all_replicas and self._may_wait(job, sub)

    # ------------------------------------------------------------------ failures

    def _over_share(self, job: Job, task: Task, placed: int, reasons: Reasons) -> None:
        ssn = self._ssn
        reasons.conditions.append(self._share_condition(job, task, placed))
        if not reasons.is_over_share:
            reasons.is_over_share = True
            reasons.share_explainer = ssn.allocatable.explainer(job.queue, task) or ssn.overused.explainer(job.queue)

    def _no_node(self, ask: Ask, nodes: NodeSet, given: NodeSet, reasons: Reasons) -> FitRecord:
        """Return why no node takes a task, and add retry conditions to `reasons`.

        `given` are the nodes that the caller asked for. `nodes` are those that were searched, which leaves out the
        nodes to which binds were recently refused.
        """
        ssn = self._ssn
        record = ssn.search.failure_in(ask, nodes, room=True)
        if not record.is_for_room or nodes.rows is not None:  # a changed node may also join the set
            reasons.conditions.append(ssn.blocked_jobs.other_nodes())
        if nodes is given or nodes.rows is None:
            return record
        reasons.conditions.append(None)  # no bound tracks which nodes refuse binds
        return record.and_also(REFUSED, (len(ssn.nodes) if given.rows is None else len(given.rows)) - len(nodes.rows))

    def _share_condition(self, job: Job, task: Task, placed: int) -> RetryCondition | None:
        """Return when to retry a job after the queue's limits refused one of its tasks. None means after any change.

        - If the job's missing pods are equal: retry when the queue has enough left for all these pods.
        - If the missing pods differ: retry when the queue has more left than now.
        """
        hint = self._ssn.allocatable.hint(job.queue, task)
        if hint is None:
            return None
        missing = _missing(job, placed)
        return self._ssn.blocked_jobs.shared(hint, missing) if missing else RetryCondition(hint.measure)

    def _capacity_condition(self, job: Job, ask: Ask, nodes: NodeSet, placed: int) -> RetryCondition | None:
        """Return when to retry a job after no node in `nodes` accepted one of its tasks. None means after any change.

        - If the job's missing pods are equal: retry when the nodes have free slots for all these pods.
        - If the missing pods differ: retry when the nodes gain free resources that this task could use.
        """
        search, blocked_jobs = self._ssn.search, self._ssn.blocked_jobs
        openings, missing = search.openings(ask, nodes), _missing(job, placed)
        if openings is None:
            return None
        hint = openings.hint_for(ask)
        if hint is None:
            if not missing:
                return RetryCondition(openings.freed)
            openings.none_left()
            return self._slots_condition(RetryHint(openings.room, 1.0, openings), ask, missing)
        if hint.measure() >= 1:
            openings.recount(search.state(ask))
        if not missing or not openings.is_same_for(map(search.ask, job.pending.values()), hint):
            return None if openings.room() else RetryCondition(openings.freed)
        if hint.measure() >= 1:
            # Job filters refuse slots that the hints count. Without this the job would be retried in every session.
            hint = blocked_jobs.after_change(hint)
        return self._slots_condition(hint, ask, missing)

    def _slots_condition(self, hint: RetryHint, ask: Ask, missing: int) -> RetryCondition:
        condition = self._ssn.blocked_jobs.shared(hint, missing)
        if missing == 1 and not ask.task.held:
            condition.request = ask.shape.request
        return condition

    def _failed(self, task: Task, record: FitRecord, reasons: Reasons) -> None:
        reasons.fits[task] = record
        if task.job is not None and len(task.job.tasks) > 1:  # a job's only task has no others to skip
            self._note_role(task, record)

    def _note_role(self, task: Task, record: FitRecord | None = None) -> None:
        assert task.subjob is not None
        failed = self._failed_roles.setdefault(task.subjob.key, {})
        failed.setdefault(task.role, {})[self._ssn.search.shapes.of(task)] = record

    def _skips_role(self, sub: SubJob, task: Task, reasons: Reasons) -> bool:
        """Return whether to skip a task because an equal task of its role has already found no node (spec 04 §4.4 rule
        4).

        If so, add the task's reason to `reasons`. With the switch `roleSkip`, any task of the same role counts as
        equal.
        """
        failed = self._failed_roles.get(sub.key, {}).get(task.role)
        if not failed:
            return False
        if not self._ssn.compat.role_skip and self._ssn.search.shapes.of(task) not in failed:
            return False
        text = f"Task {task.name} with role spec {task.role} has already predicated failed, skip"
        equal = None if self._ssn.compat.role_skip else failed[self._ssn.search.shapes.of(task)]
        reasons.fits[task] = FitRecord(base=text) if equal is None or self._ssn.compat.whole_texts else equal
        return True

    def _goes_on(self, job: Job, sub: SubJob, wanted: int, possible: int) -> bool:
        """Return whether to try further tasks after one task has failed (spec 04 §4.4 rule 9).

        If `wanted` is 0, continue while the sub-job can still reach its minimum. Otherwise continue while `possible`,
        the number of tasks that are placed or untried, is at least `wanted`.
        """
        if wanted:
            return possible >= wanted
        if job.min_available == len(job.tasks) or sub.min_available >= len(sub.tasks):
            return False
        if job.policies:
            return True
        failed = self._failed_roles.get(sub.key, {})
        if not job.roles_enforced:
            hopeful = sum(1 for task in job.pending.values() if task.role not in failed)
            return readiness.ready(job.counts) + hopeful >= job.min_available
        return not any(
            job.role_minimum.get(role, 0) > 0 and job.role_ready_count(role) < job.role_minimum[role] for role in failed
        )


def give_up(statement: Statement, reasons: Reasons) -> None:
    """Undo the placements of a gang that has not reached its minimum. Record in `reasons` which node each of these pods
    had found.
    """
    for op in statement.ops:
        reasons.attempts[op.task] = Attempt(op.task.status, op.node, False)
    statement.rollback()


def rows_accepting_binds(ssn: Session, job: Job, rows: IntArray | None) -> IntArray | None:
    """Return `rows` without the nodes to which the API server recently refused to bind pods of this job.

    `rows` may be None, which means all nodes. If every node would be removed, return `rows` unchanged. The job's
    back-off then limits the attempts.
    """
    passed_over = ssn.part(RefusingNodes).passed_over(job.key, ssn.steady)
    if not passed_over:
        return rows
    refusing = [node.row for name in passed_over if (node := ssn.nodes.get(name)) is not None]
    left = np.setdiff1d(np.flatnonzero(ssn.node_table.alive[: ssn.node_table.n]) if rows is None else rows, refusing)
    if not len(left):
        return rows
    ssn.wake_in(min(passed_over.values()) - ssn.steady)
    return left


def is_ready(ssn: Session, job: Job, sub: SubJob) -> bool:
    """Return whether the sub-job `sub` has its minimum allocated. If the job has no sub-groups, check the job's own
    minimum.
    """
    return ssn.sub_job_ready(sub) if job.policies else ssn.job_ready(job)


def is_pipelined(ssn: Session, job: Job, sub: SubJob) -> bool:
    """Return whether the sub-job `sub` has its minimum allocated or pipelined. If the job has no sub-groups, check the
    job's own minimum.
    """
    return ssn.sub_job_pipelined(sub) if job.policies else ssn.job_pipelined(job)


def _missing(job: Job, placed: int) -> int:
    """Return how many equal pods a job needed for its minimum, before the last `placed` pods were placed; at least 1.

    Return 0 if one number cannot describe the need, because the pods differ, or roles or sub-groups have their own
    minimums.
    """
    if job.policies or job.role_minimum or len({task.form for task in job.pending.values()}) > 1:
        return 0
    return max(1, job.missing_pods() + placed)
