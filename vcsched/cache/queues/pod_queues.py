"""Keeps a pod from starting in a queue other than the one that it names.

A job has one queue, which may come from its PodGroup or from another of its pods. A waiting pod that names another gets
a flaw, so it waits with that reason and the job's other pods are not affected.
"""

from __future__ import annotations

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
    """`moved` has the jobs with waiting pods that have got another queue since `outdated` was last called."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self._state = cluster_state
        self._is_enforced = True
        self.moved: dict[Job, None] = {}

    def configure(self, is_enforced: bool) -> None:
        """Turn the rule on or off."""
        if is_enforced != self._is_enforced:
            self._is_enforced = is_enforced
            self.moved.update(dict.fromkeys(self._state.jobs.values()))

    def flaw(self, pod: Pod, job_key: str) -> str:
        """Return why a pod may not start in the queue of the job with this key, or ""."""
        named = pod.metadata.annotations.get(QUEUE_NAME)
        if not named or pod.spec.node_name or not self._is_enforced:
            return ""
        job = self._state.jobs.get(job_key)
        if job is None or job.named_queue in ("", queue_name(named, job.namespace)):
            return ""
        said = f'annotation {QUEUE_NAME} is "{printable(named[:100])}", but'
        if job.obj is None or job.derived is not None:
            return f"{said} its job is in queue {job.named_queue}; name the same queue on all its pods"
        return f"{said} PodGroup {job.name} is in queue {job.named_queue}; name the same queue in both"

    def outdated(self) -> list[Task]:
        """Return the waiting pods of the moved jobs that must be read again."""
        jobs, self.moved = self.moved, {}
        return [task for job in jobs for task in job.pending.values() if task.flaw or self.flaw(task.pod, job.key)]
