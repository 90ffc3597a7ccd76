"""PodGroup and Queue, whole (spec 01 §12.1-12.2), NamespaceQueue, NodeShard and PriorityClass."""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

from datetime import datetime

import msgspec

from vcsched.kube.objects.base import PREFERRED, REQUIRED, LabelSelector, Object, Quantities, Wire, part


class NetworkTopology(Wire, frozen=True, kw_only=True):
    """The network topology constraint of a PodGroup or sub-group. `mode` is "hard" or "soft"; the CRD fills in
    "hard".
    """

    mode: str = ""
    highest_tier_allowed: int | None = None
    highest_tier_name: str = ""


class SubGroupPolicy(Wire, frozen=True, kw_only=True):
    """A rule that divides a PodGroup's pods into sub-groups.

    `sub_group_size` is None if the field is absent. The CRD normally fills in 1.
    """

    name: str = ""
    network_topology: NetworkTopology | None = None
    sub_group_size: int | None = None
    min_sub_groups: int | None = None
    label_selector: LabelSelector | None = None
    match_label_keys: tuple[str, ...] = ()


class GroupAffinityTerm(Wire, frozen=True, kw_only=True):
    """A term of anti-affinity between PodGroups.

    The term selects other PodGroups, and names the topology tier whose domains are compared. A term without namespaces
    applies to the PodGroup's own namespace.
    """

    pod_group_selector: LabelSelector | None = None
    namespaces: tuple[str, ...] = ()
    namespace_selector: LabelSelector | None = None
    topology_tier_name: str = ""
    topology_tier: int | None = None
    weight: int = 0


class GroupAntiAffinity(Wire, frozen=True, kw_only=True):
    required: tuple[GroupAffinityTerm, ...] = ()
    preferred: tuple[GroupAffinityTerm, ...] = ()


class TopologyAffinity(Wire, frozen=True, kw_only=True):
    pod_group_anti_affinity: GroupAntiAffinity = part(GroupAntiAffinity)


class PodGroupSpec(Wire, frozen=True, kw_only=True):
    """The spec of a PodGroup. A null `min_resources` means unspecified, while an empty one means that no resources are
    needed.
    """

    min_member: int = 0
    min_task_member: dict[str, int] = {}
    queue: str = ""
    priority_class_name: str = ""
    min_resources: Quantities | None = None
    network_topology: NetworkTopology | None = None
    sub_group_policy: tuple[SubGroupPolicy, ...] = ()
    topology_affinity: TopologyAffinity | None = None


class PodGroupCondition(Wire, frozen=True, kw_only=True):
    """A condition of a PodGroup. `transition_id` is the UID of the session that wrote it."""

    type: str = ""
    status: str = ""
    transition_id: str = msgspec.field(default="", name="transitionID")
    last_transition_time: datetime | None = None
    reason: str = ""
    message: str = ""


class PodGroupStatus(Wire, frozen=True, kw_only=True):
    phase: str = ""
    conditions: tuple[PodGroupCondition, ...] = ()
    running: int = 0
    succeeded: int = 0
    failed: int = 0


class PodGroup(Object, frozen=True, kw_only=True):
    spec: PodGroupSpec = part(PodGroupSpec)
    status: PodGroupStatus = part(PodGroupStatus)


class Guarantee(Wire, frozen=True, kw_only=True):
    resource: Quantities = {}


class ExtendCluster(Wire, frozen=True, kw_only=True):
    name: str = ""
    weight: int = 0
    capacity: Quantities = {}


class NodeGroupAffinity(Wire, frozen=True, kw_only=True):
    """The required and preferred node groups in a Queue's affinity or anti-affinity."""

    required: tuple[str, ...] = msgspec.field(default=(), name=REQUIRED)
    preferred: tuple[str, ...] = msgspec.field(default=(), name=PREFERRED)


class QueueAffinity(Wire, frozen=True, kw_only=True):
    node_group_affinity: NodeGroupAffinity | None = None
    node_group_anti_affinity: NodeGroupAffinity | None = None


class QueueSpec(Wire, frozen=True, kw_only=True):
    """The spec of a Queue or NamespaceQueue. A null `reclaimable` means true."""

    weight: int = 0
    capability: Quantities = {}
    deserved: Quantities = {}
    guarantee: Guarantee = part(Guarantee)
    reclaimable: bool | None = None
    parent: str = ""
    priority: int = 0
    dequeue_strategy: str = ""
    type: str = ""
    extend_clusters: tuple[ExtendCluster, ...] = ()
    affinity: QueueAffinity | None = None
    allowed_namespaces: tuple[str, ...] = ()


class Reservation(Wire, frozen=True, kw_only=True):
    """The legacy field `status.reservation` of a Queue, which vcsched preserves unchanged."""

    nodes: tuple[str, ...] = ()
    resource: Quantities = {}


class QueueStatus(Wire, frozen=True, kw_only=True):
    state: str = ""
    pending: int = 0
    inqueue: int = 0
    running: int = 0
    unknown: int = 0
    completed: int = 0
    reservation: Reservation = part(Reservation)
    allocated: Quantities | None = None


class Queue(Object, frozen=True, kw_only=True):
    spec: QueueSpec = part(QueueSpec)
    status: QueueStatus = part(QueueStatus)


class QueueCondition(Wire, frozen=True, kw_only=True):
    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    last_transition_time: str = ""


class NamespaceQueueStatus(Wire, frozen=True, kw_only=True):
    state: str = ""
    conditions: tuple[QueueCondition, ...] = ()
    allocated: Quantities | None = None


class NamespaceQueue(Object, frozen=True, kw_only=True):
    """A queue that belongs to a namespace. `spec.parent` is `cluster/<Queue>`, or the name of a NamespaceQueue in the
    same namespace (spec 12).
    """

    spec: QueueSpec = part(QueueSpec)
    status: NamespaceQueueStatus = part(NamespaceQueueStatus)


class NodeShardSpec(Wire, frozen=True, kw_only=True):
    nodes_desired: tuple[str, ...] = ()


class NodeShardStatus(Wire, frozen=True, kw_only=True):
    nodes_in_use: tuple[str, ...] = ()
    nodes_to_add: tuple[str, ...] = ()
    nodes_to_remove: tuple[str, ...] = ()


class NodeShard(Object, frozen=True, kw_only=True):
    spec: NodeShardSpec = part(NodeShardSpec)
    status: NodeShardStatus = part(NodeShardStatus)


class PriorityClass(Object, frozen=True, kw_only=True):
    value: int = 0
    global_default: bool = False
    preemption_policy: str = ""
