"""Simulates the PodGroup that a PodGroup controller creates for a manifest's pods that name none (spec 08 §1).

A trial needs that PodGroup because it can change the outcome. Its `minResources` must pass admission. Its minimum may
come from the pods' owner, and is at most the owner's number of replicas.
"""

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from vcsched.answers.trials.defaults import ManifestError
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import Object, Pod, PodGroup, decode, key_of
from vcsched.model.amounts.quantity import QuantityError

if TYPE_CHECKING:
    from vcsched.answers.trials.manifest import Entry
    from vcsched.cache.cache import SchedulerCache

_BUILT_IN = ("v1", "apps/v1", "batch/v1")
"""The API versions of the workloads for which a trial generates a PodGroup.

The pods of other workloads, such as a JobSet, would be grouped by their intermediate Jobs or StatefulSets, which a
trial does not create.
"""
_INHERITED_FROM = ("Deployment", "ReplicaSet", "StatefulSet", "Job")


def with_generated_group(cache: SchedulerCache, entry: Entry, objects: list[Object]) -> list[Object]:
    """Return the objects of a new pod or workload, with the PodGroup that the PodGroup controller would add."""
    pod = entry.sample_pod
    if (
        pod is None
        or entry.given["apiVersion"] not in _BUILT_IN
        or GROUP_NAME in pod["metadata"].get("annotations", ())
    ):
        return objects
    from vcsched.controllers import podgroup  # loaded in the trial, not in the daemon

    if podgroup.has_own_group(pod):
        return objects
    owner = entry.given if entry.kind in _INHERITED_FROM else entry.given["spec"].get("jobTemplate")
    try:
        made = podgroup.pod_group(pod, owner, cache.groups.default_queue(entry.namespace))
    except QuantityError:  # the scheduler names the field
        return objects
    except (AttributeError, TypeError) as error:
        raise ManifestError(f"{entry.kind} {entry.name}: a field has the wrong type: {error}") from None
    made["metadata"] |= {"uid": made["metadata"]["name"], "creationTimestamp": pod["metadata"]["creationTimestamp"]}
    group = decode(PodGroup, msgspec.json.encode(made))
    joined = [_in_group(obj, group) if isinstance(obj, Pod) else obj for obj in objects]
    return joined if key_of(group) in cache.cluster_state.jobs else [group, *joined]


def _in_group(pod: Pod, group: PodGroup) -> Pod:
    annotations = pod.metadata.annotations | {GROUP_NAME: group.metadata.name}
    return replace(pod, metadata=replace(pod.metadata, annotations=annotations))
