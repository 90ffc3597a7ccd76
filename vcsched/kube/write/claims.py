"""The requests that allocate, reserve and deallocate a ResourceClaim (spec 07 §12.2).

The claim is read, changed and written back with PUT and its resourceVersion, so what a driver has written to
`status.devices` is kept. Every step can safely be repeated, because an attempt may have succeeded without a response.

A claim can contain a driver's own JSON: opaque parameters in the spec and the allocation, and data in `status.devices`.
The API server stores that JSON as it was sent, and compares immutable fields byte for byte. Patches and JSON responses
reformat it, which the server then refuses as a change. So a write that must preserve such JSON uses protobuf.

The first allocation needs no protobuf: the server ignores the spec in a status write, and an unallocated claim has no
driver JSON in its status.
"""

from functools import partial
from typing import Any

import msgspec

from vcsched.kube import keys, protobuf
from vcsched.kube.http.client import JSON, STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import ReleaseClaim, ReserveClaim
from vcsched.kube.objects import KINDS, Pod, ResourceClaim, decode
from vcsched.kube.protobuf import field
from vcsched.kube.write import bodies

Raw = dict[str, Any]

_CLAIMS, _PODS = KINDS[ResourceClaim], KINDS[Pod]

# Field numbers in Kubernetes' generated.proto: of a claim, its metadata, its status, and a consumer.
_METADATA, _STATUS = 1, 3
_RESOURCE_VERSION, _FINALIZERS = 6, 14
_RESERVED_FOR = 2
_CONSUMER = {"resource": 3, "name": 4, "uid": 5}


class ObsoleteError(Exception):
    """The claim or its pod has changed, so that the write must not be made."""


def _encode(obj: Raw) -> bytes:
    """Encode JSON exactly as the API server formats it, with sorted keys and Go's escapes.

    This matters for an allocation, which must stay the same byte for byte. When a driver later patches the claim's
    status, the server reformats the allocation, and would refuse the patch if that changed any byte.
    """
    text = msgspec.json.encode(obj, order="sorted")
    for character in "<>&\u2028\u2029":
        text = text.replace(character.encode(), b"\\u%04x" % ord(character))
    return text


async def reserve(client: Client, write: ReserveClaim, try_s: float) -> bytes:
    """Reserve a ResourceClaim for the pods in `write`, allocating it first if needed. Return the updated claim as JSON.

    `try_s` is the timeout of a request. Raises `ObsoleteError` if the claim was deleted, deallocated or allocated
    differently in the meantime.
    """
    raw = await _protected(client, write, try_s)
    status, key = raw.setdefault("status", {}), f"{write.namespace}/{write.name}"
    if raw["metadata"].get("deletionTimestamp"):
        raise ObsoleteError(f"claim {key} got deleted in the meantime")
    known = status.get("allocation")
    if known is None and write.allocation is None:
        raise ObsoleteError(f"claim {key} got deallocated elsewhere in the meantime")
    if known is not None and write.allocation is not None and _devices(known) != _devices(write.allocation):
        raise ObsoleteError(f"claim {key} got allocated elsewhere in the meantime")
    if known is None and write.allocation is not None:
        status["allocation"] = {**write.allocation, "allocationTimestamp": bodies.now_text()}
    consumers = status.get("reservedFor") or []
    listed = {consumer.get("uid") for consumer in consumers}
    further = [{"resource": "pods", "name": name, "uid": uid} for name, uid in write.pods if uid not in listed]
    status["reservedFor"] = consumers + further
    if known is not None and (status.get("devices") or (known.get("devices") or {}).get("config")):
        entries = [b"".join(field(_CONSUMER[name], value) for name, value in each.items()) for each in further]
        addition = field(_STATUS, b"".join(field(_RESERVED_FOR, entry) for entry in entries))
        written = await _append(client, raw, addition, "status", try_s)
    else:
        written = await client.put(_CLAIMS.path(write.namespace, write.name, "status"), _encode(raw), try_s)
    if write.requests:
        await _tell_pod(client, write, try_s)
    return written


async def _protected(client: Client, write: ReserveClaim, try_s: float) -> Raw:
    """Return the current state of the ResourceClaim in `write`, prepared for its allocation.

    A claim for extended resources is created first. A claim that is about to be allocated gets the delete-protection
    finalizer, which lets Kubernetes deallocate the claim before deleting it.
    """
    path = _CLAIMS.path(write.namespace, write.name)
    if write.requests:
        try:
            return _read(await client.create(_CLAIMS.path(write.namespace), _encode(_extended(write)), try_s), write)
        except ApiError as error:
            if error.status != 409:  # otherwise an earlier attempt has created it
                raise
    if write.allocation is None:
        return _read(await client.get(path), write)
    patch = {"metadata": {"finalizers": [keys.CLAIM_FINALIZER], **({"uid": write.uid} if write.uid else {})}}
    try:
        return _read(await client.patch(path, _encode(patch), STRATEGIC_PATCH, try_s), write)
    except ApiError as error:
        if error.status != 422:  # otherwise the patch would have changed the bytes of the spec
            raise
    raw = _read(await client.get(path), write)
    metadata = raw["metadata"]
    if metadata.get("deletionTimestamp") or keys.CLAIM_FINALIZER in metadata.setdefault("finalizers", []):
        return raw
    metadata["finalizers"].append(keys.CLAIM_FINALIZER)
    addition = field(_METADATA, field(_FINALIZERS, keys.CLAIM_FINALIZER))
    return _read(await _append(client, raw, addition, "", try_s), write)


async def _append(client: Client, raw: Raw, addition: bytes, subresource: str, try_s: float) -> bytes:
    """Append list entries to a claim without changing any of its other bytes, and return the updated claim.

    `raw` is the claim with the new entries already added. `addition` has the same entries in protobuf. The write
    conflicts if the claim has changed since `raw` was fetched.
    """
    metadata = raw["metadata"]
    path = partial(_CLAIMS.path, metadata["namespace"], metadata["name"])
    stored = await client.request("GET", path(), timeout_s=try_s, accept=f"{protobuf.CONTENT_TYPE}, {JSON}")
    if not stored.startswith(protobuf.MAGIC):  # a server or proxy that speaks only JSON
        return await client.put(path(subresource), _encode(raw), try_s)
    body = protobuf.merged(stored, addition + field(_METADATA, field(_RESOURCE_VERSION, metadata["resourceVersion"])))
    return await client.request("PUT", path(subresource), body, protobuf.CONTENT_TYPE, timeout_s=try_s)


def _read(body: bytes, write: ReserveClaim | ReleaseClaim) -> Raw:
    raw: Raw = msgspec.json.decode(body)
    if write.uid and raw["metadata"].get("uid") != write.uid:
        raise ApiError(404, "NotFound", f"ResourceClaim {write.namespace}/{write.name} was replaced by a namesake")
    raw["metadata"].pop("managedFields", None)  # the server keeps them, and need not parse them
    return raw


def _devices(allocation: Raw) -> list[tuple[Any, ...]]:
    results = (allocation.get("devices") or {}).get("results") or ()
    return [tuple(result.get(key) for key in ("request", "driver", "pool", "device")) for result in results]


def _extended(write: ReserveClaim) -> Raw:
    """Return the manifest of the ResourceClaim for a pod that requests DRA devices as extended resources.

    The pod owns the claim, so the claim is deleted with the pod.
    """
    name, uid = write.pods[0]
    fields = ("deviceClassName", "allocationMode", "count")
    requests = [{"name": each["name"], "exactly": {f: each["exactly"][f] for f in fields}} for each in write.requests]
    metadata = {
        "name": write.name,
        "annotations": {keys.EXTENDED_RESOURCE_CLAIM: "true"},
        "finalizers": [keys.CLAIM_FINALIZER],
        "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": uid, "controller": True}],
    }
    spec = {"devices": {"requests": requests}}
    return {"apiVersion": _CLAIMS.api_version, "kind": _CLAIMS.kind, "metadata": metadata, "spec": spec}


async def _tell_pod(client: Client, write: ReserveClaim, try_s: float) -> None:
    """Write `status.extendedResourceClaimStatus` of a pod, which tells the kubelet which device request serves which
    container.

    Raises `ObsoleteError` if the API server drops the field, because the pod would then start without its devices.
    """
    name, uid = write.pods[0]
    mappings = [
        {"containerName": container, "resourceName": resource, "requestName": request}
        for container, resource, request in write.mappings
    ]
    status = {"extendedResourceClaimStatus": {"resourceClaimName": write.name, "requestMappings": mappings}}
    path = _PODS.path(write.namespace, name, "status")
    try:
        patch = _encode({"metadata": {"uid": uid}, "status": status})
        written = await client.patch(path, patch, STRATEGIC_PATCH, try_s)
    except ApiError as error:
        if not error.forbidden_by_role:  # Volcano's role has update, and no patch
            raise
        pod: Raw = msgspec.json.decode(await client.get(_PODS.path(write.namespace, name)))
        pod["metadata"]["uid"], pod["status"] = uid, pod.get("status", {}) | status
        written = await client.put(path, _encode(pod), try_s)
    if not status.keys() <= msgspec.json.decode(written).get("status", {}).keys():
        raise ObsoleteError(
            f"the API server drops status.extendedResourceClaimStatus of pod {write.namespace}/{name}; "
            "enable its feature gate DRAExtendedResource, or request the devices by a claim"
        )


async def release(client: Client, write: ReleaseClaim, try_s: float) -> bytes:
    """Deallocate a ResourceClaim, and return the updated claim as JSON.

    Raises `ObsoleteError` if the claim's consumers are not exactly the pods in `write`, or if one of those pods is
    bound.
    """
    raw = _read(await client.get(_CLAIMS.path(write.namespace, write.name)), write)
    status = raw.setdefault("status", {})
    if {consumer.get("uid") for consumer in status.get("reservedFor") or ()} != {uid for _, uid in write.pods}:
        raise ObsoleteError(f"claim {write.namespace}/{write.name} has other consumers by now")
    for name, uid in write.pods:
        pod = decode(Pod, await client.get(_PODS.path(write.namespace, name)))
        if pod.metadata.uid == uid and pod.spec.node_name:
            raise ObsoleteError(f"pod {write.namespace}/{name} is bound by now")
    status.pop("allocation", None)
    status.pop("reservedFor", None)
    return await client.put(_CLAIMS.path(write.namespace, write.name, "status"), _encode(raw), try_s)
