"""PersistentVolumeClaims, PersistentVolumes, StorageClasses and the CSI objects, as far as the scheduler reads them.

A large cluster has as many claims and volumes as pods. To save memory, their metadata has only the fields that the
scheduler uses. Annotations are fields of a struct rather than a dictionary.
"""

import msgspec

from vcsched.kube.keys import BIND_COMPLETED, OLD_STORAGE_CLASS, SELECTED_NODE
from vcsched.kube.objects.affinity import NodeSelector
from vcsched.kube.objects.base import LabelSelector, Meta, Object, Quantity, Wire, part
from vcsched.kube.objects.pod import Disk


class Amount(Wire, frozen=True, kw_only=True):
    """A list of resources of which only storage is read."""

    storage: Quantity | None = None


class Controller(Wire, frozen=True, kw_only=True):
    """An owner reference, reduced to the owner's uid and the `controller` flag."""

    uid: str = ""
    controller: bool = False


class ClaimAnnotations(Wire, frozen=True, kw_only=True):
    selected_node: str | None = msgspec.field(default=None, name=SELECTED_NODE)
    bind_completed: str | None = msgspec.field(default=None, name=BIND_COMPLETED)
    old_class: str | None = msgspec.field(default=None, name=OLD_STORAGE_CLASS)


class ClaimMeta(Meta, frozen=True, kw_only=True):
    annotations: ClaimAnnotations | None = None
    owner_references: tuple[Controller, ...] = ()


class ClaimResources(Wire, frozen=True, kw_only=True):
    requests: Amount | None = None


class ClaimSpec(Wire, frozen=True, kw_only=True):
    """The spec of a PersistentVolumeClaim. A null `storage_class_name` differs from an empty one: the API server fills
    in the default class for null.
    """

    access_modes: tuple[str, ...] = ()
    selector: LabelSelector | None = None
    resources: ClaimResources | None = None
    volume_name: str = ""
    storage_class_name: str | None = None
    volume_mode: str | None = None
    volume_attributes_class_name: str | None = None


class Phase(Wire, frozen=True, kw_only=True):
    """A status of which only the phase is read."""

    phase: str = ""


class PersistentVolumeClaim(Object, frozen=True, kw_only=True):
    metadata: ClaimMeta = part(ClaimMeta)  # type: ignore[assignment]
    spec: ClaimSpec = part(ClaimSpec)
    status: Phase | None = None


class VolumeAnnotations(Wire, frozen=True, kw_only=True):
    old_class: str | None = msgspec.field(default=None, name=OLD_STORAGE_CLASS)


class VolumeMeta(Meta, frozen=True, kw_only=True):
    """The metadata of a PersistentVolume. Labels are read because they give the volume's zone, and claims select by
    them.
    """

    labels: dict[str, str] | None = None
    annotations: VolumeAnnotations | None = None


class ClaimReference(Wire, frozen=True, kw_only=True):
    namespace: str = ""
    name: str = ""
    uid: str = ""


class VolumeNodeAffinity(Wire, frozen=True, kw_only=True):
    required: NodeSelector | None = None


class CSISource(Wire, frozen=True, kw_only=True):
    driver: str = ""
    volume_handle: str = ""


class VolumeSpec(Wire, frozen=True, kw_only=True):
    capacity: Amount | None = None
    access_modes: tuple[str, ...] = ()
    claim_ref: ClaimReference | None = None
    storage_class_name: str = ""
    volume_mode: str | None = None
    volume_attributes_class_name: str | None = None
    node_affinity: VolumeNodeAffinity | None = None
    csi: CSISource | None = None
    aws_elastic_block_store: Disk | None = None
    gce_persistent_disk: Disk | None = None
    azure_disk: Disk | None = None
    cinder: Disk | None = None
    portworx_volume: Disk | None = None


class PersistentVolume(Object, frozen=True, kw_only=True):
    metadata: VolumeMeta = part(VolumeMeta)  # type: ignore[assignment]
    spec: VolumeSpec = part(VolumeSpec)
    status: Phase | None = None


class TopologyRequirement(Wire, frozen=True, kw_only=True):
    key: str = ""
    values: tuple[str, ...] = ()


class TopologyTerm(Wire, frozen=True, kw_only=True):
    match_label_expressions: tuple[TopologyRequirement, ...] = ()


class StorageClass(Object, frozen=True, kw_only=True):
    provisioner: str = ""
    volume_binding_mode: str | None = None
    allowed_topologies: tuple[TopologyTerm, ...] = ()


class DriverSpec(Wire, frozen=True, kw_only=True):
    storage_capacity: bool = False
    prevent_pod_scheduling_if_missing: bool = False


class CSIDriver(Object, frozen=True, kw_only=True):
    spec: DriverSpec = part(DriverSpec)


class CSIStorageCapacity(Object, frozen=True, kw_only=True):
    storage_class_name: str = ""
    capacity: Quantity | None = None
    maximum_volume_size: Quantity | None = None
    node_topology: LabelSelector | None = None


class VolumeCount(Wire, frozen=True, kw_only=True):
    count: int | None = None


class NodeDriver(Wire, frozen=True, kw_only=True):
    name: str = ""
    topology_keys: tuple[str, ...] = ()
    allocatable: VolumeCount | None = None


class CSINodeSpec(Wire, frozen=True, kw_only=True):
    drivers: tuple[NodeDriver, ...] = ()


class CSINode(Object, frozen=True, kw_only=True):
    """A CSINode, which lists the CSI drivers of the node with the same name."""

    spec: CSINodeSpec = part(CSINodeSpec)


class AttachmentSource(Wire, frozen=True, kw_only=True):
    persistent_volume_name: str | None = None


class AttachmentSpec(Wire, frozen=True, kw_only=True):
    attacher: str = ""
    node_name: str = ""
    source: AttachmentSource = part(AttachmentSource)


class VolumeAttachment(Object, frozen=True, kw_only=True):
    metadata: Meta = part(Meta)  # type: ignore[assignment]
    spec: AttachmentSpec = part(AttachmentSpec)
