"""Ends the pods that have the condition `STOPPED`, which `limits` writes, and the history for idle GPUs.

The controller `stop` gives such a pod a deadline that has passed, so that its log stays. The scheduler has no right to
do so, and deletes the pod if the controller does not act.
"""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import REASON_TIME_LIMIT, STOPPED, TIME_LIMIT_REACHED
from vcsched.kube.link import Condition, Evict, PodStatus, Wrote
from vcsched.model.podflags import stop_reason
from vcsched.model.status import TERMINATED

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

AGAIN_S: Final = 60.0
"""After this time, a write that a pod does not show is repeated, and a stopped pod without its deadline is deleted."""


class Stops:
    """`pods` has those that are being ended, by uid: the message of the condition while they lack it, and the steady
    time of the last step."""

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self.pods: dict[str, tuple[str, float]] = {}

    def stop(self, task: Task, message: str) -> None:
        """End a pod because of its time limit."""
        if task.uid not in self.pods and not stop_reason(task.pod):
            self._write(task, message)

    def seen(self, task: Task) -> None:
        """Go on with a pod if it has the condition."""
        if stop_reason(task.pod) and self.pods.get(task.uid, ("new", 0.0))[0] and not _is_done(task):
            self.pods[task.uid] = "", self._cache.steady()

    def advance(self) -> None:
        """Forget the pods that have ended, and take the next step for those that are overdue."""
        tasks, steady = self._cache.cluster_state.tasks, self._cache.steady()
        for uid, (message, written) in list(self.pods.items()):
            if (task := tasks.get(uid)) is None or _is_done(task):
                del self.pods[uid]
            elif steady >= written + AGAIN_S and not self._cache.evictor.pause:
                self._write(task, message)

    def _write(self, task: Task, message: str) -> None:
        """Write the condition with this message, or without one delete the pod."""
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
            text = next(each.message for each in task.pod.status.conditions if each.type == STOPPED)
            outbox.send(Evict(number, task.namespace, task.name, task.uid, (), text))


def _is_done(task: Task) -> bool:
    spec = task.pod.spec
    if task.status in TERMINATED or task.pod.metadata.deletion_timestamp is not None:
        return True
    return bool(stop_reason(task.pod)) and (not spec.node_name or spec.active_deadline_seconds == 1)


def _written(pod: str, wrote: Wrote) -> None:
    if not wrote.ok and wrote.status != 404:
        log.warning("pod %s could not be stopped: %s; it is tried again in %.0f s", pod, wrote.reason, AGAIN_S)
