"""The columns that `kubectl get` prints: the usual ones for built-in kinds, and a CRD's own for its objects."""

import re
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any, NamedTuple

from vcsched.simulator.storage.resources import AGE, Resource
from vcsched.simulator.storage.store import Obj


class Cell(NamedTuple):
    """A column of `kubectl get`. `of(obj)` returns an object's value in it. Only `-o wide` shows a `wide` column."""

    name: str
    of: Callable[[Obj], Any]
    wide: bool = False
    type: str = "string"


def columns(resource: Resource) -> list[Cell]:
    """Return the columns that `kubectl get` prints for a kind. The first is the object's name."""
    if resource.columns is not None:
        own = [
            Cell(column.name, _at(column.path, missing=None), column.wide, column.type)
            if column.type != "date"
            else Cell(column.name, _since_at(column.path), column.wide)
            for column in resource.columns
        ]
        return [_NAME, *own]
    return [_NAME, *_COLUMNS.get(resource.table, [_AGE])]


def age(obj: Obj) -> str:
    """How old the object is, as kubectl says it."""
    return since(obj["metadata"].get("creationTimestamp"))


def since(stamp: str | None) -> str:
    """Return the time since a timestamp as kubectl prints it, such as "12s", "3m" or "2d"."""
    if not stamp:
        return "<unknown>"
    seconds = max(int(time.time() - datetime.fromisoformat(stamp).timestamp()), 0)
    minutes, hours, days = seconds // 60, seconds // 3600, seconds // 86400
    if seconds < 120:
        return f"{seconds}s"
    if minutes < 10:
        return f"{minutes}m" + (f"{seconds % 60}s" if seconds % 60 else "")
    if hours < 3:
        return f"{minutes}m"
    if hours < 8:
        return f"{hours}h" + (f"{minutes % 60}m" if minutes % 60 else "")
    if hours < 48:
        return f"{hours}h"
    if days < 8:
        return f"{days}d" + (f"{hours % 24}h" if hours % 24 else "")
    return f"{days}d" if days < 730 else f"{days // 365}y"


# -------------------------------------------------------------------- cells


_CHOICE = re.compile(r"(?P<name>\w+)\[\?\(@\.(?P<key>\w+)==\"(?P<value>\w+)\"\)\]")


def _at(path: str, missing: Any = "<none>") -> Callable[[Obj], Any]:
    """Return a function that reads a path such as `status.phase` or `status.conditions[?(@.type=="Ready")].message`."""
    steps = [step.replace("\\.", ".") for step in re.split(r"(?<!\\)\.(?![^\[]*\])", path)]
    chosen = [_CHOICE.fullmatch(step) for step in steps]

    def of(obj: Obj) -> Any:
        value: Any = obj
        for step, choice in zip(steps, chosen, strict=True):
            value = value.get(choice["name"] if choice else step) if isinstance(value, dict) else None
            if choice:
                value = next((each for each in value or () if each.get(choice["key"]) == choice["value"]), None)
        return missing if value is None else value

    return of


def _since_at(path: str) -> Callable[[Obj], str | None]:
    """Return a function that formats the age of an object's timestamp at `path`, or returns None if there is none."""
    moment = _at(path, missing=None)
    return lambda obj: since(stamp) if (stamp := moment(obj)) else None


def _ready(obj: Obj) -> str:
    """Return a pod's READY cell, such as "1/1".

    Pods that were loaded as running have no container statuses, so their Ready condition is used instead.
    """
    boxes = len(obj["spec"].get("containers", ()))
    status = obj.get("status", {})
    whole = any(each.get("type") == "Ready" and each.get("status") == "True" for each in status.get("conditions") or ())
    statuses = status.get("containerStatuses")
    ready = boxes * whole if statuses is None else sum(bool(each.get("ready")) for each in statuses)
    return f"{ready}/{boxes}"


def _pod_status(obj: Obj) -> str:
    status = obj.get("status", {})
    phase = str(status.get("reason") or status.get("phase", "Pending"))
    if "deletionTimestamp" in obj["metadata"]:
        return "Terminating"
    gated = any(each.get("reason") == "SchedulingGated" for each in status.get("conditions") or ())
    if gated and obj["spec"].get("schedulingGates"):
        return "SchedulingGated"
    if phase == "Pending" and obj["spec"].get("nodeName"):
        return "ContainerCreating"
    return {"Succeeded": "Completed", "Failed": "Error"}.get(phase, phase)


def _node_status(obj: Obj) -> str:
    conditions = obj.get("status", {}).get("conditions") or ()
    ready = next((each.get("status") for each in conditions if each.get("type") == "Ready"), "Unknown")
    text = {"True": "Ready", "False": "NotReady"}.get(ready, "Unknown")
    return text + (",SchedulingDisabled" if obj.get("spec", {}).get("unschedulable") else "")


def _roles(obj: Obj) -> str:
    prefix = "node-role.kubernetes.io/"
    labels = obj["metadata"].get("labels") or {}
    return ",".join(sorted(key[len(prefix) :] for key in labels if key.startswith(prefix))) or "<none>"


def _address(kind: str) -> Callable[[Obj], str]:
    def of(obj: Obj) -> str:
        addresses = obj.get("status", {}).get("addresses") or ()
        return next((each["address"] for each in addresses if each["type"] == kind), "<none>")

    return of


def _event_object(obj: Obj) -> str:
    about = obj.get("involvedObject", {})
    return f"{about.get('kind', '').lower()}/{about.get('name', '')}"


def _event_age(obj: Obj) -> str:
    return since(obj.get("lastTimestamp") or obj.get("eventTime") or obj["metadata"].get("creationTimestamp"))


def _selector(obj: Obj) -> str:
    chosen = obj.get("spec", {}).get("selector") or {}
    labels = chosen.get("matchLabels", chosen)
    return ",".join(f"{key}={value}" for key, value in labels.items()) or "<none>"


def _images(obj: Obj) -> str:
    return ",".join(box.get("image", "") for box in obj["spec"]["template"]["spec"].get("containers", ()))


def _hard(obj: Obj) -> str:
    used = obj.get("status", {}).get("used", {})
    return ", ".join(f"{key}: {used.get(key, 0)}/{value}" for key, value in obj["spec"].get("hard", {}).items())


def _job_status(obj: Obj) -> str:
    ended = [each["type"] for each in obj.get("status", {}).get("conditions") or ()]
    return ended[0] if ended else "Suspended" if obj["spec"].get("suspend") else "Running"


def _completions(obj: Obj) -> str:
    return f"{obj.get('status', {}).get('succeeded', 0)}/{obj['spec'].get('completions', 1)}"


def _modes(path: str) -> Callable[[Obj], str]:
    of = _at(path, ())
    return lambda obj: ",".join(_MODES.get(mode, mode) for mode in of(obj))


def _owner(obj: Obj) -> str:
    owner = obj["spec"].get("claimRef")
    return f"{owner.get('namespace')}/{owner.get('name')}" if owner else ""


def _number(path: str) -> Callable[[Obj], Any]:
    return _at(path, 0)


_MODES = {"ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX", "ReadWriteOncePod": "RWOP"}
_NAME = Cell("Name", lambda obj: obj["metadata"]["name"])
_AGE = Cell("Age", age)

_COLUMNS: dict[str, list[Cell]] = {
    "pods": [
        Cell("Ready", _ready),
        Cell("Status", _pod_status),
        Cell("Restarts", lambda obj: "0"),
        _AGE,
        Cell("IP", _at("status.podIP"), wide=True),
        Cell("Node", _at("spec.nodeName"), wide=True),
        Cell("Nominated Node", lambda o: o.get("status", {}).get("nominatedNodeName") or "<none>", wide=True),
        Cell("Readiness Gates", lambda obj: "<none>", wide=True),
    ],
    "nodes": [
        Cell("Status", _node_status),
        Cell("Roles", _roles),
        _AGE,
        Cell("Version", _at("status.nodeInfo.kubeletVersion", "")),
        Cell("Internal-IP", _address("InternalIP"), wide=True),
        Cell("External-IP", _address("ExternalIP"), wide=True),
        Cell("OS-Image", _at("status.nodeInfo.osImage", "<unknown>"), wide=True),
        Cell("Kernel-Version", _at("status.nodeInfo.kernelVersion", "<unknown>"), wide=True),
        Cell("Container-Runtime", _at("status.nodeInfo.containerRuntimeVersion", "<unknown>"), wide=True),
    ],
    "namespaces": [Cell("Status", _at("status.phase")), _AGE],
    "events": [
        Cell("Last Seen", _event_age),
        Cell("Type", _at("type")),
        Cell("Reason", _at("reason")),
        Cell("Object", _event_object),
        Cell("Subobject", _at("involvedObject.fieldPath", ""), wide=True),
        Cell("Source", _at("source.component", ""), wide=True),
        Cell("Message", _at("message", "")),
        Cell("Count", _number("count"), wide=True),
    ],
    "leases.coordination.k8s.io": [Cell("Holder", _at("spec.holderIdentity", "")), _AGE],
    "configmaps": [Cell("Data", lambda obj: len(obj.get("data") or ())), _AGE],
    "secrets": [Cell("Type", _at("type", "")), Cell("Data", lambda obj: len(obj.get("data") or ())), _AGE],
    "services": [
        Cell("Type", _at("spec.type", "ClusterIP")),
        Cell("Cluster-IP", _at("spec.clusterIP")),
        Cell("External-IP", lambda obj: "<none>"),
        Cell("Port(s)", lambda obj: ",".join(str(p.get("port")) for p in obj["spec"].get("ports", ()))),
        _AGE,
        Cell("Selector", _selector, wide=True),
    ],
    "resourcequotas": [Cell("Request", _hard), _AGE],
    "persistentvolumeclaims": [
        Cell("Status", _at("status.phase", "")),
        Cell("Volume", _at("spec.volumeName", "")),
        Cell("Capacity", _at("status.capacity.storage", "")),
        Cell("Access Modes", _modes("status.accessModes")),
        Cell("StorageClass", _at("spec.storageClassName", "")),
        _AGE,
    ],
    "persistentvolumes": [
        Cell("Capacity", _at("spec.capacity.storage", "")),
        Cell("Access Modes", _modes("spec.accessModes")),
        Cell("Reclaim Policy", _at("spec.persistentVolumeReclaimPolicy", "")),
        Cell("Status", _at("status.phase", "")),
        Cell("Claim", _owner),
        Cell("StorageClass", _at("spec.storageClassName", "")),
        _AGE,
    ],
    "storageclasses.storage.k8s.io": [
        Cell("Provisioner", _at("provisioner", "")),
        Cell("ReclaimPolicy", _at("reclaimPolicy", "")),
        Cell("VolumeBindingMode", _at("volumeBindingMode", "")),
        _AGE,
    ],
    "replicasets.apps": [
        Cell("Desired", _number("spec.replicas")),
        Cell("Current", _number("status.replicas")),
        Cell("Ready", _number("status.readyReplicas")),
        _AGE,
        Cell("Containers", lambda obj: "main", wide=True),
        Cell("Images", _images, wide=True),
        Cell("Selector", _selector, wide=True),
    ],
    "deployments.apps": [
        Cell("Ready", lambda o: f"{o.get('status', {}).get('readyReplicas', 0)}/{o['spec'].get('replicas', 1)}"),
        Cell("Up-to-date", _number("status.updatedReplicas")),
        Cell("Available", _number("status.availableReplicas")),
        _AGE,
    ],
    "jobs.batch": [Cell("Status", _job_status), Cell("Completions", _completions), _AGE],
    "statefulsets.apps": [
        Cell("Ready", lambda o: f"{o.get('status', {}).get('readyReplicas', 0)}/{o['spec'].get('replicas', 1)}"),
        _AGE,
    ],
    "poddisruptionbudgets.policy": [
        Cell("Min Available", _at("spec.minAvailable", "N/A")),
        Cell("Max Unavailable", _at("spec.maxUnavailable", "N/A")),
        Cell("Allowed Disruptions", _number("status.disruptionsAllowed")),
        _AGE,
    ],
    "priorityclasses.scheduling.k8s.io": [
        Cell("Value", _number("value")),
        Cell("Global-Default", lambda obj: str(bool(obj.get("globalDefault"))).lower()),
        _AGE,
        Cell("PreemptionPolicy", _at("preemptionPolicy", "PreemptLowerPriority")),
    ],
    "customresourcedefinitions.apiextensions.k8s.io": [Cell("Created At", _at(AGE))],
}
