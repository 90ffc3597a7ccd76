"""Adds two requirements of a RayCluster to its gang: the head pod, and complete replicas if these span several hosts.

The PodGroup that KubeRay creates in its Volcano mode states only a number of pods. So the cache keeps a copy of that
PodGroup with these requirements added.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects import LabelSelector, SubGroupPolicy
from vcsched.kube.workloads.kinds import RAY
from vcsched.kube.workloads.owners import RAY_HEAD

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.kube.objects import PodGroup, Workload
    from vcsched.model.task import Task
    from vcsched.model.workloads.membership import Workloads


def replica_policies(owner: Workload, tasks: Iterable[Task]) -> tuple[SubGroupPolicy, ...]:
    """Return sub-group policies that make each multi-host replica of a RayCluster start whole.

    There is one policy for each worker group with such replicas. None are needed if the cluster is not elastic, because
    all its pods then start together anyway.
    """
    if owner.size == owner.minimum:
        return ()
    labelled = {task.role for task in tasks if keys.RAY_REPLICA in task.pod.metadata.labels}
    return tuple(
        SubGroupPolicy(
            name=role.name,
            sub_group_size=role.replica_size,
            min_sub_groups=role.minimum // role.replica_size,
            label_selector=LabelSelector(match_labels={keys.RAY_GROUP: role.name}),
            match_label_keys=(keys.RAY_REPLICA,),
        )
        for role in owner.roles
        if role.replica_size > 1 and role.name in labelled
    )


def is_made_by_kuberay(group: PodGroup) -> bool:
    """Return whether KubeRay has created a PodGroup."""
    return any(owner.api_version.startswith(f"{RAY}/") for owner in group.metadata.owner_references)


def completed(group: PodGroup, tasks: Iterable[Task], workloads: Workloads) -> PodGroup:
    """Return a copy of KubeRay's PodGroup with the minima of its RayCluster added. If the cluster is suspended, the
    copy has no `minResources`.
    """
    if (owner := workloads.controller(group)) is not None and owner.is_stopped:
        return replace(group, spec=replace(group.spec, min_resources=None))
    nodes = [task for task in tasks if task.role == task.pod.metadata.labels.get(keys.RAY_GROUP)]
    if not nodes:
        return group
    cluster = workloads.controller(nodes[-1].pod)
    policies = replica_policies(cluster, nodes) if cluster is not None else ()
    return replace(group, spec=replace(group.spec, min_task_member={RAY_HEAD: 1}, sub_group_policy=policies))
