"""What a pod of a Job with `backoffLimitPerIndex` says about the earlier pods of its index.

The Job controller counts the ignored failures of an index in an annotation, and computes its back-off from that count.
vcsched's retry controller raises the count temporarily, until it has decided whether a failure was the pod's own. So
the count alone does not prove that an earlier pod existed.
"""

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, items, mapping, number_in, text

DOUBLINGS = 4
"""The number that the retry controller adds to a pod's count of ignored failures. It makes the Job's back-off 160 s,
which outlasts the wait for a node's heartbeat and a change of leader.
"""
IS_REPLACEMENT = "The pod replaces one whose failure used no retry"
"""The message of the condition `keys.OWN_FAILURE` which records that a pod is a replacement, even after the count of
ignored failures is reset.
"""


def earlier_ignored(annotated: int, verdict: str) -> int:
    """Return a pod's count of ignored failures, minus what the retry controller has temporarily added. `verdict` is the
    status of the condition `keys.OWN_FAILURE`, or "".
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
