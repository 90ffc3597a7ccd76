"""What the API server and its default admission plugins add to a new object, as far as scheduling depends on it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from vcsched.kube import keys

if TYPE_CHECKING:
    from vcsched.kube.objects import PriorityClass

Obj = dict[str, Any]

TOLERATION_S = 300


class ManifestError(Exception):
    """What is wrong with a manifest, in one line."""


def default_pod(pod: Obj, classes: Mapping[str, PriorityClass], ranges: Iterable[Obj]) -> None:
    """Fill in the defaults of a pod, in place. `ranges` are the LimitRanges of its namespace."""
    spec = pod["spec"]
    containers = [*spec.get("initContainers", ()), *spec["containers"]]
    limits = [item for each in ranges for item in each["spec"].get("limits", ()) if item.get("type") == "Container"]
    for container in containers:
        _default_resources(container.setdefault("resources", {}), limits)
        for port in container.get("ports", ()):
            port.setdefault("protocol", "TCP")
            if spec.get("hostNetwork") and not port.get("hostPort"):
                port["hostPort"] = port.get("containerPort", 0)
    for name, limit in spec.get("resources", {}).get("limits", {}).items():
        if not any(name in container["resources"]["requests"] for container in containers):
            spec["resources"].setdefault("requests", {}).setdefault(name, limit)
    _default_priority(spec, classes)
    _default_tolerations(spec.setdefault("tolerations", []))
    for term in _affinity_terms(spec.get("affinity", {})):
        _merge_label_keys(term, pod["metadata"].get("labels", {}))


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


def _default_resources(given: Obj, ranges: list[Obj]) -> None:
    given["requests"] = given.get("limits", {}) | given.get("requests", {})
    for item in ranges:
        limits = item.get("max", {}) | item.get("default", {})
        given["limits"] = limits | given.get("limits", {})
        given["requests"] = item.get("min", {}) | limits | item.get("defaultRequest", {}) | given["requests"]


def _default_priority(spec: Obj, classes: Mapping[str, PriorityClass]) -> None:
    if name := spec.get("priorityClassName"):
        if name not in classes:
            raise ManifestError(f"there is no PriorityClass {name}")
        found: PriorityClass | None = classes[name]
    else:
        found = min((each for each in classes.values() if each.global_default), key=lambda c: c.value, default=None)
    spec["priority"] = found.value if found is not None else 0
    if found is not None:
        spec["priorityClassName"] = found.metadata.name
        spec["preemptionPolicy"] = found.preemption_policy or "PreemptLowerPriority"


def _default_tolerations(given: list[Obj]) -> None:
    for key in (keys.TAINT_NOT_READY, keys.TAINT_UNREACHABLE):
        if not any(each.get("key", "") in ("", key) and each.get("effect", "") in ("", "NoExecute") for each in given):
            given.append({"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": TOLERATION_S})


def _affinity_terms(affinity: Obj) -> Iterator[Obj]:
    for side in ("podAffinity", "podAntiAffinity"):
        terms = affinity.get(side, {})
        yield from terms.get("requiredDuringSchedulingIgnoredDuringExecution", ())
        for weighted in terms.get("preferredDuringSchedulingIgnoredDuringExecution", ()):
            yield weighted.get("podAffinityTerm", {})


def _merge_label_keys(term: Obj, labels: Mapping[str, str]) -> None:
    for field, operator in (("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")):
        for key in term.get(field, ()):
            if key in labels and "labelSelector" in term:
                requirement = {"key": key, "operator": operator, "values": [labels[key]]}
                term["labelSelector"].setdefault("matchExpressions", []).append(requirement)
