"""Limits how long the scheduler waits for a terminating pod.

The resources of a terminating pod count as about to be freed, and other pods are pipelined onto them. But a finalizer,
a hung kubelet or a huge grace period can keep the pod for very long. After the time limit, the pod counts as occupying
its node. A job that waited for the pod then looks for other nodes.
"""

from heapq import heappop, heappush
from typing import TYPE_CHECKING, Final

from vcsched.model.status import RELEASING

if TYPE_CHECKING:
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.kube.objects import Pod
    from vcsched.model.task import Task

OVERDUE_S: Final = 120.0
"""How long after the end of its grace period a terminating pod is still expected to free its resources."""
AT_LEAST_S: Final = 30.0
"""The shortest wait for a terminating pod. It allows for this machine's clock being ahead of the API server's."""
AT_MOST_S: Final = 3_600.0


def longest_wait_s(pod: Pod, now: float) -> float:
    """Return how much longer a terminating pod may be waited for.

    The limit `AT_MOST_S` counts from the deletion request, so a scheduler restart does not extend it.
    """
    meta = pod.metadata
    if meta.deletion_timestamp is None:
        return AT_MOST_S
    requested = meta.deletion_timestamp.timestamp() - (meta.deletion_grace_period_seconds or 0)
    return AT_MOST_S - max(0.0, now - requested)


class LingeringPods:
    """Tracks the deadlines by which terminating pods should be gone, on the monotonic clock.

    If `are_awaited` is set, pods are waited for without a deadline.
    """

    def __init__(self, accounting: Accounting) -> None:
        self._accounting = accounting
        self._deadlines: list[tuple[float, str]] = []
        self.are_awaited = False

    def terminating(self, task: Task, now: float, steady: float) -> None:
        """Start the time limit of a pod that the API server shows as terminating on a node."""
        deleted = task.pod.metadata.deletion_timestamp
        if deleted is not None and task.node_name and not self.are_awaited:
            wait_s = max(min(deleted.timestamp() - now + OVERDUE_S, longest_wait_s(task.pod, now)), AT_LEAST_S)
            heappush(self._deadlines, (steady + wait_s, task.uid))

    def expire(self, steady: float) -> None:
        """Stop counting on overdue resources to be freed.

        These are the resources of overdue terminating pods, and overdue stale allocations such as attached volumes.
        """
        state = self._accounting.cluster_state
        if not self.are_awaited:
            for name in [name for kind in state.held.in_use for name in kind.expire(steady)]:
                if (node := state.nodes_by_name.get(name)) is not None:
                    state.freed_log.rows.append(node.row)
                    state.changes += 1
        while self._deadlines and self._deadlines[0][0] <= steady:
            task = state.tasks.get(heappop(self._deadlines)[1])
            if task is not None and task.status == RELEASING and not task.lingers and not self.are_awaited:
                self._accounting.set_lingering(task)
                state.changes += 1
