"""The three patch formats: JSON patch (RFC 6902), JSON merge patch (RFC 7386), and Kubernetes' strategic merge patch.

The functions return a new object and leave the given one as it is. The strategic merge knows the merge keys only of the
lists that the scheduler, kubectl and the simulated controllers patch. Any other list is replaced whole, as Kubernetes
does with lists that have no patch strategy.
"""

from typing import Any

import jsonpatch
import jsonpointer

from vcsched.simulator.storage.errors import ApiError

_MERGE_KEYS = {
    "conditions": ("type",),
    "containers": ("name",),
    "initContainers": ("name",),
    "ephemeralContainers": ("name",),
    "containerStatuses": ("name",),
    "env": ("name",),
    "volumes": ("name",),
    "volumeMounts": ("mountPath",),
    "volumeDevices": ("devicePath",),
    "imagePullSecrets": ("name",),
    "schedulingGates": ("name",),
    "resourceClaims": ("name",),
    "topologySpreadConstraints": ("topologyKey",),
    "hostAliases": ("ip",),
    "ownerReferences": ("uid",),
    "ports": ("containerPort", "port"),
    "addresses": ("type",),
    "secrets": ("name",),
}
_MERGED_PRIMITIVES = {"finalizers"}
_DIRECTIVES = ("$setElementOrder/", "$deleteFromPrimitiveList/", "$retainKeys", "$patch")


def strategic_merge(target: Any, patch: dict[str, Any]) -> dict[str, Any]:
    """Apply a strategic merge patch, with the directives that kubectl writes."""
    if patch.get("$patch") == "replace":
        return {key: value for key, value in patch.items() if key != "$patch"}
    made = dict(target) if isinstance(target, dict) else {}
    if "$retainKeys" in patch:
        made = {key: value for key, value in made.items() if key in patch["$retainKeys"]}
    for key, value in patch.items():
        if key.startswith("$deleteFromPrimitiveList/"):
            field = key.partition("/")[2]
            made[field] = [each for each in made.get(field) or () if each not in value]
        elif key.startswith(_DIRECTIVES):
            continue
        elif value is None:
            made.pop(key, None)
        elif isinstance(value, dict):
            if value.get("$patch") == "delete":
                made.pop(key, None)
            else:
                made[key] = strategic_merge(made.get(key), value)
        elif isinstance(value, list):
            made[key] = _merge_list(key, made.get(key), value)
        else:
            made[key] = value
    for key, order in patch.items():
        if key.startswith("$setElementOrder/"):
            field = key.partition("/")[2]
            if isinstance(made.get(field), list):
                made[field] = _reorder(field, made[field], order)
    return made


def json_patch(target: Any, operations: Any) -> Any:
    """Apply a JSON patch (RFC 6902). Raises ApiError 400 if it is malformed, and 422 if a path or a test fails."""
    if not isinstance(operations, list):
        raise ApiError(400, "a JSON patch is a list of operations")
    try:
        return jsonpatch.apply_patch(target, operations)
    except jsonpatch.InvalidJsonPatch as error:
        raise ApiError(400, f"invalid JSON patch: {error}") from None
    except (jsonpatch.JsonPatchException, jsonpointer.JsonPointerException) as error:
        raise ApiError(422, f"the JSON patch cannot be applied: {error}") from None


# -------------------------------------------------------------------- strategic lists


def _merge_list(field: str, old: Any, new: list[Any]) -> list[Any]:
    if field in _MERGED_PRIMITIVES:
        return [*(old or ()), *(each for each in new if each not in (old or ()))]
    keys = _MERGE_KEYS.get(field)
    if keys is None or not all(isinstance(each, dict) for each in new):
        return new
    if any(each.get("$patch") == "replace" for each in new):
        return [each for each in new if each.get("$patch") != "replace"]
    made = list(old or ())
    for each in new:
        key = next((name for name in keys if name in each), None)
        place = next((i for i, have in enumerate(made) if key and have.get(key) == each[key]), None)
        if each.get("$patch") == "delete":
            if place is not None:
                del made[place]
        elif place is None:
            made.append(strategic_merge({}, each))
        else:
            made[place] = strategic_merge(made[place], each)
    return made


def _reorder(field: str, items: list[Any], order: list[Any]) -> list[Any]:
    keys = _MERGE_KEYS.get(field)
    if keys is None:
        wanted = {each: place for place, each in enumerate(order)}
        return sorted(items, key=lambda item: wanted.get(item, len(wanted)))
    places = {(key, each[key]): place for place, each in enumerate(order) for key in keys if key in each}
    return sorted(
        items,
        key=lambda item: next((places[key, item.get(key)] for key in keys if (key, item.get(key)) in places), 1 << 30),
    )
