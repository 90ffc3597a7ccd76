"""Decides whether a pod was interrupted, that is told to stop before it had finished.

An interrupted program may save its work and exit with 0. The kubelet then reports the phase Succeeded, although the
work is not done. vcsched detects that case with this module. For Kubernetes' own controllers, the admission policy in
`deploy/admission/interruptions` makes the API server store the phase Failed instead.
"""

from typing import TYPE_CHECKING

from vcsched.kube import keys

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod


def is_interruption(phase: str, disruption: str, *, is_deleted: bool, grace_s: int | None) -> bool:
    """Return whether a pod with these fields was interrupted, that is told to stop before it had finished.

    - `disruption`: the reason of the pod's condition DisruptionTarget if that condition is true, or "".
    - `is_deleted`: the pod has a `deletionTimestamp`.
    - `grace_s`: the pod's `deletionGracePeriodSeconds`.

    The result can turn from True to False, because the kubelet sets `grace_s` to 0 when it finally removes the pod. So
    a caller that watches a pod must remember an earlier True.
    """
    if disruption == keys.REASON_KUBELET:  # it deletes no pod that it evicts
        return True
    is_unfinished = phase not in ("Succeeded", "Failed")
    # A finished pod is deleted without a grace period, so a grace period shows that the pod was still running. Other
    # reasons of DisruptionTarget prove nothing, because a drain sets that condition on finished pods too.
    return is_deleted and (
        is_unfinished or bool(grace_s) or disruption in (keys.REASON_PREEMPTION, keys.REASON_NODE_LOST)
    )


def was_interrupted(pod: Pod) -> bool:
    """Return whether a pod was told to stop before it had finished. See `is_interruption` for a caveat."""
    meta, conditions = pod.metadata, pod.status.conditions
    disruption = next(
        (each.reason for each in conditions if (each.type, each.status) == (keys.DISRUPTION_TARGET, "True")), ""
    )
    is_deleted = meta.deletion_timestamp is not None
    return is_interruption(
        pod.status.phase, disruption, is_deleted=is_deleted, grace_s=meta.deletion_grace_period_seconds
    )
