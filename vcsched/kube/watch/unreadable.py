"""Identifies an API object that cannot be decoded, and describes the error.

The API server's schema excludes most invalid objects, but not all (a CRD without a schema, a newer API). Such an object
is reported with its name, the field and the value, and is otherwise ignored.
"""

import re
from typing import Any

import msgspec

from vcsched.kube.objects import Object, ObjectMeta

_NAMED = msgspec.json.Decoder(Object)
_NAMES = ("name", "namespace", "uid", "resourceVersion")
_READ_BY_FILTERS = ("schedulerName", "nodeName")


def meta_of(raw: msgspec.Raw | bytes) -> ObjectMeta:
    """Return the metadata of an object, even if the rest of the object cannot be decoded.

    If the metadata itself is invalid, return only the name, namespace, uid and resourceVersion, as far as they are
    readable.
    """
    try:
        return _NAMED.decode(raw).metadata
    except msgspec.DecodeError:
        return msgspec.convert(_texts(_plain(raw).get("metadata"), _NAMES), ObjectMeta)


def name_of(meta: ObjectMeta) -> str:
    """Return "namespace/name", or "name" for a cluster-scoped object."""
    return f"{meta.namespace}/{meta.name}" if meta.namespace else meta.name


def skeleton[O: Object](kind: type[O], raw: msgspec.Raw | bytes, meta: ObjectMeta) -> O:
    """Return a stub for an object that cannot be decoded.

    The stub has only the fields that filters need: the metadata and, for a pod, `schedulerName` and `nodeName`.
    """
    spec = _texts(_plain(raw).get("spec"), _READ_BY_FILTERS)
    made = msgspec.convert({"spec": spec} if spec else {}, kind)
    return msgspec.structs.replace(made, metadata=meta)


def explain(error: msgspec.DecodeError, raw: msgspec.Raw | bytes) -> str:
    """Return a message for a decoding error, such as `spec.minMember is "x": expected int, got str (ignored until
    changed)`.
    """
    text, _, where = str(error).replace("`", "").partition(" - at ")
    place = where.removeprefix("key in ").removeprefix("$").removeprefix(".")
    text = text[:1].lower() + text[1:]
    if not place:
        return f"{text} (ignored until changed)"
    return f"{place}{_found(raw, place)}: {text} (ignored until changed)"


def _found(raw: msgspec.Raw | bytes, place: str) -> str:
    """Return the text " is <value>" for an error message, with the value at the dotted path `place` in the object
    `raw`.

    Return "" for a path inside a list or map, where the decoder gives no exact position.
    """
    value: Any = _plain(raw)
    if not re.fullmatch(r"\w+(\.\w+)*", place):
        return ""
    for name in place.split("."):
        if not isinstance(value, dict) or name not in value:
            return ""
        value = value[name]
    return f" is {msgspec.json.encode(value)[:60].decode('utf-8', 'replace')}"


def _plain(raw: msgspec.Raw | bytes) -> dict[str, Any]:
    try:
        value = msgspec.json.decode(raw)
    except msgspec.DecodeError:
        return {}
    return value if isinstance(value, dict) else {}


def _texts(value: Any, names: tuple[str, ...]) -> dict[str, str]:
    if not isinstance(value, dict):
        return {}
    return {name: value[name] for name in names if isinstance(value.get(name), str)}
