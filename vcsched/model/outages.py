"""Whether a node is out of service."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import POD_READY, TAINTS_OF_DOWN_NODES
from vcsched.model.health import IN_MAINTENANCE, SET_ASIDE

if TYPE_CHECKING:
    from vcsched.model.node import Node

NOT_READY: Final = "not ready"
CORDONED: Final = "cordoned"


def outage_of(node: Node) -> str:
    """Return `NOT_READY` or `CORDONED` for a node that is out of service, otherwise ""."""
    is_down = any(each.type == POD_READY and each.status != "True" for each in node.obj.status.conditions)
    if is_down or any(taint.key in TAINTS_OF_DOWN_NODES for taint in node.obj.spec.taints):
        return NOT_READY
    return CORDONED if node.obj.spec.unschedulable else ""


def closure_of(node: Node) -> str:
    """Return why a node takes no pods: its outage, or that the scheduler passes it over. It is "" for other nodes."""
    health = node.health
    return outage_of(node) or (IN_MAINTENANCE if health.is_in_maintenance else SET_ASIDE if health.is_set_aside else "")
