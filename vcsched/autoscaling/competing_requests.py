"""Decides which jobs compete for the same new nodes, and in which order the jobs get them."""

from typing import TYPE_CHECKING, Final

from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import IN
from vcsched.queues.demand import costliest_resource, needed_tasks, total_of
from vcsched.shares.borrowing import borrows

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_ABSENT: Final[tuple[str | None]] = (None,)


def keeps_arrivals(job: Job) -> bool:
    """Return whether a job is a gang below its minimum. Only such jobs have their new nodes held for them."""
    return job.min_available > 1 and job.missing_pods() > 0


def precedence(job: Job, state: ScaleUp) -> tuple[bool, int, float, float, str]:
    """Return the sort key by which jobs get the nodes that arrive."""
    return not job.partially_bound, -job.priority, state.asked_at, job.created, job.key


def could_use(task: Task | None, labels: dict[str, list[str]]) -> bool:
    """Return whether a pod's node selector and node affinity could match a node pool with these labels.

    `labels` maps a key to the values that the pool's nodes may have. A key that is not listed is assumed to match.
    """
    return task is None or any(
        all(any(map(part.accepts, labels[part.key] or _ABSENT)) for part in parts if part.key in labels)
        for parts in rule_of(task.form).alternatives
    )


def compete(one: Task | None, other: Task | None) -> bool:
    """Return whether two pods might use the same new nodes."""
    if one is None or other is None or costliest_resource(one) != costliest_resource(other):
        return False
    pools = [{p.key: list(p.values) for p in parts if p.operator == IN} for parts in rule_of(other.form).alternatives]
    if not any(could_use(one, labels) for labels in pools):
        return False
    ours, theirs = one.request.types, other.request.types
    return ours is None or theirs is None or not (ours.scope and theirs.scope and ours.scope.isdisjoint(theirs.scope))


def preemptors_of(ssn: Session, gang: Job, states: dict[Job, ScaleUp]) -> list[Job]:
    """Return the pending jobs that might evict a gang as soon as the gang starts on its new nodes.

    Call this when all the gang's nodes are ready, so that queue shares include these nodes. A job that waits for new
    nodes of its own normally evicts nothing. It is returned only if the autoscaler has refused that job or the gang,
    which shows that the pool is full.
    """
    if gang.partially_bound or not ssn.configuration.may_evict:
        return []
    is_refused = bool(states[gang].refusal)
    jobs = [job for job, state in states.items() if ((state.refusal or is_refused) if state.awaits else state.cause)]
    tasks = {job: task for job in jobs if (task := states[job].task) is not None and not task.never_preempts}
    kinds = {task.form: task for task in tasks.values()}
    competing = {form for form, task in kinds.items() if compete(task, states[gang].task)}
    rivals = [job for job, task in tasks.items() if task.form in competing]
    found: list[Job] = []
    if ssn.configuration.preempts:
        found += [job for job in rivals if job.queue is gang.queue and job.priority > gang.priority]
    if rivals and (home := gang.queue) is not None and _is_reclaimable(ssn, gang, states):
        found += [job for job in rivals if home.is_reclaimable_by(job.queue) and not borrows(ssn, job)]
    return found


def _is_reclaimable(ssn: Session, gang: Job, states: dict[Job, ScaleUp]) -> bool:
    """Return whether a gang could be reclaimed once it starts on its new nodes.

    That is the case if its queue would exceed its share once all the queue's jobs whose new nodes are ready have
    started.
    """
    queue = gang.queue
    if queue is None or not ssn.queue_shares.allow_borrowing or not (queue.reclaimable and ssn.configuration.reclaims):
        return False
    starting = [
        job for job, state in states.items() if job.queue is queue and state.awaits and state.fitting >= state.pods
    ]
    return ssn.queue_shares.exceeds(queue, total_of([task.request for job in starting for task in needed_tasks(job)]))
