"""What a gang loses when one of its pods is evicted.

Evicting a pod above the gang's minimum affects only that pod. Evicting a pod that the minimum needs makes the gang's
other pods useless. In that case the gang is evicted as a whole or not at all. Three minimums count: the job's, the
minimum of the pod's role, and the minimums of the pod's sub-groups.
"""

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.status import HOLDING

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def breaks(task: Task) -> bool:
    """Return whether evicting this pod breaks its gang, so that the gang's other pods are useless.

    That is true for every pod of a partially bound gang, and of a job that can only be evicted as a whole
    (`Job.is_indivisible`). It is false for any other job whose minimum is one.
    """
    job = task.job
    if job is not None and job.is_indivisible():
        return True
    if job is None or job.min_available < 2:
        return False
    left = readiness.counted(job.counts) - job.min_available
    if left < 0 or not (job.role_minimum or job.policies):
        return left <= 0
    if not job.is_whole():
        return False
    if left == 0:
        return True
    return _role_needs(job, task) or _groups_need(job, task)


def spare(job: Job) -> int:
    """Return how many pods a gang has above the job's minimum; negative if it is below."""
    if job.is_indivisible():
        return min(0, readiness.counted(job.counts) - job.min_available)
    return readiness.counted(job.counts) - job.min_available


def others(task: Task) -> list[Task]:
    """Return the other pods of the task's gang that hold resources."""
    assert task.job is not None
    return [other for other in task.job.tasks.values() if other is not task and other.status in HOLDING]


def partition_of(ssn: Session, task: Task) -> Sequence[Task]:
    """Return the pods of the task's segment or sub-group, which are all useless once one of them is evicted.

    The result is empty if the task is in neither, or if its job has no pods above its minimum.
    """
    job, sub = task.job, task.subjob
    if job is None or job.min_available >= len(job.tasks) or len(job.tasks) < 3:
        return ()
    layout = ssn.topology.request(job)
    segments = [part for part in layout.parts_of(task) if part.is_segment] if layout is not None else []
    return segments[-1].tasks if segments else list(sub.tasks.values()) if sub is not None and sub.policy else ()


def count_partitions(ssn: Session, tasks: Iterable[Task]) -> int:
    """Return how many segments and sub-groups these pods belong to."""
    return len({members[0] for task in tasks if (members := partition_of(ssn, task))})


def rows_of_partners(ssn: Session, victims: Iterable[Task]) -> set[int]:
    """Return the node rows of the pods that still run in the segments and sub-groups of these victims."""
    partners = [other for task in victims for other in partition_of(ssn, task) if other.status in HOLDING]
    return {other.node.row for other in partners if other.node is not None}


def loss(task: Task) -> int:
    """Return how many pods are lost if this pod is evicted: 1, or all placed pods of its gang if the eviction breaks
    the gang.
    """
    return readiness.holding(task.job.counts) if task.job is not None and breaks(task) else 1


def _role_needs(job: Job, task: Task) -> bool:
    least = job.enforced_roles.get(task.role, 0)
    return least > 0 and job.role_ready_count(task.role) <= least


def _groups_need(job: Job, task: Task) -> bool:
    sub = task.subjob
    least = job.group_minimums().get(sub.policy, 0) if sub is not None else 0
    if sub is None or not least or not sub.is_ready():
        return False
    if readiness.counted(sub.counts) > sub.min_available:
        return False
    return sum(1 for other in job.subjobs.values() if other.policy == sub.policy and other.is_ready()) <= least
