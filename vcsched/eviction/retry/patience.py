"""Defers a reclaim that would lose much work while the borrowers' jobs keep freeing the job's main resource.

Within its own share, a queue waits until waiting has cost as much as the victims would lose. Beyond that share it
destroys no work: it would lose the same resources when the idle queues return, so work would be lost twice.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.columns.journal import EVICT
from vcsched.eviction.search.cost import loss_of
from vcsched.model.job import Deferral
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import time_text
from vcsched.model.work import MINUTE_S, hours_lost, hours_text, min_runtime_s
from vcsched.queues.demand import main_resource, total_of
from vcsched.shares.borrowing import is_own

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

AT_ONCE_S: Final = 3600.0
"""A reclaim is not deferred if its victims lose less than the queue would by waiting this long."""


def deferral_of(ssn: Session, job: Job, statement: Statement, patience_s: float) -> Deferral | None:
    """Return why a job does not make the evictions of a statement yet, or None. The statement is in effect."""
    queue, victims = job.queue, [op.task for op in statement.ops if op.kind == EVICT]
    borrowers = {task.job.queue for task in victims if task.job is not None and task.job.queue is not None}
    if queue is None or not ssn.queue_shares.exist or any(each.last_end + patience_s <= ssn.now for each in borrowers):
        return None
    tasks = [op.task for op in statement.ops if op.kind != EVICT]
    loss, taken = loss_of(ssn, victims), total_of([task.request.as_pending() for task in tasks])
    own, types = ssn.queue_shares.own()[:, queue.row].tolist(), ssn.type_columns
    main = main_resource(taken, own, types)
    if not loss.work or loss.priority < job.priority or main is None:
        return None
    until = min([each.last_ends.get(ssn.space.names[main], -inf) for each in borrowers]) + patience_s
    if until <= ssn.now:
        return None
    work = hours_text(*hours_lost(victims, ssn.now)) or "work"
    if not is_own(ssn, queue, taken, are_held=True):
        return Deferral(ssn.now, until, messages.BEYOND_OWN_SHARE(work=work, queue=queue.name))
    cells = ssn.queue_table.cells
    further = min(own[main], cells.requested[main][queue.row]) - cells.charged[main][queue.row]
    wait_s = MINUTE_S * loss.work * float(ssn.total[types.base_of(main)]) / (taken[main] + max(0.0, further))
    if wait_s < AT_ONCE_S or job.partially_bound:  # its other pods would idle, and then be released
        return None
    if all(_has_overtaken(ssn, victim, tasks[0]) for victim in victims):
        return None
    since = _waiting_since(ssn, queue, tasks[0])
    until = min(until, since + wait_s, since + patience_s)
    note = messages.PATIENT(work=work, time=time_text(since + patience_s, ssn.now))
    return Deferral(ssn.now, until, note, since + patience_s) if until > ssn.now else None


def _has_overtaken(ssn: Session, victim: Task, waiting: Task) -> bool:
    """Return whether `victim` started after `waiting` was created, and has a minimum run time that let it run on."""
    started = victim.pod.status.start_time
    return started is not None and started.timestamp() > waiting.created and min_runtime_s(victim, ssn.queues) > 0


def _waiting_since(ssn: Session, queue: Queue, task: Task) -> float:
    """Return since when the queue's reclaims are deferred. The time restarts once the first deferred pod is bound."""
    uid, since = queue.first_deferred
    first = ssn.cluster_state.tasks.get(uid)
    if first is not None and not first.pod.spec.node_name:
        return since
    queue.first_deferred = task.uid, ssn.now
    return ssn.now
