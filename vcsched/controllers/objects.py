"""Helpers for API objects in their JSON form. Objects from a store are shared and must not be changed."""

import re
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from typing import Any, NamedTuple

from vcsched.kube.keys import USER
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads.summary import user_in
from vcsched.kube.write.bodies import now_text

Obj = dict[str, Any]

NORMAL, WARNING = "Normal", "Warning"
INVALID_SPEC = "InvalidSpec"

_NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")


class Note(NamedTuple):
    """The reason and message of an event or a condition."""

    reason: str
    message: str
    type: str = WARNING


def at(obj: Obj | None, *path: str) -> Any:
    """Return the value at a path of keys, or None if a step is missing."""
    value: Any = obj
    for step in path:
        if not isinstance(value, dict):
            return None
        value = value.get(step)
    return value


def is_name(text: str) -> bool:
    """Return whether a text is a valid Kubernetes object name. Check a user's text before putting it into a URL."""
    return len(text) <= 253 and _NAME.fullmatch(text) is not None


def name_of(obj: Obj) -> str:
    return str(obj["metadata"].get("name", ""))


def namespace_of(obj: Obj) -> str:
    return str(obj["metadata"].get("namespace", ""))


def uid_of(obj: Obj) -> str:
    return str(obj["metadata"].get("uid", ""))


def key_of(obj: Obj) -> str:
    """Return "namespace/name", or the name of a cluster-scoped object."""
    namespace = namespace_of(obj)
    return f"{namespace}/{name_of(obj)}" if namespace else name_of(obj)


def annotations_of(obj: Obj | None) -> dict[str, str]:
    return at(obj, "metadata", "annotations") or {}


def author_of(obj: Obj) -> dict[str, str]:
    """Return the annotation that names the user of an object or template, or {} if it names none."""
    return {USER: name} if (name := user_in(obj)) else {}


def labels_of(obj: Obj | None) -> dict[str, str]:
    return at(obj, "metadata", "labels") or {}


def is_applied(obj: Obj) -> bool:
    """Return whether an object was written by server-side apply, according to its `managedFields`.

    A `Store` drops `managedFields` once an object has a status, so the result is always False for such a cached object.
    """
    return any(each.get("operation") == "Apply" for each in obj["metadata"].get("managedFields") or ())


def is_deleting(obj: Obj) -> bool:
    return bool(obj["metadata"].get("deletionTimestamp"))


def controller_of(obj: Obj) -> Obj | None:
    """Return the owner reference that has `controller: true`."""
    return next((ref for ref in obj["metadata"].get("ownerReferences") or () if ref.get("controller")), None)


def refers_to(reference: Obj | None, resource: Resource) -> bool:
    """Whether an owner reference names an object of this resource."""
    return (at(reference, "apiVersion"), at(reference, "kind")) == (resource.api_version, resource.kind)


def owner_key(obj: Obj, resource: Resource) -> str:
    """Return the key of an object's controller, or "" if the controller is not of the kind `resource`."""
    owner = controller_of(obj)
    return f"{namespace_of(obj)}/{at(owner, 'name')}" if refers_to(owner, resource) else ""


def is_owned_by(obj: Obj, owner: Obj) -> bool:
    return bool(at(controller_of(obj), "uid") == uid_of(owner))


def owned_meta(resource: Resource, owner: Obj, name: str) -> Obj:
    """Return the metadata of a new object that `owner` controls, and that is deleted with it."""
    reference = {"apiVersion": resource.api_version, "kind": resource.kind, "name": name_of(owner)}
    reference_flags = {"uid": uid_of(owner), "controller": True, "blockOwnerDeletion": True}
    return {"name": name, "namespace": namespace_of(owner), "ownerReferences": [reference | reference_flags]}


def picked(source: Mapping[str, Any], names: Iterable[str]) -> Obj:
    """Return the entries of `source` that have one of these keys."""
    return {name: source[name] for name in names if name in source}


def without_empty(obj: Obj) -> Obj:
    """Return the entries whose value is not empty or zero, as Go's `omitempty` writes a struct."""
    return {name: value for name, value in obj.items() if value}


def depth_of(value: Any) -> int:
    """Return the nesting depth of a JSON value. This uses no recursion, so any depth is safe."""
    depth, level = 0, [value]
    while level := [one for one in level if isinstance(one, dict | list)]:
        level = [item for one in level for item in (one.values() if isinstance(one, dict) else one)]
        depth += 1
    return depth


def merge_patch(old: Obj, new: Obj) -> Obj:
    """Return the JSON merge patch that turns `old` into `new`."""
    patch: Obj = dict.fromkeys(old.keys() - new.keys())
    for name, value in new.items():
        if value != old.get(name):
            nested = isinstance(value, dict) and isinstance(old.get(name), dict)
            patch[name] = merge_patch(old[name], value) if nested else value
    return patch


def seconds(timestamp: str | None) -> float:
    """Return an RFC 3339 time as Unix seconds; 0 for none."""
    return datetime.fromisoformat(timestamp.upper()).timestamp() if timestamp else 0.0


def timestamp(unix_s: float) -> str:
    """Return Unix seconds as the API writes a time."""
    return now_text(datetime.fromtimestamp(unix_s, UTC))


def created_s(obj: Obj) -> float:
    return seconds(obj["metadata"].get("creationTimestamp"))
