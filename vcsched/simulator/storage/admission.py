"""What the API server itself writes into objects when they are created or changed.

This module fills in defaults, the fields that a client may not set, and the value of a priority class. It validates
little on purpose: tests need invalid objects to reach the scheduler, and the end-to-end tests use a real API server for
the rest.
"""

import re
from typing import Any

from vcsched.simulator.storage.definitions import fill_defaults
from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.resources import Resource
from vcsched.simulator.storage.store import Obj, Store

_NAME = re.compile(r"[a-z0-9]([-a-z0-9.:]*[a-z0-9])?")
_LOOSE_NAMES = {"events", "leases.coordination.k8s.io"}
_CHANGEABLE = ("tolerations", "schedulingGates", "activeDeadlineSeconds", "terminationGracePeriodSeconds")
_BUILT_IN_CLASSES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
_SHAPES: tuple[tuple[str, str, type], ...] = (
    ("", "spec", dict),
    ("", "status", dict),
    ("metadata", "name", str),
    ("metadata", "generateName", str),
    ("metadata", "namespace", str),
    ("metadata", "labels", dict),
    ("metadata", "annotations", dict),
    ("metadata", "ownerReferences", list),
    ("spec", "nodeName", str),
    ("spec", "containers", list),
    ("spec", "initContainers", list),
    ("spec", "schedulingGates", list),
    ("spec", "subGroupPolicy", list),
    ("status", "conditions", list),
)
_WORDS: dict[type, str] = {dict: "an object", list: "a list of objects", str: "a text"}
PRIORITY_CLASSES = "priorityclasses.scheduling.k8s.io"
STORAGE_CLASSES = "storageclasses.storage.k8s.io"
_IS_DEFAULT = "storageclass.kubernetes.io/is-default-class"


def check_name(resource: Resource, name: str) -> None:
    """Raise ApiError 422 for a name that the real API server would refuse."""
    if resource.table not in _LOOSE_NAMES and not _NAME.fullmatch(name):
        raise ApiError(
            422,
            f'{resource.kind} "{name}" is invalid: metadata.name: Invalid value: "{name}": '
            "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', "
            "and must start and end with an alphanumeric character",
            kind=resource.kind,
            name=name,
        )


def check_shape(resource: Resource, obj: Obj) -> None:
    """Raise ApiError 400 if a field of an object has the wrong type.

    Drop null fields in place, as the real server does.
    """
    for home, field, kind in _SHAPES:
        part = obj.get(home) if home else obj
        if not isinstance(part, dict) or field not in part:
            continue
        if part[field] is None:
            del part[field]
        elif not isinstance(part[field], kind):
            path = f"{home}.{field}" if home else field
            raise _misshapen(resource, obj, f"{path} is {part[field]!r:.100}; it must be {_WORDS[kind]}")
        elif kind is list and not all(isinstance(each, dict) for each in part[field]):
            raise _misshapen(resource, obj, f"{home}.{field} must be a list of objects")
    for owner in obj["metadata"].get("ownerReferences", ()):
        if not isinstance(owner.get("uid"), str) or not isinstance(owner.get("name"), str):
            raise _misshapen(resource, obj, f"metadata.ownerReferences has {owner!r:.100}; it needs name and uid")
    if not isinstance(finalizers := obj["metadata"].get("finalizers") or [], list):
        raise _misshapen(resource, obj, f"metadata.finalizers is {finalizers!r:.100}; it must be a list")
    for field in ("labels", "annotations"):
        for key, value in obj["metadata"].get(field, {}).items():
            if not isinstance(value, str):
                raise _misshapen(resource, obj, f"metadata.{field}[{key}] is {value!r:.100}; it must be a text")


def _misshapen(resource: Resource, obj: Obj, why: str) -> ApiError:
    return ApiError(400, f"{resource.kind} {obj['metadata'].get('name', '')}: {why}")


def on_create(store: Store, resource: Resource, obj: Obj, now: str) -> None:
    """Fill in what the API server adds to a new object, such as defaults and the initial status.

    `obj` is changed in place.
    """
    match resource.table:
        case "pods":
            _new_pod(store, obj, now)
        case "namespaces":
            obj["metadata"].setdefault("labels", {})["kubernetes.io/metadata.name"] = obj["metadata"]["name"]
            obj["spec"] = {"finalizers": ["kubernetes"]}
            obj["status"] = {"phase": "Active"}
        case "replicasets.apps":
            obj.setdefault("spec", {}).setdefault("replicas", 1)
            obj["status"] = {"replicas": 0}
        case "deployments.apps" | "statefulsets.apps":
            strategy = "strategy" if resource.kind == "Deployment" else "updateStrategy"
            obj["spec"] = {"replicas": 1, strategy: {"type": "RollingUpdate"}} | obj.get("spec", {})
        case "jobs.batch":
            _new_job(obj)
        case "persistentvolumeclaims":
            obj.pop("status", None)
            _default_class(store, obj.setdefault("spec", {}))
        case _:
            if resource.columns is not None and resource.status:
                obj.pop("status", None)
    defaults(resource, obj)


def defaults(resource: Resource, obj: Obj) -> None:
    """Fill in an object's schema defaults, in place.

    This also applies to objects that are loaded rather than created.
    """
    match resource.table:
        case "pods":
            _pod_defaults(obj.setdefault("spec", {}))
            obj.setdefault("status", {}).setdefault("phase", "Pending")
        case "persistentvolumeclaims":
            obj.setdefault("status", {}).setdefault("phase", "Pending")
        case "persistentvolumes":
            obj.setdefault("status", {}).setdefault("phase", "Available")
            obj.setdefault("spec", {}).setdefault("persistentVolumeReclaimPolicy", "Retain")
        case "storageclasses.storage.k8s.io":
            obj.setdefault("volumeBindingMode", "Immediate")
            obj.setdefault("reclaimPolicy", "Delete")
        case _:
            fill_defaults(resource.defaults, obj)


def generation_follows(resource: Resource, old: Obj, new: Obj) -> bool:
    """Return whether an update from `old` to `new` must increase `metadata.generation`."""
    if resource.columns is not None and not resource.status:  # no subresource: everything but metadata
        return any(old.get(key) != new.get(key) for key in {*old, *new} - {"metadata"})
    return bool(old.get("spec") != new.get("spec"))


def check_pod_update(old: Obj, new: Obj) -> None:
    """Raise ApiError 422 if an update changes an immutable field of a pod's spec."""
    if old["spec"] == new["spec"]:
        return
    fixed = [
        {key: value for key, value in pod["spec"].items() if key not in (*_CHANGEABLE, "containers")}
        for pod in (old, new)
    ]
    images = [
        [{key: value for key, value in box.items() if key != "image"} for box in pod["spec"]["containers"]]
        for pod in (old, new)
    ]
    gates = [{gate["name"] for gate in pod["spec"].get("schedulingGates") or ()} for pod in (old, new)]
    if fixed[0] != fixed[1] or images[0] != images[1] or not gates[1] <= gates[0]:
        name = old["metadata"]["name"]
        raise ApiError(
            422,
            f'Pod "{name}" is invalid: spec: Forbidden: pod updates may not change fields other than '
            "`spec.containers[*].image`, `spec.activeDeadlineSeconds`, `spec.terminationGracePeriodSeconds`, "
            "`spec.tolerations` (only additions), and may only remove `spec.schedulingGates`",
            kind="Pod",
            name=name,
        )


def _new_pod(store: Store, obj: Obj, now: str) -> None:
    spec = obj.get("spec")
    if not isinstance(spec, dict) or not spec.get("containers"):
        name = obj["metadata"]["name"]
        raise ApiError(422, f'Pod "{name}" is invalid: spec.containers: Required value', kind="Pod", name=name)
    obj["spec"] = spec = dict(spec)
    _add_priority(store, obj["metadata"]["name"], spec)
    status: Obj = {"phase": "Pending"}
    if spec.get("schedulingGates"):
        message = "Scheduling is blocked due to non-empty scheduling gates"
        status["conditions"] = [condition("PodScheduled", "False", now, reason="SchedulingGated", message=message)]
    obj["status"] = status


def _new_job(obj: Obj) -> None:
    """Fill in a new Job's defaults, its generated selector and the matching labels of its pod template."""
    meta, spec = obj["metadata"], obj.setdefault("spec", {})
    if "parallelism" not in spec:
        spec.setdefault("completions", 1)
    spec.setdefault("parallelism", 1)
    spec.setdefault("backoffLimit", 6)
    own = {"batch.kubernetes.io/controller-uid": meta["uid"], "batch.kubernetes.io/job-name": meta["name"]}
    spec["selector"] = {"matchLabels": {"batch.kubernetes.io/controller-uid": meta["uid"]}}
    template = spec.setdefault("template", {})
    template["metadata"] = {**(template.get("metadata") or {})}
    template["metadata"]["labels"] = {**(template["metadata"].get("labels") or {}), **own, "job-name": meta["name"]}


def _pod_defaults(spec: Obj) -> None:
    spec.setdefault("restartPolicy", "Always")
    spec.setdefault("terminationGracePeriodSeconds", 30)
    spec.setdefault("dnsPolicy", "ClusterFirst")
    spec.setdefault("schedulerName", "default-scheduler")
    for container in (*spec.setdefault("containers", []), *(spec.get("initContainers") or ())):
        resources = container.get("resources")
        if not resources:
            continue
        for resource, amount in resources.get("limits", {}).items():
            resources.setdefault("requests", {}).setdefault(resource, amount)


def _add_priority(store: Store, pod: str, spec: Obj) -> None:
    classes = store.table(PRIORITY_CLASSES).objects
    name = spec.get("priorityClassName", "")
    policy = "PreemptLowerPriority"
    if not name:
        chosen = next((v.obj for v in classes.values() if v.obj.get("globalDefault")), None)
        value = chosen["value"] if chosen else 0
        if chosen:
            spec["priorityClassName"] = chosen["metadata"]["name"]
    elif name in classes:
        value = classes[name].obj["value"]
        policy = classes[name].obj.get("preemptionPolicy", policy)
    elif name in _BUILT_IN_CLASSES:
        value = _BUILT_IN_CLASSES[name]
    else:
        message = f'pods "{pod}" is forbidden: no PriorityClass with name {name} was found'
        raise ApiError(403, message, kind="pods", name=pod)
    spec["priority"] = value
    spec.setdefault("preemptionPolicy", policy)


def _default_class(store: Store, spec: Obj) -> None:
    """Give a claim's spec the default StorageClass, unless it names a class."""
    if "storageClassName" not in spec:
        for version in store.table(STORAGE_CLASSES).objects.values():
            if (version.obj["metadata"].get("annotations") or {}).get(_IS_DEFAULT) == "true":
                spec["storageClassName"] = version.obj["metadata"]["name"]


def condition(kind: str, status: str, now: str, *, reason: str = "", message: str = "") -> dict[str, Any]:
    """A pod condition."""
    made = {"type": kind, "status": status, "lastProbeTime": None, "lastTransitionTime": now}
    if reason:
        made["reason"] = reason
    if message:
        made["message"] = message
    return made


def set_condition(conditions: list[Obj], new: Obj) -> list[Obj]:
    """Return a copy of `conditions` in which `new` replaces any condition of the same type."""
    return [*(each for each in conditions if each.get("type") != new["type"]), new]
