"""Pod, as far as the scheduler reads it."""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

from datetime import datetime

import msgspec
from msgspec.structs import force_setattr

from vcsched.kube.objects.affinity import Affinity, Toleration, TopologySpreadConstraint
from vcsched.kube.objects.base import Object, Quantities, Wire, part

DEFAULT_GRACE_S = 30


class Present(Wire, frozen=True, kw_only=True):
    """A field for which the scheduler only checks whether it is present."""


class ContainerPort(Wire, frozen=True, kw_only=True):
    container_port: int = 0
    host_port: int = 0
    host_ip: str = msgspec.field(default="", name="hostIP")
    protocol: str = ""


class ContainerClaim(Wire, frozen=True, kw_only=True):
    """One of the pod's resource claims that a container uses."""

    name: str = ""
    request: str = ""


class Resources(Wire, frozen=True, kw_only=True):
    requests: Quantities = {}
    limits: Quantities = {}
    claims: tuple[ContainerClaim, ...] = ()


class RestartRule(Wire, frozen=True, kw_only=True):
    action: str = ""


class VolumeMount(Wire, frozen=True, kw_only=True):
    bind_mount_options: tuple[str, ...] = ()


class Container(Wire, frozen=True, kw_only=True):
    """A container. `volume_mounts` is unset unless a mount has options, which saves memory for nearly every pod."""

    name: str = ""
    image: str = ""
    restart_policy: str = ""
    restart_policy_rules: tuple[RestartRule, ...] = ()
    ports: tuple[ContainerPort, ...] = ()
    resources: Resources = part(Resources)
    volume_mounts: tuple[VolumeMount, ...] | msgspec.UnsetType | None = msgspec.UNSET

    def __post_init__(self) -> None:
        mounts = self.volume_mounts
        if mounts is not msgspec.UNSET and not any(mount.bind_mount_options for mount in mounts or ()):
            force_setattr(self, "volume_mounts", msgspec.UNSET)


class SchedulingGate(Wire, frozen=True, kw_only=True):
    name: str = ""


class ClaimVolume(Wire, frozen=True, kw_only=True):
    claim_name: str = ""
    read_only: bool = False


class Disk(Wire, frozen=True, kw_only=True):
    """An in-tree disk volume source, such as `awsElasticBlockStore` or `rbd`. Each kind of source sets only its own
    fields.
    """

    volume_id: str = msgspec.field(default="", name="volumeID")
    pd_name: str = ""
    disk_uri: str = msgspec.field(default="", name="diskURI")
    iqn: str = ""
    monitors: tuple[str, ...] = ()
    pool: str = ""
    image: str = ""
    read_only: bool = False


class PodCertificate(Wire, frozen=True, kw_only=True):
    key_type: str = ""


class Projection(Wire, frozen=True, kw_only=True):
    pod_certificate: PodCertificate | None = None


class Projected(Wire, frozen=True, kw_only=True):
    sources: tuple[Projection, ...] = ()


class Volume(Wire, frozen=True, kw_only=True):
    name: str = ""
    persistent_volume_claim: ClaimVolume | None = None
    ephemeral: Present | None = None
    aws_elastic_block_store: Disk | None = None
    gce_persistent_disk: Disk | None = None
    azure_disk: Disk | None = None
    cinder: Disk | None = None
    portworx_volume: Disk | None = None
    iscsi: Disk | None = None
    rbd: Disk | None = None
    projected: Projected | None = None


class PodResourceClaim(Wire, frozen=True, kw_only=True):
    name: str = ""
    resource_claim_name: str = ""
    resource_claim_template_name: str = ""


class SchedulingGroup(Wire, frozen=True, kw_only=True):
    """Names a PodGroup of `scheduling.k8s.io`, from Kubernetes 1.36 on."""

    pod_group_name: str = ""


class WorkloadReference(Wire, frozen=True, kw_only=True):
    """Names a group in a Workload of Kubernetes 1.35."""

    name: str = ""
    pod_group: str = ""
    pod_group_replica_key: str = ""


class PodSpec(Wire, frozen=True, kw_only=True):
    scheduler_name: str = ""
    node_name: str = ""
    priority: int | None = None
    priority_class_name: str = ""
    preemption_policy: str = ""
    node_selector: dict[str, str] = {}
    affinity: Affinity | None = None
    tolerations: tuple[Toleration, ...] = ()
    topology_spread_constraints: tuple[TopologySpreadConstraint, ...] = ()
    containers: tuple[Container, ...] = ()
    init_containers: tuple[Container, ...] = ()
    overhead: Quantities = {}
    resources: Resources | None = None
    scheduling_gates: tuple[SchedulingGate, ...] = ()
    volumes: tuple[Volume, ...] = ()
    resource_claims: tuple[PodResourceClaim, ...] = ()
    host_network: bool = False
    host_users: bool | None = None
    active_deadline_seconds: int | None = None
    termination_grace_period_seconds: int | None = DEFAULT_GRACE_S
    scheduling_group: SchedulingGroup | None = None
    workload_ref: WorkloadReference | None = None


class PodCondition(Wire, frozen=True, kw_only=True):
    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    last_probe_time: datetime | None = None
    last_transition_time: datetime | None = None


class ContainerStatus(Wire, frozen=True, kw_only=True):
    """The status of a container. `resources` is null until the kubelet reports the container's actual resources."""

    name: str = ""
    resources: Resources | None = None
    allocated_resources: Quantities = {}


class PodResourceClaimStatus(Wire, frozen=True, kw_only=True):
    """The name of the claim that was created from a template for a pod. A null `resource_claim_name` means that the pod
    needs no claim.
    """

    name: str = ""
    resource_claim_name: str | None = None


class ExtraResources(Wire, frozen=True, kw_only=True):
    """The cpu and memory of the node that a pod's DRA devices use. The entry without `container_name` is the pod's
    total.
    """

    container_name: str = ""
    requests: Quantities = {}


class PodStatus(Wire, frozen=True, kw_only=True):
    phase: str = ""
    reason: str = ""
    message: str = ""
    conditions: tuple[PodCondition, ...] = ()
    nominated_node_name: str = ""
    container_statuses: tuple[ContainerStatus, ...] = ()
    init_container_statuses: tuple[ContainerStatus, ...] = ()
    start_time: datetime | None = None
    resource_claim_statuses: tuple[PodResourceClaimStatus, ...] = ()
    resources: Resources | None = None  # what the kubelet has applied at the pod level
    allocated_resources: Quantities = {}
    extra_node_allocatable_resources: tuple[ExtraResources, ...] = ()


class Pod(Object, frozen=True, kw_only=True):
    """The fields of a pod that the scheduler reads."""

    spec: PodSpec = part(PodSpec)
    status: PodStatus = part(PodStatus)
