"""Hides the objects of ended jobs from the *reader*, the code that consumes the watches, until the objects are needed
again.

A Job that nobody deletes stays in the cluster with its PodGroup and its pods. Some time after the Job's end, the reader
is told that these objects are deleted. They are then *shelved*: kept here, compressed.

Shelved objects are *recalled*, that is passed to the reader as new objects, in three cases: the job runs again, another
object names one of them, or somebody asks about one. The reader always sees all of a job's objects or none.

Objects are linked by names. A *name* here is the digest of "namespace/name", without the kind. If unrelated objects
share a name, the only effect is that they are shelved and recalled together. No I/O here.
"""

from collections import OrderedDict
from collections.abc import Callable, Container, Iterable
from contextlib import suppress

import msgspec

from vcsched.kube.keys import AFTER, GROUP_NAME
from vcsched.kube.link import Deleted, Inbound, Unreadable, Upsert, Wrote
from vcsched.kube.objects import Object, Pod, PodGroup, VolcanoJob, Workload, key_of
from vcsched.kube.watch.packed_objects import PackedObjects
from vcsched.kube.watch.uids import digest
from vcsched.kube.workloads import kinds, status
from vcsched.kube.workloads.after import dependencies_in
from vcsched.kube.workloads.outline import FieldError
from vcsched.kube.workloads.references import labelled_owner

SHELVE_AFTER_S = 600.0
"""How long an ended job stays in the cache before it is shelved, so that its last metrics are scraped."""

_OWNERS = (Workload, VolcanoJob)
_KINDS = (Pod, PodGroup, *_OWNERS)
_VCJOB = f"{kinds.VCJOB.group}/{kinds.VCJOB.versions[0]}", kinds.VCJOB.kind
_POD_ENDS = ("Succeeded", "Failed")
_ENDS = (status.COMPLETED, status.FAILED, status.CANCELLED)


class EndedJobs:
    """A filter between the link and its consumer (the reader) that shelves the objects of ended jobs, and recalls them
    when they are needed. `steady` is a monotonic clock in seconds.

    The lists of different kinds arrive in any order. So until `listed` is called, each ended object is shelved at once,
    unless the object's uid is in `needed`.
    """

    def __init__(self, steady: Callable[[], float], needed: Container[str] = ()) -> None:
        self._steady = steady
        self._needed: Container[str] | None = needed  # None once the lists are complete
        self._shelved = PackedObjects()
        self._referrers: dict[int, list[int]] = {}  # the names of shelved objects, by each name that they link to
        self._links: dict[str, tuple[int, ...]] = {}  # by uid of an object that goes on: the names that it needs
        self._in_use: dict[int, int] = {}  # how many of these need a name
        self._ended: dict[str, Object] = {}  # by uid, the ended objects that the reader has
        self._ended_by_name: dict[int, dict[str, Object]] = {}  # the same by their own names and their links
        self._due: OrderedDict[str, float] = OrderedDict()  # when to shelve the owners among them, the next first

    # ---------------------------------------------------------------- for the reader

    def take(self, messages: Iterable[Inbound]) -> list[Inbound]:
        """Filter inbound messages: drop the ones about shelved objects, and add an `Upsert` for each object that must
        be recalled.
        """
        passed: list[Inbound] = []
        for message in messages:
            if type(message) is Upsert and isinstance(message.obj, _KINDS):
                if not self._goes_on(message.obj) and not self._arrived(message.obj, passed):
                    continue
            elif type(message) is Wrote and isinstance(message.obj, _KINDS):
                if not self._goes_on(message.obj) and not self._arrived(message.obj, passed):
                    message.obj = None
            elif type(message) is Deleted and issubclass(message.kind, _KINDS):
                if not self._forget(message.uid):
                    self._unshelve(digest(message.key), message.uid)
            elif type(message) is Unreadable and issubclass(message.kind, _KINDS):
                passed += self.recall([digest(message.key)])
            passed.append(message)
        return passed

    def listed(self) -> list[Inbound]:
        """Record that the first lists are complete.

        Recall and return the objects that were shelved too early: their job has not ended, or their owner is not
        shelved.
        """
        self._needed = None
        without_owner = [name for name in self._referrers if name not in self._shelved]
        return self.recall([*self._in_use, *self._ended_by_name, *without_owner])

    def shelve_due(self) -> list[Object]:
        """Shelve the jobs that ended at least `SHELVE_AFTER_S` ago, and return their objects.

        The caller must remove the objects from its own state, in the returned order.
        """
        now, shelved = self._steady(), list[Object]()
        while self._due and self._due[uid := next(iter(self._due))] <= now:
            self._postpone(uid)
            shelved += self._shelve_with_parts(self._ended[uid])
        return shelved

    def recall(self, names: Iterable[int]) -> list[Inbound]:
        """Unshelve the objects that have one of these names or are linked to one, and return an `Upsert` for each."""
        recalled = self.copies(names)
        for obj in recalled:
            self._shelved.discard(name_of(obj))
            for link in _links_of(obj):
                self._referrers.pop(link, None)
            self._note_ended(obj)
        return [Upsert(obj) for obj in recalled]

    def copies(self, names: Iterable[int]) -> list[Object]:
        """Return the shelved objects that have one of these names or are linked to one, owners first."""
        found, todo, seen = list[Object](), list(names), set[int]()
        while todo:
            if (name := todo.pop()) not in seen:
                seen.add(name)
                todo += self._referrers.get(name, ())
                for obj in self._shelved.get(name):
                    found.append(obj)
                    todo += _links_of(obj)
        return sorted(found, key=_rank)

    def names(self) -> list[int]:
        """Return the names of all shelved objects."""
        return list(self._shelved)

    def outermost(self, name: int) -> list[Object]:
        """Return copies of the shelved workloads and vcjobs with this name that are not part of another job."""
        return [obj for obj in self._shelved.get(name) if is_outermost(obj)]

    # ---------------------------------------------------------------- parts

    def _goes_on(self, obj: Object) -> bool:
        """Return whether an object is an already known pod that has not ended and depends on no other job. This is the
        fast path for most events.
        """
        meta = obj.metadata
        is_live_pod = isinstance(obj, Pod) and obj.status.phase not in _POD_ENDS
        return is_live_pod and meta.uid in self._links and AFTER not in meta.annotations

    def _arrived(self, obj: Object, passed: list[Inbound]) -> bool:
        """Record a new version of an object, and return whether the object should be passed to the reader.

        Shelved objects that the new version needs are appended to `passed`.
        """
        uid, links, has_ended = obj.metadata.uid, _links_of(obj), _has_ended(obj)
        is_new = not self._forget(uid)
        namesakes = self._shelved.get(name := name_of(obj))
        if old := next((each for each in namesakes if each.metadata.uid == uid), None):
            if has_ended and _links_of(old) == links:  # as when it is being deleted
                self._unshelve(name, uid)
                self._shelve(obj)
                return False
            passed += self.recall([name])
            is_new = not self._forget(uid)
        if has_ended and is_new and self._needed is not None and uid not in self._needed:
            self._shelve(obj)
            return False
        if not isinstance(obj, Pod):
            links += (name,)
        if has_ended:
            self._note_ended(obj)
        else:
            links = self._links[uid] = links + _awaited(obj)
            for link in links:
                self._in_use[link] = self._in_use.get(link, 0) + 1
        if self._needed is None and self._shelved:
            passed += self.recall(links)
        return True

    def _note_ended(self, obj: Object) -> None:
        uid = obj.metadata.uid
        self._ended[uid] = obj
        for name in name_of(obj), *_links_of(obj):
            self._ended_by_name.setdefault(name, {})[uid] = obj
        if isinstance(obj, _OWNERS):
            self._postpone(uid)

    def _postpone(self, uid: str) -> None:
        self._due[uid] = self._steady() + SHELVE_AFTER_S
        self._due.move_to_end(uid)

    def _forget(self, uid: str) -> bool:
        """Forget an object that the reader has, and return whether it was known."""
        if (links := self._links.pop(uid, None)) is not None:
            for name in links:
                if left := self._in_use.pop(name) - 1:
                    self._in_use[name] = left
            return True
        if (obj := self._ended.pop(uid, None)) is None:
            return False
        self._due.pop(uid, None)
        for name in {name_of(obj), *_links_of(obj)}:
            del self._ended_by_name[name][uid]
            if not self._ended_by_name[name]:
                del self._ended_by_name[name]
        return True

    def _shelve_with_parts(self, owner: Object) -> list[Object]:
        """Shelve an owner and all objects linked to it, provided that all of them have ended. Return the shelved
        objects, owners last.
        """
        found: dict[str, Object] = {}
        names = [name_of(owner)]
        seen = set(names)
        while names:
            linked = self._ended_by_name.get(name := names.pop(), {})
            if name in self._in_use or not any(name_of(each) == name for each in linked.values()):
                return []
            for obj in (each for uid, each in linked.items() if uid not in found):
                new = {name_of(obj), *_links_of(obj)} - seen
                seen |= new
                names += new
            found |= linked
        for uid, obj in found.items():
            self._forget(uid)
            self._shelve(obj)
        return sorted(found.values(), key=_rank, reverse=True)

    def _shelve(self, obj: Object) -> None:
        self._shelved.add(name := name_of(obj), obj)
        for link in _links_of(obj):
            self._referrers.setdefault(link, []).append(name)

    def _unshelve(self, name: int, uid: str) -> None:
        namesakes = self._shelved.get(name)
        self._shelved.discard(name)
        for obj in namesakes:
            if obj.metadata.uid != uid:
                self._shelved.add(name, obj)
                continue
            for link in _links_of(obj):
                self._referrers[link].remove(name)
                if not self._referrers[link]:
                    del self._referrers[link]


def name_of(obj: Object) -> int:
    """Return the name by which `EndedJobs` knows an object."""
    return digest(key_of(obj))


def is_outermost(obj: Object) -> bool:
    """Return whether an object is a workload or vcjob that does not belong to another job."""
    return isinstance(obj, _OWNERS) and not _owner_of(obj)


def _has_ended(obj: Object) -> bool:
    """Return whether an object has ended and may be shelved.

    Only two sorts of object qualify: owners whose status reports their end, and the pods and PodGroups of such owners.
    """
    if isinstance(obj, Pod):
        return obj.status.phase in _POD_ENDS and bool(_owner_of(obj))
    if isinstance(obj, PodGroup):
        return obj.status.phase == "Completed" and bool(_owner_of(obj))
    if isinstance(obj, VolcanoJob):
        return status.vcjob({"status": msgspec.to_builtins(obj.status)}).has_ended
    return isinstance(obj, Workload) and obj.summary is not None and obj.summary.state in _ENDS


def _owner_of(obj: Object) -> str:
    """Return the name of an object's owner, if the owner is of a kind whose status reports its end.

    Return "" for owners such as a CronJob or a ReplicaSet.
    """
    for owner in obj.metadata.owner_references:
        kind = owner.api_version, owner.kind
        if owner.controller and (kind == _VCJOB or (kind in kinds.BY_KIND and kinds.BY_KIND[kind].reader)):
            return owner.name
    labelled = labelled_owner(obj.metadata) if isinstance(obj, Pod) else None
    return labelled.name[2] if labelled is not None and kinds.BY_NAME[labelled.name[0]].reader else ""


def _links_of(obj: Object) -> tuple[int, ...]:
    """Return the name digests of the objects that `obj` is linked to: its owner and, for a pod, its PodGroup.

    A PodGroup that is named after the owner's uid needs no link, because that PodGroup has the same owner.
    """
    meta, owner = obj.metadata, _owner_of(obj)
    links = (digest(f"{meta.namespace}/{owner}"),) if owner else ()
    group = meta.annotations.get(GROUP_NAME) if isinstance(obj, Pod) else None
    if group and group != owner and not any(group.endswith(each.uid) for each in meta.owner_references):
        return (*links, digest(f"{meta.namespace}/{group}"))
    return links


def _awaited(obj: Object) -> tuple[int, ...]:
    """Return the names of the jobs that an object depends on."""
    if text := obj.metadata.annotations.get(AFTER):
        with suppress(FieldError):
            return tuple(digest(f"{obj.metadata.namespace}/{each.name}") for each in dependencies_in(text))
    return ()


def _rank(obj: Object) -> int:
    return 0 if is_outermost(obj) else 1 if isinstance(obj, _OWNERS) else 2 if isinstance(obj, PodGroup) else 3
