"""The kinds the simulator serves: what discovery says of them and how their paths are read.

Built-in kinds are limited to what kubectl, the official client, the scheduler and the controllers need. The CRDs of
`deploy/first` are served from the start, with their names, columns, subresources and defaults. Other definitions that
are created are served, too.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from vcsched.simulator.storage.definitions import defaults_of, definitions
from vcsched.simulator.storage.store import Obj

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
    """A kind of object that the simulator serves, with its discovery information."""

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
    defaults: Obj = field(default_factory=dict, compare=False)  # of a custom resource; see `defaults_of`
    table: str = field(init=False)  # name of the table in the store
    subresources: frozenset[str] = field(init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "table", f"{self.plural}.{self.group}" if self.group else self.plural)
        names = {name for name, _ in self.others} | ({"status"} if self.status else set())
        object.__setattr__(self, "subresources", frozenset(names))

    @property
    def api_version(self) -> str:
        """The kind's `apiVersion`, such as "v1" or "apps/v1"."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def singular(self) -> str:
        """The resource's singular name, such as "pod"."""
        return self.kind.lower()


AGE = "metadata.creationTimestamp"
PODS_OTHERS = (("binding", "Binding"), ("eviction", "Eviction"))
SCALE = (("scale", "Scale"),)
ALL = ("all",)
_ADMISSION = "admissionregistration.k8s.io"
_RBAC = "rbac.authorization.k8s.io"

_BUILT_IN: tuple[Resource, ...] = (
    Resource("", "v1", "PodTemplate", "podtemplates"),
    Resource("", "v1", "ConfigMap", "configmaps", short=("cm",)),
    Resource("", "v1", "Event", "events", short=("ev",)),
    Resource("", "v1", "LimitRange", "limitranges", short=("limits",)),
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
    Resource(_ADMISSION, "v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies", False),  # not enforced
    Resource(_ADMISSION, "v1", "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", False),
    Resource("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions", False,
             short=("crd", "crds"), status=True),
    Resource("apps", "v1", "DaemonSet", "daemonsets", short=("ds",), status=True, categories=ALL),
    Resource("apps", "v1", "Deployment", "deployments", short=("deploy",), status=True, others=SCALE,
             categories=ALL),
    Resource("apps", "v1", "ReplicaSet", "replicasets", short=("rs",), status=True, others=SCALE,
             categories=ALL),
    Resource("apps", "v1", "StatefulSet", "statefulsets", short=("sts",), status=True, others=SCALE,
             categories=ALL),
    Resource("batch", "v1", "Job", "jobs", status=True, categories=ALL),
    Resource("coordination.k8s.io", "v1", "Lease", "leases"),
    Resource("networking.k8s.io", "v1", "NetworkPolicy", "networkpolicies", short=("netpol",)),
    Resource("node.k8s.io", "v1", "RuntimeClass", "runtimeclasses", False),
    Resource("policy", "v1", "PodDisruptionBudget", "poddisruptionbudgets", short=("pdb",), status=True),
    Resource("flowcontrol.apiserver.k8s.io", "v1", "FlowSchema", "flowschemas", False, status=True),
    Resource(_RBAC, "v1", "ClusterRoleBinding", "clusterrolebindings", False),
    Resource(_RBAC, "v1", "ClusterRole", "clusterroles", False),
    Resource(_RBAC, "v1", "RoleBinding", "rolebindings"),
    Resource(_RBAC, "v1", "Role", "roles"),
    Resource("resource.k8s.io", "v1", "DeviceClass", "deviceclasses", False),
    Resource("resource.k8s.io", "v1", "DeviceTaintRule", "devicetaintrules", False, status=True),
    Resource("resource.k8s.io", "v1", "ResourceClaim", "resourceclaims", status=True),
    Resource("resource.k8s.io", "v1", "ResourceClaimTemplate", "resourceclaimtemplates"),
    Resource("resource.k8s.io", "v1", "ResourceSlice", "resourceslices", False),
    Resource("scheduling.k8s.io", "v1", "PriorityClass", "priorityclasses", False, short=("pc",)),
    Resource("storage.k8s.io", "v1", "CSIDriver", "csidrivers", False),
    Resource("storage.k8s.io", "v1", "CSINode", "csinodes", False),
    Resource("storage.k8s.io", "v1", "CSIStorageCapacity", "csistoragecapacities"),
    Resource("storage.k8s.io", "v1", "StorageClass", "storageclasses", False, short=("sc",)),
    Resource("storage.k8s.io", "v1", "VolumeAttachment", "volumeattachments", False, status=True),
)  # fmt: skip


def _resource(spec: Obj, version: Obj) -> Resource:
    """Return the `Resource` for one `version` of the CustomResourceDefinition with this `spec`.

    It has only the column AGE, and no defaults.
    """
    names = spec.get("names") or {}
    return Resource(
        str(spec.get("group", "")),
        str(version.get("name", "")),
        str(names.get("kind", "")),
        str(names.get("plural", "")),
        spec.get("scope") != "Cluster",
        tuple(names.get("shortNames") or ()),
        status="status" in (version.get("subresources") or {}),
        columns=(Column("AGE", AGE, "date"),),
    )


def _installed() -> Iterator[Resource]:
    """Yield a `Resource` for each version of the project's own CRDs, which are in `deploy/first`."""
    for definition in definitions():
        for version in definition["spec"]["versions"]:
            columns = tuple(
                Column(each["name"], each["jsonPath"].removeprefix("."), each["type"], bool(each.get("priority")))
                for each in version["additionalPrinterColumns"]
            )
            defaults = defaults_of(version["schema"]["openAPIV3Schema"])
            yield replace(_resource(definition["spec"], version), columns=columns, defaults=defaults)


RESOURCES: tuple[Resource, ...] = (*_BUILT_IN, *_installed())
BY_PLURAL: dict[tuple[str, str, str], Resource] = {(r.group, r.version, r.plural): r for r in RESOURCES}
BY_KIND: dict[tuple[str, str], Resource] = {(r.api_version, r.kind): r for r in RESOURCES}


def defined_by(definition: Obj) -> list[Resource]:
    """Return the resources that a CustomResourceDefinition adds, one for each served version.

    All versions share one table in the store, and have no schema.
    """
    spec = definition.get("spec") or {}
    found = [_resource(spec, version) for version in spec.get("versions") or () if version.get("served")]
    return [each for each in found if each.group and (each.group, each.version, each.plural) not in BY_PLURAL]
