"""Node locks: the pods with shared devices are bound to a node one after another (spec 07 §6.6).

A device plugin cannot tell which pod the kubelet is asking about. So only one pod per node may be waiting for the
device plugin. This module ensures that in one of two ways:

- It sets a lock annotation on the node before the bind. The device plugin removes the lock when it has served the pod.
  This module removes the lock if the bind fails, or if the pod is admitted or gone.
- It delays the bind until the kubelet has admitted the node's earlier pods.

Both happen between sessions, when the gang's nodes and cards are final.
"""

from collections import deque
from collections.abc import Callable
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import HAMI_LOCK
from vcsched.kube.link import LockNode, Wrote
from vcsched.model.status import BINDING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.cache.writes.refusing import RefusingNodes
    from vcsched.kube.link import Bind
    from vcsched.model.node import Node
    from vcsched.model.task import Task

RETRY_S: Final = 10.0
"""How often to retry a node lock that still seems taken, since it may have expired."""
ADMISSION_S: Final = 60.0
"""How long a kubelet may take to admit a pod. After that its node is skipped, and waiting binds are cancelled."""


class LockedBind:
    """The bind of a pod with shared devices, which must wait for its node's lock annotations or for earlier pods there.

    `keys` has the lock annotations that it still needs. `taken` maps those that it holds to their values.
    """

    def __init__(self, task: Task, node: Node, message: Bind, keys: list[str], awaits_admissions: bool) -> None:
        self.task = task
        self.node = node
        self.message = message
        self.keys = keys
        self.awaits_admissions = awaits_admissions
        self.first_since: float | None = None  # when it was first found waiting at the head of its queue
        self.sent_at = 0.0
        self.taken: dict[str, str] = {}
        self.value = ""  # of the write that is under way
        self.tried_at: float | None = None
        self.tried_on: object = None  # the node object at that time


class NodeLocks:
    """Sends the binds of pods with shared devices one at a time per node, after setting the node's lock annotations.

    The callback `failed(task, wrote)` cancels a bind. `wrote` says why the lock could not be taken.
    """

    def __init__(
        self,
        outbox: Outbox,
        cluster_state: ClusterState,
        steady: Callable[[], float],
        failed: Callable[[Task, Wrote], None],
        refusing: RefusingNodes,
    ) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._steady = steady
        self._failed = failed
        self._refusing = refusing
        self.clock: Callable[[], float] | None = None  # None: no locks are taken, as in a trial
        self._waiting: dict[str, deque[LockedBind]] = {}  # by node name
        self._sent: dict[str, LockedBind] = {}  # by uid, until the pod is admitted
        self._last_us = 0

    def send(self, task: Task, node: Node, message: Bind) -> None:
        """Send a bind now, or queue it if it needs a node lock or must wait for earlier pods on its node."""
        keys = [key for kind in task.held for key in kind.locks(task)]
        awaits = any(kind.awaits_admissions(task) for kind in task.held)
        if self.clock is None or not (keys or awaits):
            self._outbox.send(message)
            return
        bind = LockedBind(task, node, message, keys, awaits)
        if keys or node.name in self._waiting or self._has_unadmitted_pod(node):
            self._waiting.setdefault(node.name, deque()).append(bind)
        else:
            self._send(bind)

    def advance(self) -> None:
        """Send the first bind that waits for each node, or try to lock the node for it."""
        if self.clock is None:
            return
        faults = self._cluster_state.object_faults
        for uid, bind in list(self._sent.items()):
            with faults.isolate_pod(bind.task):
                task = self._cluster_state.tasks.get(uid)
                if task is None or _is_admitted(task):
                    self._release(self._sent.pop(uid))
                elif self._steady() - bind.sent_at >= ADMISSION_S:
                    self._refusing.stalled(bind.node.name, self._steady())
        for name, queue in list(self._waiting.items()):
            with faults.isolate(self._cluster_state.nodes_by_name.get(name)):
                self._advance(name, queue, self.clock)

    def _advance(self, name: str, queue: deque[LockedBind], clock: Callable[[], float]) -> None:
        while queue and not queue[0].value and not self._is_wanted(queue[0]):
            self._outbox.abandon(queue[0].message.no)
            self._release(queue.popleft())
        if not queue:
            del self._waiting[name]
        elif queue[0].awaits_admissions and self._has_unadmitted_pod(queue[0].node):
            self._time_out(queue)
        elif not queue[0].keys:
            self._send(queue.popleft())
        elif self._is_due(queue[0]):
            first = queue[0]
            self._last_us = max(self._last_us + 1, int(clock() * 1e6))  # so that each value is unique
            second = datetime.fromtimestamp(self._last_us // 1_000_000, UTC)
            first.value = f"{second:%Y-%m-%dT%H:%M:%S}.{self._last_us % 1_000_000:06d}Z"
            if first.keys[0] == HAMI_LOCK:  # the other locks are read as a bare time
                first.value += f",{first.task.namespace},{first.task.name}"
            first.tried_at, first.tried_on = self._steady(), first.node.obj
            self._outbox.send(LockNode(self._outbox.number(self._locked, first), name, first.keys[0], first.value))

    def told(self, job_key: str) -> str:
        """Return a message about a job's binds that wait for earlier pods on their nodes, or "" if there are none."""
        own = [bind for queue in self._waiting.values() for bind in queue if bind.task.job_key == job_key]
        text = f"{len(own)} pods have their nodes, and wait until earlier pods there have been given their cards"
        return f"{text}, as on node {own[0].node.name}" if own else ""

    def _send(self, bind: LockedBind) -> None:
        self._sent[bind.task.uid], bind.sent_at = bind, self._steady()
        self._outbox.send(bind.message)

    def _has_unadmitted_pod(self, node: Node) -> bool:
        """Return whether a node has a bound pod with cards that the kubelet has not admitted yet.

        Pods that other schedulers have bound count too.
        """
        return any(
            task.cards is not None
            and (task.uid in self._sent or task.pod.spec.node_name != "")
            and not _is_admitted(task)
            for task in node.tasks.values()
        )

    def _time_out(self, queue: deque[LockedBind]) -> None:
        """Cancel all binds that wait for one node, if the first has waited too long. The kubelet is probably down."""
        first = queue[0]
        if first.first_since is None:
            first.first_since = self._steady()
        elif self._steady() - first.first_since >= ADMISSION_S:
            reason = f"its kubelet has not admitted an earlier pod with shared cards for {ADMISSION_S:.0f} s"
            for bind in queue:
                if self._is_wanted(bind):
                    self._failed(bind.task, Wrote(bind.message.no, False, 408, reason))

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
                self._send(self._waiting[bind.node.name].popleft())
        elif wrote.status != 409 and self._is_wanted(bind):
            reason = f"node lock {bind.keys[0]}: {wrote.reason}"
            self._failed(bind.task, Wrote(bind.message.no, False, wrote.status, reason))

    def bind_ended(self, task: Task, wrote: Wrote) -> None:
        """Release the locks of a bind that has failed."""
        if not wrote.ok and task.uid in self._sent and self._sent[task.uid].message.no == wrote.no:
            self._release(self._sent.pop(task.uid))

    def _release(self, bind: LockedBind) -> None:
        for key, value in bind.taken.items():
            self._outbox.send(LockNode(self._outbox.number(_ignore, bind), bind.node.name, key, value, releases=True))


def _is_admitted(task: Task) -> bool:
    """Return whether the kubelet has reported on a pod, which it does after it has called the device plugins."""
    status = task.pod.status
    return status.start_time is not None or status.phase not in ("", "Pending")


def _ignore(bind: LockedBind, wrote: Wrote) -> None:
    """Ignore the result of releasing a lock. A lock that could not be released expires."""
