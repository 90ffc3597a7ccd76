"""Keeps a pod off the nodes on which its devices would take its queue over its limit.

A pod's device charge may depend on the node, for example if the pod asks for all devices of a node or a percentage of a
card. The usual check of a queue's limit comes before a node is chosen, so it assumes the lowest possible charge.
"""

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from vcsched.framework.plugin import UNSCHEDULABLE, OneNode
from vcsched.queues.demand import ask_with

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.plugin import Ask, Nodes, Plugin
    from vcsched.framework.session import Session
    from vcsched.model.task import Request

OVER_LIMIT: Final = "node(s) whose devices would exceed the limit of the queue"


class ChargeFilter:
    """A node filter that rejects the nodes on which a pod's devices would take its queue over its limit.

    It examines nodes only if the pod's highest possible charge would exceed the limit.
    """

    _ssn: Session

    def register(self, plugin: Plugin, ssn: Session) -> None:
        """Add the filter to a session, if the device charge of any pod has ever depended on the node."""
        self._ssn = ssn
        if ssn.cluster_state.held.varies:
            ssn.predicate.add(plugin, vector=self.refuse, reads="job", applies=self.applies, version=self.version)
            ssn.limited_by_node.add(plugin, lambda task: not self._allows(ssn.search.ask(task), task.request.most))

    def applies(self, ask: Ask) -> bool:
        return ask.request.most is not None

    def version(self, ask: Ask) -> Hashable:
        if self._allows(ask, ask.request.most):
            return ()
        return ask.queue, self._ssn.uid, self._ssn.cluster_state.room_log.position

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        if self._allows(ask, ask.request.most):
            return
        held = self._ssn.cluster_state.held
        requests = [None if node is None else held.request_of(ask.task, node) for node in nodes.objects()]
        refused = {request: not self._allows(ask, request) for request in set(requests)}
        mask = [refused[request] for request in requests]
        verdict.fail(
            mask[0] if isinstance(nodes, OneNode) else np.array(mask, dtype=np.bool_), OVER_LIMIT, UNSCHEDULABLE
        )

    def _allows(self, ask: Ask, request: Request | None) -> bool:
        task, ssn = ask.task, self._ssn
        if request is None or ask.queue is None or task.node is not None or ssn.open_dry_runs:
            return True
        return ask_with(request, ssn.queue_shares.is_within_limit, ask.queue, task)
