"""Reads the kind and the annotations of a pod's owners, which decide whether the pod may be deleted."""

from typing import TYPE_CHECKING, Final

from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.references import controller_ref
from vcsched.model.gotext import parse_bool
from vcsched.model.workloads.membership import Workloads

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.task import Task

_DEEPEST: Final = 8  # owners may form a cycle


def source_of(task: Task) -> kinds.Source | None:
    """Return the kind of a pod's controller, if it is a known one."""
    owner = controller_ref(task.pod.metadata)
    return None if owner is None else kinds.BY_KIND.get((owner.api_version, owner.kind))


def stated(cluster_state: ClusterState, task: Task, annotation: str, *, if_invalid: bool) -> bool | None:
    """Return the value of a boolean annotation for a pod; None if the annotation is not set.

    The pod is checked first, then its watched owners, then its PodGroup. An invalid value counts as `if_invalid`.
    """
    places = [task.pod.metadata]
    while len(places) < _DEEPEST and (ref := controller_ref(places[-1])) is not None:
        if (owner := cluster_state.part(Workloads).owner(task.namespace, ref.uid)) is None:
            break
        places.append(owner.metadata)
    if task.job is not None and task.job.obj is not None:
        places.append(task.job.obj.metadata)
    for meta in places:
        if (text := meta.annotations.get(annotation)) is not None:
            return if_invalid if (value := parse_bool(text)) is None else value
    return None
