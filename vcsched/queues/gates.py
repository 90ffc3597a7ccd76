"""Which pods wait behind the scheduling gate that is removed once their queue can hold them (spec 02 §16.6)."""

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
