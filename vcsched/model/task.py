"""A task: one pod as the scheduler sees it (spec 01 §2).

Only `cache.sums.accounting` may change a task's status, node and flags, because it must update the sums that depend on
them.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple, override

from mypy_extensions import mypyc_attr

from vcsched.kube.keys import QUEUE_ALLOCATION_GATE
from vcsched.model.status import PENDING
from vcsched.model.work_kinds import BATCH

if TYPE_CHECKING:
    from vcsched.cache.held.kind import HeldResource
    from vcsched.columns.journal import Op
    from vcsched.kube.objects import Pod
    from vcsched.model.form import Form, Shape
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.claims import PodClaims
    from vcsched.model.rules.pinned_cpus import Chosen
    from vcsched.model.rules.sharing.cards import CardAssignment
    from vcsched.model.rules.volumes.objects import Claim
    from vcsched.model.subjob import SubJob
    from vcsched.model.waiting.notes import WrittenCondition

Counts = list[int]  # tasks per status, then best-effort pending tasks


@mypyc_attr(weakrefs=True)
@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Request:
    """The resource requests of a pod. Equal requests share one instance.

    Values are integral floats in the unit of their column.

    - `items`: (column, value) for every requested resource, even if the value is 0. Cpu and memory come first. GPU
      types are included.
    - `by_name`: the values by resource name, without GPU types, so that each GPU counts once.
    - `best_effort`: true if only `pods` is requested, and the pod has no claim or disk.
    - `most`: set only if the amounts that a pending pod takes depend on the devices that it gets. It then has the upper
      bounds, and this request has the lower bounds.
    """

    items: tuple[tuple[int, float], ...]
    by_name: dict[str, float]
    best_effort: bool
    nonzero_cpu: float  # milli, with the scorers' default for containers that ask nothing
    nonzero_memory: float  # bytes, same
    most: Request | None = None
    types: RequestTypes | None = None

    def get(self, name: str) -> float:
        """Return the amount of a resource; 0 when it is not asked for."""
        if self.types is not None and name in self.types.amounts:
            return self.types.amounts[name]
        return self.by_name.get(name, 0.0)

    def with_type_names(self) -> dict[str, float]:
        """Return the amounts by resource name, including GPU types such as `nvidia.com/gpu:h100`.

        Use the result to compare the request with limits. Do not sum it, because each GPU appears under several names.
        """
        return self.by_name if self.types is None else self.by_name | self.types.amounts

    def without_types(self) -> Request:
        """Return the request without its amounts per GPU type."""
        return self if self.types is None else self.types.plain

    def as_pending(self) -> Request:
        """Return the request as it was before placement: without the GPU type that the pod got from its node."""
        return self if self.types is None else self.types.pending or self

    def as_demand(self) -> Request:
        """Return the most that the pod can take of each resource and GPU type."""
        return self.most or self if self.types is None else self.types.demand


class RequestTypes:
    """The part of a `Request` that concerns GPU types.

    - `scope`: the columns of the GPU types that the pod can use.
    - `amounts`: what the pod is charged, by the resource name of each type.
    - `plain`: the result of `Request.without_types`.
    - `pending`: the result of `Request.as_pending`.
    - `demand`: the result of `Request.as_demand`.
    """

    __slots__ = ("amounts", "demand", "pending", "plain", "scope")

    def __init__(
        self, plain: Request, scope: frozenset[int], amounts: dict[str, float], demand: Request, pending: Request | None
    ) -> None:
        self.plain = plain
        self.scope = scope
        self.amounts = amounts
        self.demand = demand
        self.pending = pending


class Nomination(NamedTuple):
    """A pending pod of another scheduler that is nominated to a node; `since` is a steady time."""

    node_name: str
    priority: int
    request: Request
    since: float


class Attempt(NamedTuple):
    """The status and node that a task had in a statement that was undone (spec 01 §2.7).

    The pod's condition is derived from this record. The record is kept until the job is tried again, so a skipped job
    keeps its old reasons.
    """

    status: int
    node: Node | None
    after_eviction: bool


@mypyc_attr(serializable=True)
class Task:
    """A pod as the scheduler sees it. `form` is what it requires of a node (see `model.form`). `node` is set while it
    is placed or pipelined there.
    """

    __slots__ = (
        "after_eviction",
        "assumed",
        "attempt",
        "best_effort",
        "came_unbound",
        "cards",
        "cpus",
        "created",
        "devices",
        "disks",
        "flaw",
        "form",
        "gated",
        "gates",
        "held",
        "hidden",
        "hypernode",
        "index",
        "is_exposed",
        "is_placeholder",
        "is_sheltered",
        "is_stray",
        "job",
        "job_id",
        "job_key",
        "key",
        "limit_s",
        "lingers",
        "marked",
        "match_version",
        "name",
        "namespace",
        "never_preempts",
        "node",
        "node_name",
        "nominated",
        "op",
        "pod",
        "preemptable",
        "priority",
        "queue_name",
        "queue_sent",
        "request",
        "role",
        "saved_minute",
        "shape",
        "status",
        "subjob",
        "tallies",
        "uid",
        "volume_claims",
        "work_kind",
        "write",
    )

    shape: Shape  # as of `match_version`; `cache.forms` makes it

    def __init__(self, pod: Pod, request: Request, form: Form) -> None:
        meta = pod.metadata
        self.uid: str = meta.uid
        self.name: str = meta.name
        self.namespace: str = meta.namespace
        self.key: str = f"{meta.namespace}/{meta.name}"
        self.created: float = meta.creation_timestamp.timestamp() if meta.creation_timestamp else 0.0
        self.request = request
        self.best_effort = request.best_effort
        self.form = form
        self.match_version = -1
        self.status = PENDING
        self.node: Node | None = None
        self.node_name: str = pod.spec.node_name  # also when that node is not known yet
        self.came_unbound = not pod.spec.node_name  # so its author has not chosen its node
        self.is_placeholder = False  # for a pod that an operator creates later; see `cache.stages`
        self.is_stray = False  # it only names a node that is not known: it is bound, but is charged nothing
        self.lingers = False  # terminating for too long: it counts as occupying its node
        self.limit_s: float | None = None  # how long its queue lets it run from its start; see `policies.time_limits`
        self.hidden = False  # evicted in this session: out of the view of ports, affinity, spread, pod count
        self.after_eviction = False  # pipelined onto room that evictions make
        self.hypernode = ""
        self.attempt: Attempt | None = None
        self.job: Job | None = None
        self.job_id = ""  # equal in all gangs of what a user has made; see `references.job_id`
        self.job_key = ""  # "" for a pod of another scheduler, which only uses room on its node
        self.queue_name = ""  # in which it was bound or last accepted; see `policies.queue_access`
        self.queue_sent: str | None = None  # in a write of its condition that is on its way or was refused
        self.subjob: SubJob | None = None
        self.tallies: tuple[Counts, ...] = ()
        self.role = ""
        self.priority = 1
        self.preemptable = True
        self.work_kind = BATCH
        self.is_exposed = False  # reclaim ignores its protections; see `plugins._automatic.protected_share`
        self.is_sheltered = False  # safe from reclaim, as is a notebook within its queue's own share
        self.flaw = ""  # why its pod cannot be read and is not scheduled
        self.gated = False  # held back, by gates or by its flaw
        self.gates: tuple[str, ...] = ()
        self.index: int | None = None  # number after the last "-" of the pod's name, if it has three parts
        self.op: Op | None = None  # the standing operation of the running session
        self.write = 0  # number of the bind or eviction in flight
        self.assumed = False  # status is ours, not yet the API server's
        self.held: tuple[HeldResource, ...] = ()  # the kinds of things that it holds besides plain amounts
        self.cpus: Chosen | None = None  # that the kubelet will pin for it; see `resources.numa.nodes`
        self.cards: CardAssignment | None = None  # its parts of shared devices; `resources.shared_gpus` follows them
        self.volume_claims: tuple[Claim, ...] = ()  # of its volumes; `resources.volumes` finds them
        self.disks: tuple[tuple[str, str], ...] = ()  # its inline disks, in the form of `Claim.handle`
        self.devices: PodClaims | None = None  # its resource claims; `resources.devices` finds them
        self.marked: WrittenCondition | None = None  # the condition last written to the pending pod
        self.show(pod)

    @property
    def match(self) -> frozenset[int] | None:
        """The ids of the label selectors in use that match the pod (`shape.match`); None if the shape is missing or
        outdated.
        """
        return self.shape.match if self.match_version >= 0 else None

    def show(self, pod: Pod) -> None:
        """Store a new version of the pod object, and cache the fields that sessions read for thousands of
        pending pods.
        """
        self.pod = pod
        self.saved_minute: float | None = None  # see `work.saved_minute`
        self.nominated = pod.status.nominated_node_name
        derived = self.job.derived if self.job is not None else None
        self.never_preempts = pod.spec.preemption_policy == "Never" or (derived is not None and derived.never_preempts)

    @property
    def has_foreign_gate(self) -> bool:
        """Whether the task is held back by something other than the queue allocation gate (spec 04 §2.8).

        That can be another scheduling gate, or the pod being invalid.
        """
        return self.gated and (self.flaw != "" or self.gates != (QUEUE_ALLOCATION_GATE,))

    @override
    def __repr__(self) -> str:
        return f"Task({self.key})"
