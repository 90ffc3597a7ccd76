"""Keeps pods off the resources that another scheduler has freed for its nominated pod.

kube-scheduler evicts pods, nominates its own pod to the node, and binds that pod when the victims are gone. If vcsched
refilled the node in the meantime, kube-scheduler would evict the new pods too, for ever. Only a pod with a higher
priority than the nominated pod may take these resources.
"""

from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import UNSCHEDULABLE, Ask, Nodes, Plugin
from vcsched.model.waiting.hold import Hold
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session

REASON = "node(s) kept for a pod that another scheduler has nominated"
_PURPOSE = "which another scheduler has nominated"

HELD_S = 600.0
"""How long a nomination is honoured. Its scheduler may have stopped."""


class NominatedFilter:
    """The filter that reserves resources for the pods that other schedulers have nominated to a node.

    It is registered only in sessions in which there is such a pod.
    """

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._cluster = ssn.cluster
        self._held: dict[int, list[tuple[int, dict[int, float]]]] = {}  # by row: priority and request
        holds: list[Hold] = []
        for nomination in ssn.cluster.foreign_nominations.values():
            node, left_s = ssn.nodes.get(nomination.node_name), nomination.since + HELD_S - ssn.steady
            if node is not None and left_s > 0:
                self._held.setdefault(node.row, []).append((nomination.priority, dict(nomination.request.items)))
                ssn.wake_in(left_s)
                amounts = np.array([[nomination.request.get(name) for name in ssn.space.names]])
                holds.append(Hold(None, _PURPOSE, ssn.now + left_s, (node.row,), amounts, float(nomination.priority)))
        if self._held:
            ssn.report_holds(holds.copy)
            ssn.predicate.add(plugin, vector=self.refuse, reads="job", version=self.version)

    def version(self, ask: Ask) -> Hashable:
        return ask.task.pod.spec.priority, self._cluster.changes, self._cluster.room_log.position

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes that the pod would not fit once the pods that other schedulers nominated there run."""
        table, priority = self._cluster.nodes, ask.task.pod.spec.priority or 0
        refused = np.zeros(table.n, dtype=np.bool_)
        for row, nominated in self._held.items():
            for column, amount in ask.request.items:
                held = sum([request.get(column, 0.0) for theirs, request in nominated if theirs >= priority])
                if amount > 0 and held > 0 and table.cells.future[column][row] - held <= amount - EPSILON:
                    refused[row] = True
        verdict.fail(refused[nodes.rows], REASON, UNSCHEDULABLE)
