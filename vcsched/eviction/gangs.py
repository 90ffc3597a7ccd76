"""Gang sense: what a gang loses when one of its pods is evicted (design-notes §7 row 26).

Evicting a pod above the minimum of its gang affects only that pod. Without a pod that the minimum needs, the others
are of no use, so such a gang is evicted as a whole or not at all. Minima are those of the job, of the pod's role and
of its sub-groups.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.status import HOLDING

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def breaks(task: Task) -> bool:
    """Whether the rest of the gang is of no use without this task. A partially bound gang goes whole, too: what one pod
    less would leave of it holds room for nothing. A single pod is no gang."""
    job = task.job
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
    """How many pods a gang that is whole can lose, as far as the job's own minimum goes."""
    return readiness.counted(job.counts) - job.min_available


def others(task: Task) -> list[Task]:
    """The rest of the gang that holds room."""
    assert task.job is not None
    return [other for other in task.job.tasks.values() if other is not task and other.status in HOLDING]


def loss(task: Task) -> int:
    """How many pods are lost with this one, itself included."""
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
