"""What the API server and its default admission plugins add to a new pod, as far as its placement depends on it."""

from collections.abc import Iterable, Iterator, Mapping

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj

TOLERATION_S = 300


def default_pod(pod: Obj, ranges: Iterable[Obj] = ()) -> None:
    """Fill in the defaults of a pod, in place. `ranges` are the LimitRanges of its namespace."""
    spec = pod["spec"]
    containers = [*spec.get("initContainers", ()), *spec["containers"]]
    limits = [item for each in ranges for item in each["spec"].get("limits", ())]
    for container in containers:
        default_resources(container.setdefault("resources", {}), limits)
        for port in container.get("ports", ()):
            port.setdefault("protocol", "TCP")
            if spec.get("hostNetwork") and not port.get("hostPort"):
                port["hostPort"] = port.get("containerPort", 0)
    for name, limit in spec.get("resources", {}).get("limits", {}).items():
        if not any(name in container["resources"]["requests"] for container in containers):
            spec["resources"].setdefault("requests", {}).setdefault(name, limit)
    _default_tolerations(spec.setdefault("tolerations", []))
    for term in _affinity_terms(spec.get("affinity", {})):
        _merge_label_keys(term, pod["metadata"].get("labels", {}))


def default_resources(given: Obj, rules: list[Obj]) -> None:
    """Fill in the defaults of a container's resources, in place. `rules` are the `spec.limits` of LimitRanges."""
    given["requests"] = given.get("limits", {}) | given.get("requests", {})
    for item in [each for each in rules if each.get("type") == "Container"]:
        limits = item.get("max", {}) | item.get("default", {})
        given["limits"] = limits | given.get("limits", {})
        given["requests"] = item.get("min", {}) | limits | item.get("defaultRequest", {}) | given["requests"]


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
