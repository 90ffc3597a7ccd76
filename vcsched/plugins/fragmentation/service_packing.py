"""Packs the device pods that never end, such as model servers, onto few nodes.

A node that runs one such pod is never again free for a job that needs a whole node. So these pods are placed together,
on the oldest such node that has free resources.

A ReplicaSet undoes the packing when it scales down, because it first deletes replicas that share a node. A deletion
cost annotation makes it empty the newest node instead.
"""

from itertools import accumulate
from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import DELETION_COST
from vcsched.model.lengths import never_ends

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.session import Session
    from vcsched.model.form import Form
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.plugins.fragmentation.devices import Devices

_COST_EPOCH = 1_600_000_000  # a deletion cost has 32 bits


class ServicePacking:
    """A score that packs the pods that use devices and never end, such as the pods of a Deployment.

    For such a pod, a node scores `points` if the node already runs a pod of this kind. The oldest of these nodes scores
    twice as much.

    The order of the nodes by age is cached until a node is added or removed. Whether a node runs such a pod is cached
    until the node's pods change.
    """

    def __init__(self, devices: Devices, ssn: Session, points: float) -> None:
        self._devices, self._cluster, self._nodes, self._points = devices, ssn.cluster, ssn.nodes, points
        self._ranks: dict[Node, int] = {}  # 1 for the newest node
        self._costs: dict[Node, int] = {}
        self._ranked_at = (-1, -1)
        self._by_row: FloatArray = np.zeros(0)
        self._rows_basis, self._position = (-1, -1), -1

    def applies(self, ask: Ask) -> bool:
        return ask.shape.never_ends and self._is_packed(ask.form)

    def score(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """Give `points` to each node that runs a never-ending device pod, and twice that to the oldest such node."""
        ranks = self._ranks_by_row()[nodes.rows]
        scores: FloatArray = (ranks > 0) * (1.0 + (ranks == ranks.max(initial=0.0))) * self._points
        return scores

    def deletion_cost(self, task: Task) -> dict[str, str] | None:
        """Return the deletion cost annotation to add when a ReplicaSet's pod is bound, or None.

        A pod gets none if it has one already, or states its own placement preferences.
        """
        meta = task.pod.metadata
        is_replica = any(owner.kind == "ReplicaSet" for owner in meta.owner_references)
        is_packed = self._is_packed(task.form) and not task.form.spec.topology_spread_constraints
        if not (is_replica and is_packed) or task.node is None or DELETION_COST in meta.annotations:
            return None
        self._rank_nodes()
        self._costs = self._costs or _costs(list(reversed(self._ranks)))
        return {DELETION_COST: str(self._costs[task.node])}

    def _rank_nodes(self) -> None:
        """Sort the nodes by age again if one was added or removed, and drop the values derived from that order."""
        if self._ranked_at != (now := (self._cluster.epoch, self._cluster.node_log.position)):
            self._ranked_at = now
            if self._ranks.keys() != set(self._nodes.values()):
                ordered = sorted(self._nodes.values(), key=_age, reverse=True)
                self._ranks = {node: at + 1 for at, node in enumerate(ordered)}
                self._costs, self._rows_basis = {}, (-1, -1)

    def _ranks_by_row(self) -> FloatArray:
        """Return each node's position in the order of age, by row. The newest node has 1.

        A node that runs no never-ending device pod has 0.
        """
        self._rank_nodes()
        cluster = self._cluster
        n, log = cluster.nodes.n, cluster.room_log
        rows = log.since(self._position, n) if self._rows_basis == (cluster.epoch, n) else None
        if rows is None:
            self._by_row, rows = np.zeros(n), list(range(n))
        self._rows_basis, self._position = (cluster.epoch, n), log.position
        for row in rows:
            node = cluster.node_at[row]
            self._by_row[row] = self._ranks[node] if node is not None and self._has_one(node) else 0
        return self._by_row

    def _has_one(self, node: Node) -> bool:
        return any(never_ends(task) and self._devices.requested(task.form) > 0 for task in node.tasks.values())

    def _is_packed(self, form: Form) -> bool:
        return self._devices.requested(form) > 0 and not _asks_to_spread(form) and not _has_preference(form)


def is_scored(ask: Ask) -> bool:
    """Return whether the plugin scores nodes for a pod.

    The answer is False for a pod that never ends and prefers to be spread, because the scores would outweigh that
    preference.
    """
    return not (ask.shape.never_ends and _asks_to_spread(ask.form))


def _asks_to_spread(form: Form) -> bool:
    """Return whether a pod has a soft spread constraint or preferred anti-affinity.

    Hard constraints need no check here, because they are filters and this plugin's scores cannot override them.
    """
    apart = None if form.spec.affinity is None else form.spec.affinity.pod_anti_affinity
    is_soft = any(each.when_unsatisfiable == "ScheduleAnyway" for each in form.spec.topology_spread_constraints)
    return is_soft or (apart is not None and bool(apart.preferred))


def _has_preference(form: Form) -> bool:
    """Return whether a pod says which nodes or neighbours it prefers."""
    affinity = form.spec.affinity
    affinities = () if affinity is None else (affinity.node_affinity, affinity.pod_affinity)
    return any(each is not None and each.preferred for each in affinities)


def _costs(oldest_first: list[Node]) -> dict[Node, int]:
    """Return a deletion cost for each node that is lower the newer the node is.

    The cost is based on creation time, so it stays the same as other nodes come and go. Nodes created in the same
    second count as a second apart.
    """
    seconds = accumulate([int(_age(node)[0]) for node in oldest_first], lambda last, own: max(last + 1, own))
    return {node: _COST_EPOCH - each for node, each in zip(oldest_first, seconds, strict=True)}


def _age(node: Node) -> tuple[float, str]:
    created = node.obj.metadata.creation_timestamp
    return 0.0 if created is None else created.timestamp(), node.name
