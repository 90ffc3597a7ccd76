"""Keeps a pod from starting in a queue other than the one that the pod names.

A job has one queue. A job without a PodGroup takes the queue from one of its pods. If another pending pod names a
different queue, that pod is marked as invalid and waits. The job's other pods are not affected.

A PodGroup's queue applies to all of its pods, because editing the PodGroup is the way to move a job.
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import QUEUE_NAME
from vcsched.kube.printable import printable
from vcsched.model.namespace_queues import queue_name

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import Pod
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class PodQueues:
    """Checks that a pod's queue annotation agrees with its job's queue.

    `moved` has the jobs that changed their queue while they had pending pods. The method `outdated` returns the pods to
    check again, and empties `moved`.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._state = cluster_state
        self.moved: dict[Job, None] = {}

    def hold_reason(self, pod: Pod, job_key: str) -> str:
        """Return why a pod may not start in the queue of the job with this key, or ""."""
        named = pod.metadata.annotations.get(QUEUE_NAME)
        if not named or pod.spec.node_name:
            return ""
        job = self._state.jobs.get(job_key)
        if job is None or _has_podgroup(job) or job.named_queue in ("", queue_name(named, job.namespace)):
            return ""
        return f"{_said(named)} its job is in queue {job.named_queue}; name the same queue on all its pods"

    def outdated(self) -> list[Task]:
        """Return the pending pods that must be read again because their job's queue has changed."""
        jobs, self.moved = self.moved, {}
        return [
            task for job in jobs for task in job.pending.values() if task.flaw or self.hold_reason(task.pod, job.key)
        ]


def overruled_queue(job: Job) -> list[str]:
    """Return a warning if one of a job's pods names a different queue than the job's PodGroup does."""
    for task in job.tasks.values() if _has_podgroup(job) else ():
        named = task.pod.metadata.annotations.get(QUEUE_NAME)
        if named and queue_name(named, job.namespace) != job.named_queue:
            return [f"{_said(named)} its PodGroup is in queue {job.named_queue}, and the PodGroup decides"]
    return []


def _has_podgroup(job: Job) -> bool:
    return job.obj is not None and job.derived is None


def _said(named: str) -> str:
    return f'annotation {QUEUE_NAME} is "{printable(named[:100])}", but'
