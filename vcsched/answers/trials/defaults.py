"""What the API server and its default admission plugins add to a new object, as far as scheduling depends on it."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from vcsched.kube.objects import PriorityClass

Obj = dict[str, Any]


class ManifestError(Exception):
    """Raised for a manifest that is invalid or cannot be simulated. The message says why, in one line."""


def default_spec(obj: Obj) -> None:
    """Fill in the defaults of a PodGroup, Queue or Node, in place."""
    spec = obj["spec"]
    if obj["kind"] == "PodGroup":
        spec.setdefault("queue", "default")
        for policy in spec.get("subGroupPolicy", ()):
            policy.setdefault("subGroupSize", 1)
        obj["status"] = {"phase": "Pending"}
    elif obj["kind"] == "Queue":
        check_weight(spec.setdefault("weight", 1))
        obj["status"] = {"state": "Open"}
    elif obj["kind"] == "Node":
        status = obj.setdefault("status", {})
        status.setdefault("allocatable", status.get("capacity", {}))


def check_weight(weight: int) -> None:
    """Raise `ManifestError` for a queue weight that the CustomResourceDefinition refuses."""
    if not 1 <= weight <= 65535:
        raise ManifestError(f"spec.weight is {weight}; it must be from 1 to 65535")


class NoPriorityClassError(ManifestError):
    """A pod names a PriorityClass that does not exist, so the API server would never create it."""


def default_priority(spec: Obj, classes: Mapping[str, PriorityClass]) -> None:
    """Set `priority` in a pod's spec from the pod's PriorityClass or the default class, as admission does.

    Raises `ManifestError` for an unknown class. `kube.workloads.defaults` fills in the pod's other defaults.
    """
    if name := spec.get("priorityClassName"):
        if name not in classes:
            raise NoPriorityClassError(f"there is no PriorityClass {name}")
        found: PriorityClass | None = classes[name]
    else:
        found = min((each for each in classes.values() if each.global_default), key=lambda c: c.value, default=None)
    spec["priority"] = found.value if found is not None else 0
    if found is not None:
        spec["priorityClassName"] = found.metadata.name
        spec["preemptionPolicy"] = found.preemption_policy or "PreemptLowerPriority"
