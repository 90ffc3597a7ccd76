"""Decodes a ResourceClaim that has fields of a later Kubernetes version, and records the paths of those unknown fields.

The paths let the scheduler refuse to allocate a claim that it does not fully understand. The claim must still be
decoded, because another scheduler may have allocated it, and its devices would then be in use.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any

from msgspec import inspect

from vcsched.kube.objects.devices import (
    DeviceClass,
    DeviceClassSpec,
    ResourceClaim,
    ResourceClaimSpec,
    ResourceClaimTemplate,
)

_PATHS: dict[type, tuple[str, ...]] = {ResourceClaim: ("spec",), ResourceClaimTemplate: ("spec", "spec")}
_type_info = cache(inspect.type_info)


def set_aside_unknown_fields(kind: type, obj: Any) -> None:
    """Remove the unknown fields from the spec of a ResourceClaim or ResourceClaimTemplate, in place.

    `obj` is the decoded JSON. The paths of the removed fields are stored in `devices.unknownFields`.
    """
    if kind is DeviceClass and isinstance(obj, dict):  # it shares structs with claims, and is read without such fields
        list(_remove_unknown(obj.get("spec"), _type_info(DeviceClassSpec), "spec"))
    if kind not in _PATHS:
        return
    for key in _PATHS[kind]:
        obj = obj.get(key) if isinstance(obj, dict) else None
    unknown = list(_remove_unknown(obj, _type_info(ResourceClaimSpec), "spec"))
    if unknown and isinstance(devices := obj.setdefault("devices", {}), dict):
        devices["unknownFields"] = unknown


def _remove_unknown(value: Any, info: inspect.Type, path: str) -> Iterator[str]:
    if isinstance(info, inspect.UnionType):
        for each in info.types:
            yield from _remove_unknown(value, each, path)
    elif isinstance(info, inspect.VarTupleType) and isinstance(value, list):
        for index, item in enumerate(value):
            yield from _remove_unknown(item, info.item_type, f"{path}[{index}]")
    elif isinstance(info, inspect.StructType) and isinstance(value, dict):
        known = {field.encode_name: field.type for field in info.fields}
        for name in list(value):
            if name in known:
                yield from _remove_unknown(value[name], known[name], f"{path}.{name}")
            else:
                del value[name]
                yield f"{path}.{name}"
