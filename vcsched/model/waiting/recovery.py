"""The wording of reasons and events about pods on nodes that are down, and about the gangs that have lost them."""

from __future__ import annotations

from typing import Final

from vcsched.kube.keys import KEEP_BROKEN_GANG, SAFE_TO_FORCE_DELETE, TAINT_OUT_OF_SERVICE
from vcsched.model.waiting import codes
from vcsched.model.waiting.notes import Message

POD_STRANDED: Final = Message(codes.INCOMPLETE, "pod {pod} is on node {node}, which is not ready; {remedy}")
TAINT_NODE: Final = f"if the node is off, an administrator can taint it {TAINT_OUT_OF_SERVICE}:NoExecute"
ANNOTATE_POD: Final = (
    f"Kubernetes cannot end a pod there: if a second copy does no harm, annotate the pod {SAFE_TO_FORCE_DELETE}=true; "
    f"or, {TAINT_NODE}"
)
OPTED_OUT: Final = (
    "its job forbids force deletion: if a second copy does no harm, annotate the pod "
    f"{SAFE_TO_FORCE_DELETE}=true with --overwrite; or, {TAINT_NODE}"
)
IS_TAINTED: Final = "the node is marked out of service, so Kubernetes ends the pod"
WILL_DELETE: Final = "the scheduler force-deletes the pod if the node does not return"
OUTAGE_TOO_LARGE: Final = f"no pod is force-deleted while so many nodes are down; {TAINT_NODE}"

RELEASED: Final = Message(codes.INCOMPLETE, "the gang has released its nodes, and its pods are not replaced yet")
MAY_BE_RELEASED: Final = Message(
    "", "{when}its other pods are evicted if that lets it start elsewhere, or lets another job start", ""
)
NOT_RELEASED: Final = Message("", "its other pods keep their nodes, because {cause}", "")
OVERRIDE: Final = f" (the annotation {KEEP_BROKEN_GANG}=false overrides this)"
