"""Recognizes the pods that use the queue allocation gate (spec 02 §16.6).

The scheduler removes this scheduling gate from a pod once the pod fits the limits of its queue.
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import QUEUE_ALLOCATION_GATE

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def has_opted_in(task: Task) -> bool:
    """Return whether a pod has the annotation that opts in to the queue allocation gate."""
    return task.pod.metadata.annotations.get(QUEUE_ALLOCATION_GATE) == "true"


def waits_at_gate(job: Job) -> bool:
    """Return whether the queue allocation gate, and nothing else, holds back all pending pods of a job."""
    return all(task.gated and not task.has_foreign_gate and has_opted_in(task) for task in job.pending.values())
