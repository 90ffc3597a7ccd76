"""Ends the pods that have the condition `STOPPED`, which `limits` writes, and the history for idle GPUs.

The pod gets a deadline that has passed, so its kubelet ends it as for any time limit, and its log stays. Whoever writes
the condition has checked that evictions are not paused. The controller `stop` then ends the pod's workload.
"""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import REASON_TIME_LIMIT, STOPPED, TIME_LIMIT_REACHED
from vcsched.kube.link import Condition, ExpirePod, PodStatus, Wrote
from vcsched.model.podflags import stop_reason
from vcsched.model.status import TERMINATED

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

AGAIN_S: Final = 30.0
"""After this time, a write that a pod does not show is repeated."""


class Stops:
    """`pods` has those that are being ended, by uid: the message of their condition, and the steady time of the last
    write."""

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self.pods: dict[str, tuple[str, float]] = {}

    def stop(self, task: Task, message: str) -> None:
        """End a pod because of its time limit."""
        if task.uid not in self.pods and not stop_reason(task.pod):
            self._write(task, message)

    def seen(self, task: Task) -> None:
        """Go on with a pod if it has the condition."""
        if stop_reason(task.pod) and self.pods.get(task.uid, ("new", 0.0))[0]:
            self._write(task, "")

    def advance(self) -> None:
        """Forget the pods that have ended, and repeat writes that had no effect."""
        tasks, steady = self._cache.cluster_state.tasks, self._cache.steady()
        for uid, (message, written) in list(self.pods.items()):
            if (task := tasks.get(uid)) is None or _is_done(task):
                del self.pods[uid]
            elif steady >= written + AGAIN_S:
                self._write(task, message)

    def _write(self, task: Task, message: str) -> None:
        """Write the condition with this message, or without one the deadline."""
        if _is_done(task):
            return
        self.pods[task.uid] = message, self._cache.steady()
        outbox = self._cache.outbox
        number = outbox.number(_written, task.key)
        if message:
            kinds = STOPPED, TIME_LIMIT_REACHED
            conditions = tuple([Condition(kind, "True", REASON_TIME_LIMIT, message) for kind in kinds])
            outbox.send(PodStatus(number, task.namespace, task.name, task.uid, conditions))
        else:
            outbox.send(ExpirePod(number, task.namespace, task.name, task.uid))


def _is_done(task: Task) -> bool:
    spec = task.pod.spec
    if task.status in TERMINATED or task.pod.metadata.deletion_timestamp is not None:
        return True
    return bool(stop_reason(task.pod)) and (not spec.node_name or spec.active_deadline_seconds == 1)


def _written(pod: str, wrote: Wrote) -> None:
    if not wrote.ok and wrote.status != 404:
        log.warning("pod %s could not be stopped: %s; it is tried again in %.0f s", pod, wrote.reason, AGAIN_S)
