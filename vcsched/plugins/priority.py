"""priority: higher priority first, and only lower priorities may be victims (spec 05 §4).

A job has the priority of its PodGroup's class, a task that of its pod; a sub-job has the highest priority of its
tasks. Reclaim works between queues and ignores priority.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import PERMIT, Plugin, compare
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.model import readiness

if TYPE_CHECKING:
    from vcsched.framework.points import EvictionContext
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task

type Victims = tuple[Sequence[Task], int]


class Priority(Plugin):
    name = "priority"

    @override
    def open(self, ssn: Session) -> None:
        ssn.job_order.add(self, higher_first, key=lambda job: -job.priority, lasts=True)
        ssn.sub_job_order.add(self, higher_first)
        ssn.task_order.add(self, higher_first, key=lambda task: -task.priority)
        traits = VictimPolicyTraits(judges_each=True, judges_alike=True, is_final=ssn.eviction_policy.protects)
        ssn.preemptable.add(self, lower_than_preemptor, traits)
        ssn.unified_evictable.add(self, lower_than_job, traits)
        ssn.job_starving.add(self, lacks_pods)


def higher_first(a: Job | SubJob | Task, b: Job | SubJob | Task) -> int:
    """Compare two jobs, sub-jobs or tasks so that the higher priority comes first."""
    return compare(b.priority, a.priority)


def lower_than_preemptor(preemptor: Task, candidates: Sequence[Task]) -> Victims:
    """Return the candidates that have a lower priority than the preemptor, and PERMIT.

    Tasks of other jobs are compared by job priority, and tasks of the preemptor's own job by task priority.
    """
    job = preemptor.job
    if job is None or not job.attached:
        return (), PERMIT
    return [task for task in candidates if _is_lower(task, preemptor, job)], PERMIT


def _is_lower(task: Task, preemptor: Task, job: Job) -> bool:
    if task.job is job:
        return task.priority < preemptor.priority
    return task.job is not None and task.job.attached and task.job.priority < job.priority


def lower_than_job(evictor: EvictionContext, candidates: Sequence[Task]) -> Victims:
    """Return the candidates whose jobs have a lower priority than the evictor's, and PERMIT.

    `gangreclaim` may evict all candidates.
    """
    if evictor.kind == "gangreclaim":
        return candidates, PERMIT
    bound = evictor.job.priority
    return [task for task in candidates if task.job is not None and task.job.priority < bound], PERMIT


def lacks_pods(job: Job) -> bool:
    """Return whether a job has a pod that is not placed or pipelined and has not succeeded.

    That may be a pending, failed or terminating pod.
    """
    return readiness.ready(job.counts) + readiness.waiting(job.counts) < len(job.tasks)
