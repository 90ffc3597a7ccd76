"""The watches that fill the stores: kopf for the objects that the controllers own, `kube` for numerous built-in ones.

Only kopf's event handlers are used. They leave no finalizer and no annotation on an object, so Volcano's controllers
can take over at any time. kopf does not report objects that were deleted while its watch was broken, nor when a list
is complete; `Watches.reconcile_stores` covers both with lists of its own.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Iterable
from typing import Any, TypedDict

import aiohttp
import kopf
import msgspec
from yarl import URL

from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import Obj, key_of
from vcsched.controllers.store import Store
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.link import Synced
from vcsched.kube.objects import Object
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.watch.known import Known
from vcsched.kube.watch.reflector import Reflector

log = logging.getLogger(__name__)

_IDENTITY: Any = "vcsched"  # kopf's default needs a user name, which the image's user does not have
_RESYNC_S = 300.0
_AFTER_RELIST_S = 10.0


class Watches:
    """The kopf operator that feeds the stores of a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.registry = kopf.OperatorRegistry()
        self.settings = kopf.OperatorSettings()
        self.started = asyncio.Event()
        self._cluster = cluster
        self._relisted = {resource: asyncio.Event() for resource in cluster.stores}
        self._logged_in = False
        self.settings.posting.enabled = False
        self.settings.scanning.disabled = True  # needs no access to CRDs and namespaces
        self.settings.watching.server_timeout = 600
        self.settings.watching.chunk_size = 500
        self.settings.networking.error_backoffs = [0.5, 1, 2, *[5] * 720]
        self.settings.queueing.idle_timeout = 1.0
        self.settings.queueing.exit_timeout = 0.1
        self.settings.persistence.diffbase_storage = _NoDiffBase()
        kopf.on.login(registry=self.registry)(self._login)
        for resource in cluster.stores:
            self._register(resource)

    async def run(self) -> None:
        """Run kopf until cancelled. It installs its signal handlers before it sets `started`."""
        await kopf.operator(
            registry=self.registry,
            settings=self.settings,
            clusterwide=True,
            standalone=True,
            ready_flag=self.started,
            identity=_IDENTITY,
        )

    async def reconcile_stores(self) -> None:
        """List each resource again after kopf has done so, and every few minutes, until cancelled."""
        await asyncio.gather(*map(self._reconcile_store, self._relisted))

    async def _reconcile_store(self, resource: Resource) -> None:
        relisted = self._relisted[resource]
        while True:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(relisted.wait(), _RESYNC_S)
            await asyncio.sleep(_AFTER_RELIST_S)
            relisted.clear()
            try:
                await self._cluster.refresh(resource)
            except ApiError as error:
                log.warning("cannot list %s: %s", resource.full_name, error)
                relisted.set()

    def _register(self, resource: Resource) -> None:
        store, relisted = self._cluster.stores[resource], self._relisted[resource]

        async def feed(event: Any, **_: Any) -> None:
            if event["type"] == "DELETED":
                store.remove(event["object"])
                return
            if event["type"] is None:
                relisted.set()
            store.put(event["object"])

        selector = resource.group, resource.version, resource.plural
        kopf.on.event(*selector, id=resource.full_name, registry=self.registry)(feed)

    async def _login(self, **_: Any) -> kopf.AiohttpSession:
        login = self._cluster.client.login
        if self._logged_in:  # kopf asks again after a 401
            await asyncio.sleep(1)
            await login.renew(login.credential)
        self._logged_in = True
        return kopf.AiohttpSession(server=login.server, aiohttp_session=_session(login))


class _NoDiffBase(kopf.DiffBaseStorage):
    """Spares kopf the deep copy of each object that only its change handlers would use."""

    def build(self, **_: Any) -> Any:
        return {}

    def fetch(self, **_: Any) -> None:
        return None

    def store(self, **_: Any) -> None:
        return None


def _session(login: Login) -> aiohttp.ClientSession:
    """Return a session whose requests carry the login's current identity, proxy and TLS server name."""

    class Request(aiohttp.ClientRequest):
        def __init__(self, *args: Any, **options: Any) -> None:
            options |= {"server_hostname": login.server_name, "proxy": URL(login.proxy) if login.proxy else None}
            options["ssl"] = login.tls or True  # replaced when a client certificate is renewed
            super().__init__(*args, **options)
            self.headers.extend(login.headers)

    connector = aiohttp.TCPConnector(limit=0)
    return aiohttp.ClientSession(connector=connector, request_class=Request, headers={"User-Agent": "vcsched"})


# -------------------------------------------------------------------- watches of `kube`


class Reflection:
    """A `kube` reflector that feeds `known`. `synced` is set once the first list is complete."""

    def __init__(self, client: Client, known: Known[Any]) -> None:
        self.synced = asyncio.Event()
        reflector = Reflector(client, known.kind, self._notice, vital=True)
        reflector.known = known
        self.run = reflector.run

    def _notice(self, message: object) -> None:
        if isinstance(message, Synced):
            self.synced.set()


class _Meta(TypedDict, total=False):
    name: str
    namespace: str
    uid: str
    resourceVersion: str
    labels: dict[str, str] | None
    annotations: dict[str, str] | None


class _Spec(TypedDict, total=False):
    replicas: int | None


class _Outline(TypedDict, total=False):
    metadata: _Meta
    spec: _Spec


_OUTLINE: msgspec.json.Decoder[Any] = msgspec.json.Decoder(_Outline)


class Outlines(Known[Any]):
    """Feeds a store with the names, labels, annotations and `spec.replicas` of the objects of one kind."""

    def __init__(self, kind: type[Object]) -> None:
        super().__init__(kind, lambda _: None)
        self.store = Store()

    def upsert(self, raw: msgspec.Raw | bytes) -> tuple[str, str]:
        obj: Obj = _OUTLINE.decode(raw)
        self.store.put(obj, force=True)  # the reflector is the only source, and delivers in order
        return key_of(obj), obj["metadata"]["resourceVersion"]

    def remove(self, raw: msgspec.Raw | bytes) -> str:
        obj: Obj = _OUTLINE.decode(raw)
        self.store.remove(obj)
        return str(obj["metadata"]["resourceVersion"])

    def only(self, keys: Iterable[str]) -> None:
        for key in self.store.objects.keys() - set(keys):
            self.store.remove(self.store.objects[key])
