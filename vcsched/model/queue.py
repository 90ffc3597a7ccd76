"""A queue: a share of the cluster that jobs are charged to (spec 01 §6)."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import chain
from typing import TYPE_CHECKING, override

if TYPE_CHECKING:
    from vcsched.kube.objects import Queue as QueueObject
    from vcsched.model.job import Job

OPEN = "Open"
ROOT = "root"


class Queue:
    """A queue with its jobs. `row` is its row in the queue table, `obj` the API object, `jobs` the jobs attached to it
    by key.

    A *protector* is a parent other than the root that has `reclaimable: false`. No queue outside its subtree reclaims
    from that subtree. `protected_by` is the nearest protector above this queue. `protectors` has all whose subtree
    includes this queue, nearest first. `find_protectors` sets both.
    """

    __slots__ = (
        "_state",
        "borrowed_at",
        "created",
        "default_protection_limit_s",
        "departures",
        "fault",
        "first_deferred",
        "jobs",
        "last_end",
        "last_ends",
        "name",
        "obj",
        "priority",
        "protected_by",
        "protectors",
        "reclaimable",
        "row",
        "status_sent",
        "uid",
        "unreadable",
    )

    def __init__(self, obj: QueueObject, row: int) -> None:
        self.name = obj.metadata.name
        self.row = row
        self.jobs: dict[str, Job] = {}
        self.fault = ""  # why a NamespaceQueue is not ready
        self.unreadable = ""  # why a limit that it states or inherits cannot be read
        self.borrowed_at = 0  # `ClusterState.changes` when it last borrowed
        self.first_deferred = "", 0.0  # the uid of the first pod whose reclaim waits, and since when
        self.last_end = float("-inf")  # the unix time at which one of its jobs last finished
        self.last_ends: dict[str, float] = {}  # the same, by the name of each resource that the job has freed
        self.default_protection_limit_s = float("inf")  # that of the configuration
        self.departures = 0  # counts jobs that have left it
        self.status_sent: dict[str, str] | None = None  # `allocated` of the last write, while that is on its way
        self.protected_by: Queue | None = None
        self.protectors: tuple[Queue, ...] = ()
        self.replace(obj)

    def replace(self, obj: QueueObject) -> None:
        """Store a newer version of the queue's API object, and update the attributes that are read from it."""
        self.obj = obj
        self.uid = obj.metadata.uid
        self.priority = obj.spec.priority
        self.reclaimable = obj.spec.reclaimable is not False  # unset means yes
        self._state = obj.status.state
        self.created = obj.metadata.creation_timestamp.timestamp() if obj.metadata.creation_timestamp else 0.0

    @property
    def weight(self) -> int:
        return self.obj.spec.weight

    def is_open(self) -> bool:
        """Return whether the queue admits jobs. One without `status.state` does, but none with an unreadable limit."""
        return self._state in (OPEN, "") and not self.unreadable

    def is_reclaimable_by(self, other: Queue | None) -> bool:
        """Return whether `reclaimable` of this queue and of its ancestors lets another queue reclaim from it."""
        return other is not None and other is not self and self.is_reclaimable_within(other.protectors)

    def is_reclaimable_within(self, protectors: tuple[Queue, ...]) -> bool:
        """Return whether other queues that have these `protectors` may reclaim from this queue."""
        return self.reclaimable and (self.protected_by is None or self.protected_by in protectors)

    @override
    def __repr__(self) -> str:
        return f"Queue({self.name})"


def lineage(queue: Queue | None, queues: Mapping[str, Queue], default_parent: str = ROOT) -> list[Queue]:
    """Return a queue and its ancestors, nearest first.

    The list ends at the root, at a missing parent, or where the parents form a cycle. A queue without `spec.parent`
    counts as a child of `default_parent`.
    """
    found: dict[Queue, None] = {}
    while queue is not None and queue not in found:
        found[queue] = None
        queue = None if queue.name == ROOT else queues.get(queue.obj.spec.parent or default_parent)
    return list(found)


def with_named_parents(queue: Queue | None, queues: Mapping[str, Queue]) -> list[Queue]:
    """Return a queue and the ancestors from which it inherits annotations, nearest first.

    Unlike `lineage`, this function does not treat a queue without `spec.parent` as a child of the root. So the root is
    included only if a `spec.parent` names it.
    """
    return lineage(queue, queues, "")


def find_protectors(queues: Mapping[str, Queue]) -> None:
    """Set `protected_by` and `protectors` of each queue. `spec.parent` counts with or without a hierarchy."""
    parents = {queue.obj.spec.parent for queue in queues.values()} - {ROOT}
    closed = {queue for queue in queues.values() if not queue.reclaimable and queue.name in parents}
    for queue in queues.values():
        line = lineage(queue, queues) if closed else []
        queue.protectors = tuple([each for each in line if each in closed])
        queue.protected_by = next((each for each in queue.protectors if each is not queue), None)


class Queues:
    """The union of several collections of queues, without copying them. `rows` has a bit for the row of each queue.

    The bit set makes it cheap to intersect the union with another set of queues. That matters when hundreds of queues
    have waiting jobs, but a session tries only a few of them.
    """

    __slots__ = ("_parts", "rows")

    def __init__(self, parts: list[Collection[Queue]], rows: int) -> None:
        self._parts = parts
        self.rows = rows

    def __len__(self) -> int:
        return self.rows.bit_count()

    def __bool__(self) -> bool:
        return len(self) > 0

    def __iter__(self) -> Iterator[Queue]:
        return iter(dict.fromkeys(chain(*self._parts)))

    def __contains__(self, queue: object) -> bool:
        return any(queue in part for part in self._parts)


def rows_of(queues: Iterable[Queue]) -> int:
    """Return a bit set of the rows of these queues."""
    if isinstance(queues, Queues):
        return queues.rows
    rows = 0
    for queue in queues:
        rows |= 1 << queue.row
    return rows
