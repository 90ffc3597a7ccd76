"""Turns NamespaceQueues into queues of the cluster state, and writes their conditions (spec 12).

A NamespaceQueue that is not ready becomes a closed queue that deserves nothing. Its parent depends on its past:

- If it was never ready, its parent is the root queue. It thus cannot affect a Queue that has not authorised it.
- If it was ready before, its parent is the cluster Queue that it was last under. Its running pods thus still count
  against that Queue.
"""

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any, Final

import msgspec

from vcsched.cache.handlers import queues
from vcsched.kube.keys import QUEUE_READY
from vcsched.kube.link import SetStatus, Wrote
from vcsched.kube.objects import NamespaceQueue, ObjectMeta, Queue, QueueSpec, QueueStatus
from vcsched.kube.objects.scheduling import QueueCondition
from vcsched.model.namespace_queues import Verdict, judge, parent_name
from vcsched.model.queue import OPEN

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache

_PAUSE_S: Final = 5.0  # between two writes of one queue's conditions, in case a controller writes other ones


class NamespaceQueues:
    """Stores the NamespaceQueues by key, and maintains a queue for each.

    `refresh` validates all of them again when the spec of any queue has changed.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self.objects: dict[str, NamespaceQueue] = {}
        self.has_tree = False
        self._verdicts: dict[str, Verdict] = {}
        self._judged_for: tuple[int, bool] | None = None
        self._changed: set[str] = set()
        self._last_top: dict[str, str] = {}
        self._written_at: dict[str, float] = {}

    def upsert(self, key: str, obj: NamespaceQueue) -> None:
        """Store a new or changed NamespaceQueue; `refresh` applies it."""
        old, self.objects[key] = self.objects.get(key), obj
        if old is None or (old.spec, old.metadata.uid) != (obj.spec, obj.metadata.uid):
            self._judged_for = None
        self._changed.add(key)

    def delete(self, key: str) -> None:
        """Forget a deleted NamespaceQueue, and remove its queue from the cluster state."""
        if self.objects.pop(key, None) is not None:
            self._judged_for = None
            self._last_top.pop(key, None)
            self._written_at.pop(key, None)
            queues.delete(self._cache, key, "")

    def refresh(self) -> None:
        """Bring queues and conditions up to date. Called when a session begins."""
        state = self._cache.cluster_state
        if self._judged_for != (state.global_version, self.has_tree):
            self._verdicts = judge(self.objects, state.queues, self.has_tree)
            self._changed.update(self.objects)
        changed, self._changed = self._changed, set()
        for key in sorted(changed.intersection(self.objects)):
            with state.object_faults.isolate(state.queues.get(key)):
                obj, verdict = self.objects[key], self._verdicts[key]
                flaw = queues.upsert(self._cache, self._as_queue(key, obj, verdict))
                self._cache.record_flaw("NamespaceQueue", key, verdict.message or flaw)
                state.queues[key].fault = verdict.message
                self._report(key, obj, verdict)
        self._judged_for = state.global_version, self.has_tree

    def _as_queue(self, key: str, obj: NamespaceQueue, verdict: Verdict) -> Queue:
        """Return the Queue object that stands for a NamespaceQueue.

        `verdict` is the result of validating the NamespaceQueue. Node group affinity, allowed namespaces and
        annotations are not copied, because a tenant must not set them.
        """
        given, meta = obj.spec, obj.metadata
        if verdict.reason:
            top = self._last_top.get(key, "")
            spec = QueueSpec(parent=top if top in self._cache.cluster_state.queues else "")
        else:
            self._last_top[key] = verdict.top
            spec = msgspec.structs.replace(given, parent=parent_name(obj), affinity=None, allowed_namespaces=())
        state = "NotReady" if verdict.reason else obj.status.state or OPEN
        return Queue(
            metadata=ObjectMeta(name=key, uid=meta.uid, creation_timestamp=meta.creation_timestamp),
            spec=spec,
            status=QueueStatus(state=state, allocated=obj.status.allocated),
        )

    def _report(self, key: str, obj: NamespaceQueue, verdict: Verdict) -> None:
        """Write a NamespaceQueue's conditions if they changed.

        A condition that is already True is left alone, even if another controller gave it a different reason or
        message.
        """
        cache, meta = self._cache, obj.metadata
        allowed = f"Queue {verdict.top} allows namespace {meta.namespace}"
        wanted = [
            ("Authorized", "True", "NamespaceAllowed", allowed)
            if verdict.is_authorized
            else ("Authorized", "False", verdict.reason, verdict.message),
            (QUEUE_READY, "False", verdict.reason, verdict.message)
            if verdict.reason
            else (QUEUE_READY, "True", QUEUE_READY, "the queue takes part in scheduling"),
        ]
        conditions = {each.type: each for each in obj.status.conditions}
        now, is_same = datetime.fromtimestamp(cache.clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ"), bool(obj.status.state)
        for kind, status, reason, message in wanted:
            old = conditions.get(kind, QueueCondition())
            if old.status != status or (status == "False" and (old.reason, old.message) != (reason, message)):
                is_same, since = False, old.last_transition_time if old.status == status else ""
                conditions[kind] = QueueCondition(
                    type=kind, status=status, reason=reason, message=message, last_transition_time=since or now
                )
        if is_same:
            return
        self._changed.add(key)  # until the watch shows the conditions
        if key not in self._written_at or cache.steady() >= self._written_at[key] + _PAUSE_S:
            self._written_at[key] = cache.steady()
            fields: dict[str, Any] = {"conditions": msgspec.to_builtins(list(conditions.values()))}
            if not obj.status.state:
                fields["state"] = OPEN
            number = cache.outbox.number(_ignore, None)
            cache.outbox.send(SetStatus(number, "NamespaceQueue", meta.namespace, meta.name, meta.uid, fields))


def _ignore(about: None, wrote: Wrote) -> None:
    """Ignore a write's result. The writer logs a failure, and the next comparison repeats the write."""
