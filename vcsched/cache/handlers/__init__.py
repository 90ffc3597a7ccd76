"""Event handlers, one module a kind: how an object that arrived changes the cluster state (spec 02 §10).

Each has `upsert(cache, obj)`, which gives what is wrong with the object if anything is, and
`delete(cache, key, uid)`; `HANDLERS` says which kind goes where.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from vcsched.cache.handlers import (
    devices,
    hypernodes,
    namespace_queues,
    namespaces,
    nodes,
    numatopologies,
    podgroups,
    pods,
    policies,
    queues,
    shards,
    storage,
    vcjobs,
    workloads,
)
from vcsched.kube.objects import (
    CSIDriver,
    CSINode,
    CSIStorageCapacity,
    DeviceClass,
    HyperNode,
    Namespace,
    NamespaceQueue,
    Node,
    NodeShard,
    Numatopology,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    PodGroup,
    PriorityClass,
    Queue,
    ReplicaSet,
    ReplicationController,
    ResourceClaim,
    ResourceClaimTemplate,
    ResourceQuota,
    ResourceSlice,
    Service,
    StatefulSet,
    StorageClass,
    VolcanoJob,
    VolumeAttachment,
    Workload,
)


@dataclass(frozen=True, slots=True)
class Handler:
    upsert: Callable[[Any, Any], str | None]
    delete: Callable[[Any, str, str], None]


HANDLERS: dict[type, Handler] = {
    Pod: Handler(pods.upsert, pods.delete),
    Node: Handler(nodes.upsert, nodes.delete),
    PodGroup: Handler(podgroups.upsert, podgroups.delete),
    Queue: Handler(queues.upsert, queues.delete),
    NamespaceQueue: Handler(namespace_queues.upsert, namespace_queues.delete),
    NodeShard: Handler(shards.upsert, shards.delete),
    PriorityClass: Handler(policies.upsert_priority_class, policies.delete_priority_class),
    ResourceQuota: Handler(policies.upsert_quota, policies.delete_quota),
    PodDisruptionBudget: Handler(policies.upsert_budget, policies.delete_budget),
    VolcanoJob: Handler(vcjobs.upsert, vcjobs.delete),
    Numatopology: Handler(numatopologies.upsert, numatopologies.delete),
    HyperNode: Handler(hypernodes.upsert, hypernodes.delete),
    Namespace: Handler(namespaces.upsert, namespaces.delete),
    PersistentVolumeClaim: Handler(storage.upsert_claim, storage.delete_claim),
    PersistentVolume: Handler(storage.upsert_volume, storage.delete_volume),
    StorageClass: Handler(storage.upsert_class, storage.delete_class),
    CSINode: Handler(storage.upsert_csi_node, storage.delete_csi_node),
    VolumeAttachment: Handler(storage.upsert_attachment, storage.delete_attachment),
    CSIDriver: Handler(storage.upsert_driver, storage.delete_driver),
    CSIStorageCapacity: Handler(storage.upsert_capacity, storage.delete_capacity),
    DeviceClass: Handler(devices.upsert_class, devices.delete_class),
    ResourceSlice: Handler(devices.upsert_slice, devices.delete_slice),
    ResourceClaim: Handler(devices.upsert_claim, devices.delete_claim),
    ResourceClaimTemplate: Handler(devices.upsert_template, devices.delete_template),
    Workload: Handler(workloads.upsert, workloads.delete),
    **{
        kind: Handler(workloads.upsert_for(kind), workloads.delete_for(kind))
        for kind in (Service, ReplicationController, ReplicaSet, StatefulSet)
    },
}
