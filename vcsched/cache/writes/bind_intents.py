"""Bind intents: how schedulers with NodeShards keep each other from overfilling a node.

Before a pod is bound, its uid is added to an annotation of the node. This entry is the *intent*. The write is
conditional on the node's resourceVersion. It fails if another scheduler has added intents since we chose the node, and
the gang is then placed again.

A scheduler skips a node that has intents of other schedulers, until its watch shows all those pods as bound. So every
placement takes all earlier ones into account, however far a watch lags behind. A scheduler writes intents even for the
nodes of its own shard, because other schedulers may borrow these nodes. Intents expire by the wall clock, in case their
writer has crashed.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import TYPE_CHECKING, Final

import msgspec

from vcsched.kube.keys import BIND_INTENTS
from vcsched.kube.link import SwapIntents, Wrote
from vcsched.kube.objects.bind_intents import Intent, Intents
from vcsched.model.status import BINDING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.kube.link import Bind
    from vcsched.model.node import Node
    from vcsched.model.task import Task

LASTS_S: Final = 120.0
"""The lifetime of a bind intent: twice the time for which the I/O process retries a bind."""

_TIDY_S: Final = 1.0


@lru_cache(maxsize=256)
def _decoded(text: str) -> Intents:
    try:
        return msgspec.json.decode(text, type=Intents)
    except msgspec.DecodeError:
        return Intents(version=1, serial=0, pods={})


class _Held:
    """A bind that waits until every pod of its gang is announced in the bind intents annotation of the pod's node.

    `known` has the pod uids that other schedulers had announced on the node when this pod was placed.
    """

    def __init__(self, task: Task, node: Node, message: Bind, known: set[str]) -> None:
        self.task = task
        self.node = node
        self.message = message
        self.known = known
        self.is_written = False
        self.is_dropped = False


class BindIntents:
    """Announces each bind to other schedulers in an annotation of the node, and delays the bind until that is written.

    An entry in the annotation is called an *intent*.

    - `release(task, node, message)`: the callback that lets a bind proceed.
    - `refuse(task, message, wrote)`: the callback that cancels a bind.
    - `contended`: by node name and pod uid, the expiry times of other schedulers' intents whose binds have not been
      seen yet.
    """

    def __init__(
        self,
        shard: str,
        outbox: Outbox,
        cluster_state: ClusterState,
        clock: Callable[[], float],
        release: Callable[[Task, Node, Bind], None],
        refuse: Callable[[Task, Bind, Wrote], None],
        longest_wait_s: Callable[[Task], float],
    ) -> None:
        self._longest_wait_s = longest_wait_s  # of a released bind, before it is sent
        self._shard = shard
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._clock = clock
        self._release = release
        self._refuse = refuse
        self.contended: dict[str, dict[str, float]] = {}
        self._seen: dict[str, float] = {}  # intents of others whose pods were seen bound, with their expiry
        self._gangs: dict[str, list[_Held]] = {}
        self._unsent: dict[str, list[_Held]] = {}  # by node
        self._withdrawn: dict[str, set[str]] = {}  # by node: our intents whose pods will not be bound there
        self._writing: set[str] = set()
        self._written: dict[str, str] = {}  # by node: our last annotation, until the watch shows it
        self._position = self._epoch = -1
        self._tidied_at = 0.0

    def hold(self, task: Task, node: Node, message: Bind) -> None:
        """Delay a bind until `advance` has announced it in the node's annotation."""
        held = _Held(task, node, message, self._of_others(self._text(node)))
        self._gangs.setdefault(message.gang, []).append(held)
        self._unsent.setdefault(node.name, []).append(held)

    def withdraw(self, uid: str, node: str) -> None:
        """Remove the announcement of a bind that will not happen, so that other schedulers can use the node."""
        self._withdrawn.setdefault(node, set()).add(uid)

    def advance(self) -> None:
        """Read the binds that other schedulers have announced on nodes, and announce ours.

        At most one write is in flight for each node.
        """
        now = self._clock()
        self._follow(now)
        names = list(self._unsent)
        if abs(now - self._tidied_at) >= _TIDY_S:
            self._tidied_at = now
            self._seen = {uid: until for uid, until in self._seen.items() if until > now}
            names += self._withdrawn
        for name in names:
            if name not in self._writing:
                with self._cluster_state.object_faults.isolate(self._cluster_state.nodes_by_name.get(name)):
                    self._write(name, now)

    # ------------------------------------------------------------------ the intents of others

    def _follow(self, now: float) -> None:
        state = self._cluster_state
        rows = state.node_log.since(self._position, state.nodes.n) if self._epoch == state.epoch else None
        self._position, self._epoch = state.node_log.position, state.epoch
        for node in state.node_at if rows is None else [state.node_at[row] for row in rows]:
            if node is not None:
                with state.object_faults.isolate(node):
                    pods = _decoded(self._text(node)).pods.items()
                    self.contended[node.name] = {uid: its.until for uid, its in pods if its.shard != self._shard}
        for name, intents in list(self.contended.items()):
            for uid, until in list(intents.items()):
                task = state.tasks.get(uid)
                if task is not None and task.pod.spec.node_name == name:
                    self._seen[uid] = until
                if until <= now or uid in self._seen:
                    del intents[uid]
            if not intents:
                del self.contended[name]

    def _of_others(self, text: str) -> set[str]:
        return {uid for uid, intent in _decoded(text).pods.items() if intent.shard != self._shard}

    def _text(self, node: Node) -> str:
        """Return the newest known value of a node's bind intents annotation, from the watch or from our last write."""
        shown, written = node.obj.metadata.annotations.get(BIND_INTENTS, ""), self._written.get(node.name)
        if written is not None and _decoded(written).serial > _decoded(shown).serial:
            return written
        self._written.pop(node.name, None)
        return shown

    # ------------------------------------------------------------------ our own

    def _write(self, name: str, now: float) -> None:
        node = self._cluster_state.nodes_by_name.get(name)
        text = self._text(node) if node is not None else ""
        others, waiting = self._of_others(text), self._unsent.pop(name, [])
        for held in waiting:
            if held.node is not node or not others <= held.known:
                self._fail(held, Wrote(0, False, 409))
        waiting = [held for held in waiting if not held.is_dropped]
        before, withdrawn = _decoded(text), self._withdrawn.pop(name, set()) - others
        if node is None or not (waiting or withdrawn.intersection(before.pods)):
            return
        pods = {uid: intent for uid, intent in before.pods.items() if intent.until > now and uid not in withdrawn}
        for held in waiting:
            wait_s = self._longest_wait_s(held.task)
            pods[held.task.uid] = Intent(shard=self._shard, until=round(now + LASTS_S + wait_s))
        value = msgspec.json.encode(Intents(version=1, serial=before.serial + 1, pods=pods)).decode()
        self._writing.add(name)
        number, meta = self._outbox.number(self._ended, (name, value, waiting, withdrawn)), node.obj.metadata
        self._outbox.send(SwapIntents(number, name, meta.uid, meta.resource_version, text, value))

    def _ended(self, about: tuple[str, str, list[_Held], set[str]], wrote: Wrote) -> None:
        name, value, waiting, withdrawn = about
        self._writing.discard(name)
        if not wrote.ok:
            self._written.pop(name, None)
            for uid in withdrawn if wrote.status == 409 else set[str]():
                self.withdraw(uid, name)
            for held in waiting:
                self._fail(held, wrote)
            return
        self._written[name] = value
        for held in waiting:
            held.is_written = True
            if held.is_dropped:
                self.withdraw(held.task.uid, name)
        for gang in {held.message.gang for held in waiting}:
            if all(held.is_written for held in self._gangs.get(gang, [])):
                self._let_go(self._gangs.pop(gang, []))

    def _let_go(self, gang: list[_Held]) -> None:
        if all(self._is_wanted(held) for held in gang):
            for held in gang:
                self._release(held.task, held.node, held.message)
        else:
            self._take_back(gang, Wrote(0, False, 409))

    def _is_wanted(self, held: _Held) -> bool:
        task = held.task
        return task.status == BINDING and task.write == held.message.no and task.node is held.node

    def _fail(self, held: _Held, wrote: Wrote) -> None:
        if not held.is_dropped:
            self._take_back(self._gangs.pop(held.message.gang), wrote)

    def _take_back(self, gang: list[_Held], wrote: Wrote) -> None:
        for held in gang:
            held.is_dropped = True
            if held.is_written:
                self.withdraw(held.task.uid, held.node.name)
            self._refuse(held.task, held.message, wrote)
