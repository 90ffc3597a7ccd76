"""Whether a node is out of service."""

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import POD_READY, TAINT_NOT_READY, TAINT_UNREACHABLE, TAINTS_OF_DOWN_NODES
from vcsched.kube.objects import Taint
from vcsched.model.health import IN_MAINTENANCE, SET_ASIDE
from vcsched.model.rules.taints import NO_EXECUTE, tolerated_s

if TYPE_CHECKING:
    from vcsched.kube.objects import Node as NodeObject
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.node import NodeCondition
    from vcsched.model.node import Node

NOT_READY: Final = "not ready"
CORDONED: Final = "cordoned"


def unready_condition(obj: NodeObject) -> NodeCondition | None:
    """Return a node's condition Ready if it is not True, otherwise None."""
    return next((each for each in obj.status.conditions if each.type == POD_READY and each.status != "True"), None)


def tolerated_outage_s(pod: Pod, *, is_unreachable: bool) -> float:
    """Return for how many seconds a pod tolerates an outage of its node; 0 for a terminating pod.

    `is_unreachable` selects the taint for an unreachable node. Otherwise the taint for a node that is not ready
    applies.
    """
    taint = Taint(key=TAINT_UNREACHABLE if is_unreachable else TAINT_NOT_READY, effect=NO_EXECUTE)
    return 0.0 if pod.metadata.deletion_timestamp is not None else tolerated_s(taint, pod.spec.tolerations)


def outage_of(node: Node) -> str:
    """Return `NOT_READY` or `CORDONED` for a node that is out of service, otherwise ""."""
    is_down = unready_condition(node.obj) is not None
    if is_down or any(taint.key in TAINTS_OF_DOWN_NODES for taint in node.obj.spec.taints):
        return NOT_READY
    return CORDONED if node.obj.spec.unschedulable else ""


def closure_of(node: Node) -> str:
    """Return why a node takes no pods: it is not ready, cordoned, in maintenance or set aside. Return "" if it takes
    pods.
    """
    health = node.health
    return outage_of(node) or (IN_MAINTENANCE if health.is_in_maintenance else SET_ASIDE if health.is_set_aside else "")
