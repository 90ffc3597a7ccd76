"""Ends the pods that have the condition `STOPPED`.

The module `limits` writes that condition for time limits, and the history writes it for idle GPUs. The controller
`stop` then sets the pod's `activeDeadlineSeconds` to 1, which ends the pod but keeps its log. The scheduler has no
permission to do that itself. If the controller does not act in time, the scheduler deletes the pod.
"""

import logging
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.kube.keys import REASON_TIME_LIMIT, STOPPED, TIME_LIMIT_REACHED
from vcsched.kube.link import Condition, Evict, PodStatus, Wrote
from vcsched.model.podflags import stop_reason
from vcsched.model.status import TERMINATED

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

AGAIN_S: Final = 60.0
"""The seconds after which a write to a pod is repeated if it has failed, or if the watch has not shown its effect."""
CONTROLLER_S: Final = 60.0
"""The seconds that the controller `stop` has to set a stopped pod's deadline. After that, the scheduler deletes the
pod.
"""


class Marking(NamedTuple):
    """The first phase of stopping a pod: the condition `STOPPED` was sent, but the watch has not shown it yet.

    The condition is sent again at `due`.
    """

    due: float
    message: str


class Ending(NamedTuple):
    """The second phase of stopping a pod: it has the condition `STOPPED`, and is deleted if it still runs at `due`."""

    due: float


class Stops:
    """Stops pods by setting the condition `STOPPED`, and deletes those that the controller does not end in time.

    `pods` has the phase of each pod that is being stopped, by uid.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self.pods: dict[str, Marking | Ending] = {}

    def stop(self, task: Task, message: str) -> None:
        """End a pod because of its time limit."""
        if task.uid not in self.pods and not stop_reason(task.pod) and not _is_done(task):
            self._mark(task, message)

    def seen(self, task: Task) -> None:
        """If a pod has the condition `STOPPED`, start the timer after which the scheduler deletes it."""
        if stop_reason(task.pod) and not isinstance(self.pods.get(task.uid), Ending) and not _is_done(task):
            self.pods[task.uid] = Ending(self._cache.steady() + CONTROLLER_S)

    def advance(self) -> None:
        """Forget the stopped pods that have ended, and act on those that are overdue.

        If the condition `STOPPED` has not appeared on a pod, it is sent again. If the pod has the condition but still
        runs, it is deleted. Neither happens while evictions are paused.
        """
        tasks, steady = self._cache.cluster_state.tasks, self._cache.steady()
        for uid, phase in list(self.pods.items()):
            if (task := tasks.get(uid)) is None or _is_done(task):
                del self.pods[uid]
            elif steady < phase.due or self._cache.evictor.pause:
                continue
            elif isinstance(phase, Marking):
                self._mark(task, phase.message)
            else:
                self._delete(task)

    def _mark(self, task: Task, message: str) -> None:
        self.pods[task.uid], outbox = Marking(self._cache.steady() + AGAIN_S, message), self._cache.outbox
        conditions = [Condition(kind, "True", REASON_TIME_LIMIT, message) for kind in (STOPPED, TIME_LIMIT_REACHED)]
        outbox.send(
            PodStatus(outbox.number(_written, task.key), task.namespace, task.name, task.uid, tuple(conditions))
        )

    def _delete(self, task: Task) -> None:
        self.pods[task.uid], outbox = Ending(self._cache.steady() + AGAIN_S), self._cache.outbox
        text = next(each.message for each in task.pod.status.conditions if each.type == STOPPED)
        outbox.send(Evict(outbox.number(_written, task.key), task.namespace, task.name, task.uid, (), text))


def _is_done(task: Task) -> bool:
    spec = task.pod.spec
    if task.status in TERMINATED or task.pod.metadata.deletion_timestamp is not None:
        return True
    return bool(stop_reason(task.pod)) and (not spec.node_name or spec.active_deadline_seconds == 1)


def _written(pod: str, wrote: Wrote) -> None:
    if not wrote.ok and wrote.status != 404:
        log.warning("pod %s could not be stopped: %s; it is tried again in %.0f s", pod, wrote.reason, AGAIN_S)
