"""Tells whether a pod of a Job with `backoffLimitPerIndex` replaces an earlier pod of the same index.

The Job controller annotates each pod with the number of ignored failures of its index, and computes its back-off from
that count. vcsched's retry controller raises the count temporarily, to gain time for deciding whether a failure should
use a retry. So a count above 0 does not prove that an earlier pod existed.
"""

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, items, mapping, number_in, text

DOUBLINGS = 4
"""The number that the retry controller temporarily adds to a pod's count of ignored failures, to delay its replacement.

The Job controller doubles its back-off of 10 s for each failure, so it then waits 160 s. That leaves the retry
controller time to judge the failure, even if it must wait for a node's heartbeat and a change of leader.
"""
IS_REPLACEMENT = "The pod replaces one whose failure used no retry"
"""The message of the pod condition `keys.OWN_FAILURE` on a pod that replaces an earlier one.

The pod's count of ignored failures shows that too, but the retry controller resets the count.
"""


def earlier_ignored(annotated: int, verdict: str) -> int:
    """Return how many earlier failures of a pod's index were ignored.

    `annotated` is the count in the pod's annotation. `verdict` is the status of the pod's condition `keys.OWN_FAILURE`,
    or "". While that status is Unknown, the retry controller has added `DOUBLINGS` to the count, which is subtracted
    here.
    """
    return max(0, annotated - DOUBLINGS * (verdict == "Unknown"))


def follows_failure(pod: Obj) -> bool:
    """Return whether a pod replaces a failed or evicted one."""
    annotations = mapping(pod, "metadata.annotations")
    verdict = next((each for each in items(pod, "status.conditions") if each.get("type") == keys.OWN_FAILURE), {})
    ignored = earlier_ignored(number_in(annotations.get(keys.INDEX_IGNORED_FAILURES)) or 0, text(verdict, "status"))
    return (
        bool(ignored or number_in(annotations.get(keys.INDEX_FAILURES))) or text(verdict, "message") == IS_REPLACEMENT
    )
