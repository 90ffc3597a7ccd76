"""The watches that keep the controllers' object caches (`Store`) up to date.

They use the reflector of `kube`, which keeps running whatever the API server answers.
"""

import asyncio
import logging
from collections.abc import Iterable
from typing import Any, TypedDict, override

import msgspec

from vcsched.controllers.cluster import Cluster, decode
from vcsched.controllers.objects import Obj, key_of
from vcsched.controllers.store import Store
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import Synced
from vcsched.kube.objects import Object
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.watch.known import Known
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.workloads.status import by_conditions

log = logging.getLogger(__name__)

_RETRY_S = 2.0


class Reflection:
    """Lists and watches one resource, and passes the objects to `known`. `synced` is set after the first list."""

    def __init__(
        self,
        client: Client,
        known: Known[Any],
        resource: Resource | None = None,
        *,
        vital: bool = True,
        selector: str = "",
    ) -> None:
        self.synced = asyncio.Event()
        reflector = Reflector(client, known.kind, self._notice, vital=vital, resource=resource, selector=selector)
        reflector.known = known
        self.run = reflector.run

    def _notice(self, message: object) -> None:
        if isinstance(message, Synced):
            self.synced.set()


class StoreWatch(Known[Any]):
    """Watches one resource, and keeps its `Store` in `cluster.stores` up to date with complete objects.

    An object that is in the store but missing from the watch's list is not removed at once: a controller may have
    created it after the list was taken. `Cluster.relist` takes another list to decide.
    """

    def __init__(self, cluster: Cluster, resource: Resource) -> None:
        super().__init__(Object, lambda _: None)
        self._cluster = cluster
        self._resource = resource
        self._store = cluster.stores[resource]
        self._in_doubt = asyncio.Event()

    async def run(self) -> None:
        """Watch until cancelled."""
        await asyncio.gather(Reflection(self._cluster.client, self, self._resource).run(), self._relist())

    @override
    def upsert(self, raw: msgspec.Raw | bytes) -> tuple[str, str]:
        obj = decode(raw)
        self._store.put(obj)
        return key_of(obj), obj["metadata"]["resourceVersion"]

    @override
    def remove(self, raw: msgspec.Raw | bytes) -> str:
        obj = decode(raw)
        self._store.remove(obj)
        return str(obj["metadata"]["resourceVersion"])

    @override
    def only(self, keys: Iterable[str]) -> None:
        if self._store.stored().keys() - keys:
            self._in_doubt.set()

    @override
    def versions_restart(self) -> None:
        self._in_doubt.set()

    async def _relist(self) -> None:
        while await self._in_doubt.wait():
            self._in_doubt.clear()
            try:
                await self._cluster.relist(self._resource)
            except ApiError as error:
                log.warning("cannot list %s: %s", self._resource.full_name, error)
                self._in_doubt.set()
                await asyncio.sleep(_RETRY_S)


class _Meta(TypedDict, total=False):
    name: str
    namespace: str
    uid: str
    resourceVersion: str
    labels: dict[str, str] | None
    annotations: dict[str, str] | None


class _Spec(TypedDict, total=False):
    replicas: int | None
    suspend: bool | None


class _Condition(TypedDict, total=False):
    type: str
    status: str


class _Status(TypedDict, total=False):
    conditions: list[_Condition] | None


class _Outline(TypedDict, total=False):
    metadata: _Meta
    spec: _Spec


class _JobOutline(_Outline, total=False):
    status: _Status


_OUTLINE: msgspec.json.Decoder[Any] = msgspec.json.Decoder(_Outline)
_JOB_OUTLINE: msgspec.json.Decoder[Any] = msgspec.json.Decoder(_JobOutline)


class PartialObjectWatch(Known[Any]):
    """Feeds a store with partial objects of one kind: names, labels, annotations, `spec.replicas` and `spec.suspend`.

    With `of_jobs`, conditions are read too, so that the store can compress the Jobs that have ended.
    """

    def __init__(self, kind: type[Object], *, of_jobs: bool = False) -> None:
        super().__init__(kind, lambda _: None)
        self.store = Store((lambda job: by_conditions(job).has_ended) if of_jobs else None)
        self._outline = _JOB_OUTLINE if of_jobs else _OUTLINE

    @override
    def upsert(self, raw: msgspec.Raw | bytes) -> tuple[str, str]:
        obj: Obj = self._outline.decode(raw)
        self.store.put(obj, force=True)  # the reflector is the only source, and delivers in order
        return key_of(obj), obj["metadata"]["resourceVersion"]

    @override
    def remove(self, raw: msgspec.Raw | bytes) -> str:
        obj: Obj = _OUTLINE.decode(raw)
        self.store.remove(obj)
        return str(obj["metadata"]["resourceVersion"])

    @override
    def only(self, keys: Iterable[str]) -> None:
        stored = self.store.stored()
        for key in stored.keys() - keys:
            self.store.remove(self.store.unpacked(stored[key]))
