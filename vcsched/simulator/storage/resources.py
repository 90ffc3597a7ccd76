"""The kinds the simulator serves: what discovery says of them and how their paths are read.

Only what kubectl, the official client, the scheduler and the demo need. Custom resources are known from the
start with the names and columns of the CRDs in `deploy/first` (spec 08 §0; a test holds the two together). PodGroup
has no status subresource: its status is written with the object. Other definitions that are created are served, too.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

CORE_VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")


@dataclass(frozen=True, slots=True)
class Column:
    """A printed column of a custom resource; `wide` columns are shown by `-o wide` only."""

    name: str
    path: str  # "spec.minMember"; a dot inside a name has a backslash before it
    type: str = "string"
    wide: bool = False


@dataclass(frozen=True, slots=True)
class Resource:
    """One served kind."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool = True
    short: tuple[str, ...] = ()
    status: bool = False  # has a status subresource
    others: tuple[tuple[str, str], ...] = ()  # further subresources: (name, kind)
    categories: tuple[str, ...] = ()
    columns: tuple[Column, ...] | None = None  # set for custom resources
    verbs: tuple[str, ...] = CORE_VERBS
    table: str = field(init=False)  # name of the table in the store
    subresources: frozenset[str] = field(init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "table", f"{self.plural}.{self.group}" if self.group else self.plural)
        names = {name for name, _ in self.others} | ({"status"} if self.status else set())
        object.__setattr__(self, "subresources", frozenset(names))

    @property
    def api_version(self) -> str:
        """ "v1", "apps/v1"."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def singular(self) -> str:
        """The name kubectl prints."""
        return self.kind.lower()


AGE = "metadata.creationTimestamp"
PODS_OTHERS = (("binding", "Binding"), ("eviction", "Eviction"))
SCALE = (("scale", "Scale"),)
ALL = ("all",)
_RBAC = "rbac.authorization.k8s.io"
_VOLCANO = "scheduling.volcano.sh"

RESOURCES: tuple[Resource, ...] = (
    Resource("", "v1", "ConfigMap", "configmaps", short=("cm",)),
    Resource("", "v1", "Event", "events", short=("ev",)),
    Resource("", "v1", "Namespace", "namespaces", namespaced=False, short=("ns",), status=True),
    Resource("", "v1", "Node", "nodes", namespaced=False, short=("no",), status=True),
    Resource("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims", short=("pvc",), status=True),
    Resource("", "v1", "PersistentVolume", "persistentvolumes", False, short=("pv",), status=True),
    Resource("", "v1", "Pod", "pods", short=("po",), status=True, others=PODS_OTHERS, categories=ALL),
    Resource("", "v1", "ReplicationController", "replicationcontrollers", short=("rc",), status=True),
    Resource("", "v1", "ResourceQuota", "resourcequotas", short=("quota",), status=True),
    Resource("", "v1", "Secret", "secrets"),
    Resource("", "v1", "ServiceAccount", "serviceaccounts", short=("sa",)),
    Resource("", "v1", "Service", "services", short=("svc",), status=True, categories=ALL),
    Resource("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions", False,
             short=("crd", "crds"), status=True),
    Resource("apps", "v1", "Deployment", "deployments", short=("deploy",), status=True, others=SCALE,
             categories=ALL),
    Resource("apps", "v1", "ReplicaSet", "replicasets", short=("rs",), status=True, others=SCALE,
             categories=ALL),
    Resource("apps", "v1", "StatefulSet", "statefulsets", short=("sts",), status=True, others=SCALE,
             categories=ALL),
    Resource("batch", "v1", "Job", "jobs", status=True, categories=ALL),
    Resource("coordination.k8s.io", "v1", "Lease", "leases"),
    Resource("nodeinfo.volcano.sh", "v1alpha1", "Numatopology", "numatopologies", False, short=("numatopo",), columns=(
        Column("POLICY", "spec.policies.TopologyManagerPolicy"),
        Column("FREE", "spec.numares.cpu.allocatable"),
        Column("AGE", AGE, "date"),
    )),
    Resource("topology.volcano.sh", "v1alpha1", "HyperNode", "hypernodes", False, short=("hn",), status=True, columns=(
        Column("Tier", "spec.tier"),
        Column("TierName", "spec.tierName"),
        Column("AGE", AGE, "date"),
    )),
    Resource("policy", "v1", "PodDisruptionBudget", "poddisruptionbudgets", short=("pdb",), status=True),
    Resource(_RBAC, "v1", "ClusterRoleBinding", "clusterrolebindings", False),
    Resource(_RBAC, "v1", "ClusterRole", "clusterroles", False),
    Resource(_RBAC, "v1", "RoleBinding", "rolebindings"),
    Resource(_RBAC, "v1", "Role", "roles"),
    Resource("resource.k8s.io", "v1", "DeviceClass", "deviceclasses", False),
    Resource("resource.k8s.io", "v1", "ResourceClaim", "resourceclaims", status=True),
    Resource("resource.k8s.io", "v1", "ResourceClaimTemplate", "resourceclaimtemplates"),
    Resource("resource.k8s.io", "v1", "ResourceSlice", "resourceslices", False),
    Resource("scheduling.k8s.io", "v1", "PriorityClass", "priorityclasses", False, short=("pc",)),
    Resource("storage.k8s.io", "v1", "CSIDriver", "csidrivers", False),
    Resource("storage.k8s.io", "v1", "CSINode", "csinodes", False),
    Resource("storage.k8s.io", "v1", "CSIStorageCapacity", "csistoragecapacities"),
    Resource("storage.k8s.io", "v1", "StorageClass", "storageclasses", False, short=("sc",)),
    Resource("storage.k8s.io", "v1", "VolumeAttachment", "volumeattachments", False, status=True),
    Resource("shard.volcano.sh", "v1alpha1", "NodeShard", "nodeshards", False, short=("nsh",), status=True, columns=(
        Column("AGE", AGE, "date"),
    )),
    Resource(_VOLCANO, "v1beta1", "NamespaceQueue", "namespacequeues", short=("nq",), status=True, columns=(
        Column("PARENT", "spec.parent"),
        Column("READY", 'status.conditions[?(@.type=="Ready")].status'),
        Column("AGE", AGE, "date"),
        Column("REASON", 'status.conditions[?(@.type=="Ready")].message', wide=True),
    )),
    Resource(_VOLCANO, "v1beta1", "PodGroup", "podgroups", short=("pg", "podgroup-v1beta1"), columns=(
        Column("STATUS", "status.phase"),
        Column("minMember", "spec.minMember", "integer"),
        Column("RUNNINGS", "status.running", "integer"),
        Column("AGE", AGE, "date"),
        Column("QUEUE", "spec.queue", wide=True),
        Column("REASON", 'status.conditions[?(@.type=="Unschedulable")].message', wide=True),
    )),
    Resource(_VOLCANO, "v1beta1", "Queue", "queues", False, short=("q", "queue-v1beta1"), status=True,
             columns=(
        Column("PARENT", "spec.parent"),
        Column("CPU", "status.allocated.cpu"),
        Column("MEMORY", "status.allocated.memory"),
        Column("GPU", r"status.allocated.nvidia\.com/gpu"),
    )),
)  # fmt: skip

BY_PLURAL: dict[tuple[str, str, str], Resource] = {(r.group, r.version, r.plural): r for r in RESOURCES}
BY_KIND: dict[tuple[str, str], Resource] = {(r.api_version, r.kind): r for r in RESOURCES}


def defined_by(definition: dict[str, Any]) -> list[Resource]:
    """The kinds that a CustomResourceDefinition adds, one for each served version. They share one table, and have no
    schema."""
    spec = definition.get("spec") or {}
    names = spec.get("names") or {}
    found = [
        Resource(
            str(spec.get("group", "")),
            str(version.get("name", "")),
            str(names.get("kind", "")),
            str(names.get("plural", "")),
            spec.get("scope") != "Cluster",
            tuple(names.get("shortNames") or ()),
            status="status" in (version.get("subresources") or {}),
            columns=(Column("AGE", AGE, "date"),),
        )
        for version in spec.get("versions") or ()
        if version.get("served")
    ]
    return [each for each in found if each.group and (each.group, each.version, each.plural) not in BY_PLURAL]
