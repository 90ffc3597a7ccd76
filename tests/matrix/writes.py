"""Applies the scheduler's writes to the store, with the results that the I/O process reports for a real API server.

A write of a type that is not listed raises `NotImplementedError`, so that none succeeds without its effect.
"""

import json

from tests.matrix.checker import GivenTwice
from tests.matrix.objects import consumers, is_terminating, node_of
from tests.matrix.store import Store
from tests.support.device_plugins.kubelet import admit
from tests.support.device_plugins.plugins import notes
from tests.support.harness import wire
from vcsched.kube import keys
from vcsched.kube.link import (
    Bind,
    Evict,
    KeepVolume,
    LockNode,
    PodGroupStatus,
    PodStatus,
    QueueStatus,
    ReadConfigMap,
    ReleaseClaim,
    ReserveClaim,
    Write,
    Wrote,
)
from vcsched.kube.write import bodies
from vcsched.simulator.fragments import Obj
from vcsched.simulator.minting import owner_reference, running_status
from vcsched.simulator.storage.registry import stamp_of
from vcsched.simulator.volumes import join


class Rejected(Exception):
    """The API server rejects a write with this HTTP status."""

    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def apply(store: Store, write: Write) -> Wrote:
    """Apply one write and return its result."""
    reply = None
    try:
        match write:
            case Bind():
                _bind(store, write)
            case LockNode():
                _lock_node(store, write)
            case Evict():
                _evict(store, write)
            case PodStatus():
                _set_pod_status(store, write)
            case PodGroupStatus():
                _set_group_status(store, write)
            case QueueStatus():
                _set_queue_status(store, write)
            case ReserveClaim():
                reply = wire(_reserve_claim(store, write))
            case ReleaseClaim():
                reply = wire(_release_claim(store, write))
            case KeepVolume():
                _bind_volume(store, write)
            case ReadConfigMap():
                config_map = store.find("ConfigMap", write.name, write.namespace)
                reply = None if config_map is None else wire(config_map)
            case _:
                raise NotImplementedError(f"the cluster stand-in cannot apply {write}")
    except Rejected as rejection:
        return Wrote(write.no, False, rejection.status, str(rejection))
    return Wrote(write.no, True, 200, obj=reply)


def _existing(store: Store, kind: str, name: str, namespace: str | None = None, uid: str = "") -> Obj:
    if (obj := store.find(kind, name, namespace, uid)) is None:
        raise Rejected(404, f"{kind} {name} not found")
    return obj


# -- pods


def _bind(store: Store, write: Bind) -> None:
    """Bind a pod. It gets its cards from the device plugins, and starts at once."""
    pod = _existing(store, "Pod", write.name, write.namespace, write.uid)
    if node_of(pod):
        raise GivenTwice(f"pod {write.name} is bound to {node_of(pod)}, and again to {write.node}")
    pod["spec"]["nodeName"] = write.node
    pod["metadata"].setdefault("annotations", {}).update(write.annotations or {})
    if (node := store.find("Node", write.node)) is not None:
        before = dict(notes(node))
        admit(pod, node, store.of("Pod"))
        if notes(node) != before:
            store.update(node)
    pod["status"].pop("nominatedNodeName", None)
    pod["status"] |= running_status(stamp_of(store.now))
    store.update(pod)


def _lock_node(store: Store, write: LockNode) -> None:
    """Take or release a lock. None lasts long enough to expire."""
    node = _existing(store, "Node", write.name)
    if not write.releases:
        if notes(node).setdefault(write.key, write.value) != write.value:
            raise Rejected(409, f"node {write.name} is locked")
        store.update(node)
    elif notes(node).get(write.key) == write.value:
        del notes(node)[write.key]
        store.update(node)


def _evict(store: Store, write: Evict) -> None:
    """Set the conditions of a pod and start its grace period. It is no error if the pod is gone."""
    if (pod := store.find("Pod", write.name, write.namespace, write.uid)) is None:
        return
    _patch_status(store, pod, write)
    if not is_terminating(pod):
        grace_s = pod["spec"]["terminationGracePeriodSeconds"]
        pod["metadata"] |= {"deletionTimestamp": stamp_of(store.now + grace_s), "deletionGracePeriodSeconds": grace_s}
    store.update(pod)


def _set_pod_status(store: Store, write: PodStatus) -> None:
    pod = _existing(store, "Pod", write.name, write.namespace, write.uid)
    _patch_status(store, pod, write)
    store.update(pod)


def _patch_status(store: Store, pod: Obj, write: PodStatus | Evict) -> None:
    """Apply the strategic merge patch that the I/O process would send."""
    patch = json.loads(bodies.pod_patch(write, wire(pod), stamp_of(store.now)))["status"]
    _merge_conditions(pod, patch.pop("conditions", []))
    pod["status"] = {field: value for field, value in (pod["status"] | patch).items() if value is not None}


def _merge_conditions(pod: Obj, conditions: list[Obj]) -> None:
    by_type = {condition["type"]: condition for condition in pod["status"].get("conditions", ())}
    for condition in conditions:
        by_type[condition["type"]] = by_type.get(condition["type"], {}) | condition
    pod["status"]["conditions"] = list(by_type.values())


# -- PodGroups and queues


def _set_group_status(store: Store, write: PodGroupStatus) -> None:
    group = _existing(store, "PodGroup", write.name, write.namespace, write.uid)
    group["status"] = bodies.podgroup_status(write)
    group["metadata"].setdefault("annotations", {}).update(write.annotations or {})
    store.update(group)


def _set_queue_status(store: Store, write: QueueStatus) -> None:
    queue = _existing(store, "Queue", write.name)
    queue.setdefault("status", {})["allocated"] = write.allocated
    store.update(queue)


# -- claims


def _reserve_claim(store: Store, write: ReserveClaim) -> Obj:
    if write.requests and store.find("ResourceClaim", write.name, write.namespace) is None:
        _create_extended_claim(store, write)
    claim = _existing(store, "ResourceClaim", write.name, write.namespace, write.uid)
    allocation = claim.get("status", {}).get("allocation") or write.allocation
    if allocation is None:
        raise Rejected(409, f"claim {write.name} was deallocated in the meantime")
    if write.allocation is not None and write.allocation["devices"] != allocation["devices"]:
        raise Rejected(409, f"claim {write.name} was allocated in the meantime")
    listed = {consumer["uid"] for consumer in consumers(claim)}
    added = [{"resource": "pods", "name": name, "uid": uid} for name, uid in write.pods if uid not in listed]
    claim["status"] = {"allocation": allocation, "reservedFor": consumers(claim) + added}
    store.update(claim)
    return claim


def _create_extended_claim(store: Store, write: ReserveClaim) -> None:
    """Create the claim for the extended resources of a pod, and name it in the pod's status."""
    ((name, uid),) = write.pods
    pod = _existing(store, "Pod", name, write.namespace, uid)
    claim = store.resource_claim(write.name, namespace=write.namespace, requests=write.requests)
    claim["metadata"]["annotations"] = {keys.EXTENDED_RESOURCE_CLAIM: "true"}
    claim["metadata"]["ownerReferences"] = [owner_reference(pod)]
    mappings = [
        {"containerName": container, "resourceName": resource, "requestName": request}
        for container, resource, request in write.mappings
    ]
    pod["status"]["extendedResourceClaimStatus"] = {"resourceClaimName": write.name, "requestMappings": mappings}
    store.update(pod)


def _release_claim(store: Store, write: ReleaseClaim) -> Obj:
    claim = _existing(store, "ResourceClaim", write.name, write.namespace, write.uid)
    if {consumer["uid"] for consumer in consumers(claim)} != {uid for _, uid in write.pods}:
        raise Rejected(409, f"claim {write.name} has other consumers by now")
    for name, uid in write.pods:
        if (pod := store.find("Pod", name, write.namespace, uid)) is not None and node_of(pod):
            raise Rejected(409, f"pod {name} is bound by now")
    claim["status"] = {}
    store.update(claim)
    return claim


def _bind_volume(store: Store, write: KeepVolume) -> None:
    """Give a volume to a claim. The volume controller completes the binding at once."""
    claim = _existing(store, "PersistentVolumeClaim", write.claim_name, write.claim_namespace, write.claim_uid)
    volume = _existing(store, "PersistentVolume", write.name, uid=write.uid)
    if owner := volume["spec"].get("claimRef"):
        raise GivenTwice(f"volume {write.name} is given to {owner['name']}, and again to {write.claim_name}")
    join(claim, volume)
    store.update(volume)
    store.update(claim)
