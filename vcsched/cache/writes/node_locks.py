"""Node locks: a pod with shared devices is bound only while it holds an annotation of its node (spec 07 §6.6).

A device plugin cannot tell which pod the kubelet is asking for, so it serves the one that is pending on its node, and
then removes the annotation. The binds of a node therefore leave one after another. This happens between sessions, when
the gang has its nodes and cards for good. A lock whose bind fails is released here.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from vcsched.kube.link import LockNode, Wrote
from vcsched.model.status import BINDING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.kube.link import Bind
    from vcsched.model.node import Node
    from vcsched.model.task import Task

RETRY_S: Final = 10.0
"""A lock that is not seen to be released is tried this often, because it expires."""


class LockedBind:
    """A bind with the locks that it still needs, and the values of those that it has."""

    def __init__(self, task: Task, node: Node, message: Bind, keys: list[str]) -> None:
        self.task = task
        self.node = node
        self.message = message
        self.keys = keys
        self.taken: dict[str, str] = {}
        self.value = ""  # of the write that is under way
        self.tried_at: float | None = None
        self.tried_on: object = None  # the node object at that time


class NodeLocks:
    """The last stop of every bind. `failed` takes a bind back, given the result of the lock's write."""

    def __init__(
        self,
        outbox: Outbox,
        cluster_state: ClusterState,
        steady: Callable[[], float],
        failed: Callable[[Task, Wrote], None],
    ) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._steady = steady
        self._failed = failed
        self.clock: Callable[[], float] | None = None  # None: no locks are taken, as in a trial
        self._waiting: dict[str, deque[LockedBind]] = {}  # by node name
        self._sent: dict[int, LockedBind] = {}  # by number of the bind
        self._last_us = 0

    def send(self, task: Task, node: Node, message: Bind) -> None:
        """Send a bind, or queue it for its node's locks."""
        keys = [key for kind in task.held for key in kind.locks(task)] if self.clock is not None else None
        if keys:
            self._waiting.setdefault(node.name, deque()).append(LockedBind(task, node, message, keys))
        else:
            self._outbox.send(message)

    def advance(self) -> None:
        """Try to lock each node for the first bind that waits for it."""
        for name, queue in list(self._waiting.items()):
            while queue and not queue[0].value and not self._is_wanted(queue[0]):
                self._outbox.abandon(queue[0].message.no)
                self._release(queue.popleft())
            if not queue:
                del self._waiting[name]
            elif self.clock is not None and self._is_due(queue[0]):
                first = queue[0]
                self._last_us = max(self._last_us + 1, int(self.clock() * 1e6))  # so that each value is unique
                second = datetime.fromtimestamp(self._last_us // 1_000_000, UTC)
                first.value = f"{second:%Y-%m-%dT%H:%M:%S}.{self._last_us % 1_000_000:06d}Z"
                first.tried_at, first.tried_on = self._steady(), first.node.obj
                self._outbox.send(LockNode(self._outbox.number(self._locked, first), name, first.keys[0], first.value))

    def _is_wanted(self, bind: LockedBind) -> bool:
        task = bind.task
        is_known = self._cluster_state.tasks.get(task.uid) is task
        return is_known and task.status == BINDING and task.write == bind.message.no

    def _is_due(self, bind: LockedBind) -> bool:
        if bind.value:
            return False
        if bind.tried_at is None or self._steady() - bind.tried_at >= RETRY_S:
            return True
        return bind.node.obj is not bind.tried_on and bind.keys[0] not in bind.node.obj.metadata.annotations

    def _locked(self, bind: LockedBind, wrote: Wrote) -> None:
        value, bind.value = bind.value, ""
        if wrote.ok:
            bind.taken[bind.keys.pop(0)] = value
            bind.tried_at = None
            if not bind.keys and self._is_wanted(bind):
                self._sent[bind.message.no] = self._waiting[bind.node.name].popleft()
                self._outbox.send(bind.message)
        elif wrote.status != 409 and self._is_wanted(bind):
            reason = f"node lock {bind.keys[0]}: {wrote.reason}"
            self._failed(bind.task, Wrote(bind.message.no, False, wrote.status, reason))

    def bind_ended(self, wrote: Wrote) -> None:
        """Release the locks of a bind that has failed."""
        bind = self._sent.pop(wrote.no, None) if self._sent else None
        if bind is not None and not wrote.ok:
            self._release(bind)

    def _release(self, bind: LockedBind) -> None:
        for key, value in bind.taken.items():
            self._outbox.send(LockNode(self._outbox.number(_ignore, bind), bind.node.name, key, value, releases=True))


def _ignore(bind: LockedBind, wrote: Wrote) -> None:
    """Take the result of a release. A lock that stays expires."""
