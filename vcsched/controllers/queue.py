"""The queue controller: opens and closes queues, with their descendants, and counts their PodGroups (spec 08 §2)."""

import contextlib
from collections import Counter
from typing import NamedTuple

from vcsched.controllers import kinds, metrics
from vcsched.controllers.admission import queues as admission
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.commands import Commands
from vcsched.controllers.objects import INVALID_SPEC, NORMAL, Note, Obj, annotations_of, at, name_of
from vcsched.controllers.pods import Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.store import Index
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys

OPEN, CLOSING, CLOSED = "Open", "Closing", "Closed"
OPEN_QUEUE, CLOSE_QUEUE = "OpenQueue", "CloseQueue"

_GATHER_S = 1.0  # changes of PodGroups within this time share one write of the counts


class QueueTransition(NamedTuple):
    """The next state of a queue, whether the queue is closed because of its parent, and the event to record."""

    state: str
    closed_by_parent: bool
    note: Note | None = None


def next_state(queue: Obj, parent: Obj | None, unfinished: int, action: str = "") -> QueueTransition:
    """Return the next state of a queue.

    `unfinished` is the number of the queue's PodGroups that have not ended. `action` is the action of a pending
    Command, if there is one.
    """
    name = name_of(queue)
    state = at(queue, "status", "state") or OPEN
    by_parent = annotations_of(queue).get(keys.CLOSED_BY_PARENT) == "true"
    parent_is_shut = at(parent, "status", "state") in (CLOSING, CLOSED)
    shut = CLOSING if unfinished and state != CLOSED else CLOSED
    closed = Note(CLOSE_QUEUE, "Close queue succeed", NORMAL)
    opened = Note(OPEN_QUEUE, "Open queue succeed", NORMAL)
    refusal = None
    if action == CLOSE_QUEUE and name != admission.ROOT:
        return QueueTransition(shut, False, closed)
    if action == OPEN_QUEUE and not parent_is_shut:
        return QueueTransition(OPEN, False, opened)
    if action == CLOSE_QUEUE:
        refusal = Note(CLOSE_QUEUE, "Root queue cannot be closed")
    elif action == OPEN_QUEUE:
        why = f"its parent queue {at(queue, 'spec', 'parent')} is closing or closed. Open the parent queue first."
        refusal = Note(OPEN_QUEUE, f"Failed to open queue {name} because {why}")
    elif action not in ("", "SyncQueue"):
        refusal = Note("InvalidCommand", f"action is {action!r}; use {OPEN_QUEUE} or {CLOSE_QUEUE}")
    if state not in (CLOSING, CLOSED):
        if parent_is_shut:
            return QueueTransition(shut, True, refusal or closed)
        return QueueTransition(state, False, refusal)
    if by_parent and not parent_is_shut:
        return QueueTransition(OPEN, False, refusal or opened)
    return QueueTransition(shut, by_parent, refusal)


class QueueController:
    """Maintains the state of each Queue and its counts of PodGroups, and applies open and close Commands."""

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._queues = cluster.stores[kinds.QUEUE]
        # By a foreign name in a queue's managedFields the scheduler knows that new pods will get a PodGroup.
        self._manager = "queue-controller" if "podgroup" in settings.controllers else "vcsched"
        self._work = WorkQueue("queue", self._reconcile)
        self._commands = Commands(cluster, kinds.QUEUE, self._work.add)
        self._children = Index(self._queues, lambda queue: at(queue, "spec", "parent") or "")
        self._tree = admission.Tree(self._queues.objects, self._children.get)
        self._counts: dict[str, Counter[str]] = {}  # queue -> PodGroups by phase in lower case
        self._checked: dict[str, int] = {}  # queue -> the generation whose flaws were reported
        self._queues.subscribe(self._queue_changed)
        cluster.stores[kinds.POD_GROUP].subscribe(self._group_changed)

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    def _queue_changed(self, old: Obj | None, new: Obj | None) -> None:
        self._work.add_changed(old, new)
        if at(old, "status", "state") != at(new, "status", "state"):
            for child in self._children.get(name_of(new or old or {})):
                self._work.add(name_of(child))

    def _group_changed(self, old: Obj | None, new: Obj | None) -> None:
        before, after = _place(old), _place(new)
        for place, change in ((before, -1), (after, 1)):
            if place is not None and before != after:
                counts = self._counts.setdefault(place[0], Counter())
                counts[place[1]] += change
                if not counts.total():
                    del self._counts[place[0]]
                self._work.add(place[0], _GATHER_S)

    async def _reconcile(self, name: str) -> None:
        command = await self._commands.next_for(name)
        queue = self._queues.get(name)
        if queue is None:
            self._checked.pop(name, None)
            for gauge in metrics.POD_GROUPS.values():
                with contextlib.suppress(KeyError):
                    gauge.remove(name)
            return
        parent = None if self._tree.is_in_cycle(queue) else self._queues.get(at(queue, "spec", "parent") or "")
        if parent is not None and command is not None:
            parent = await self._cluster.get(kinds.QUEUE, name_of(parent))
        counts = Counter(self._counts.get(name))
        outcome = next_state(queue, parent, counts.total() - counts["completed"], at(command, "action") or "")
        # The annotation is set before the queue closes and cleared after it opens, so that a crash in between
        # never leaves a queue closed that should follow its parent.
        if outcome.state != OPEN:
            queue = await self._annotate(queue, outcome.closed_by_parent)
        status = {phase: counts[phase] or None for phase in metrics.POD_GROUPS}
        changes = {
            field: value
            for field, value in {**status, "state": outcome.state}.items()
            if (at(queue, "status", field) or None) != value
        }
        if changes:
            queue = await self._cluster.patch(
                kinds.QUEUE, queue, {"status": changes}, "status", fieldManager=self._manager
            )
        queue = await self._annotate(queue, outcome.closed_by_parent)
        for phase, gauge in metrics.POD_GROUPS.items():
            gauge.labels(name).set(counts[phase])
        if outcome.note is not None:
            self._cluster.record(kinds.QUEUE, queue, outcome.note)
        if command is not None:
            await self._commands.done(command)
        if name != admission.ROOT and not at(queue, "spec", "parent"):
            guard = {"resourceVersion": queue["metadata"]["resourceVersion"]}
            queue = await self._cluster.patch(kinds.QUEUE, queue, {"metadata": guard, "spec": {"parent": "root"}})
        self._report_flaws(queue)

    async def _annotate(self, queue: Obj, closed_by_parent: bool) -> Obj:
        if (annotations_of(queue).get(keys.CLOSED_BY_PARENT) == "true") == closed_by_parent:
            return queue
        annotations = {keys.CLOSED_BY_PARENT: str(closed_by_parent).lower()}
        return await self._cluster.patch(kinds.QUEUE, queue, {"metadata": {"annotations": annotations}})

    def _report_flaws(self, queue: Obj) -> None:
        """Record an event for each error in a queue that the webhook would have refused.

        The webhook is optional, so such a queue can exist.
        """
        generation = queue["metadata"]["generation"]
        if self._checked.get(name_of(queue)) != generation:
            self._checked[name_of(queue)] = generation
            found = admission.field_flaws(queue) or self._tree.flaws(queue, self._settings.queue_rules.max_depth)
            if found:
                self._cluster.record(kinds.QUEUE, queue, Note(INVALID_SPEC, "; ".join(found)))


def _place(group: Obj | None) -> tuple[str, str] | None:
    """Return the queue of a PodGroup and its phase in lower case, or None if `group` is None."""
    if group is None:
        return None
    return at(group, "spec", "queue") or "default", (at(group, "status", "phase") or "Pending").lower()
