"""The link: the only connection between the I/O side and the session thread. It transfers plain values.

The session thread owns the cache; the I/O side owns sockets. They share no object that changes after it was sent,
only decoded API objects, numbers and texts. So the I/O side can run in a separate process (`process`) without changes
to other modules (docs/design.md#processes).

Inbound (`Inbound`) are API events, write results and questions; outbound (`Outbound`) are numbered writes
and unnumbered events. `drain` and `send` never block.
"""

import threading
from collections import deque
from collections.abc import Callable, Iterable
from typing import Any

import msgspec

from vcsched.kube.objects import Taint, scheduling
from vcsched.kube.objects.base import Quantities

# ---------------------------------------------------------------- to the session thread


class Upsert(msgspec.Struct, gc=False):
    """An object was added, or a field that the scheduler uses has changed. The object's Python type gives its kind."""

    obj: Any


class Deleted(msgspec.Struct, gc=False):
    """An object is gone from the API server."""

    kind: type
    key: str  # "namespace/name", or "name" for cluster-scoped kinds
    uid: str


class Unreadable(msgspec.Struct, gc=False):
    """The API server sent an object that cannot be read; `reason` names object, field and value."""

    kind: type
    key: str
    uid: str
    reason: str


class Synced(msgspec.Struct, gc=False):
    """Signals that a complete list of this kind has been put on the link. It is also sent for a kind that the cluster
    does not serve.
    """

    kind: type


class Unwatched(msgspec.Struct, gc=False):
    """Signals that this kind is not watched any more, so its objects may be stale until the next `Synced`."""

    kind: type
    reason: str


class Wrote(msgspec.Struct, gc=False):
    """The result of a write.

    - `no`: the number of the write.
    - `status`: the HTTP status, or 0 without a response.
    - `obj`: the object in a 2xx response.
    - `seconds`: the time from the first try to the end.
    - `ended`: the unix time of the end, or 0 if the write was never tried.
    """

    no: int
    ok: bool
    status: int = 0
    reason: str = ""
    obj: Any = None
    seconds: float = 0.0
    ended: float = 0.0


class Question(msgspec.Struct, gc=False):
    """A question about the cluster state (dump, explain, …), answered between sessions through `reply`."""

    name: str
    args: dict[str, Any]
    reply: Callable[[Any], None]  # thread-safe, given by the asking side; takes a plain value


class Measured(msgspec.Struct, gc=False):
    """The node loads that a monitoring system has reported, by node name.

    A thread of the daemon puts this message on the link.
    """

    loads: dict[str, Any]


class NodePool(msgspec.Struct, gc=False, array_like=True):
    """A Karpenter NodePool or, if `name` is empty, all node groups of the Cluster Autoscaler.

    - `version`: changes when the NodePool's spec or the groups' maximum sizes change.
    - `labels`: for each label key, the values that the pool's nodes can get. An empty list means that the nodes lack
      the label.
    """

    name: str = ""
    version: str = ""
    labels: dict[str, list[str]] = {}
    limits: Quantities = {}
    taints: tuple[Taint, ...] = ()


class Autoscalers(msgspec.Struct, gc=False, tag=True, array_like=True):
    """The node autoscalers that have been detected.

    - `labels`: the label values that the autoscalers are known to give to nodes.
    - `claims`: the number of nodes in each NodePool, including nodes that are only ordered.
    - `groups`: the number of ready nodes in each node group that can change its size.
    - `growing`: the names of the node groups that are waiting for more nodes.
    """

    names: tuple[str, ...] = ()
    pools: tuple[NodePool, ...] = ()
    labels: dict[str, list[str]] = {}
    claims: dict[str, int] = {}
    groups: dict[str, int] = {}
    growing: tuple[str, ...] = ()


class ScaleUpAnswer(msgspec.Struct, gc=False, tag=True, array_like=True):
    """An autoscaler's report that it has ordered or refused a node for a pod.

    - `pod`: the pod's namespace and uid.
    - `at`: the unix time of the report.
    - `is_purchase`: true if the node was ordered, false if it was refused.
    """

    pod: tuple[str, str]
    at: float
    is_purchase: bool
    text: str
    pools: tuple[str, ...] = ()  # in which it has ordered


Inbound = Upsert | Deleted | Unreadable | Synced | Unwatched | Wrote | Question | Measured | Autoscalers | ScaleUpAnswer

# ---------------------------------------------------------------- to the I/O side


class Reference(msgspec.Struct, frozen=True, gc=False):
    """The object that an event or write is about."""

    kind: str
    namespace: str
    name: str
    uid: str
    api_version: str = "v1"


class Condition(msgspec.Struct, frozen=True, gc=False):
    """A pod condition to set; the writer keeps the transition time while `status` stays the same."""

    type: str
    status: str
    reason: str
    message: str


class Bind(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Bind a pod: POST pods/NAME/binding with the UID as precondition.

    `annotations` are merged into the pod's annotations.
    """

    no: int
    namespace: str
    name: str
    uid: str
    node: str
    annotations: dict[str, str] | None = None
    gang: str = ""  # job key; after a failed bind, unsent binds of a gang below its minimum are held


class Evict(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Evict a pod: write its conditions, record an Event, then DELETE the pod with its UID as a precondition.

    NotFound counts as success.

    - `lost_node`: the name of an unreachable node. If that node is still not ready, the pod is deleted without waiting
      for the kubelet.
    - `grace_s`: replaces the pod's grace period.
    """

    no: int
    namespace: str
    name: str
    uid: str
    conditions: tuple[Condition, ...]
    message: str
    lost_node: str = ""
    grace_s: int | None = None


class PodStatus(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set pod conditions and the nominated node (None: leave, "": clear)."""

    no: int
    namespace: str
    name: str
    uid: str
    conditions: tuple[Condition, ...]
    nominated: str | None = None


class PodGroupStatus(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set the status of a PodGroup, vcsched's own annotations and, if given, the queue. Other fields stay unchanged.

    `said` has the types of the conditions that have changed. The unchanged conditions are included too, because a patch
    replaces the whole list.
    """

    no: int
    namespace: str
    name: str
    uid: str
    resource_version: str
    status: scheduling.PodGroupStatus
    annotations: dict[str, str] | None = None
    said: tuple[str, ...] = ()
    queue: str = ""


class GroupConditions(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set conditions of a PodGroup of `scheduling.k8s.io`; those of other types stay."""

    no: int
    namespace: str
    name: str
    uid: str
    api_version: str
    conditions: tuple[Condition, ...]


class QueueStatus(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set `status.allocated` of a Queue (resource name -> quantity text)."""

    no: int
    name: str
    allocated: dict[str, str]


class KeepVolume(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Bind a free PersistentVolume to a claim by setting the volume's `claimRef`."""

    no: int
    name: str
    uid: str
    claim_namespace: str
    claim_name: str
    claim_uid: str


class SelectNode(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set the `selected-node` annotation of a claim, so that its volume is provisioned where this node can use it."""

    no: int
    namespace: str
    name: str
    uid: str
    node: str


class ReserveClaim(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Reserve a ResourceClaim for some pods.

    - `pods`: the name and uid of each pod.
    - `allocation`: if given, it is written to the claim too.
    - `requests`: if given, the claim is first created with these requests. Such a claim covers the extended resources
      of a single pod.
    - `mappings`: entries (container, resource, request) that are written to the status of that single pod.
    """

    no: int
    namespace: str
    name: str
    uid: str
    pods: tuple[tuple[str, str], ...]
    allocation: dict[str, Any] | None = None
    requests: tuple[dict[str, Any], ...] = ()
    mappings: tuple[tuple[str, str, str], ...] = ()


class ReleaseClaim(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Deallocate a ResourceClaim that is reserved for exactly these `pods` (name, uid), unless one of the pods has a
    node.
    """

    no: int
    namespace: str
    name: str
    uid: str
    pods: tuple[tuple[str, str], ...]


class RemoveGate(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Remove the queue allocation gate from a pod."""

    no: int
    namespace: str
    name: str
    uid: str


class SwapIntents(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set a node's annotation of bind intents to `value`. A bind intent is a shard's announcement that it will bind a
    pod.

    The write fails with status 409 unless the annotation still equals `expected`.
    """

    no: int
    name: str
    uid: str
    resource_version: str
    expected: str
    value: str


class LockNode(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Lock a node for a device plugin, by setting the node's annotation `key` to `value`.

    `value` is `time` or `time,namespace,name`. The write fails with status 409 if another lock exists that is at most
    five minutes older than `value`. With `releases`, the write unlocks the node instead: the annotation is removed if
    it still equals `value`.
    """

    no: int
    name: str
    key: str
    value: str
    releases: bool = False


class SetStatus(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Replace some fields in the status of a NodeShard or NamespaceQueue; `kind` says which."""

    no: int
    kind: str
    namespace: str
    name: str
    uid: str
    fields: dict[str, Any]


class ReadConfigMap(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Read a ConfigMap. The result has the object, or none if it does not exist."""

    no: int
    namespace: str
    name: str


class WriteConfigMap(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Set some keys of a ConfigMap. If the ConfigMap does not exist, it is created with `labels`."""

    no: int
    namespace: str
    name: str
    labels: dict[str, str]
    data: dict[str, str]


class SetRequestPod(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Create or delete a request pod, which is a pod that makes an autoscaler add a node.

    The pod is created from `manifest` unless it exists, and is marked as unschedulable. If `manifest` is None, the pod
    is deleted.
    """

    no: int
    namespace: str
    name: str
    manifest: dict[str, Any] | None


FeatureWrite = RemoveGate | SwapIntents | LockNode | SetStatus | ReadConfigMap | WriteConfigMap | SetRequestPod


class Event(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Record a Kubernetes Event (spec 02 §17).

    Unlike other writes, it has no number. Repeated Events are aggregated, and new Events are dropped while the buffer
    is full.
    """

    about: Reference
    type: str  # "Normal" or "Warning"
    reason: str
    message: str


Write = (
    Bind
    | Evict
    | PodStatus
    | PodGroupStatus
    | GroupConditions
    | QueueStatus
    | KeepVolume
    | SelectNode
    | ReserveClaim
    | ReleaseClaim
    | FeatureWrite
)
Outbound = Write | Event


class Link:
    """The connection between the session thread and the I/O side: one message queue in each direction. The I/O side
    sets `on_send`, which is called after each `send`.
    """

    def __init__(self) -> None:
        self._in: deque[Inbound] = deque()
        self._out: deque[Outbound] = deque()
        self._arrived = threading.Event()
        self.on_send: Callable[[], None] | None = None

    # -- session side

    def drain(self) -> list[Inbound]:
        """Remove and return all inbound messages, in order."""
        self._arrived.clear()
        return _taken(self._in)

    def send(self, messages: Iterable[Outbound]) -> None:
        """Hand writes to the I/O side."""
        self._out.extend(messages)
        if self.on_send is not None:
            self.on_send()

    def wait(self, timeout_s: float) -> bool:
        """Sleep until something arrives or the time is over; True if something did."""
        return self._arrived.wait(timeout_s)

    # -- I/O side

    def put(self, message: Inbound) -> None:
        """Hand one event, result or question to the session side."""
        self._in.append(message)
        if not self._arrived.is_set():  # setting it takes a lock and switches to the waiting thread
            self._arrived.set()

    async def room(self) -> None:
        """Wait until the session side has caught up enough for a long list to continue. This in-process link never
        waits.
        """

    async def delivered(self, timeout_s: float) -> None:
        """Wait up to `timeout_s` until all inbound messages have reached the session side. This in-process link never
        waits.
        """

    def take(self) -> list[Outbound]:
        """Remove and return all outbound messages, in order."""
        return _taken(self._out)


def _taken[M](queue: deque[M]) -> list[M]:
    """Empty a queue that other threads fill."""
    taken: list[M] = []
    pop = queue.popleft
    try:
        while True:
            taken.append(pop())
    except IndexError:
        return taken
