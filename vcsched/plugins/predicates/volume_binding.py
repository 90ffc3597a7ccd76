"""Volume binding: a pod runs only where each of its PersistentVolumeClaims can have a volume (spec 06 §2.15).

The volume of a bound claim must be reachable from the node. An unbound claim needs a free volume, or a new one that can
be provisioned for the node. `VolumeLedger` chooses that volume when the pod is placed, and releases it if the placement
is undone.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import EVICT, Ask, Ledger, Nodes, Op, Plugin, Verdict
from vcsched.model.rules.volumes.needs import Need
from vcsched.model.status import UNRESOLVABLE
from vcsched.plugins.predicates.node_affinity import matching
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.framework.session import Session
    from vcsched.model.rules.volumes.requirements import Places, VolumeRequirement

AFFINITY = "node(s) didn't match PersistentVolume's node affinity"
UNMATCHED = "node(s) didn't find available persistent volumes to bind"
STORAGE = "node(s) did not have enough free storage"


class VolumeBindingFilter:
    """The filters that check whether a pod's volumes can be reached, matched or provisioned on a node.

    The plugin reuses one instance in all sessions, because a new instance would lose the cached filter results.
    """

    def __init__(self, patience_s: float) -> None:
        self._patience_s = patience_s

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._nodes = ssn.nodes
        self._storage = ssn.part(Storage)
        self._topology = ssn.cluster.counters.topology
        add = ssn.predicate.add
        add(plugin, vector=self.refuse_far, reads="node", applies=self.has_place)
        add(plugin, vector=self.refuse_making, reads="node", applies=self.has_made, version=self.offered)
        add(plugin, vector=self.refuse_unmatched, reads="storage", applies=self.may_match, version=self.changed)
        self._storage.wait_at_most(self._patience_s)
        if self._storage.has_open_claims:
            ssn.ledgers.add(plugin, VolumeLedger(ssn))

    def has_place(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and bool(need.nodes or any(reach.rule is not None for reach in need.reaches))

    def has_made(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and bool(need.made if need.may_match else need.requirements)

    def may_match(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and need.may_match

    def offered(self, ask: Ask) -> int:
        return _need(ask).offered

    def changed(self, ask: Ask) -> tuple[int, int]:
        return _need(ask).changed, self._topology.changed

    def refuse_far(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes that cannot reach a volume of the pod that exists already or is being provisioned."""
        need = _need(ask)
        for reach in need.reaches:
            if reach.rule is not None:
                verdict.fail(~matching(reach.rule, nodes), AFFINITY, UNRESOLVABLE)
        for name in need.nodes:
            node = self._nodes.get(name)
            rows = np.arange(nodes.table.n)[nodes.rows]
            verdict.fail(rows != (node.row if node is not None else -1), UNMATCHED, UNRESOLVABLE)

    def refuse_making(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes for which no volume can be provisioned, for the claims that must get a new volume."""
        need = _need(ask)
        for requirement in (
            need.requirements[len(need.requirements) - need.made :] if need.may_match else need.requirements
        ):
            _refuse_making(requirement, nodes, verdict)

    def refuse_unmatched(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes on which a claim matches no free volume, and no new one can be provisioned either."""
        need = _need(ask)
        requirements = need.requirements[: len(need.requirements) - need.made]
        for requirement, matched in zip(requirements, self._storage.matches(requirements), strict=True):
            made = Verdict(nodes.k, verdict.texts)
            _refuse_making(requirement, nodes, made)
            fails = (made.codes != 0) & ~matched[nodes.rows] & (verdict.codes == 0)
            verdict.codes[fails], verdict.reasons[fails] = made.codes[fails], made.reasons[fails]


class VolumeLedger(Ledger):
    """Chooses volumes for a pod's unbound claims when the pod is placed, and releases them if that is undone.

    A pod that is bound keeps its volumes.
    """

    lasting = True

    def __init__(self, ssn: Session) -> None:
        self._choices = ssn.part(Storage).choices

    @override
    def apply(self, op: Op, again: Any = None) -> bool:
        task = op.task
        return bool(task.volume_claims) and op.kind != EVICT and self._choices.choose(task, op.node)

    @override
    def undo(self, op: Op, token: bool) -> None:
        if token:
            self._choices.release(op.task)


def _need(ask: Ask) -> Need:
    need = ask.shape.need
    assert need is not None
    return need


def _refuse_making(requirement: VolumeRequirement, nodes: Nodes, verdict: Verdict) -> None:
    """Filter out the nodes for which no new volume can be provisioned that meets a claim's requirement."""
    offer = requirement.offer
    if not offer.is_made:
        verdict.fail(np.ones(nodes.k, dtype=np.bool_), UNMATCHED, UNRESOLVABLE)
        return
    if offer.topology is not None:
        verdict.fail(~matching(offer.topology, nodes), UNMATCHED, UNRESOLVABLE)
    if offer.places is not None:
        verdict.fail(~_has_storage(offer.places, nodes), STORAGE, UNRESOLVABLE)


def _has_storage(places: Places, nodes: Nodes) -> BoolArray:
    some: BoolArray = np.zeros(nodes.k, dtype=np.bool_)
    for key, values in places.values:
        some |= nodes.label(key).where(values.__contains__)
    for rule in places.rules:
        every: BoolArray = np.ones(nodes.k, dtype=np.bool_)
        for part in rule.requirements or ():
            every &= nodes.label(part.key).where(part.accepts)
        some |= every
    return some
