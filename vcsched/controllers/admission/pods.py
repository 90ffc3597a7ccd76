"""The webhook's changes to a new pod (spec 08 §3.5).

It adds a scheduling gate if the pod asks for one, and applies the scheduling settings that `--admission-conf` has for
the pod.
"""

from collections.abc import Collection, Iterable
from typing import Any

import msgspec
import yaml

from vcsched.controllers.objects import Obj, annotations_of, namespace_of
from vcsched.kube import keys, yaml_text
from vcsched.kube.nesting import without_nulls
from vcsched.kube.objects.base import Wire, part


class _Match(Wire, frozen=True, kw_only=True):
    key: str = ""
    value: tuple[str, ...] = ()


class ResourceGroup(Wire, frozen=True, kw_only=True):
    """A resource group from `--admission-conf`: the scheduling settings that matching pods get.

    `affinity` is an object or, as Volcano writes it, JSON in a string.
    """

    resource_group: str = ""
    object: _Match = part(_Match)
    scheduler_name: str = ""
    labels: dict[str, str] | None = None
    tolerations: tuple[dict[str, Any], ...] = ()
    affinity: dict[str, Any] | str = ""

    def matches(self, pod: Obj) -> bool:
        annotations = annotations_of(pod)
        if self.object.key == "namespace":
            return namespace_of(pod) in self.object.value
        if self.object.key == "annotation":
            pairs = (text.partition(":") for text in self.object.value)
            return any(annotations.get(name.strip()) == value.strip() for name, _, value in pairs)
        return not self.object.key and annotations.get(keys.RESOURCE_GROUP) == self.resource_group

    @property
    def pod_affinity(self) -> Obj:
        text = self.affinity
        return text if isinstance(text, dict) else msgspec.json.decode(text or "{}", type=dict[str, Any])


class _Conf(Wire, frozen=True, kw_only=True):
    resource_groups: tuple[ResourceGroup, ...] = ()


def read_groups(text: str) -> tuple[ResourceGroup, ...]:
    """Read the text of `--admission-conf`. Raises `ValueError`."""
    try:
        groups = msgspec.convert(without_nulls(yaml.load(text, yaml_text.Loader) or {}), _Conf).resource_groups
        return tuple(msgspec.structs.replace(group, affinity=group.pod_affinity) for group in groups)
    except (yaml.YAMLError, msgspec.DecodeError, RecursionError) as error:
        raise ValueError(" ".join(str(error).split())) from None


def spec_changes(pod: Obj, groups: Iterable[ResourceGroup], scheduler_names: Collection[str]) -> Obj:
    """Return the merge patch for the spec of a new pod."""
    spec, patch = pod["spec"], dict[str, Any]()
    if group := next((group for group in groups if group.matches(pod)), None):
        if group.labels:
            patch["nodeSelector"] = (spec.get("nodeSelector") or {}) | group.labels
        if group.pod_affinity and not spec.get("affinity"):
            patch["affinity"] = group.pod_affinity
        tolerations = spec.get("tolerations") or []  # the webhook is called again if another one changes the pod
        if missing := [each for each in group.tolerations if each not in tolerations]:
            patch["tolerations"] = [*tolerations, *missing]
        if group.scheduler_name:
            patch["schedulerName"] = group.scheduler_name
    gate, gates = {"name": keys.QUEUE_ALLOCATION_GATE}, spec.get("schedulingGates") or []
    asks = annotations_of(pod).get(keys.QUEUE_ALLOCATION_GATE) == "true"
    # No other scheduler would ever remove the gate, and a pod that has a node may not have one.
    if (
        asks
        and gate not in gates
        and (spec | patch).get("schedulerName") in scheduler_names
        and not spec.get("nodeName")
    ):
        patch["schedulingGates"] = [*gates, gate]
    return patch
