"""Stops waiting for pods that terminate too slowly, as when a finalizer or a hung kubelet keeps them.

The resources of a terminating pod count as about to be freed, and other pods are pipelined onto them. After a time
limit the terminating pod counts as occupying its node again, and a job that waited for that node looks elsewhere.
"""

from heapq import heappop, heappush
from typing import TYPE_CHECKING, override

from vcsched.cache.gangs.lingering import AT_LEAST_S, OVERDUE_S, longest_wait_s
from vcsched.cache.policy import Policy
from vcsched.model.status import RELEASING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.model.task import Task


class LingeringPods(Policy):
    """Tracks the deadlines by which terminating pods should be gone, on the monotonic clock."""

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._deadlines: list[tuple[float, str]] = []
        self._waits_for_ever = False

    @override
    def configure(self, configuration: Configuration) -> None:
        self._waits_for_ever = configuration.compatibility.awaits_terminating_pods

    @override
    def pod_terminates(self, task: Task) -> None:
        now, deleted = self._cache.clock(), task.pod.metadata.deletion_timestamp
        if deleted is not None and task.node_name and not self._waits_for_ever:
            wait_s = max(min(deleted.timestamp() - now + OVERDUE_S, longest_wait_s(task.pod, now)), AT_LEAST_S)
            heappush(self._deadlines, (self._cache.steady() + wait_s, task.uid))

    @override
    def begin_session(self) -> None:
        """Stop waiting for resources whose release is overdue, so that they count as occupied again.

        These are the resources of pods that have been terminating for too long, and what pods that are gone have left
        behind, such as attached volumes.
        """
        state, steady = self._state, self._cache.steady()
        if not self._waits_for_ever:
            for name in [name for kind in state.held.in_use for name in kind.expire(steady)]:
                if (node := state.nodes_by_name.get(name)) is not None:
                    state.freed_log.rows.append(node.row)
                    state.changes += 1
        while self._deadlines and self._deadlines[0][0] <= steady:
            task = state.tasks.get(heappop(self._deadlines)[1])
            if task is not None and task.status == RELEASING and not task.lingers and not self._waits_for_ever:
                self._cache.accounting.set_lingering(task)
                state.changes += 1
