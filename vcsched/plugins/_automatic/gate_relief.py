"""Checks whether evictions could make a gated pod fit the limits of its queue.

A pod normally keeps its queue gate until it fits its queue. But `preempt` and `reclaim` ignore gated pods, so such a
pod could never evict, whatever its priority or its queue's share. So the gate is also removed if evictions would make
the pod fit. The actions decide later which pods are evicted.
"""

from typing import TYPE_CHECKING

from vcsched.model.protection import is_waived
from vcsched.model.status import EVICTABLE

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def could_evict_for(ssn: Session, tasks: list[Task], together: Task, is_within: Callable[[], bool]) -> bool:
    """Return whether evicting pods for the gated `tasks` of one job could make them fit their queue's limits.

    The evictions are only a dry run. After each step, `is_within()` is called to check the limits. `together` is a
    stand-in pod with the sum of the tasks' requests.
    """
    if ssn.compat.admission_ignores_evictions or any(task.never_preempts for task in tasks):
        return False
    trial, was_quiet = ssn.dry_run(), ssn.accounting.quiet
    ssn.accounting.quiet = True
    try:
        for victims in _victims(ssn, tasks, together):
            for victim in victims:
                trial.evict(victim, "")
            if victims and is_within():
                return True
        return False
    finally:
        trial.rollback()
        ssn.accounting.quiet = was_quiet


def _victims(ssn: Session, tasks: list[Task], together: Task) -> Iterator[list[Task]]:
    job = tasks[0].job
    if job is None or job.queue is None:
        return
    if ssn.configuration.lets_preempt(job) and job.priority > min(ssn.cluster_state.priorities.counts):
        for pods in _evictable(job, [other for other in job.queue.jobs.values() if other.priority < job.priority]):
            yield ssn.preemptable(tasks[0], pods)
    if ssn.configuration.reclaims and ssn.preemptive(job.queue, tasks):
        for limit in ssn.reclaimable.limits(job.queue, together):
            others = [queue for queue in limit.queues if queue.is_reclaimable_by(job.queue)]
            for pods in _evictable(job, [other for queue in others for other in queue.jobs.values()]):
                yield ssn.reclaimable(tasks[0], pods)


def _evictable(evictor: Job, jobs: Iterable[Job]) -> Iterator[list[Task]]:
    for job in jobs:
        placed = [task for task in job.tasks.values() if task.status in EVICTABLE and task.node]
        if pods := [task for task in placed if task.preemptable or is_waived(task, evictor)]:
            yield pods
