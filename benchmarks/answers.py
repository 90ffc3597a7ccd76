"""What an API server answers to writes: success, and the object with its new status."""

from typing import Any

import msgspec
from msgspec.structs import replace

from vcsched.cache.cluster_state import ClusterState
from vcsched.kube import link, objects
from vcsched.kube.link import Outbound, Wrote
from vcsched.kube.write.bodies import podgroup_status


def answer(cluster_state: ClusterState, write: Outbound) -> Wrote | None:
    """The result of a write; None for an event, whose result nobody awaits."""
    if isinstance(write, link.Event):
        return None
    return Wrote(write.no, True, 201, obj=_written(cluster_state, write))


def _written(cluster_state: ClusterState, write: Outbound) -> Any:
    """The object as it is now. A bind and an eviction answer without one; what comes of them the watch shows."""
    if isinstance(write, link.PodGroupStatus):
        job = cluster_state.jobs.get(f"{write.namespace}/{write.name}")
        status = msgspec.convert(podgroup_status(write), objects.PodGroupStatus)
        return job and job.obj and replace(job.obj, status=status)
    if isinstance(write, link.QueueStatus):
        queue = cluster_state.queues.get(write.name)
        return queue and replace(queue.obj, status=replace(queue.obj.status, allocated=write.allocated))
    if isinstance(write, link.PodStatus):
        task = cluster_state.tasks.get(write.uid)
        return task and replace(task.pod, status=_pod_status(task.pod.status, write))
    return None


def _pod_status(status: objects.PodStatus, write: link.PodStatus) -> objects.PodStatus:
    said = {condition.type for condition in write.conditions}
    ours = [objects.PodCondition(**msgspec.structs.asdict(condition)) for condition in write.conditions]
    nominated = status.nominated_node_name if write.nominated is None else write.nominated
    others = [condition for condition in status.conditions if condition.type not in said]
    return replace(status, conditions=(*others, *ours), nominated_node_name=nominated)
