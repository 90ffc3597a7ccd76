"""The wording of reasons and events about pods on nodes that are down, and about the gangs that have lost them."""

from math import inf
from typing import Final

from vcsched.conf.duration import wait_text
from vcsched.kube.keys import KEEP_BROKEN_GANG, SAFE_TO_FORCE_DELETE, TAINT_OUT_OF_SERVICE
from vcsched.model.waiting import codes
from vcsched.model.waiting.notes import Message

POD_STRANDED: Final = Message(codes.INCOMPLETE, "pod {pod} is on node {node}, which is not ready; {remedy}")
IF_HARMLESS: Final = "if a second copy does no harm"
TAINT_NODE: Final = f"if the node is off, an administrator can taint it {TAINT_OUT_OF_SERVICE}:NoExecute"
ANNOTATE_POD: Final = (
    f"Kubernetes cannot end a pod there: {IF_HARMLESS}, annotate the pod {SAFE_TO_FORCE_DELETE}=true; or, {TAINT_NODE}"
)
OPTED_OUT: Final = (
    f"its job does not allow force deletion (submit --force-delete): {IF_HARMLESS}, an administrator can annotate the "
    f"pod {SAFE_TO_FORCE_DELETE}=true with --overwrite; or, {TAINT_NODE}"
)
IS_TAINTED: Final = "the node is marked out of service, so Kubernetes ends the pod"
TOLERATES_TAINT: Final = "the node is marked out of service, but the pod tolerates that taint: delete the pod"
WILL_DELETE: Final = "the scheduler force-deletes the pod if the node does not return"
DELETION_PAUSED: Final = f"no pod is force-deleted while evictions are paused; {TAINT_NODE}"
OUTAGE_TOO_LARGE: Final = f"no pod is force-deleted while so many nodes are down; {TAINT_NODE}"

RELEASED: Final[Message] = Message(
    codes.INCOMPLETE, "the gang has released its nodes, and its pods are not replaced yet"
)
MAY_BE_RELEASED: Final = Message(
    "", "{when}its other pods are evicted if that lets it start elsewhere, or lets another job start", ""
)
NOT_RELEASED: Final = Message("", "its other pods keep their nodes, because {cause}", "")
OVERRIDE: Final = f" (the annotation {KEEP_BROKEN_GANG}=false overrides this)"


def after_toleration(tolerated_s: float) -> str:
    """Return the advice to the user about a pod on a node that is down, if the pod tolerates the outage for a while.

    The pod may be force-deleted, but the scheduler first waits for `tolerated_s` seconds, which may be infinity.
    """
    sooner = f"{IF_HARMLESS}, delete the pod during the outage, and the scheduler force-deletes it"
    if tolerated_s == inf:
        again = "a replacement that tolerates all taints can be bound to that node again"
        return f"the pod tolerates the outage without a limit: {sooner}; {again}"
    return f"{WILL_DELETE} within the {wait_text(tolerated_s)} that the pod tolerates; {sooner}"


def with_deletion(remedy: str, tolerated_s: float) -> str:
    """Extend `remedy`, the advice about a pod on a node that is down, with the advice to delete the pod too.

    The added text explains that the pod tolerates the outage for `tolerated_s` seconds.
    """
    length = "without a limit" if tolerated_s == inf else f"for {wait_text(tolerated_s)}"
    return f"{remedy}; also delete the pod, which tolerates the outage {length}"
