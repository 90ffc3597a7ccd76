"""Which nodes a pod could ever run on, going only by taints, node affinity, node groups, health and size.

The answers are upper bounds: other filters may still refuse a node. They do not depend on which pods run, so they
hold until a node changes.
"""

from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakKeyDictionary

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import BoolArray, FloatArray, IntArray
from vcsched.kube.keys import NODE_GROUP, TAINT_CONTROL_PLANE, TAINTS_OF_DOWN_NODES, TAINTS_OF_NODE_STATE
from vcsched.kube.objects import Taint, Toleration
from vcsched.model.rules.node_affinity import NodeRule, evaluate, readers, rule_of
from vcsched.model.rules.taints import NO_EXECUTE, NO_SCHEDULE, UNSCHEDULABLE, untolerated
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.conf.configuration import Configuration
    from vcsched.model.form import Form
    from vcsched.model.node import Node
    from vcsched.shares.node_groups import Groups

_CACHED: Final = 10_000  # node masks; all are dropped when there are more
_MANY: Final = 1e9  # pods on one node, for a pod that requests nothing


class Filters(NamedTuple):
    """Which of the node filters the configuration has enabled."""

    cordons: bool
    taints: bool
    affinity: bool


def filters_of(configuration: Configuration) -> Filters:
    """Return the node filters that the `predicates` plugin applies under a configuration."""
    for entry in configuration.entries():
        if entry.name == "predicates" and entry.is_enabled("enablePredicate"):
            taints = entry.arguments.bool("predicate.TaintTolerationEnable", True)
            return Filters(True, taints, entry.arguments.bool("predicate.NodeAffinityEnable", True))
    return Filters(False, False, False)


class Pool(NamedTuple):
    """The taints and health of a node. `NodePools` puts nodes with equal values into one pool.

    - `closes`: the unix time at which a maintenance starts. The node takes only pods that end before then. It is -inf
      for a node that is set aside.
    - `is_closed`: whether the node is set aside or in maintenance now.
    """

    taints: tuple[Taint, ...] = ()
    closes: float = inf
    is_closed: bool = False


class ClosedNodes(NamedTuple):
    """The nodes that pods of one form may not use because of the nodes' health.

    - `set_aside`: the rows of the nodes that are set aside.
    - `due`: the rows of the nodes that are due for maintenance.
    - `slots`: how many such pods all these nodes would fit if they were open.
    """

    set_aside: IntArray
    due: IntArray
    slots: int


class FormReach(NamedTuple):
    """The nodes on which pods of one form could run.

    - `slots`: how many such pods would fit the `allowed` nodes if these nodes were empty.
    - `pools`: the indexes of the pools of tainted nodes that could take such a pod, if no maintenance were announced.
      They count for the queues' shares, which must not shrink before a maintenance begins.
    - `is_confined`: whether affinity or node groups exclude some untainted node.
    - `allowed`: a mask of the nodes that taints, affinity, node groups and health allow.
    - `closed`: the nodes that are excluded only because of their health, if there are any.
    """

    slots: int
    pools: tuple[int, ...]
    is_confined: bool
    allowed: BoolArray
    closed: ClosedNodes | None = None


class NodePools:
    """A snapshot of the nodes, grouped into pools of nodes that have the same taints.

    A node also counts as tainted if it is cordoned, due for maintenance, or set aside.

    - `tainted`: the rows of the tainted nodes.
    - `pool_of`: the pool of each tainted node.
    - `out_of_service[pool]`: whether the pool's nodes are cordoned, unhealthy or part of the control plane. It is False
      for nodes that are only dedicated to some workload.
    - `in_service`: a mask of the rows that are not out of service.

    In the methods, `runs_into` is the start of the latest maintenance that would interrupt the pod (see `Exposure`).
    """

    def __init__(self, cluster_state: ClusterState, filters: Filters) -> None:
        self._cluster_state = cluster_state
        self._filters = filters
        n = self._n = cluster_state.nodes.n
        self._alive: BoolArray = cluster_state.nodes.alive[:n].copy()
        column = cluster_state.attribute(_pool if filters.taints else _pool_without_taints)
        pools: list[Pool] = [each or Pool() for each in column.values]
        self._taints: list[tuple[Taint, ...]] = [each.taints if filters.cordons else () for each in pools]
        self._ids = column.ids[:n].copy()
        self._closes: FloatArray = np.array([each.closes for each in pools])[self._ids]
        self._first_close = float(self._closes.min(initial=inf, where=self._alive))
        is_tainted = np.array([bool(taints) for taints in self._taints])[self._ids] | (self._closes < inf)
        self._untainted: BoolArray = self._alive & ~is_tainted
        self.tainted: IntArray = np.flatnonzero(self._alive & is_tainted)
        self.pool_of: IntArray = self._ids[self.tainted].astype(np.int64)
        self.out_of_service: BoolArray = np.array([_is_out_of_service(taints) for taints in self._taints])
        self._is_closed: BoolArray = np.array([each.is_closed for each in pools])
        self.out_of_service |= self._is_closed
        self.in_service: BoolArray = self._alive & ~self.out_of_service[self._ids]
        self._allowed: dict[tuple[tuple[Toleration, ...], NodeRule, Groups | None], BoolArray] = {}
        self._open: dict[tuple[int, float], BoolArray] = {}  # by the id of a mask in `_allowed`, and `runs_into`
        # An entry goes with the last pod of its form.
        self._reach: WeakKeyDictionary[Form, dict[tuple[Groups | None, float], FormReach]] = WeakKeyDictionary()

    def reach(self, form: Form, groups: Groups | None, runs_into: float = -inf) -> FormReach:
        """Return where pods of a form could run within the node groups `groups`; None means the whole cluster."""
        by_groups = self._reach.get(form)
        if by_groups is None:
            by_groups = self._reach[form] = {}
        found = by_groups.get((groups, runs_into))
        if found is None:
            if len(self._allowed) > _CACHED:
                self._allowed.clear()
                self._open.clear()
            slots = self.slots(form, groups, self._cluster_state.nodes.alloc[:, : self._n], runs_into)
            pools = self._pools_for(form, groups) if len(self.tainted) else []
            allowed, closed = self._open_to(form, groups, runs_into), self._closed_to(form, groups, runs_into)
            is_confined = bool((self._untainted & ~allowed).any())
            found = by_groups[groups, runs_into] = FormReach(
                int(slots.sum()), tuple(pools), is_confined, allowed, closed
            )
        return found

    def _pools_for(self, form: Form, groups: Groups | None) -> list[int]:
        slots = self.slots(form, groups, self._cluster_state.nodes.alloc[:, : self._n])
        found: list[int] = np.unique(self.pool_of[(slots[self.tainted] > 0) & ~self._is_closed[self.pool_of]]).tolist()
        return found

    def slots(self, form: Form, groups: Groups | None, capacity: FloatArray, runs_into: float = -inf) -> FloatArray:
        """Return how many pods of a form each node could take if it had `capacity` free (by resource and node row)."""
        slots = slots_in(capacity, [item for item in form.request.items if item[0] != PODS])
        return np.where(self._open_to(form, groups, runs_into), np.minimum(slots, _MANY), 0.0)

    def selected(self, form: Form, groups: Groups | None) -> BoolArray:
        """Return the mask of the nodes that match a form's node affinity and are in `groups`. Taints are ignored."""
        rule, selected = rule_of(form), self._alive.copy()
        if groups is not None:
            selected &= self._cluster_state.label(NODE_GROUP).select(slice(self._n)).where(groups.__contains__)
        if self._filters.affinity and rule.restricts:
            selected = evaluate(rule, selected, *readers(self._cluster_state, slice(self._n)))
        return selected

    def main_taint(self, form: Form, groups: Groups | None) -> Taint | None:
        """Return the untolerated taint that keeps the most pods of a form from running, or None if there is none.

        Taints are compared by how many such pods their nodes could hold. The control-plane taint is returned only if no
        other taint qualifies.
        """
        rows = np.flatnonzero(self.selected(form, groups) & ~self._allowed_for(form, groups))
        slots = np.minimum(slots_in(self._cluster_state.nodes.alloc[:, rows], form.request.items), _MANY)
        lost: dict[Taint, float] = {}
        for pool, count in enumerate(np.bincount(self._ids[rows], weights=slots).tolist()):
            if count and (taint := untolerated(self._taints[pool], form.spec.tolerations)) is not None:
                lost[taint] = lost.get(taint, 0.0) + count
        return max(lost, key=lambda taint: (taint.key != TAINT_CONTROL_PLANE, lost[taint])) if lost else None

    def down(self, form: Form | None, groups: Groups | None) -> IntArray:
        """Return the rows of the nodes that pods of `form` could use if the nodes were not cordoned or unready.

        If `form` is None, answer for a pod without tolerations or node affinity.
        """
        tolerations = () if form is None else form.spec.tolerations
        is_down = np.array([_only_outage_excludes(taints, tolerations) for taints in self._taints])
        rows: IntArray = self.tainted[is_down[self.pool_of]]
        return rows if form is None or not len(rows) else rows[self.selected(form, groups)[rows]]

    def _open_to(self, form: Form, groups: Groups | None, runs_into: float) -> BoolArray:
        allowed = self._allowed_for(form, groups)
        if runs_into < self._first_close:
            return allowed
        if (id(allowed), runs_into) not in self._open:
            self._open[id(allowed), runs_into] = allowed & (self._closes > runs_into)
        return self._open[id(allowed), runs_into]

    def _closed_to(self, form: Form, groups: Groups | None, runs_into: float) -> ClosedNodes | None:
        if runs_into < self._first_close:
            return None
        rows = np.flatnonzero(self._allowed_for(form, groups) & (self._closes <= runs_into))
        slots = np.minimum(slots_in(self._cluster_state.nodes.alloc[:, rows], form.request.items), _MANY)
        rows = rows[slots > 0]
        is_due = self._closes[rows] > -inf
        return ClosedNodes(rows[~is_due], rows[is_due], int(slots.sum())) if len(rows) else None

    def _allowed_for(self, form: Form, groups: Groups | None) -> BoolArray:
        tolerations, rule = form.spec.tolerations, rule_of(form)
        allowed = self._allowed.get((tolerations, rule, groups))
        if allowed is None:
            tolerated = np.array([untolerated(taints, tolerations) is None for taints in self._taints])
            allowed = self._allowed[tolerations, rule, groups] = self.selected(form, groups) & tolerated[self._ids]
        return allowed


def _is_out_of_service(taints: tuple[Taint, ...]) -> bool:
    return any(taint.key == TAINT_CONTROL_PLANE or taint.key.startswith(TAINTS_OF_NODE_STATE) for taint in taints)


def is_of_outage(taint: Taint) -> bool:
    """Return whether a taint says that its node is cordoned or not ready."""
    return taint.key == UNSCHEDULABLE.key or taint.key in TAINTS_OF_DOWN_NODES


def _only_outage_excludes(taints: tuple[Taint, ...], tolerations: tuple[Toleration, ...]) -> bool:
    lasting = tuple([taint for taint in taints if not is_of_outage(taint)])
    return untolerated(taints, tolerations) is not None and untolerated(lasting, tolerations) is None


def _pool_without_taints(node: Node) -> Pool:
    health, cordon = node.health, (UNSCHEDULABLE,) if node.obj.spec.unschedulable else ()
    closes = -inf if health.is_set_aside else inf if health.maintenance is None else health.maintenance.start
    return Pool(cordon, closes, health.is_set_aside or health.is_in_maintenance)


def _pool(node: Node) -> Pool:
    pool = _pool_without_taints(node)
    taints = [taint for taint in node.obj.spec.taints if taint.effect in (NO_SCHEDULE, NO_EXECUTE)]
    return Pool((*pool.taints, *taints), pool.closes, pool.is_closed) if taints else pool
