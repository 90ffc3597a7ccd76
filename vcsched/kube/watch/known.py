"""Reduces the lists and watch events of one kind to real changes, by remembering what the session thread already has.

The API server sends many objects repeatedly. Each new list repeats them, heartbeats change only fields that we ignore,
and a write's result arrives both in the reply and in the watch. Only changes of fields that we read are passed on. The
newest resourceVersion of each object is kept, so that outdated events are recognised (docs/design.md#watches).

This module does no I/O. The reflector passes it what the API server sends.
"""

import struct
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from operator import attrgetter

import msgspec

from vcsched.kube.link import Deleted, Inbound, Unreadable, Upsert
from vcsched.kube.objects import Object, ObjectMeta, decode, key_of
from vcsched.kube.objects.kinds import is_settled, must_keep_whole
from vcsched.kube.watch.uids import ShortUid, digest, shortened, written_out
from vcsched.kube.watch.unreadable import explain, meta_of, name_of, skeleton

_COUNTERS = ("resource_version", "generation")  # they also grow with changes of fields that are not read
_encode = msgspec.msgpack.Encoder().encode
_PACKED = struct.Struct("q16sqq")  # an `_Entry` in half the memory


class _Entry[O: Object](msgspec.Struct, gc=False):
    """What is remembered about one watched object. `version` is the newest resourceVersion seen.

    `last` stands for what was last sent to the session thread. It is one of these:

    - the object, if a write may need it;
    - otherwise a hash of the object (an int);
    - the reason why the object could not be decoded (a str).
    """

    last: O | int | str
    uid: ShortUid
    version: int
    passed: int  # the version of `last`


class Known[O: Object]:
    """Tracks the objects of one kind that were sent to the session thread, so that only real changes are passed on.

    `put` sends a message. `keep` filters the objects; None keeps all.
    """

    def __init__(self, kind: type[O], put: Callable[[Inbound], None], keep: Callable[[O], bool] | None = None) -> None:
        self.kind = kind
        self._put = put
        self._keep = keep
        self.decode: Callable[[msgspec.Raw | bytes], O] = partial(decode, kind)
        self._entries: dict[str, _Entry[O] | bytes] = {}
        self._body = tuple(name for name in kind.__struct_fields__ if name != "metadata")
        meta = type(kind().metadata)
        self._meta = attrgetter(*(name for name in meta.__struct_fields__ if name not in _COUNTERS))

    def __len__(self) -> int:
        return len(self._entries)

    def get(self, key: str) -> O | None:
        """Return the object with this "namespace/name" as it was last sent to the session thread.

        Return None if the object is unknown or unreadable, or if only a hash of it is stored (see `must_keep_whole`).
        """
        entry = self._entry(key)
        return entry.last if entry and not isinstance(entry.last, int | str) else None

    def newest(self, key: str, uid: str, told: str) -> str:
        """Return the resourceVersion to use as the precondition of a write to the object `key`.

        `told` is the version that the scheduler saw when it decided on the write. If only fields that the scheduler
        ignores have changed since then, return the newest version, which avoids a needless conflict. Otherwise return
        `told`, so that a write based on outdated data does conflict.
        """
        entry = self._entry(key)
        decided = version_of(told)
        if entry is None or entry.uid != shortened(uid) or decided < entry.passed or decided >= entry.version:
            return told
        return str(entry.version)

    # ---------------------------------------------------------------- what arrives

    def upsert(self, raw: msgspec.Raw | bytes) -> tuple[str, str]:
        """Process one object from a list or watch.

        Return the object's key and resourceVersion; a missing value is "".
        """
        try:
            obj = self.decode(raw)
        except msgspec.DecodeError as error:
            meta = meta_of(raw)
            if key := name_of(meta):
                self._refuse(key, meta, raw, error)
            return key, meta.resource_version
        key = key_of(obj)
        self._take(key, obj)
        if is_settled(obj):
            self._pack(key)
        return key, obj.metadata.resource_version

    def remove(self, raw: msgspec.Raw | bytes) -> str:
        """Process a DELETED watch event, whose object is `raw`. Return the object's resourceVersion."""
        meta = meta_of(raw)
        key = name_of(meta)
        entry = self._entry(key)
        if entry is not None and (not meta.uid or entry.uid == shortened(meta.uid)):
            self._drop(key)
        return meta.resource_version

    def only(self, keys: Iterable[str]) -> None:
        """Report every known object whose key is not in `keys` as deleted. `keys` come from a complete list."""
        there = set(keys)
        for key in [key for key in self._entries if key not in there]:
            self._drop(key)

    def saw(self, obj: O) -> O | None:
        """Record the object from a write's response, so that the watch event for the same version is not passed on.

        Return `obj` if the caller should pass it to the session thread with the write's result. Return None if a newer
        version is known, or if the object is unknown. An unknown object has been deleted since the response, or will
        still be reported by the watch.
        """
        key = key_of(obj)
        entry = self._entry(key)
        version = version_of(obj.metadata.resource_version)
        if entry is None or entry.uid != shortened(obj.metadata.uid) or 0 < version < entry.version:
            return None
        entry.last, entry.version, entry.passed = self._kept(obj), version, version
        return obj

    def versions_restart(self) -> None:
        """Forget the resourceVersions of all objects, so that lower versions are no longer dropped as outdated.

        This is needed when the API server was restored from a backup, or when another API version of the kind is read.
        """
        for entry in filter(None, map(self._entry, list(self._entries))):
            entry.version = entry.passed = -1

    # ---------------------------------------------------------------- parts

    def _entry(self, key: str) -> _Entry[O] | None:
        entry = self._entries.get(key)
        if isinstance(entry, bytes):
            last, uid, version, passed = _PACKED.unpack(entry)
            entry = self._entries[key] = _Entry(last, int.from_bytes(uid), version, passed)
        return entry

    def _pack(self, key: str) -> None:
        entry = self._entry(key)
        if entry is not None and isinstance(entry.last, int) and isinstance(entry.uid, int):
            with suppress(struct.error):  # a version beyond 64 bits
                self._entries[key] = _PACKED.pack(entry.last, entry.uid.to_bytes(16), entry.version, entry.passed)

    def _take(self, key: str, obj: O) -> None:
        entry = self._entry(key)
        uid = shortened(obj.metadata.uid)
        version = version_of(obj.metadata.resource_version)
        if entry is not None and entry.uid == uid and 0 < version <= entry.version:
            return
        if self._keep is not None and not self._keep(obj):
            if entry is not None:
                self._drop(key)
            return
        if entry is not None and entry.uid != uid:  # deleted and created again while there was no watch
            self._drop(key)
            entry = None
        if entry is None:
            self._entries[key] = _Entry(self._kept(obj), uid, version, version)
        elif self._same(entry.last, obj):
            entry.version = version
            return
        else:
            entry.last, entry.version, entry.passed = self._kept(obj), version, version
        self._put(Upsert(obj))

    def _drop(self, key: str) -> None:
        if (entry := self._entry(key)) is not None:
            del self._entries[key]
            self._put(Deleted(self.kind, key, written_out(entry.uid)))

    def _kept(self, obj: O) -> O | int:
        """Return what to store for a watched object: the object itself if a write may need it, or else its hash."""
        if must_keep_whole(obj):
            return obj
        read = self._meta(obj.metadata), [getattr(obj, name) for name in self._body]
        try:
            return digest(_encode(read))
        except OverflowError:  # a number beyond 64 bits, for which the link refuses this one object
            return obj

    def _same(self, a: O | int | str, b: O) -> bool:
        """Return whether two versions of an object agree in all fields that the scheduler reads, apart from
        resourceVersion and generation.
        """
        if isinstance(a, str):
            return False
        if isinstance(a, int):
            return a == self._kept(b)
        if self._meta(a.metadata) != self._meta(b.metadata):
            return False
        return all(getattr(a, name) == getattr(b, name) for name in self._body)

    def _refuse(self, key: str, meta: ObjectMeta, raw: msgspec.Raw | bytes, error: msgspec.DecodeError) -> None:
        """Send `Unreadable` for an object that cannot be decoded, unless the same reason was already sent."""
        entry = self._entry(key)
        uid, version = shortened(meta.uid), version_of(meta.resource_version)
        if entry is not None and entry.uid == uid and 0 < version <= entry.version:
            return
        if self._keep is not None and not self._keep(skeleton(self.kind, raw, meta)):
            if entry is not None:
                self._drop(key)
            return
        if entry is not None and entry.uid != uid:
            self._drop(key)
            entry = None
        reason = explain(error, raw)
        if entry is None:
            self._entries[key] = _Entry(reason, uid, version, version)
        elif entry.last == reason:
            entry.version = version
            return
        else:
            entry.last, entry.version, entry.passed = reason, version, version
        self._put(Unreadable(self.kind, key, meta.uid, reason))


def version_of(text: str) -> int:
    """Return a resourceVersion as a number. Return 0 if it is not a number; callers never treat 0 as outdated."""
    try:
        return int(text or 0)
    except ValueError:
        return 0
