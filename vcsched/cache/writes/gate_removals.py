"""Removes the queue allocation gate, a scheduling gate, from pods. Only a few patches run at a time (spec 02 §16.6)."""

from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from vcsched.kube.link import RemoveGate, Wrote

if TYPE_CHECKING:
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.model.task import Task

RETRY_S: Final = 10.0


class GateRemovals:
    """Removes queue allocation gates from pods, at most `at_a_time` at once.

    - `requested`: the uids of the pods whose gate is being removed. A uid stays until `forget`, so that each pod is
      patched only once.
    - `failed`: by uid, when a failed removal may be tried again, and why it failed.
    """

    def __init__(self, outbox: Outbox, accounting: Accounting, at_a_time: int, steady: Callable[[], float]) -> None:
        self._outbox = outbox
        self._accounting = accounting
        self._free = at_a_time
        self._steady = steady
        self._unsent: deque[Task] = deque()
        self.requested: set[str] = set()
        self.failed: dict[str, tuple[float, str]] = {}

    def request(self, task: Task) -> None:
        """Remove the gate of a pod."""
        self.requested.add(task.uid)
        self.failed.pop(task.uid, None)
        self._unsent.append(task)
        self._send()

    def forget(self, uid: str) -> None:
        """Forget a pod that has lost its gate or is gone."""
        self.requested.discard(uid)
        self.failed.pop(uid, None)

    def _send(self) -> None:
        while self._free and self._unsent:
            task = self._unsent.popleft()
            if task.uid in self.requested:
                self._free -= 1
                self._outbox.send(
                    RemoveGate(self._outbox.number(self._ended, task), task.namespace, task.name, task.uid)
                )

    def _ended(self, task: Task, wrote: Wrote) -> None:
        self._free += 1
        if not wrote.ok and task.uid in self.requested:
            self.requested.remove(task.uid)
            self.failed[task.uid] = self._steady() + RETRY_S, wrote.reason
            if task.job is not None and task.uid in task.job.tasks:
                self._accounting.touch(task.job)
        self._send()
