"""Nominated nodes: placing a pod on the node where resources were freed for it.

A pod that was pipelined after an eviction carries the node's name as its nominated node. Until it is bound, terminating
pods on that node count as gone, so that no further pod is evicted for it (spec 04 §10). `cache.lingering` limits how
long that lasts.
"""

from __future__ import annotations

from collections import deque
from functools import cmp_to_key
from typing import TYPE_CHECKING

import numpy as np

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.journal import EVICT, PIPELINE, UNDONE
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.columns.space import PODS
from vcsched.model.status import PENDING, RELEASING
from vcsched.placement.fit import has_room, may_hold
from vcsched.placement.sub_job import taking_rows

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.placement.domain_search import DomainSearch
    from vcsched.placement.hypernodes import Work
    from vcsched.search.rules import Ask


def is_nominated(task: Task) -> bool:
    """Return whether a pending task has a nominated node, even if it no longer fits there."""
    return bool(nominated_node_name(task))


def has_nomination(job: Job) -> bool:
    """Return whether any pending task of the job has a nominated node."""
    for task in job.pending.values():  # noqa: SIM110 (asked for every waiting job: a loop costs half of any())
        if nominated_node_name(task):
            return True
    return False


def nominated_node(ssn: Session, task: Task) -> Node | None:
    """Return the nominated node of a pending task, or None if it has none or the node is gone."""
    name = nominated_node_name(task)
    return ssn.nodes.get(name) if name else None


def show_leaving(ssn: Session) -> None:
    """Make the pods that this session has evicted visible to filters again. Call it before binding pods: a victim's
    host ports and affinity terms count until it has terminated."""
    if not ssn.eviction_policy.keeps_nominations:
        return
    for op in ssn.journal:
        task = op.task
        if op.kind == EVICT and op.state != UNDONE and task.hidden:
            ssn.accounting.place(task, task.status, task.node, hidden=False)


class WithoutLeaving:
    """A context in which filters see a node without its terminating pods, and without what its former pods still
    hold."""

    def __init__(self, ssn: Session, node: Node) -> None:
        self._accounting, self._node = ssn.accounting, node
        self._leaving: list[Task] = []
        self._kinds = ssn.cluster_state.held.in_use if ssn.eviction_policy.keeps_nominations else []
        if ssn.eviction_policy.keeps_nominations and ssn.node_table.cells.releasing[PODS][node.row] > 0:
            self._leaving = [t for t in node.tasks.values() if t.status == RELEASING and not (t.hidden or t.lingers)]

    def __enter__(self) -> None:
        for task in self._leaving:
            self._accounting.place(task, RELEASING, self._node, hidden=True)
        if self._kinds:
            self._kinds = [kind for kind in self._kinds if kind.hide_leftovers(self._node)]

    def __exit__(self, _kind: object, _error: object, _traceback: object) -> None:
        for kind in self._kinds:
            kind.show_leftovers(self._node)
        for task in self._leaving:
            self._accounting.place(task, RELEASING, self._node, hidden=False)


def takes(ssn: Session, ask: Ask, node: Node) -> bool:
    """Return whether the task fits the node without a further eviction, once its terminating pods are gone."""
    if not has_room(ssn, ask.task, node):
        return False
    if not ssn.search.reasons_at(ask, node.row, room=False):
        return True
    with WithoutLeaving(ssn, node):
        return not ssn.search.reasons_at(ask, node.row, room=False)


def free_node(ssn: Session, ask: Ask, rows: IntArray | None = None, within: NodeSet = ALL_NODES) -> Node | None:
    """Return a node of `within` that the task fits without an eviction, or None, also if its queue has no share for it.
    The nominated node is tried first. `rows` may list the rows that have free resources, to shorten the search."""
    if ask.queue is None or not may_hold(ssn, ask.queue, ask.task):
        return None
    nominated = nominated_node(ssn, ask.task)
    if nominated is not None and nominated.row in within and takes(ssn, ask, nominated):
        return nominated
    choice = ssn.search.choose(ask, within.rows if rows is None else within.among(rows))
    if choice is not None:
        return _node_at(ssn, choice.row)
    nodes = ssn.node_table
    state = ssn.search.state(ask)
    leaving = state.future_ok & ~state.node.refused & (nodes.releasing[PODS, : nodes.n] > 0)
    if not np.count_nonzero(leaving):
        return None
    for row in ssn.search.tolerable(ask, room=True, rows=within.among(leaving.nonzero()[0])).tolist():
        node = _node_at(ssn, row)
        if node is not None and takes(ssn, ask, node):
            return node
    return None


def _node_at(ssn: Session, row: int) -> Node | None:
    return ssn.cluster_state.node_at[row]


def place_on_nominated_nodes(
    ssn: Session, work: dict[Job, Work], partially_bound: list[Job], domains: DomainSearch
) -> None:
    """Place jobs on their nominated nodes, where they still fit, before other jobs are placed. Partially bound gangs go
    before jobs of equal or lower priority.

    The remaining tasks of a job that starts stay in `work`. A job that still waits for victims to terminate
    starts on other nodes if it can. Otherwise it stays pipelined until the session ends, and is removed from `work`.
    """
    if not ssn.eviction_policy.keeps_nominations:
        return

    def compare(a: Job, b: Job) -> int:
        assert a.queue is not None
        assert b.queue is not None
        if a.queue is not b.queue:
            return -1 if ssn.queue_less(a.queue, b.queue) else 1
        return -1 if ssn.job_less(a, b) else 1

    nominated = [job for job, parts in work.items() if any(is_nominated(t) for tasks in parts.values() for t in tasks)]
    order = sorted(nominated, key=cmp_to_key(compare))
    for gang in reversed(partially_bound):
        if gang in order:
            order.remove(gang)
            order.insert(next((i for i, job in enumerate(order) if job.priority <= gang.priority), len(order)), gang)
    waiting: list[tuple[Job, Statement]] = []
    for job in order:
        if ssn.overused(job.queue):
            continue
        statement = ssn.statement()
        for tasks in work[job].values():
            for task in tasks:
                _place(ssn, statement, task)
        layout = ssn.topology.layout(job)
        is_allowed = layout is None or layout.gang.holds()  # the domains may have changed since the nomination
        if not statement or not is_allowed or not (ssn.job_ready(job) or ssn.job_pipelined(job)):
            statement.rollback()
        elif ssn.job_ready(job):
            _start(job, statement, work)
        else:
            waiting.append((job, statement))
    for job, statement in waiting:  # afterwards, so that none takes the free node of another nomination
        if not ssn.compat.first_choice_stands and _move(ssn, job, statement, domains):
            _start(job, statement, work)
        else:
            del work[job]  # the statement is left open until the session ends


def _start(job: Job, statement: Statement, work: dict[Job, Work]) -> None:
    """Commit a job's minimum, and leave its other tasks in `work`."""
    statement.commit()
    left = {key: deque(t for t in tasks if t.status == PENDING) for key, tasks in work[job].items()}
    work[job] = {key: tasks for key, tasks in left.items() if tasks}
    if not work[job]:
        del work[job]


def _move(ssn: Session, job: Job, statement: Statement, domains: DomainSearch) -> bool:
    """Replace a statement that pipelines a job by one that starts it now, if there is one."""
    layout = ssn.topology.layout(job)
    if layout is None:
        return job.topology is None and _move_to_idle_nodes(ssn, job, statement)
    attempts = [(op.task, op.task.attempt) for op in statement.ops]
    plan = statement.plan()
    found = domains.place(job, layout, [task for task, _ in attempts])
    ssn.refusals.withdraw(job)
    if found is not None and ssn.job_ready(job):
        statement.absorb(found)
        return True
    if found is not None:
        found.rollback()
    statement.replay(plan)
    for task, attempt in attempts:
        task.attempt = attempt
    return False


def _move_to_idle_nodes(ssn: Session, job: Job, statement: Statement) -> bool:
    """Allocate the pipelined tasks of a statement on nodes that are idle now, if that lets the job start. Otherwise
    the statement stays as it is."""
    if job.policies or ssn.cache.binder.refusing or job in ssn.cache.successors.expected:
        return False
    pipelined = [op.task for op in statement.ops if op.kind == PIPELINE]
    if not pipelined or _idle_node(ssn, pipelined[0]) is None:
        return False
    attempts = [(op.task, op.task.attempt) for op in statement.ops]
    plan = statement.plan()
    if not statement.replay(tuple([op for op in plan if op.kind != PIPELINE])):
        for task in pipelined:
            node = _idle_node(ssn, task)
            if node is None or statement.allocate(task, node):
                break
            if ssn.job_ready(job):
                ssn.observe_placed(job)
                return True
    statement.rollback()
    statement.replay(plan)
    for task, attempt in attempts:
        task.attempt = attempt
    return False


def _idle_node(ssn: Session, task: Task) -> Node | None:
    choice = ssn.search.choose(ssn.search.ask(task))
    return _node_at(ssn, choice.row) if choice is not None and choice.idle else None


def _place(ssn: Session, statement: Statement, task: Task) -> None:
    """Allocate or pipeline a task on its nominated node, if its queue and all filters allow it."""
    node, job = nominated_node(ssn, task), task.job
    if node is None or job is None or task.gated or not ssn.allocatable(job.queue, task):
        return
    if ssn.cache.binder.refusing and (rows := taking_rows(ssn, job, None)) is not None and node.row not in rows:
        return
    if ssn.pre_predicate(task) is not None:
        return
    ask = ssn.search.ask(task)
    choice = ssn.search.choice_at(ask, node.row)
    if choice is not None and choice.idle:
        if not statement.allocate(task, node):
            ssn.observe_placed(job)
    elif choice is not None or takes(ssn, ask, node):
        statement.pipeline(task, node, after_eviction=True)
