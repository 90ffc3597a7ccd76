"""Withholds a new pod from the scheduler until the scheduler has received the pod's owner.

Watches of different kinds are not ordered, so a pod can arrive before its JobSet. It would then be bound without its
gang. A Job is withheld in the same way until its JobSet has arrived, so the whole chain of owners precedes the pod. An
owner may never arrive, so the wait ends after `WAIT_S`.
"""

import asyncio
from collections.abc import Callable

from vcsched.kube.link import Deleted, Inbound, Unreadable, Upsert
from vcsched.kube.objects import Pod, Workload
from vcsched.kube.watch.uids import digest
from vcsched.kube.workloads.references import Name, Ref, controller_of, group_of, has_podgroup, has_role, labelled_owner

WAIT_S = 5.0


class OwnerGate:
    """Holds back new pods and workloads until their owner has been sent to the session thread, for at most `WAIT_S`.

    Use it only on the I/O loop.

    - `put`: sends a message to the session thread.
    - `expects(source)`: says whether objects of that workload kind may still arrive. Nothing waits for other kinds. It
      is also called for the kind of a pod's non-Volcano pod group, only so that this kind gets watched. A pod does not
      wait here for its group; the cache handles that.
    """

    def __init__(self, put: Callable[[Inbound], None], expects: Callable[[str], bool]) -> None:
        self._put = put
        self._expects = expects
        self._passed: dict[int, int] = {}  # the uid of each workload by its name, both as digests: ended ones stay
        self._names: dict[int, int] = {}  # the reverse
        self._held: dict[Name, dict[str, Upsert]] = {}  # by the owner that they wait for, then by uid
        self._awaits: dict[str, Name] = {}  # by uid of what is held

    def put(self, message: Inbound) -> None:
        """Pass a message on to the link.

        If the owner of the message's object has not been passed on yet, hold the message until then.
        """
        if type(message) is Upsert:
            uid = message.obj.metadata.uid
            self._forget(uid)
            if (owner := self._missing(message.obj)) is None:
                self._pass(message)
                return
            if owner not in self._held:
                held = self._held[owner] = {}
                asyncio.get_running_loop().call_later(WAIT_S, self._expire, owner, held)
            self._held[owner][uid], self._awaits[uid] = message, owner
            return
        if isinstance(message, Deleted | Unreadable):
            self._forget(message.uid)
            name = self._names.pop(digest(message.uid), None)
            if name is not None and self._passed.get(name) == digest(message.uid):
                del self._passed[name]
        self._put(message)

    def release_all(self) -> None:
        """Pass on all held messages.

        Call this when the first lists are complete, which shows that the awaited owners do not exist.
        """
        for owner in list(self._held):
            self._release(owner)

    def _missing(self, obj: Pod | Workload) -> Name | None:
        meta = obj.metadata
        owner: Ref | None
        if isinstance(obj, Workload):
            owner = controller_of(meta) if digest(meta.uid) not in self._names else None
        elif obj.spec.node_name or obj.status.conditions or (has_podgroup(meta) and not has_role(meta)):
            return None
        else:
            if (group := group_of(obj)) is not None:
                self._expects(group.name[0])
            owner = labelled_owner(meta) or controller_of(meta)
        if owner is None:
            return None
        uid = self._passed.get(digest(owner.name))
        is_there = uid is not None and (not owner.uid or digest(owner.uid) == uid)
        return None if is_there or not self._expects(owner.name[0]) else owner.name

    def _pass(self, message: Upsert) -> None:
        self._put(message)
        if type(obj := message.obj) is Workload:
            name = obj.source, obj.metadata.namespace, obj.metadata.name
            short, uid = digest(name), digest(obj.metadata.uid)
            self._passed[short], self._names[uid] = uid, short
            self._release(name)

    def _expire(self, owner: Name, held: dict[str, Upsert]) -> None:
        if self._held.get(owner) is held:
            self._release(owner)

    def _release(self, owner: Name) -> None:
        for uid, message in self._held.pop(owner, {}).items():
            del self._awaits[uid]
            self._pass(message)

    def _forget(self, uid: str) -> None:
        if (owner := self._awaits.pop(uid, None)) is not None:
            del self._held[owner][uid]
