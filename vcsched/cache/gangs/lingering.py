"""How long the scheduler waits for a terminating pod to free its resources. `policies.lingering_pods` applies this."""

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod

OVERDUE_S: Final = 120.0
"""How long after the end of its grace period a terminating pod is still expected to free its resources."""
AT_LEAST_S: Final = 30.0
"""The shortest wait for a terminating pod. It allows for this machine's clock being ahead of the API server's."""
AT_MOST_S: Final = 3_600.0


def longest_wait_s(pod: Pod, now: float) -> float:
    """Return for how many more seconds, at most, the scheduler waits for a terminating pod to free its resources.

    The limit `AT_MOST_S` counts from the deletion request, so a scheduler restart does not extend it.
    """
    meta = pod.metadata
    if meta.deletion_timestamp is None:
        return AT_MOST_S
    requested = meta.deletion_timestamp.timestamp() - (meta.deletion_grace_period_seconds or 0)
    return AT_MOST_S - max(0.0, now - requested)
