"""The controllers' access to the API server: reading and writing objects, and recording events."""

import asyncio
import logging
from collections.abc import AsyncIterator, Callable, Iterable
from functools import partial
from typing import Any

import msgspec

from vcsched.controllers import kinds
from vcsched.controllers.objects import Note, Obj, annotations_of, key_of, name_of, namespace_of, picked, uid_of
from vcsched.controllers.store import Store
from vcsched.kube import keys
from vcsched.kube.http.client import JSON, MERGE_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.paging import pages
from vcsched.kube.link import Event, Reference
from vcsched.kube.nesting import read_nested
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.write.events import Recorder
from vcsched.model.eviction_pause import pause_of

log = logging.getLogger(__name__)

COMPONENT = "vc-controller-manager"
_PAGE = 500
LONGEST_MESSAGE = 1000

encode = msgspec.json.Encoder().encode
decode: Callable[[bytes | msgspec.Raw], Obj] = partial(read_nested, msgspec.json.Decoder(dict[str, Any]).decode)


class Cluster:
    """The controllers' API client. Each reply of the API server also updates the cache (`stores`).

    Methods raise `ApiError`. Once the lease is lost, they raise `FencedError`.
    """

    def __init__(self, client: Client) -> None:
        self.client = client
        self.stores: dict[Resource, Store] = {}
        self._recorder = Recorder(client, COMPONENT)
        self._recorded = asyncio.Event()
        self._recorder.on_ready = self._recorded.set

    # ---------------------------------------------------------------- reading

    async def get(self, resource: Resource, key: str) -> Obj | None:
        """Read the live object; None if it does not exist."""
        namespace, _, name = key.rpartition("/")
        store = self.stores.get(resource)
        cached = store.get(key) if store else None
        try:
            return self._seen(resource, await self.client.get(resource.path(namespace, name)))
        except ApiError as error:
            if not is_not_found(error):
                raise
        if store and cached:
            store.remove(cached)
        return None

    async def namespace_queue(self, obj: Obj) -> str:
        """Fetch the default queue of an object's namespace. Return "" if the namespace names no queue."""
        return annotations_of(await self.get(kinds.NAMESPACE, namespace_of(obj))).get(keys.QUEUE_NAME, "")

    async def items(self, resource: Resource, namespace: str = "", **params: str) -> AsyncIterator[Obj]:
        """List the live objects of one namespace or of all, page by page."""

        async def get(query: dict[str, str]) -> Obj:
            return decode(await self.client.get(resource.path(namespace), query, timeout_s=60))

        async for page in pages(get, limit=str(_PAGE), **params):
            for item in page.get("items") or ():
                yield item

    async def relist(self, resource: Resource) -> None:
        """List a resource and make its store match the list.

        Objects that change during the list keep their newer state.
        """
        store = self.stores[resource]
        unlisted = store.stored()
        async for obj in self.items(resource):
            store.put(obj, force=store.still_has(key_of(obj), unlisted.pop(key_of(obj), None)))
        for stored in unlisted.values():
            store.remove(store.unpacked(stored))

    # ---------------------------------------------------------------- writing

    async def create(self, resource: Resource, obj: Obj) -> Obj:
        path = resource.path(obj["metadata"].get("namespace", ""))
        return self._seen(resource, await self.client.create(path, typed(resource, obj)))

    async def ensure(self, resource: Resource, obj: Obj) -> tuple[Obj, bool]:
        """Create an object, or fetch the existing object of that name.

        Return the object, and whether it was created.
        """
        try:
            return await self.create(resource, obj), True
        except ApiError as error:
            found = await self.get(resource, key_of(obj)) if error.status == 409 else None
            if found is None:
                raise
            return found, False

    async def update(self, resource: Resource, obj: Obj) -> Obj:
        """Replace an object. Fails with a conflict if the object has changed since it was read."""
        return await self._write("PUT", resource, obj, "", typed(resource, obj))

    async def set_status(self, resource: Resource, obj: Obj, status: Obj) -> Obj:
        """Replace the status of a custom resource, unless it is unchanged.

        Fails with a conflict if `obj` is outdated.
        """
        if status == (obj.get("status") or {}):
            return obj
        meta = picked(obj["metadata"], ("name", "namespace", "uid", "resourceVersion"))
        return await self._write("PUT", resource, obj, "status", typed(resource, {"metadata": meta, "status": status}))

    async def patch(self, resource: Resource, obj: Obj, patch: Obj, subresource: str = "", **params: str) -> Obj:
        """Apply a merge patch to an object. The patch fails if the object was replaced by another of the same name."""
        guarded = patch | {"metadata": patch.get("metadata", {}) | {"uid": uid_of(obj)}}
        return await self._write("PATCH", resource, obj, subresource, encode(guarded), **params)

    async def delete(self, resource: Resource, obj: Obj, propagation: str = "Background") -> None:
        """Delete an object, but not a later one of the same name. It is not an error if the object is gone already."""
        options = {"preconditions": {"uid": uid_of(obj)}, "propagationPolicy": propagation}
        store = self.stores.get(resource)
        try:
            reply = decode(await self.client.delete(resource.path(namespace_of(obj), name_of(obj)), encode(options)))
        except ApiError as error:
            if error.status != 409 and not is_not_found(error):
                raise
            reply = {}
        if store and reply.get("metadata", {}).get("finalizers"):
            store.put(reply)
        elif store:
            store.remove(obj)

    async def evict(self, pods: Iterable[Obj]) -> bool:
        """Delete running pods and return True. If an administrator has paused evictions, do nothing and return False.

        Use this for the controllers' own decisions, not for deletions that a job's policy or a user asks for.
        """
        try:
            root = await self.get(kinds.QUEUE, "root")
        except ApiError as error:
            if error.status == 403:  # a role that was written before there was a pause
                log.warning("a pause of evictions is not obeyed here: %s; apply deploy/controllers/rbac.yaml", error)
            elif error.status != 404:  # without the CRD there is no pause
                raise
            root = None
        if pause_of(annotations_of(root)):
            return False
        await asyncio.gather(*(self.delete(kinds.POD, pod) for pod in pods))
        return True

    async def _write(
        self, method: str, resource: Resource, obj: Obj, subresource: str, body: bytes, **params: str
    ) -> Obj:
        path = resource.path(namespace_of(obj), name_of(obj), subresource)
        try:
            content_type = MERGE_PATCH if method == "PATCH" else JSON
            return self._seen(resource, await self.client.request(method, path, body, content_type, params))
        except ApiError as error:
            if error.status in (404, 409) and resource in self.stores:
                await self.get(resource, key_of(obj))  # so that the next attempt does not wait for the watch
            raise

    def _seen(self, resource: Resource, reply: bytes) -> Obj:
        obj = decode(reply)
        if resource in self.stores:
            self.stores[resource].put(obj)
        return obj

    # ---------------------------------------------------------------- events

    def record(self, resource: Resource, obj: Obj, note: Note) -> None:
        """Queue an event about an object."""
        about = Reference(resource.kind, namespace_of(obj), name_of(obj), uid_of(obj), resource.api_version)
        self._recorder.record(Event(about, note.type, note.reason, note.message[:LONGEST_MESSAGE]))
        self._recorded.set()

    async def send_events(self) -> None:
        """Send queued events one at a time, until cancelled."""
        while True:
            await self._recorded.wait()
            self._recorded.clear()
            while await self._recorder.send_one():
                pass


def is_not_found(error: ApiError) -> bool:
    """Return whether an error means that the object does not exist.

    The status alone does not tell, because a starting API server answers 404 for all custom resources.
    """
    return error.status == 404 and error.message.endswith('" not found')


def typed(resource: Resource, obj: Obj) -> bytes:
    """Encode an object with its apiVersion and kind."""
    return encode({"apiVersion": resource.api_version, "kind": resource.kind, **obj})
