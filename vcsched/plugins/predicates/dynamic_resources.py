"""Dynamic resources: a pod runs only where its ResourceClaims can be allocated (spec 06 §2.17).

If a claim is allocated already, the node must have access to the claim's devices. Nodes are scored by the
`firstAvailable` alternatives that they can serve. `DeviceLedger` chooses the devices when a pod is placed, and frees
them if the placement is undone.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import ALLOCATE, EVICT, Ask, Ledger, Nodes, OneNode, Op, Plugin, Verdict
from vcsched.model.rules.devices.claims import DeviceNeed
from vcsched.model.rules.devices.effort import EFFORT
from vcsched.model.status import UNRESOLVABLE
from vcsched.plugins.predicates.node_affinity import matching
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task

UNAVAILABLE = "resourceclaim not available on the node"


class DynamicResources:
    """The filters and the score for DRA ResourceClaims.

    The plugin reuses one instance in all sessions, because a new instance would lose the cached filter results.
    """

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._devices = ssn.part(Devices)
        if not self._devices.is_in_use:
            return
        add = ssn.predicate.add
        add(plugin, vector=self.refuse_far, reads="node", applies=self.has_devices)
        add(plugin, vector=self.refuse, reads="room", applies=self.needs_own_devices)
        add(plugin, vector=self.refuse, reads="storage", applies=self.needs_wide_devices, version=self.version)
        ssn.batch_node_order.add(plugin, vector=self.score, applies=self.has_alternatives, normalise=self.normalise)
        ssn.ledgers.add(plugin, DeviceLedger(ssn))

    def explain(self, task: Task) -> str:
        """Return a sentence that says how many devices match each request of a pod, and how many of them are free."""
        return self._devices.availability(task)

    def has_devices(self, ask: Ask) -> bool:
        need = ask.shape.devices
        return need is not None and bool(need.reaches)

    def needs_own_devices(self, ask: Ask) -> bool:
        need = ask.shape.devices
        return need is not None and bool(need.specs or need.backed) and not need.is_wide

    def needs_wide_devices(self, ask: Ask) -> bool:
        need = ask.shape.devices
        return need is not None and need.is_wide

    def has_alternatives(self, ask: Ask) -> bool:
        need = ask.shape.devices
        return need is not None and need.has_alternatives

    def version(self, ask: Ask) -> int:
        return self._devices.inventory.any_version

    def refuse_far(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes that have no access to the devices of the pod's claims that are allocated already."""
        for rule in _need(ask).reaches:
            verdict.fail(~matching(rule, nodes), UNAVAILABLE, UNRESOLVABLE)

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes on which the allocator finds no devices for the pod's unallocated claims."""
        need = _need(ask)
        fits = self._devices.fits(need)
        if isinstance(nodes, OneNode):
            node = nodes.objects()[0]
            if node is not None:
                code, reason = fits.at(need, node)
                verdict.fail(code, reason, code)
            return
        rows = _rows(nodes)
        before = EFFORT.units
        fits.refresh(need, rows)
        self._devices.turns.spend(ask.task.namespace, EFFORT.units - before)
        outcomes = fits.outcomes[rows]
        for number, (code, reason) in enumerate(fits.refusals):
            if code:
                verdict.fail(outcomes == number, reason, code)

    def score(self, ask: Ask, nodes: Nodes) -> FloatArray:
        need, rows = _need(ask), _rows(nodes)
        fits = self._devices.fits(need)
        fits.refresh(need, rows)
        return fits.scores[rows]

    def normalise(self, ask: Ask, raw: FloatArray) -> FloatArray:
        most = float(raw.max(initial=0.0))
        return 100.0 * raw // most if most else raw


class DeviceLedger(Ledger):
    """Chooses the DRA devices of a pod when the pod is placed, and frees them if the placement is undone.

    Once the placement is committed, the devices stay reserved for the pod until it is bound.
    """

    lasting = True

    def __init__(self, ssn: Session) -> None:
        self._allocations = ssn.part(Devices).allocations

    @override
    def apply(self, op: Op, again: Any = None) -> bool:
        if op.task.devices is None or op.kind == EVICT:
            return False
        self._allocations.choose(op.task, op.node, to_bind=op.kind == ALLOCATE)
        return True

    @override
    def undo(self, op: Op, token: bool) -> None:
        if token:
            self._allocations.release(op.task)


def _need(ask: Ask) -> DeviceNeed:
    need = ask.shape.devices
    assert need is not None
    return need


def _rows(nodes: Nodes) -> IntArray:
    rows: IntArray = np.atleast_1d(np.arange(nodes.table.n)[nodes.rows])
    return rows
