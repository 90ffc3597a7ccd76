"""Filters that choose which watched objects reach the scheduler, such as only its own pods and bound pods.

A filter is applied to each event. An object that starts to pass counts as added, and one that stops passing as deleted
(spec 02 §9.1).
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from vcsched.kube.generated_groups import generated_name
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import Node, Object, ObjectMeta, Pod, PodGroup

Filter = Callable[[Any], bool]


def own_or_bound(scheduler_names: Iterable[str]) -> Callable[[Pod], bool]:
    """Return a filter that keeps the pods of these schedulers, and other pods once they are bound or nominated to a
    node.
    """
    own = frozenset(scheduler_names)

    def keep(pod: Pod) -> bool:
        return bool(pod.spec.node_name or pod.status.nominated_node_name) or pod.spec.scheduler_name in own

    return keep


def own_part(
    scheduler_names: Iterable[str], owns: Callable[[str], bool], request_scheduler: str | None = None
) -> Mapping[type[Object], Filter]:
    """Return the watch filter for each kind, for one of several scheduler replicas that divide the cluster by a hash.

    `owns(name)` says whether a node or job belongs to this replica. The filters keep the replica's nodes, all pods on
    those nodes, and the pods and PodGroups of the replica's jobs. They also keep all pods whose scheduler name is
    `request_scheduler`, which are the pods that ask an autoscaler for nodes.

    A job is hashed by the name of its first owner, so the pods and the PodGroup of a Job or vcjob go to the same
    replica.
    """
    own = frozenset(scheduler_names)

    def keep_pod(pod: Pod) -> bool:
        node = pod.spec.node_name or (pod.spec.scheduler_name not in own and pod.status.nominated_node_name)
        if (node and owns(node)) or pod.spec.scheduler_name == request_scheduler:
            return True
        return pod.spec.scheduler_name in own and owns(_owner(pod.metadata, pod.metadata.annotations.get(GROUP_NAME)))

    return {
        Node: lambda node: owns(node.metadata.name),
        Pod: keep_pod,
        PodGroup: lambda group: owns(_owner(group.metadata)),
    }


def _owner(meta: ObjectMeta, group: str | None = None) -> str:
    """Return the name whose hash assigns an object to a scheduler. It is the first of these that applies:

    - the name of the object's first owner;
    - for a pod, the name of its PodGroup, unless that PodGroup was generated for the pod;
    - the object's own name.
    """
    if meta.owner_references:
        return meta.owner_references[0].name
    return group if group and group != generated_name(meta.uid) else meta.name
