"""Lets a job whose pool is at its maximum take nodes ordered for another job. Unlike eviction, this loses no work."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.autoscaling.competing_requests import compete
from vcsched.autoscaling.pauses import leaves_spare_nodes
from vcsched.queues.demand import needed_tasks, total_of
from vcsched.shares.borrowing import borrows

if TYPE_CHECKING:
    from collections.abc import Collection

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp


class SpareNodes:
    """The ordered nodes that a refused job might get: those of gangs that were refused the rest of their nodes, and
    those of jobs that await theirs. The `complete` gangs are left out, because their nodes are all ready."""

    def __init__(self, ssn: Session, states: dict[Job, ScaleUp], complete: Collection[Job] = ()) -> None:
        self._ssn = ssn
        buyers = [(job, state) for job, state in states.items() if state.is_confirmed and job not in complete]
        self._refused = [state for _, state in buyers if leaves_spare_nodes(ssn, state)]
        counts = ssn.configuration.may_evict and ssn.cache.autoscaler.is_growing()
        ordered = [(job, state.task) for job, state in buyers if counts and state.awaits and state.task is not None]
        self._ordered = {(task.form, job.queue, job.priority): task for job, task in ordered}

    def offer(self, job: Job, state: ScaleUp) -> None:
        """Set whether a refused job waits for nodes ordered for others. `first_deadline` prevents an endless wait."""
        is_patient = self._ssn.steady < state.first_deadline
        state.may_inherit = is_patient and any(
            gang is not state and compete(state.task, gang.task) for gang in self._refused
        )
        if state.awaits_spare != (state.may_inherit or (is_patient and self._may_displace(job, state))):
            state.awaits_spare = not state.awaits_spare
            self._ssn.reconsider(job)
            self._ssn.committed()

    def _may_displace(self, job: Job, state: ScaleUp) -> bool:
        return any(
            (queue is not job.queue or priority < job.priority) and compete(state.task, task)
            for (_, queue, priority), task in self._ordered.items()
        )


def preemptors_of(ssn: Session, gang: Job, states: dict[Job, ScaleUp]) -> list[Job]:
    """Return the jobs that might evict a gang as soon as it starts. Call when all the gang's nodes are ready, so queue
    shares include them. Jobs that still await nodes can count too: a full pool may refuse the pods of any job."""
    if gang.partially_bound or not ssn.configuration.may_evict:
        return []
    own, refused = states[gang], [job for job, state in states.items() if _is_refused(state)]
    preemptors = _outranking(ssn, gang, refused, states)
    if own.has_pending_refusal or own.has_given_way or any(states[job].has_pool for job in preemptors):
        awaiting = [job for job, state in states.items() if state.awaits and not _is_refused(state)]
        preemptors += _outranking(ssn, gang, awaiting, states)
    return preemptors


def _is_refused(state: ScaleUp) -> bool:
    return state.has_pending_refusal if state.awaits else bool(state.cause)


def _outranking(ssn: Session, gang: Job, jobs: list[Job], states: dict[Job, ScaleUp]) -> list[Job]:
    """Return those of `jobs` that might use a gang's nodes, and could evict the gang by preemption or reclaim."""
    tasks = {job: task for job in jobs if (task := states[job].task) is not None and not task.never_preempts}
    kinds = {task.form: task for task in tasks.values()}
    competing = {form for form, task in kinds.items() if compete(task, states[gang].task)}
    rivals = [job for job, task in tasks.items() if task.form in competing]
    found: list[Job] = []
    if ssn.configuration.preempts:
        found += [job for job in rivals if job.queue is gang.queue and job.priority > gang.priority]
    if rivals and _is_reclaimable(ssn, gang, states):
        found += [job for job in rivals if job.queue is not gang.queue and not borrows(ssn, job)]
    return found


def _is_reclaimable(ssn: Session, gang: Job, states: dict[Job, ScaleUp]) -> bool:
    """Return whether a gang risks reclaim: its queue would exceed its share once all jobs with ready nodes start."""
    queue = gang.queue
    if queue is None or not ssn.queue_shares.allow_borrowing or not (queue.reclaimable and ssn.configuration.reclaims):
        return False
    starting = [
        job for job, state in states.items() if job.queue is queue and state.awaits and state.fitting >= state.pods
    ]
    return ssn.queue_shares.exceeds(queue, total_of([task.request for job in starting for task in needed_tasks(job)]))
