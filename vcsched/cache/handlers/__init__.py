"""Event handlers that apply API objects to the cluster state, with one module for each kind (spec 02 §10).

Each module has the functions `upsert(cache, obj)` and `delete(cache, key, uid)`. `upsert` returns a message if the
object is invalid. `HANDLERS` maps each kind to its handler. Each `HeldResource` brings further handlers for the objects
that it watches.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from vcsched.cache.handlers import (
    hypernodes,
    namespace_queues,
    namespaces,
    nodes,
    podgroups,
    pods,
    queues,
    shards,
    small_objects,
    vcjobs,
    workloads,
)
from vcsched.kube.objects import (
    HyperNode,
    Namespace,
    NamespaceQueue,
    Node,
    NodeShard,
    Pod,
    PodDisruptionBudget,
    PodGroup,
    PriorityClass,
    Queue,
    ReplicaSet,
    ReplicationController,
    ResourceQuota,
    Service,
    StatefulSet,
    VolcanoJob,
    Workload,
)
from vcsched.kube.objects.admission import LimitRange, RuntimeClass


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
    PriorityClass: Handler(small_objects.upsert_priority_class, small_objects.delete_priority_class),
    ResourceQuota: Handler(small_objects.upsert_quota, small_objects.delete_quota),
    PodDisruptionBudget: Handler(small_objects.upsert_budget, small_objects.delete_budget),
    VolcanoJob: Handler(vcjobs.upsert, vcjobs.delete),
    HyperNode: Handler(hypernodes.upsert, hypernodes.delete),
    Namespace: Handler(namespaces.upsert, namespaces.delete),
    Workload: Handler(workloads.upsert, workloads.delete),
    LimitRange: Handler(workloads.upsert_admission_rule, workloads.delete_admission_rule),
    RuntimeClass: Handler(workloads.upsert_admission_rule, workloads.delete_admission_rule),
    **{
        kind: Handler(workloads.upsert_for(kind), workloads.delete_for(kind))
        for kind in (Service, ReplicationController, ReplicaSet, StatefulSet)
    },
}
