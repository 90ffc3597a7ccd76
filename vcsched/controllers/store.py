"""The controllers' cache of API objects, with one `Store` for each resource.

A store gets objects from the watch, from complete lists, and from the replies to the controllers' own writes. A
controller therefore always sees its own writes. The three sources can deliver out of order, so a store ignores older
versions of an object, and remembers the UIDs of deleted objects for a while.

Finished jobs and PodGroups are kept compressed, because they pile up in clusters where nobody deletes them.
"""

from collections import OrderedDict
from collections.abc import Callable, Iterable

import msgspec

from vcsched.controllers import kinds
from vcsched.controllers.objects import Obj, at, is_applied, key_of, uid_of
from vcsched.kube.nesting import read_nested
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.packing import Packer
from vcsched.kube.watch.known import version_of
from vcsched.kube.workloads.status import vcjob

TOMBSTONES = 20_000
_decode = msgspec.json.Decoder(Obj).decode

Listener = Callable[[Obj | None, Obj | None], None]
"""Called with the old and the new object; None stands for "did not exist" and "is deleted"."""


class Tombstones:
    """The UIDs of the most recently deleted objects, kept so that a late update cannot bring one back into a cache."""

    def __init__(self, size: int = 0) -> None:
        self._uids: OrderedDict[str, None] = OrderedDict()
        self._size = size or TOMBSTONES

    def add(self, uid: str) -> None:
        self._uids[uid] = None
        if len(self._uids) > self._size:
            self._uids.popitem(last=False)

    def __contains__(self, uid: str) -> bool:
        return uid in self._uids


class Store:
    """A cache of the objects of one resource, by "namespace/name".

    Objects for which `has_ended` is true are kept compressed. Such objects are missing from `objects`, and `get`
    returns a decompressed copy.
    """

    def __init__(self, has_ended: Callable[[Obj], bool] | None = None) -> None:
        self.objects: dict[str, Obj] = {}
        self._has_ended = has_ended
        self._ended: dict[str, bytes] = {}
        self._packer = Packer()
        self._listeners: list[Listener] = []
        self._deleted = Tombstones()

    def get(self, key: str) -> Obj | None:
        return self.objects.get(key) if key not in self._ended else self.unpacked(self._ended[key])

    def stored(self) -> dict[str, Obj | bytes]:
        """Return all objects by key, the ended ones as compressed bytes."""
        return {**self.objects, **self._ended}

    def still_has(self, key: str, stored: Obj | bytes | None) -> bool:
        """Return whether the entry for `key` is unchanged since the method `stored` returned it."""
        return stored is not None and stored is (self._ended.get(key) or self.objects.get(key))

    def unpacked(self, stored: Obj | bytes) -> Obj:
        return read_nested(_decode, self._packer.unpack(stored)[0]) if isinstance(stored, bytes) else stored

    def subscribe(self, listener: Listener) -> None:
        """Call the listener for every object that exists, and from now on for every change."""
        self._listeners.append(listener)
        for key in [*self.objects, *self._ended]:
            listener(None, self.get(key))

    def put(self, obj: Obj, *, force: bool = False) -> None:
        """Store a version of an object and notify the listeners, unless a newer one is known.

        `force` accepts older versions too.
        """
        key = key_of(obj)
        old = self.get(key)
        if old is not None and _version(obj) == _version(old):
            return
        if not force and (uid_of(obj) in self._deleted or (old is not None and _version(obj) < _version(old))):
            return
        if old is not None and uid_of(old) != uid_of(obj):
            self.remove(old)
            old = None
        if obj.get("status") or not is_applied(obj):
            obj["metadata"].pop("managedFields", None)
        if self._has_ended is not None and self._has_ended(obj):
            self._ended[key] = self._packer.pack(msgspec.json.encode(obj))
            self.objects.pop(key, None)
        else:
            self.objects[key] = obj
            self._ended.pop(key, None)
        for listener in self._listeners:
            listener(old, obj)

    def remove(self, obj: Obj) -> None:
        """Remove a deleted object and notify the listeners. A newer object of the same name stays."""
        self._deleted.add(uid_of(obj))
        old = self.get(key := key_of(obj))
        if old is not None and uid_of(old) == uid_of(obj):
            self.objects.pop(key, None)
            self._ended.pop(key, None)
            for listener in self._listeners:
                listener(old, None)


def stores_for(resources: Iterable[Resource]) -> dict[Resource, Store]:
    """Return an empty store for each resource."""
    ends: dict[Resource, Callable[[Obj], bool]] = {
        kinds.POD_GROUP: lambda group: bool(at(group, "status", "phase") == "Completed"),
        kinds.JOB: lambda job: vcjob(job).has_ended,
    }
    return {resource: Store(ends.get(resource)) for resource in resources}


class Index:
    """The objects of a store, grouped by a value that is computed from each object.

    Objects whose value is "" are left out. When a group changes, `changed` is called with the group's value.
    """

    def __init__(self, store: Store, value_of: Callable[[Obj], str], changed: Callable[[str], None] | None = None):
        self._value_of = value_of
        self._changed = changed
        self._store = store
        self._groups: dict[str, dict[str, None]] = {}  # keys by value
        store.subscribe(self._update)

    def get(self, value: str) -> list[Obj]:
        return [obj for key in self._groups.get(value, ()) if (obj := self._store.get(key)) is not None]

    def __contains__(self, value: str) -> bool:
        return value in self._groups

    def _update(self, old: Obj | None, new: Obj | None) -> None:
        before, after = (self._value_of(obj) if obj else "" for obj in (old, new))
        if old and before:
            del self._groups[before][key_of(old)]
            if not self._groups[before]:
                del self._groups[before]
        if new and after:
            self._groups.setdefault(after, {})[key_of(new)] = None
        if self._changed is not None:
            for value in {before, after} - {""}:
                self._changed(value)


def oldest_first(objects: Iterable[Obj]) -> list[Obj]:
    """Sort by creation time; within a second, by resourceVersion."""
    return sorted(objects, key=lambda obj: (obj["metadata"].get("creationTimestamp", ""), _version(obj)))


def _version(obj: Obj) -> int:
    return version_of(obj["metadata"].get("resourceVersion", ""))
