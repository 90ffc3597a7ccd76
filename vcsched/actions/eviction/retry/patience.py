"""Defers a reclaim that would destroy much work, in the hope that the borrowers' jobs end by themselves.

A reclaim is deferred only while the borrowing queues have had jobs end recently. How long it is deferred depends on the
reclaiming queue:

- If the queue stays within its own share, it waits until the work that it forgoes equals the work that the victims
  would lose.
- If the queue would go beyond its own share, it does not destroy work at all. It would lose the reclaimed resources
  again when the idle queues become busy, so work would be lost twice.

The wait ends early if, because of it, `preempt` would destroy work anyway (see `let_reclaim_go_first`).
"""

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.actions.eviction.search.cost import loss_of
from vcsched.actions.eviction.victims.shares import share_lets_go
from vcsched.actions.placement.fit import has_room
from vcsched.columns.journal import EVICT
from vcsched.model.job import Deferral
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import time_text
from vcsched.model.work import MINUTE_S, hours_lost, hours_text, min_runtime_s
from vcsched.queues.demand import main_resource, total_of
from vcsched.shares.borrowing import borrows, is_own

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

AT_ONCE_S: Final = 3600.0
"""The shortest deferral of a reclaim that is worthwhile, in seconds.

If the victims would lose less work than the reclaiming queue forgoes by waiting this long, they are evicted at once.
"""


def deferral_of(ssn: Session, job: Job, statement: Statement, patience_s: float) -> Deferral | None:
    """Return why a reclaiming job should wait instead of making the evictions in `statement`, or None if it should
    evict now.

    The statement's operations must not have been undone. `patience_s` is how recently a job of each borrowing queue
    must have ended. For a queue that stays within its own share, it is also the longest wait.
    """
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
    return Deferral(ssn.now, until, note, since + patience_s, loss.work) if until > ssn.now else None


def waiting_owners(ssn: Session) -> list[Job]:
    """Return the pending jobs that can be expected to reclaim. Of several equal jobs only one is returned.

    These are the jobs that would not borrow, and the jobs whose reclaim is deferred to spare the victims' work. The
    list is empty if the configuration does not reclaim.
    """
    reclaims = ssn.configuration.reclaims and ssn.eviction_policy.reclaim_spares
    kinds = {
        (job.queue, next(iter(job.pending.values())).form, job.missing_pods(), bool(_spared_work(ssn, job))): job
        for job in (ssn.cluster_state.pending_jobs().values() if reclaims else ())
        if job.pending and job.queue is not None and not job.pending_phase and not ssn.limits.holds_back(job)
    }
    return [job for job in kinds.values() if _spared_work(ssn, job) or not borrows(ssn, job)]


def _spared_work(ssn: Session, job: Job) -> float:
    return job.deferral.spares if job.deferral is not None and job.deferral.holds(ssn.now) else 0.0


def let_reclaim_go_first(ssn: Session, job: Job, plan: Statement, owners: list[Job]) -> Deferral | None:
    """Return a deferral if a job should not preempt in this session because a reclaim should happen first, and
    otherwise None.

    `plan` has the job's preemption, and must not have been undone. `owners` is the result of `waiting_owners`. The
    reclaim goes first in two cases:

    - The job itself has a deferred reclaim, and `plan` destroys more work than that reclaim would.
    - A job in `owners` is in another queue, and its reclaim would evict `job` right after `job` has started.

    In both cases a deferred reclaim stops waiting. A job in `owners` that has no deferred reclaim may be unable to
    reclaim at all, so it delays the preemption only once.
    """
    spared = _spared_work(ssn, job)
    loses_more = spared > 0 and loss_of(ssn, [op.task for op in plan.ops if op.kind == EVICT]).work > spared
    due = [owner for owner in owners if job.deferral is None or _spared_work(ssn, owner)]
    waiting = job if loses_more else next((owner for owner in due if _takes(ssn, owner, plan)), None)
    if waiting is None or waiting.queue is None:
        return None
    if _spared_work(ssn, waiting):
        waiting.queue.first_deferred = waiting.queue.first_deferred[0], 0.0  # as if it had waited for ever
    ssn.committed()  # reclaim repeats a failed search only after a change
    return Deferral(ssn.now, ssn.now, messages.SHARE_USED(queue=job.queue_name))  # it never holds, so is never shown


def _takes(ssn: Session, owner: Job, plan: Statement) -> bool:
    """Return whether the pending job `owner` could start by reclaiming only the pods that `plan` places.

    The answer is False if these pods are in the same queue as `owner`.
    """
    placed, task = [op for op in plan.ops if op.kind != EVICT], next(iter(owner.pending.values()), None)
    new = placed[0].task
    if task is None or new.job is None or (home := new.job.queue) is None or home is owner.queue:
        return False
    is_exposed = new.preemptable and home.is_reclaimable_by(owner.queue)
    if min_runtime_s(new, ssn.queues) or not (is_exposed and share_lets_go(ssn, task, new)):
        return False
    rows = ssn.search.openable(ssn.search.ask(task))
    on_node = {op.node: [each.task for each in placed if each.node is op.node] for op in placed if op.node.row in rows}
    return sum([has_room(ssn, task, node, pods) for node, pods in on_node.items()]) >= owner.missing_pods() > 0


def _has_overtaken(ssn: Session, victim: Task, waiting: Task) -> bool:
    """Return whether `victim` started after `waiting` was created, and has a minimum run time."""
    started = victim.pod.status.start_time
    return started is not None and started.timestamp() > waiting.created and min_runtime_s(victim, ssn.queues) > 0


def _waiting_since(ssn: Session, queue: Queue, task: Task) -> float:
    """Return the unix time since which the queue's reclaims have been deferred.

    The time counts from the first deferral, for as long as the pod of that deferral is pending. Once that pod is bound
    or gone, the time starts again with `task`.
    """
    uid, since = queue.first_deferred
    first = ssn.cluster_state.tasks.get(uid)
    if first is not None and not first.pod.spec.node_name:
        return since
    queue.first_deferred = task.uid, ssn.now
    return ssn.now
