"""Nominated nodes: placing a pod on the node where resources were freed for it.

A pod that was pipelined after an eviction carries the node's name as its nominated node. Until the pod is bound, the
terminating pods on that node count as gone, so that no more victims are evicted for it (spec 04 §10). `LingeringPods`
limits how long a terminating pod counts as gone.
"""

from collections import deque
from functools import cmp_to_key
from math import inf
from typing import TYPE_CHECKING

from vcsched.actions.placement.fit import has_room, nominated_node, takes
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.pod_run import ALLOCATE_NOW, rows_accepting_binds
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.cache.writes.refusing import RefusingNodes
from vcsched.cache.writes.status_writer import StatusWriter
from vcsched.columns.journal import EVICT, PIPELINE, UNDONE
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def has_nomination(job: Job) -> bool:
    """Return whether any pending task of the job has a nominated node."""
    for task in job.pending.values():  # noqa: SIM110 (asked for every waiting job: a loop costs half of any())
        if nominated_node_name(task):
            return True
    return False


def withdraw_nominations(ssn: Session, job: Job) -> None:
    """Clear all nominations of a job that could not be placed, if one of these nodes no longer takes its pod.

    The other nodes are of no use to the gang alone. Left in place, their nominations would keep other schedulers off
    these nodes, and would tell an autoscaler that the pods need no new ones.
    """
    tasks = [task for task in job.pending.values() if task.nominated or nominated_node_name(task)]
    if any(_has_lost_node(ssn, task) for task in tasks):
        for task in tasks:
            ssn.part(StatusWriter).clear_nomination(task)


def _has_lost_node(ssn: Session, task: Task) -> bool:
    node = ssn.nodes.get(nominated_node_name(task))
    if node is None:
        return True
    if ssn.pre_predicate(task) is not None:
        return False
    ask = ssn.search.ask(task)
    return ssn.search.choice_at(ask, node.row) is None and not takes(ssn, ask, node)


def show_leaving(ssn: Session) -> None:
    """Make the pods that this session has evicted visible to filters again. Their eviction hid them, as if they were
    gone.

    Call this before binding pods, because a victim's host ports and affinity terms count until it has terminated.
    """
    if not ssn.eviction_policy.keeps_nominations:
        return
    for op in ssn.journal:
        task = op.task
        if op.kind == EVICT and op.state != UNDONE and task.hidden:
            ssn.accounting.place(task, task.status, task.node, hidden=False)


def place_on_nominated_nodes(
    ssn: Session, work: dict[Job, deque[Task]], partially_bound: list[Job], could_be_whole: Callable[[Job], bool]
) -> None:
    """Place jobs on their nominated nodes, if the jobs still fit there. Call this before other jobs are placed.

    `work` has each job's tasks that are still to be placed. Partially bound gangs go before jobs of equal or lower
    priority. If a job starts, its remaining tasks stay in `work`.

    A job whose victims are still terminating tries to start on other nodes instead. It may not if a gang in
    `partially_bound` goes before it and could be completed now, which `could_be_whole` tells. A job that does not start
    stays pipelined until the session ends, and is removed from `work`.
    """
    if not ssn.eviction_policy.keeps_nominations:
        return

    def compare(a: Job, b: Job) -> int:
        assert a.queue is not None
        assert b.queue is not None
        if a.queue is not b.queue:
            return -1 if ssn.queue_less(a.queue, b.queue) else 1
        return -1 if ssn.job_less(a, b) else 1

    nominated = ssn.cluster.object_faults.select(work, lambda job: any(nominated_node_name(task) for task in work[job]))
    order = sorted(nominated, key=cmp_to_key(compare))
    order.sort(key=lambda job: (-job.priority, job.freed_until))  # the earliest preemptor goes first
    for gang in reversed(partially_bound):
        if gang in order:
            order.remove(gang)
            place = next((i for i, job in enumerate(order) if job.priority <= gang.precedence()), len(order))
            order.insert(place, gang)
    waiting: list[tuple[Job, Statement]] = []
    for job in order:
        with ssn.guard(job):
            if (statement := _claim_nodes(ssn, job, work)) is not None:
                waiting.append((job, statement))
    rivals = [gang for gang in partially_bound if gang in work]
    ahead = _precedence_to_beat(ssn, [job for job, _ in waiting], rivals, could_be_whole)
    for job, statement in waiting:  # afterwards, so that none takes the free node of another nomination
        has_started = False
        with ssn.guard(job):
            if job.priority > ahead and _move(ssn, job, statement):
                for task in work[job]:  # only its minimum has moved
                    if task.status == PENDING:
                        _place(ssn, statement, task)
                _start(job, statement, work)
                has_started = True
        if not has_started:
            del work[job]  # the statement is left open until the session ends


def _claim_nodes(ssn: Session, job: Job, work: dict[Job, deque[Task]]) -> Statement | None:
    """Place a job on its nominated nodes, and commit if it can start now.

    Return the job's open statement if it must wait for victims to terminate, and otherwise None.
    """
    if ssn.overused(job.queue):
        return None
    statement = ssn.statement()
    for task in work[job]:
        _place(ssn, statement, task)
    layout = ssn.topology.layout(job)
    is_allowed = layout is None or layout.gang.holds()  # the domains may have changed since the nomination
    if not statement or not is_allowed or not (ssn.job_ready(job) or ssn.job_pipelined(job)):
        statement.rollback()
    elif ssn.job_ready(job):
        _start(job, statement, work)
    else:
        return statement
    return None


def _precedence_to_beat(
    ssn: Session, waiting: list[Job], partially_bound: list[Job], could_be_whole: Callable[[Job], bool]
) -> float:
    """Return the priority that a nominated job must exceed to start on other nodes, instead of waiting for its victims.

    The idle nodes should go first to a partially bound gang that could be completed now. The result is the `precedence`
    of the first such gang in `partially_bound`, which is sorted by precedence, or minus infinity if there is none. It
    is infinity if `waiting` is empty, and under `firstChoiceStands`.
    """
    if not waiting or ssn.compat.first_choice_stands:
        return inf
    lowest = min([job.priority for job in waiting])
    for gang in partially_bound:
        if gang.precedence() < lowest:
            break
        is_served = gang in waiting or ssn.job_ready(gang) or ssn.expects_pods(gang)
        if not is_served and could_be_whole(gang):
            return gang.precedence()
    return -inf


def _start(job: Job, statement: Statement, work: dict[Job, deque[Task]]) -> None:
    """Commit a job's minimum, and leave its other tasks in `work`."""
    statement.commit()
    work[job] = deque([task for task in work[job] if task.status == PENDING])
    if not work[job]:
        del work[job]


def _may_take_guaranteed(ssn: Session, job: Job, task: Task) -> bool:
    """Return whether another queue has an unused guarantee of a resource that the task requests.

    The idle nodes may then be kept free for that queue. A nominated job should not move to them, because that would
    leave partly used nodes in place of whole ones.
    """
    if not ssn.queue_shares.keeps_guarantees or job.queue is None:
        return False
    table, columns = ssn.queue_table, [column for column, amount in task.request.items if amount > 0]
    is_unused = table.guarantee[columns, : table.n] > table.charged[columns, : table.n]
    is_unused[:, job.queue.row] = False
    return bool(is_unused.any())


def _move(ssn: Session, job: Job, statement: Statement) -> bool:
    """Try to start a pipelined job now on other nodes. On success, replace the statement's operations and return
    True.
    """
    waiting = next((op.task for op in statement.ops if op.kind == PIPELINE), None)
    if waiting is None or ssn.expects_pods(job) or ssn.topology.is_searched_as_in_volcano(job):
        return False
    if ssn.topology.layout(job) is None and not ssn.search.state(ssn.search.ask(waiting)).idle_ok.any():
        return False
    if _may_take_guaranteed(ssn, job, waiting):
        return False
    tasks, trial = deque([op.task for op in statement.ops]), ssn.dry_run()
    trial.absorb(statement)
    plan = trial.plan()
    found = GangPlacer(ssn, ALLOCATE_NOW).place(job, tasks).statement
    if found is not None and ssn.job_ready(job):
        statement.absorb(found)
        return True
    if found is not None:
        found.rollback()
    statement.replay(plan)
    return False


def _place(ssn: Session, statement: Statement, task: Task) -> None:
    """Allocate or pipeline a task on its nominated node, if its queue and all filters allow it."""
    node, job = nominated_node(ssn, task), task.job
    if node is None or job is None or task.gated or not ssn.allocatable(job.queue, task):
        return
    if ssn.part(RefusingNodes) and (rows := rows_accepting_binds(ssn, job, None)) is not None and node.row not in rows:
        return
    if ssn.pre_predicate(task) is not None:
        if any(kind.is_loading() for kind in task.held) and has_room(ssn, task, node):
            statement.pipeline(task, node, after_eviction=True)  # the filters cannot run yet, so sums decide
        return
    ask = ssn.search.ask(task)
    choice = ssn.search.choice_at(ask, node.row)
    if choice is not None and choice.idle:
        if not statement.allocate(task, node):
            ssn.observe_placed(job)
    elif choice is not None or takes(ssn, ask, node):
        statement.pipeline(task, node, after_eviction=True)
