"""Finds the jobs that are ahead of a waiting job, and the younger jobs that have overtaken it.

Plugins order queues and jobs only within a session, so a session is opened in a forked process.

If another queue comes before the job's queue, all waiting jobs of that queue count as ahead. A session does rotate
between queues, but it moves on only when a job gets resources, so it may try all of those jobs first.
"""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.schema import Ahead
from vcsched.answers.questions.states import PENDING, state_of
from vcsched.answers.questions.waiting import is_under_way
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.framework import orders
from vcsched.model import readiness
from vcsched.model.waiting.words import named

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler


def ahead(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Ahead | None:
    """Count the jobs that are ahead of the job `args["key"]`, and the jobs that have overtaken it.

    Return None if the job does not wait. Call this only in a `Branch`, a forked copy of the scheduler.
    """
    job = cache.cluster_state.jobs.get(args["key"])
    return ahead_of(SimulatedCluster(cache, scheduler), job) if job is not None else None


def ahead_of(cluster: SimulatedCluster, job: Job) -> Ahead | None:
    """Return the jobs that are ahead of `job` in a simulated cluster or have overtaken it; None if `job` does not wait.

    This opens a session, after which the simulation cannot continue.
    """
    if job.queue is None or not in_line(cluster.cache, [job]) or cluster.scheduler.diagnoser.outage is not None:
        return None
    ssn, home = cluster.scheduler.open_session(), job.queue
    waiting = {
        queue: [each for each in in_line(cluster.cache, queue.jobs.values()) if queue is home or _may_grow(ssn, each)]
        for queue in ssn.queues.values()
    }
    queues = orders.queue_of_queues(ssn, {queue: None for queue in waiting if waiting[queue]})
    jobs = orders.job_queue(ssn)
    for each in waiting[home]:
        jobs.push(each)
    before = list(iter(jobs.pop, job))
    passed = [other for other in home.jobs.values() if _has_passed(other, job)]
    return Ahead(
        waiting=len(before),
        first=named(before[0], job.namespace) if before else "",
        queues=[(queue.name, len(waiting[queue])) for queue in iter(queues.pop, home)],
        passed=len(passed),
        last=named(max(passed, key=lambda other: other.created), job.namespace) if passed else "",
    )


def is_in_line(job: Job) -> bool:
    """Return whether a job waits for its start, and so has a position in its queue."""
    return job.is_waiting() and not is_under_way(job)


def in_line(cache: SchedulerCache, jobs: Iterable[Job]) -> list[Job]:
    """Return those of `jobs` that wait for their start, and so have a position in their queue.

    Unlike `is_in_line`, this leaves out stopped or failing jobs that have no pod to place.
    """
    return [job for job in jobs if is_in_line(job) and (job.pending or state_of(cache, job) == PENDING)]


def _may_grow(ssn: Session, job: Job) -> bool:
    """Return whether the limits of a job's queue allow one more of the job's pods.

    A job for which they do not cannot take resources, and so is not counted as ahead of jobs in other queues.
    """
    return bool(job.pending) and ssn.allocatable(job.queue, next(iter(job.pending.values())))


def _has_passed(other: Job, job: Job) -> bool:
    """Return whether `other` has overtaken `job`: `other` runs, although it is younger than `job` and has no higher
    priority.
    """
    is_later = other.created > job.created and other.priority <= job.priority
    return is_later and other.is_ready() and readiness.holding(other.counts) > 0
