"""Answers list requests, whole or in pages.

As with etcd, all pages of a list show the state at the time of its first page. A continue token names a snapshot that
is kept in memory. The oldest snapshots are dropped, and their tokens then get 410, as after a compaction.
"""

import base64
from collections import OrderedDict

import msgspec

from vcsched.simulator.storage.errors import ApiError, expired
from vcsched.simulator.storage.resources import Resource
from vcsched.simulator.storage.selectors import Test
from vcsched.simulator.storage.store import Store, Version

_KEPT = 64


class Page(msgspec.Struct):
    """One page of a list: its objects, its resource version, the continue token and the number of remaining items."""

    versions: list[Version]
    rv: int
    token: str = ""
    remaining: int = 0


class Lists:
    """Answers list requests of one store."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._snapshots: OrderedDict[int, tuple[int, list[Version]]] = OrderedDict()
        self._last = 0

    def page(self, resource: Resource, namespace: str, test: Test | None, limit: int = 0, token: str = "") -> Page:
        """Return one page of a list, or the whole list if `limit` is 0.

        `test` is the request's label and field selector, as a predicate. `token` is the continue token. Raises ApiError
        410 if it has expired.
        """
        if token:
            number, start = self._read(token)
            rv, versions = self._snapshots[number]
            self._snapshots.move_to_end(number)
        else:
            number, start = 0, 0
            rv, versions = self._store.rv, self._all(resource, namespace, test)
        stop = start + limit if limit else len(versions)
        if stop >= len(versions):
            return Page(versions[start:], rv)
        if not number:
            number = self._last = self._last + 1
            self._snapshots[number] = (rv, versions)
            if len(self._snapshots) > _KEPT:
                self._snapshots.popitem(last=False)
        following = base64.urlsafe_b64encode(f"{number}:{stop}".encode()).decode()
        return Page(versions[start:stop], rv, following, len(versions) - stop)

    def forget(self) -> None:
        """Drop all snapshots, as a compaction does."""
        self._snapshots.clear()

    def _all(self, resource: Resource, namespace: str, test: Test | None) -> list[Version]:
        objects = self._store.table(resource.table).objects
        prefix = f"{namespace}/" if namespace else ""
        keys = sorted(key for key in objects if key.startswith(prefix)) if prefix else sorted(objects)
        found = [objects[key] for key in keys]
        return [version for version in found if test(version.obj)] if test else found

    def _read(self, token: str) -> tuple[int, int]:
        try:
            number, _, start = base64.urlsafe_b64decode(token).decode().partition(":")
            read = int(number), int(start)
        except ValueError:
            raise ApiError(400, "continue key is not valid: it must come from an earlier list") from None
        if read[0] not in self._snapshots:
            raise expired("The provided continue parameter is too old: list again without it.")
        return read


def encode(resource: Resource, page: Page) -> bytes:
    """Return a page as the JSON of a List object, reusing the stored encoding of each item."""
    meta: dict[str, object] = {"resourceVersion": str(page.rv)}
    if page.token:
        meta |= {"continue": page.token, "remainingItemCount": page.remaining}
    return b'{"kind":"%sList","apiVersion":"%s","metadata":%s,"items":[%s]}' % (
        resource.kind.encode(),
        resource.api_version.encode(),
        msgspec.json.encode(meta),
        b",".join(version.body for version in page.versions),
    )
