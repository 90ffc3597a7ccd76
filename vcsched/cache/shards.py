"""NodeShards, which divide the nodes among several schedulers (spec 02 §21.2).

This module works out which nodes this scheduler may use. It publishes them in the status of the scheduler's own
NodeShard, where the other schedulers read them, and repeats a failed write. A node that leaves the shard stays in
`nodesInUse` until the binds to it have ended.
"""

from collections.abc import Callable
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any, Final

from vcsched.kube.link import SetStatus, Wrote
from vcsched.model.status import BINDING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.kube.objects import NodeShard

_RETRY_S: Final = 5.0


class Shards:
    """Tracks all NodeShards, and writes the status of the NodeShard that belongs to this scheduler.

    `usable` has the names of the nodes that are in our shard's `nodesDesired` and that no other shard uses.
    """

    def __init__(self, name: str, outbox: Outbox, cluster_state: ClusterState, clock: Callable[[], float]) -> None:
        self.name = name
        self.objects: dict[str, NodeShard] = {}
        self.usable: frozenset[str] = frozenset()
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._clock = clock
        self._is_stale = False
        self._is_due = False  # the status may differ from what it should be
        self._is_writing = False
        self._sent: tuple[NodeShard, frozenset[str]] | None = None  # the object it was sent for, and the nodes
        self._retry_at = 0.0

    def changed(self) -> None:
        """Note that a NodeShard in `objects` was added, changed or deleted."""
        self._is_stale = self._is_due = True

    def refresh(self, steady: float) -> None:
        """Update `usable`, and write our NodeShard's status if it is out of date. Called when a session begins."""
        own = self.objects.get(self.name)
        if self._is_stale:
            self._is_stale = False
            self.usable = frozenset() if own is None else self._usable(own)
        if own is not None and self._is_due and not self._is_writing and steady >= self._retry_at:
            self._publish(own, steady)

    def _usable(self, own: NodeShard) -> frozenset[str]:
        """Return the nodes that our shard wants and that no other shard uses.

        If two shards both use a node, the shard whose name sorts first keeps the node.
        """
        usable, held = set(own.spec.nodes_desired), set(own.status.nodes_in_use)
        for name, other in self.objects.items():
            if name != self.name:
                theirs = set(other.status.nodes_in_use)
                usable -= theirs - held if self.name < name else theirs
        return frozenset(usable)

    def _publish(self, own: NodeShard, steady: float) -> None:
        status, desired = own.status, frozenset(own.spec.nodes_desired)
        draining = [name for name in status.nodes_in_use if name not in self.usable and self._has_binds(name)]
        in_use = self.usable.union(draining)
        self._is_due = bool(draining)
        wanted = [sorted(names) for names in (in_use, desired - in_use, in_use - desired)]
        shown = [sorted(names) for names in (status.nodes_in_use, status.nodes_to_add, status.nodes_to_remove)]
        if wanted == shown or (self._sent is not None and self._sent[0] is own and self._sent[1] == in_use):
            return
        fields: dict[str, Any] = dict(zip(("nodesInUse", "nodesToAdd", "nodesToRemove"), wanted, strict=True))
        fields["lastUpdateTime"] = datetime.fromtimestamp(self._clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        self._is_writing, self._sent = True, (own, in_use)
        number = self._outbox.number(self._written, steady)
        self._outbox.send(SetStatus(number, "NodeShard", "", self.name, own.metadata.uid, fields))

    def _written(self, sent_at: float, wrote: Wrote) -> None:
        self._is_writing = False
        if not wrote.ok:
            self._is_due, self._sent, self._retry_at = True, None, sent_at + wrote.seconds + _RETRY_S

    def _has_binds(self, name: str) -> bool:
        node = self._cluster_state.nodes_by_name.get(name)
        return node is not None and any(task.status == BINDING for task in node.tasks.values())
