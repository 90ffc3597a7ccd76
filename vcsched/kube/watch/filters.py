"""Which objects are passed to the scheduler; others are dropped on arrival.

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
    """Return the watch filters for one of several schedulers that divide the cluster by a hash.

    The filters keep this scheduler's nodes, all pods on those nodes, and this scheduler's jobs. A job is assigned to a
    scheduler by the name of its first owner. That name is the same for the pods and the PodGroup of a Job or vcjob.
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
