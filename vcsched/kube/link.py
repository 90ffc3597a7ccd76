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
    """An object was added or one of its read fields changed; the kind is the object's type."""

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
    """The result of the write with the number `no`.

    `status` is the HTTP status, or 0 without a response. `obj` is the object in a 2xx response. `seconds` is the time
    from the first try to the end. `ended` is a unix time, or 0 if the write was never tried.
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
    """The loads that a source of metrics has reported, by node name. A thread of the daemon puts them on the link."""

    loads: dict[str, Any]


class NodePool(msgspec.Struct, gc=False, array_like=True):
    """A Karpenter NodePool or, if `name` is empty, all node groups of the Cluster Autoscaler.

    `version` changes with the NodePool's spec or the groups' maximum sizes. `labels` has the values that the pool's
    nodes can get; an empty list means that they lack the label.
    """

    name: str = ""
    version: str = ""
    labels: dict[str, list[str]] = {}
    limits: Quantities = {}
    taints: tuple[Taint, ...] = ()


class Autoscalers(msgspec.Struct, gc=False, tag=True, array_like=True):
    """The node autoscalers that are detected. `labels` has the values that they are known to give to nodes. `claims`
    counts the nodes of each NodePool, also ordered ones. `groups` counts the ready nodes of each node group that
    can change its size, and `growing` names those that await more."""

    names: tuple[str, ...] = ()
    pools: tuple[NodePool, ...] = ()
    labels: dict[str, list[str]] = {}
    claims: dict[str, int] = {}
    groups: dict[str, int] = {}
    growing: tuple[str, ...] = ()


class ScaleUpAnswer(msgspec.Struct, gc=False, tag=True, array_like=True):
    """An autoscaler's report that it has ordered (`is_purchase`) or refused a node for a pod. `pod` is its namespace
    and uid, and `at` a unix time.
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
    """Bind a pod: POST pods/NAME/binding with the UID as precondition. `annotations` overlay the pod's."""

    no: int
    namespace: str
    name: str
    uid: str
    node: str
    annotations: dict[str, str] | None = None
    gang: str = ""  # job key; after a failed bind, unsent binds of a gang below its minimum are held


class Evict(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Evict a pod: conditions, pod event, then DELETE with UID precondition; NotFound is success.

    With `lost_node`, the pod is ended without its kubelet, provided that this node is still not ready.
    `grace_s` replaces its grace period.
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
    """Set the status, our own annotations and, if one is given, the queue of a PodGroup; the rest stays.

    `said` has the types of the conditions that have changed. The other conditions are included because a patch replaces
    the whole list.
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
    """Reserve a ResourceClaim for `pods` (name, uid), and write its `allocation` if one is given.

    With `requests` the claim is first created, for the extended resources of the one pod. `mappings` (container,
    resource, request) is then written to that pod's status.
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
    """Set the bind intents of a node to `value`. Ends with status 409 unless they are still `expected`."""

    no: int
    name: str
    uid: str
    resource_version: str
    expected: str
    value: str


class LockNode(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Lock a node for a device plugin by setting its annotation `key` to `value`, which is `time` or
    `time,namespace,name`.

    The write fails with status 409 while the annotation has another value that is at most five minutes older. With
    `releases`, the annotation is removed instead, if it still equals `value`.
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
    """Create a request pod, which asks an autoscaler for a node, unless it exists, and mark it as unschedulable. If
    `manifest` is None, delete the pod.
    """

    no: int
    namespace: str
    name: str
    manifest: dict[str, Any] | None


FeatureWrite = RemoveGate | SwapIntents | LockNode | SetStatus | ReadConfigMap | WriteConfigMap | SetRequestPod


class Event(msgspec.Struct, gc=False, tag=True, tag_field="message_type"):
    """Record an Event; unnumbered, aggregated, dropped when the buffer is full (spec 02 §17)."""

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
