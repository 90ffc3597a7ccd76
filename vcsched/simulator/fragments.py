"""Pieces of Kubernetes objects that the World builder puts together: amounts, taints, tolerations, pod specs.

Everything here is a pure function from short Python values to plain JSON dicts, with the shorthands that make a test
readable: `cpu=0.5`, `"gpu=only:NoSchedule"`, `spread="topology.kubernetes.io/zone"`. The raw API dict is always
accepted too. Nothing is validated here; the API server does that.
"""

import copy
from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from typing import Any, TypedDict

from vcsched.conf.duration import duration_s

Obj = dict[str, Any]
Amount = int | float | str

_SUFFIXES = {"m": Decimal("0.001"), "": Decimal(1)} | {
    letter + tail: Decimal(base**power)
    for power, letter in enumerate(("k", "M", "G", "T", "P", "E"), start=1)
    for tail, base in (("", 1000), ("i", 1024))
}
_SUFFIXES["Ki"] = _SUFFIXES.pop("ki")

RUN_SECONDS = "simulator.vcsched.io/run-seconds"
EXIT_CODE = "simulator.vcsched.io/exit-code"


class NodeOptions(TypedDict, total=False):
    """The keyword options of a node in a World."""

    cpu: Amount  # default 8
    memory: Amount  # default "32Gi"
    pods: int  # default 110
    resources: Mapping[str, Amount]  # further amounts, for example {"nvidia.com/gpu": 8}
    labels: Mapping[str, str | Sequence[str]]  # a list is dealt out in turn: {"zone": ["a", "b"]}
    annotations: Mapping[str, str]
    taints: Sequence[str | Obj]  # "key=value:Effect", "key:Effect" or raw
    ready: bool
    unschedulable: bool


class ClaimOptions(TypedDict, total=False):
    """The keyword options of a PersistentVolumeClaim in a World."""

    size: Amount  # default "1Gi"
    storage_class: str  # default "standard"
    modes: Sequence[str]  # default ["ReadWriteOnce"]
    volume: str  # the name of the volume it is bound to
    zone: str  # it is bound to a volume that only this zone reaches
    node: str  # it is bound to a volume on this node
    spec: Obj  # raw fields laid over the spec at the end


class PodOptions(TypedDict, total=False):
    """The keyword options of a pod in a World. Every builder method that makes pods takes them."""

    cpu: Amount | None  # cores: 1, 0.5 or "500m"
    memory: Amount | None  # bytes, or text such as "4Gi"
    requests: Mapping[str, Amount]  # further resources, for example {"nvidia.com/gpu": 8}
    guaranteed: bool  # limits are what is requested; with cpu and memory that is the class Guaranteed
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    node_selector: Mapping[str, str]
    affinity: Obj  # raw `spec.affinity`
    tolerations: Sequence[str | Obj]  # "key=value:Effect", "key:Effect", "key" or raw
    spread: str | Sequence[Obj]  # a topology key (max skew 1 among this set's pods) or raw constraints
    ports: Sequence[int | Obj]  # host ports (TCP) or raw container ports
    claims: Sequence[str] | Mapping[str, ClaimOptions]  # their names, or those that each pod gets for itself
    devices: Sequence[str] | Mapping[str, str]  # names of ResourceClaims, or entry -> template for claims of its own
    gates: Sequence[str]  # names of scheduling gates
    scheduler: str  # default: the World's scheduler
    priority_class: str
    priority: int  # default: the value of the priority class
    grace_s: int  # terminationGracePeriodSeconds
    run_seconds: float  # for the kubelet stand-in: the pod ends so long after it started
    exit_code: int  # how it ends then
    spec: Obj  # raw fields laid over the pod spec at the end


def quantity(amount: Amount) -> str:
    """The amount as Kubernetes writes it; fractions become milli-units (0.5 -> "500m")."""
    if isinstance(amount, str):
        return amount
    if amount == int(amount):
        return str(int(amount))
    return f"{round(amount * 1000)}m"


def number(amount: Amount) -> Decimal:
    """Return an amount in base units: cores, bytes or a count. Raises ValueError for a text that is not a quantity."""
    if not isinstance(amount, str):
        return Decimal(str(amount))
    digits = amount.rstrip("".join(set("".join(_SUFFIXES))))
    suffix = amount[len(digits) :]
    if not digits or suffix not in _SUFFIXES:
        raise ValueError(f"{amount!r} is not a quantity this builder can add up")
    return Decimal(digits) * _SUFFIXES[suffix]


def total(lists: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """The sum of resource lists, as a resource list."""
    sums: dict[str, Decimal] = {}
    for amounts in lists:
        for resource, amount in amounts.items():
            sums[resource] = sums.get(resource, Decimal(0)) + number(amount)
    return {resource: quantity(float(amount) if amount % 1 else int(amount)) for resource, amount in sums.items()}


def amounts(
    cpu: Amount | None = None, memory: Amount | None = None, requests: Mapping[str, Amount] | None = None
) -> dict[str, str]:
    """A resource list, without the amounts that are None."""
    listed = {"cpu": cpu, "memory": memory} | dict(requests or {})
    return {resource: quantity(amount) for resource, amount in listed.items() if amount is not None}


def taint(text: str | Obj) -> Obj:
    """Parse `key=value:Effect` or `key:Effect` into a taint. A raw dict is copied."""
    if not isinstance(text, str):
        return dict(text)
    rest, _, effect = text.rpartition(":")
    key, _, value = rest.partition("=")
    return {"key": key, "value": value, "effect": effect} if value else {"key": key, "effect": effect}


def toleration(text: str | Obj) -> Obj:
    """Parse `key=value:Effect`, `key:Effect` or `key` into a toleration. Without a value, any value is tolerated."""
    if not isinstance(text, str):
        return dict(text)
    rest, colon, effect = text.partition(":")
    key, equals, value = rest.partition("=")
    made = {"key": key, "operator": "Equal", "value": value} if equals else {"key": key, "operator": "Exists"}
    return made | ({"effect": effect} if colon else {})


def deal(labels: Mapping[str, str | Sequence[str]] | None, index: int) -> dict[str, str]:
    """Return the labels for object number `index` in a series of objects.

    A label whose value is a list is assigned round-robin. For example, `["a", "b"]` gives a, b, a, b and so on.
    """
    return {
        key: value if isinstance(value, str) else value[index % len(value)] for key, value in (labels or {}).items()
    }


def node_parts(options: NodeOptions, stamp: str) -> tuple[Obj, Obj]:
    """Return a new `spec` and `status` for a node. `stamp` is the transition time of its Ready condition."""
    spec: Obj = {}
    if taints := options.get("taints"):
        spec["taints"] = [taint(each) for each in taints]
    if options.get("unschedulable"):
        spec["unschedulable"] = True
    further = {"pods": options.get("pods", 110)} | dict(options.get("resources", {}))
    room = amounts(options.get("cpu", 8), options.get("memory", "32Gi"), further)
    ready = options.get("ready", True)
    condition = {
        "type": "Ready",
        "status": str(ready),
        "reason": "KubeletReady" if ready else "KubeletNotReady",
        "lastTransitionTime": stamp,
    }
    return spec, {"capacity": room, "allocatable": room.copy(), "conditions": [condition]}


def pod_spec(options: PodOptions, scheduler: str, own_labels: Mapping[str, str]) -> Obj:
    """Return a new `spec` for a pod with one container.

    `own_labels` becomes the label selector of the pod's topology spread constraint.
    """
    requests = amounts(options.get("cpu"), options.get("memory"), options.get("requests"))
    container: Obj = {"name": "main", "image": "registry.k8s.io/pause:3.10"}
    if requests:
        container["resources"] = {"requests": requests}
    extended = {resource: amount for resource, amount in requests.items() if "/" in resource}
    if limits := requests if options.get("guaranteed") else extended:  # extended ones need equal limits
        container["resources"]["limits"] = limits.copy()
    if ports := options.get("ports"):
        container["ports"] = [_port(port) for port in ports]
    spec: Obj = {
        "schedulerName": options.get("scheduler", scheduler),
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": options.get("grace_s", 30),
        "containers": [container],
    }
    if selector := options.get("node_selector"):
        spec["nodeSelector"] = dict(selector)
    if affinity := options.get("affinity"):
        spec["affinity"] = copy.deepcopy(affinity)
    if tolerations := options.get("tolerations"):
        spec["tolerations"] = [toleration(each) for each in tolerations]
    if spread := options.get("spread"):
        spec["topologySpreadConstraints"] = _spread(spread, own_labels)
    if claims := options.get("claims"):
        spec["volumes"] = _volumes(claims)
    if devices := options.get("devices"):
        spec["resourceClaims"] = _resource_claims(devices)
        spec["containers"][0].setdefault("resources", {})["claims"] = [{"name": name} for name in devices]
    if gates := options.get("gates"):
        spec["schedulingGates"] = [{"name": gate} for gate in gates]
    if raw := options.get("spec"):
        spec |= copy.deepcopy(raw)
    return spec


def pod_annotations(options: PodOptions) -> dict[str, str]:
    """Return a pod's annotations, including those that tell the simulated kubelet when and how the pod ends."""
    made = dict(options.get("annotations", {}))
    if (seconds := options.get("run_seconds")) is not None:
        made[RUN_SECONDS] = f"{seconds:g}"
    if (code := options.get("exit_code")) is not None:
        made[EXIT_CODE] = str(code)
    return made


def claim_spec(options: ClaimOptions) -> Obj:
    """Return a new `spec` for an unbound PersistentVolumeClaim."""
    spec: Obj = {
        "accessModes": list(options.get("modes", ["ReadWriteOnce"])),
        "resources": {"requests": {"storage": quantity(options.get("size", "1Gi"))}},
        "storageClassName": options.get("storage_class", "standard"),
    }
    return spec | copy.deepcopy(options.get("spec", {}))


def _volumes(claims: Sequence[str] | Mapping[str, ClaimOptions]) -> list[Obj]:
    """Return the `volumes` of a pod: named claims, or ephemeral volumes if `claims` maps names to options."""
    if isinstance(claims, Mapping):
        templates = {name: {"volumeClaimTemplate": {"spec": claim_spec(own)}} for name, own in claims.items()}
        return [{"name": name, "ephemeral": template} for name, template in templates.items()]
    return [{"name": name.replace(".", "-"), "persistentVolumeClaim": {"claimName": name}} for name in claims]


def _resource_claims(devices: Sequence[str] | Mapping[str, str]) -> list[Obj]:
    if isinstance(devices, Mapping):
        return [{"name": name, "resourceClaimTemplateName": template} for name, template in devices.items()]
    return [{"name": name, "resourceClaimName": name} for name in devices]


def _port(port: int | Obj) -> Obj:
    if isinstance(port, int):
        return {"containerPort": port, "hostPort": port, "protocol": "TCP"}
    return dict(port)


def _spread(spread: str | Sequence[Obj], own_labels: Mapping[str, str]) -> list[Obj]:
    if not isinstance(spread, str):
        return copy.deepcopy(list(spread))
    constraint = {
        "maxSkew": 1,
        "topologyKey": spread,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": dict(own_labels)},
    }
    return [constraint]


def run_time_s(text: str) -> float | None:
    """Return the seconds that a value of `RUN_SECONDS` states, as a number or a duration, or None if it is neither."""
    try:
        return seconds if (seconds := float(text)) >= 0 else None
    except ValueError:
        return duration_s(text)
