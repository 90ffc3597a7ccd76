"""Whether a pod was interrupted, that is told to stop before it had finished.

A program may save its work and exit with 0 then, and the kubelet reports the phase Succeeded. The pod has nevertheless
not finished its work. `deploy/admission/interruptions` makes the API server store the phase Failed, for Kubernetes' own
controllers.
"""

from typing import TYPE_CHECKING

from vcsched.kube import keys

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod


def is_interruption(phase: str, disruption: str, *, is_deleted: bool, grace_s: int | None) -> bool:
    """Return whether a pod with these fields was interrupted, that is told to stop before it had finished.

    - `disruption`: the reason of the pod's condition DisruptionTarget if that condition is true, or "".
    - `grace_s`: the pod's `deletionGracePeriodSeconds`.

    A finished pod is deleted without a grace period, and a drain sets the condition on finished pods too. The kubelet
    sets the grace period to 0 when it removes a pod. So a caller that watches a pod must remember whether this function
    has returned True before.
    """
    if disruption == keys.REASON_KUBELET:  # it deletes no pod that it evicts
        return True
    is_unfinished = phase not in ("Succeeded", "Failed")
    return is_deleted and (
        is_unfinished or bool(grace_s) or disruption in (keys.REASON_PREEMPTION, keys.REASON_NODE_LOST)
    )


def was_interrupted(pod: Pod) -> bool:
    """Return `is_interruption` for a pod."""
    meta, conditions = pod.metadata, pod.status.conditions
    disruption = next(
        (each.reason for each in conditions if (each.type, each.status) == (keys.DISRUPTION_TARGET, "True")), ""
    )
    is_deleted = meta.deletion_timestamp is not None
    return is_interruption(
        pod.status.phase, disruption, is_deleted=is_deleted, grace_s=meta.deletion_grace_period_seconds
    )
