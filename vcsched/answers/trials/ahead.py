"""Whose turn comes before that of a waiting job, and which younger ones have passed it because they found room.

Plugins put queues and jobs in order for one session, so a session is begun, in a branch. Queues take turns, but one
that gets nothing is next again: so all jobs of the queues before the job's queue come before it.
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
    """Counts, and a name for each: of the first that waits before the job `args["key"]`, and of the last that has
    passed it. None if the job does not wait. To be asked in a branch."""
    job = cache.cluster_state.jobs.get(args["key"])
    return ahead_of(SimulatedCluster(cache, scheduler), job) if job is not None else None


def ahead_of(cluster: SimulatedCluster, job: Job) -> Ahead | None:
    """The same for a job in a trial. It opens a session, after which the trial cannot go on."""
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
    """Whether a job waits and is not under way, so that it has a position in its queue."""
    return job.is_waiting() and not is_under_way(job)


def in_line(cache: SchedulerCache, jobs: Iterable[Job]) -> list[Job]:
    """Return the jobs that are in line, without stopped or failing ones that have no pod to place."""
    return [job for job in jobs if is_in_line(job) and (job.pending or state_of(cache, job) == PENDING)]


def _may_grow(ssn: Session, job: Job) -> bool:
    """Whether its queue may hold one more of its pods; else the job is in nobody's way."""
    return bool(job.pending) and ssn.allocatable(job.queue, next(iter(job.pending.values())))


def _has_passed(other: Job, job: Job) -> bool:
    """Whether it is younger, no more important, and runs."""
    is_later = other.created > job.created and other.priority <= job.priority
    return is_later and other.is_ready() and readiness.holding(other.counts) > 0
