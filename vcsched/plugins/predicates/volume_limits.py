"""Volume limits: a node takes no more volumes of a driver than its CSINode says.

A volume that a pod on the node has already does not count again. Spec 06 §2.13.
"""

from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import Ask, Nodes, OneNode, Plugin
from vcsched.model.status import RELEASING, UNRESOLVABLE, UNSCHEDULABLE
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node

REASON = "node(s) exceed max volume count"


class VolumeLimitsFilter:
    """The filters for a node's limit of attached volumes, and for missing CSI drivers.

    The plugin reuses one instance in all sessions, because a new instance would lose the cached filter results.
    """

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._attachments = ssn.part(Storage).attachments
        ssn.predicate.add(plugin, vector=self.refuse, reads="room", applies=self.applies)
        ssn.predicate.add(plugin, vector=self.refuse_shared, reads="room", applies=self.has_shared)
        self._topologies = ssn.part(Storage).topologies
        self._only_required = ssn.compat.ignores_missing_drivers
        if self._topologies.required if self._only_required else self._topologies.partial:
            ssn.predicate.add(plugin, vector=self.refuse_without_driver, reads="room", applies=self.has_drivers)

    def has_drivers(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and bool(need.drivers)

    def refuse_without_driver(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Refuse the nodes on which the driver of a volume is not installed."""
        need = ask.shape.need
        assert need is not None
        for driver in need.drivers:
            if self._only_required and driver not in self._topologies.required:
                continue
            lacks = [node is not None and self._topologies.lacks(node.name, driver) for node in nodes.objects()]
            mask = lacks[0] if isinstance(nodes, OneNode) else np.array(lacks, dtype=np.bool_)
            verdict.fail(mask, f"node(s) without the CSI driver {driver}", UNRESOLVABLE)

    def applies(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and bool(need.volumes) and not need.shared

    def has_shared(self, ask: Ask) -> bool:
        need = ask.shape.need
        return need is not None and bool(need.shared)

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes whose attachment limit a pod would exceed, for a pod that shares no volume."""
        need = ask.shape.need
        assert need is not None
        for resource, count in need.volumes:
            # The node table stores each limit plus one, so that 0 can mean no limit.
            limit = nodes.view_alloc[resource]
            is_full = nodes.view_used[resource] + count >= limit
            verdict.fail(nodes.maths.both(limit > 0, is_full), REASON, UNSCHEDULABLE)

    def refuse_shared(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes whose attachment limit a pod would exceed, for a pod that shares volumes with others.

        A shared volume may be attached already, so each node's attachments are read.
        """
        full = [node is not None and self._is_full(ask, node) for node in nodes.objects()]
        verdict.fail(full[0] if isinstance(nodes, OneNode) else np.array(full, dtype=np.bool_), REASON, UNSCHEDULABLE)

    def _is_full(self, ask: Ask, node: Node) -> bool:
        need = ask.shape.need
        assert need is not None
        more = dict(need.volumes)
        for handle in need.shared:
            if not self._attachments.is_used(node, handle):
                more[handle[0]] = more.get(handle[0], 0) + 1
            elif _is_leaving(node, handle):  # a preemptor may wait for its slot, and then counts already
                more.setdefault(handle[0], 0)
        return any(self._attachments.is_beyond(node, resource, count) for resource, count in more.items())


def _is_leaving(node: Node, handle: tuple[str, str]) -> bool:
    """Return whether all pods of a node that use a volume are terminating."""
    staying = [task for task in node.tasks.values() if task.status != RELEASING]
    return not any(handle in task.disks or handle in [claim.handle for claim in task.volume_claims] for task in staying)
