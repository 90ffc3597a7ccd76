"""The API resource of each kind that the scheduler reads, and the functions that decode and name an object.

To add a kind, define its struct and add one line to `KINDS`.
"""

from typing import Any, NamedTuple

import msgspec

from vcsched.kube.keys import NODE_INFO_GROUP, SCHEDULING_GROUP, SHARD_GROUP, TOPOLOGY_GROUP
from vcsched.kube.nesting import without_nulls
from vcsched.kube.objects.admission import LimitRange, RuntimeClass
from vcsched.kube.objects.base import Object
from vcsched.kube.objects.devices import (
    DeviceClass,
    DeviceTaintRule,
    ResourceClaim,
    ResourceClaimTemplate,
    ResourceSlice,
)
from vcsched.kube.objects.node import Namespace, Node
from vcsched.kube.objects.numa import Numatopology
from vcsched.kube.objects.others import (
    ConfigMap,
    Lease,
    PodDisruptionBudget,
    ReplicaSet,
    ReplicationController,
    ResourceQuota,
    Service,
    StatefulSet,
    VolcanoJob,
)
from vcsched.kube.objects.pod import Pod
from vcsched.kube.objects.scheduling import NamespaceQueue, NodeShard, PodGroup, PriorityClass, Queue
from vcsched.kube.objects.storage import (
    CSIDriver,
    CSINode,
    CSIStorageCapacity,
    PersistentVolume,
    PersistentVolumeClaim,
    StorageClass,
    VolumeAttachment,
)
from vcsched.kube.objects.topology import HyperNode
from vcsched.kube.objects.unknown_fields import set_aside_unknown_fields
from vcsched.kube.objects.workload import Workload


class Resource(NamedTuple):
    """An API resource; `group` is "" for the core group."""

    group: str
    version: str
    plural: str
    namespaced: bool
    kind: str

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def full_name(self) -> str:
        """The name `plural.group`, as used by `kubectl get` and as the name of a CustomResourceDefinition."""
        return f"{self.plural}.{self.group}".rstrip(".")

    @property
    def missing(self) -> str:
        """The error message for a cluster that does not serve this resource."""
        said = f"{self.full_name} {self.version} is not served by this cluster"
        is_ours = self.group in (SCHEDULING_GROUP, SHARD_GROUP, NODE_INFO_GROUP, TOPOLOGY_GROUP)
        return f"{said}: its CustomResourceDefinition is missing (kubectl apply -k deploy/first)" if is_ours else said

    def path(self, namespace: str = "", name: str = "", subresource: str = "") -> str:
        """Return the resource's URL path.

        Without `namespace`, the path is cluster-wide. Without `name`, the path is that of the collection.
        """
        root = f"/apis/{self.group}/{self.version}" if self.group else f"/api/{self.version}"
        scope = f"/namespaces/{namespace}" if namespace and self.namespaced else ""
        object_ = f"/{name}" if name else ""
        sub = f"/{subresource}" if subresource else ""
        return f"{root}{scope}/{self.plural}{object_}{sub}"


KINDS: dict[type[Object], Resource] = {
    Node: Resource("", "v1", "nodes", False, "Node"),
    Pod: Resource("", "v1", "pods", True, "Pod"),
    Namespace: Resource("", "v1", "namespaces", False, "Namespace"),
    Service: Resource("", "v1", "services", True, "Service"),
    ReplicationController: Resource("", "v1", "replicationcontrollers", True, "ReplicationController"),
    ResourceQuota: Resource("", "v1", "resourcequotas", True, "ResourceQuota"),
    LimitRange: Resource("", "v1", "limitranges", True, "LimitRange"),
    RuntimeClass: Resource("node.k8s.io", "v1", "runtimeclasses", False, "RuntimeClass"),
    ReplicaSet: Resource("apps", "v1", "replicasets", True, "ReplicaSet"),
    StatefulSet: Resource("apps", "v1", "statefulsets", True, "StatefulSet"),
    PodDisruptionBudget: Resource("policy", "v1", "poddisruptionbudgets", True, "PodDisruptionBudget"),
    PriorityClass: Resource("scheduling.k8s.io", "v1", "priorityclasses", False, "PriorityClass"),
    PodGroup: Resource(SCHEDULING_GROUP, "v1beta1", "podgroups", True, "PodGroup"),
    Queue: Resource(SCHEDULING_GROUP, "v1beta1", "queues", False, "Queue"),
    VolcanoJob: Resource("batch.volcano.sh", "v1alpha1", "jobs", True, "Job"),
    PersistentVolumeClaim: Resource("", "v1", "persistentvolumeclaims", True, "PersistentVolumeClaim"),
    PersistentVolume: Resource("", "v1", "persistentvolumes", False, "PersistentVolume"),
    StorageClass: Resource("storage.k8s.io", "v1", "storageclasses", False, "StorageClass"),
    CSINode: Resource("storage.k8s.io", "v1", "csinodes", False, "CSINode"),
    CSIDriver: Resource("storage.k8s.io", "v1", "csidrivers", False, "CSIDriver"),
    CSIStorageCapacity: Resource("storage.k8s.io", "v1", "csistoragecapacities", True, "CSIStorageCapacity"),
    VolumeAttachment: Resource("storage.k8s.io", "v1", "volumeattachments", False, "VolumeAttachment"),
    Numatopology: Resource(NODE_INFO_GROUP, "v1alpha1", "numatopologies", False, "Numatopology"),
    HyperNode: Resource(TOPOLOGY_GROUP, "v1alpha1", "hypernodes", False, "HyperNode"),
    NamespaceQueue: Resource(SCHEDULING_GROUP, "v1beta1", "namespacequeues", True, "NamespaceQueue"),
    NodeShard: Resource(SHARD_GROUP, "v1alpha1", "nodeshards", False, "NodeShard"),
    ConfigMap: Resource("", "v1", "configmaps", True, "ConfigMap"),
    Lease: Resource("coordination.k8s.io", "v1", "leases", True, "Lease"),
    DeviceClass: Resource("resource.k8s.io", "v1", "deviceclasses", False, "DeviceClass"),
    ResourceSlice: Resource("resource.k8s.io", "v1", "resourceslices", False, "ResourceSlice"),
    ResourceClaim: Resource("resource.k8s.io", "v1", "resourceclaims", True, "ResourceClaim"),
    ResourceClaimTemplate: Resource("resource.k8s.io", "v1", "resourceclaimtemplates", True, "ResourceClaimTemplate"),
    DeviceTaintRule: Resource("resource.k8s.io", "v1", "devicetaintrules", False, "DeviceTaintRule"),
    Workload: Resource("", "", "workloads", True, "Workload"),  # stands for the resources of `kube.workloads`
}

_MANY = frozenset({PersistentVolumeClaim, PersistentVolume, VolumeAttachment, ResourceSlice, ResourceClaim, Workload})
_WITH_PHASE = (Pod, PodGroup)

OPTIONAL = frozenset({ResourceClaimTemplate, DeviceTaintRule, LimitRange, RuntimeClass})
"""The kinds without which pods can still be scheduled. Volcano's RBAC role may not read them, so a missing permission
is not an error.
"""

OLDER_VERSIONS: dict[type[Object], tuple[str, ...]] = {DeviceTaintRule: ("v1beta2",)}
"""Older API versions with the same fields, by kind. They are watched if the cluster does not serve the version in
`KINDS`.
"""


def must_keep_whole(obj: Object) -> bool:
    """Return whether the watch code must store a whole object, because a write may need the object's last state.

    Otherwise only a hash is stored, to save memory. That applies to bound pods, completed PodGroups, vcjobs, and kinds
    that can be as numerous as pods, such as volumes and claims.
    """
    if isinstance(obj, Pod):
        return not obj.spec.node_name
    if isinstance(obj, PodGroup):
        return obj.status.phase != "Completed"
    return type(obj) not in _MANY and not isinstance(obj, VolcanoJob)


def is_settled(obj: Object) -> bool:
    """Return whether an object has finished or stopped, so that it will probably not change again before it is
    deleted.
    """
    if isinstance(obj, _WITH_PHASE):
        return obj.status.phase in ("Succeeded", "Failed", "Completed")
    return isinstance(obj, Workload) and obj.is_stopped


_DECODERS: dict[type[Any], msgspec.json.Decoder[Any]] = {kind: msgspec.json.Decoder(kind) for kind in KINDS}


def key_of(obj: Object) -> str:
    """Return "namespace/name", or "name" for a cluster-scoped object."""
    meta = obj.metadata
    return f"{meta.namespace}/{meta.name}" if meta.namespace else meta.name


def decode[O: Object](kind: type[O], raw: bytes | bytearray | memoryview | msgspec.Raw) -> O:
    """Decode the JSON of an API object into the struct `kind`.

    A null in a field that is not nullable counts as absent, as in Kubernetes' own clients. Objects with such nulls, and
    ResourceClaims with unknown fields, take a slower path. Raises `msgspec.DecodeError` or its subclass
    `ValidationError`, whose message names the field.
    """
    try:
        return _DECODERS[kind].decode(raw)  # type: ignore[no-any-return]
    except msgspec.ValidationError:
        plain = without_nulls(msgspec.json.decode(raw))
        set_aside_unknown_fields(kind, plain)
        return msgspec.convert(plain, kind)
