"""Runs the simulator: store, API, kubelet, controllers and garbage collection on one event loop.

`ApiServer` runs it in a thread of this process: use it in a `with` block, `load` the objects of a World, and call
`write_kubeconfig`. Tests reach the registry and the faults through `call`, which runs a function on the server's loop.

`process.ApiServerProcess` runs the simulator in a separate process. That class and `vcsched simulate` use `serve`.
"""

import asyncio
import gc
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import uvloop
import yaml
from aiohttp import web

from vcsched.simulator.http.apiserver import Api
from vcsched.simulator.http.faults import Fault, Faults
from vcsched.simulator.storage import seed
from vcsched.simulator.storage.registry import Registry
from vcsched.simulator.storage.store import Obj, Store
from vcsched.simulator.workers.controllers import Controllers
from vcsched.simulator.workers.kubelet import Kubelet, Pace
from vcsched.simulator.workers.owners import Owners
from vcsched.simulator.workers.resource_claims import ResourceClaims
from vcsched.simulator.workers.unserved import Unserved
from vcsched.simulator.workers.volumes import Volumes

START_TIMEOUT_S = 30
_LARGEST_BODY = 3 * 1024 * 1024  # the real server's limit


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings of a simulator.

    Port 0 picks a free port. `history` is the number of changes that are kept for each kind, so that watches can
    resume.
    """

    host: str = "127.0.0.1"
    port: int = 0
    pace: Pace = field(default_factory=Pace)
    history: int = 20_000
    seed: int = 0


class Simulation:
    """The simulator's store, HTTP API, kubelet and controllers, wired together. Create and use it on one event loop."""

    def __init__(self, settings: Settings, objects: Iterable[Obj] = ()) -> None:
        self.settings = settings
        self.store = Store(settings.history)
        self.registry = Registry(self.store, settings.seed)
        self.faults = Faults(settings.seed)
        self.faults.on_add = self._wake
        self.api = Api(self.store, self.registry, self.faults)
        self.stand_ins = (
            Kubelet(self.registry, settings.pace),
            Controllers(self.registry, Owners(self.registry)),
            Volumes(self.registry),
            ResourceClaims(self.registry),
            Unserved(self.registry),
        )
        self._tasks: list[asyncio.Task[None]] = []
        self._server: asyncio.Server | None = None
        self._web: web.Server | None = None
        self.port = settings.port
        self.load([*seed.objects(), *objects])

    def load(self, objects: Iterable[Obj]) -> None:
        """Store objects as they are, including their uid and status."""
        for obj in objects:
            self.registry.load(obj)

    async def start(self) -> None:
        """Start listening, and start the simulated kubelet and controllers. Raises OSError if the address is taken."""
        loop = asyncio.get_running_loop()

        def request(message: Any, payload: Any, protocol: Any, writer: Any, task: Any) -> web.BaseRequest:
            return web.BaseRequest(message, payload, protocol, writer, task, loop, client_max_size=_LARGEST_BODY)

        self._web = web.Server(self.api.handle, request_factory=request, handler_cancellation=True, access_log=None)
        self._server = await loop.create_server(self._web, self.settings.host, self.port, backlog=1024)
        self.port = self._server.sockets[0].getsockname()[1]
        self._tasks = [asyncio.create_task(part.run()) for part in self.stand_ins]

    async def stop(self) -> None:
        """Stop listening, close all connections, and stop the simulated kubelet and controllers."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._server is not None and self._web is not None:
            self._server.close()
            await self._web.shutdown(0.1)

    async def restart(self, down_s: float) -> None:
        """Simulate a restart with `down_s` seconds of downtime. Objects survive, but the watch history is lost."""
        await self.stop()
        await asyncio.sleep(down_s)
        self.api.compact()
        await self.start()

    def _wake(self) -> None:
        for table in self.store.tables():
            table.wake()


async def serve(
    settings: Settings, objects: Iterable[Obj], ready: Callable[[Simulation], None], until: asyncio.Event
) -> None:
    """Run a simulator until the event `until` is set. `ready` is called once it listens."""
    simulation = Simulation(settings, objects)
    await simulation.start()
    gc.collect()
    gc.freeze()  # the loaded objects stay, so the collector need not visit them
    gc.set_threshold(50_000, 20, 50)
    ready(simulation)
    try:
        await until.wait()
    finally:
        await simulation.stop()


def kubeconfig(url: str) -> str:
    """A kubeconfig for a server that asks for no credentials."""
    name = "simulator"
    return yaml.safe_dump(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": {"server": url}}],
            "users": [{"name": name, "user": {"token": "simulator"}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name, "namespace": "default"}}],
            "current-context": name,
        }
    )


class Address:
    """The address of a server, for clients."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.port = settings.port

    @property
    def url(self) -> str:
        """The server's URL, such as `http://127.0.0.1:12345`."""
        return f"http://{self.settings.host}:{self.port}"

    def write_kubeconfig(self, path: Path) -> Path:
        """Write a kubeconfig for this server to `path`, and return the path."""
        path.write_text(kubeconfig(self.url))
        return path


class ApiServer(Address):
    """A simulator in a thread. Methods may be called from any other thread."""

    def __init__(self, objects: Iterable[Obj] = (), settings: Settings | None = None) -> None:
        super().__init__(settings or Settings())
        self._objects = list(objects)
        self._thread = threading.Thread(target=self._run, name="simulator", daemon=True)
        self._started: Future[Simulation] = Future()
        self._loop: asyncio.AbstractEventLoop
        self._until: asyncio.Event

    def start(self) -> Self:
        """Start the server and wait until it listens. Raises OSError if its address is taken."""
        self._thread.start()
        self.port = self._started.result(START_TIMEOUT_S).port
        return self

    def stop(self) -> None:
        """Close all connections and end the thread."""
        self._loop.call_soon_threadsafe(self._until.set)
        self._thread.join()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    def call[T](self, function: Callable[[Simulation], T]) -> T:
        """Call `function` with the `Simulation` on the server's event loop, and return its result."""

        async def run() -> T:
            return function(self._started.result())

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result()

    def load(self, objects: Iterable[Obj]) -> None:
        """Store objects as they are, including their uid and status. Watches get an event for each."""
        listed = list(objects)
        self.call(lambda simulation: simulation.load(listed))

    def fault(self, **rule: Any) -> Fault:
        """Make the server misbehave for certain requests. The arguments are the fields of `faults.Fault`.

        Return the new rule. The rule's `hits` counts the affected requests.
        """
        fault = Fault(**rule)
        return self.call(lambda simulation: simulation.faults.add(fault))

    def objects(self, kind: str, api_version: str = "v1", namespace: str = "") -> list[Obj]:
        """Return the current objects of a kind, sorted by key. The caller must not change them."""
        table = self.call(lambda simulation: simulation.registry.by_kind[api_version, kind].table)

        def read(simulation: Simulation) -> list[Obj]:
            found = simulation.store.table(table).objects
            return [found[key].obj for key in sorted(found) if key.startswith(f"{namespace}/" if namespace else "")]

        return self.call(read)

    def create(self, obj: Obj) -> Obj:
        """Create an object as a POST would, with defaults and a new uid, and return the stored object."""
        resource = self.call(lambda simulation: simulation.registry.by_kind[obj["apiVersion"], obj["kind"]])
        home = obj["metadata"].get("namespace", "default") if resource.namespaced else ""
        return self.call(lambda simulation: simulation.registry.create(resource, home, obj).obj)

    def delete(self, plural: str, name: str, namespace: str = "default", group: str = "", version: str = "v1") -> None:
        """Delete an object with its own grace period."""
        resource = self.call(lambda simulation: simulation.registry.by_plural[group, version, plural])
        home = namespace if resource.namespaced else ""
        self.call(lambda simulation: simulation.registry.delete(resource, home, name, {}))

    def restart(self, down_s: float) -> None:
        """Close all connections, stay down for `down_s` seconds, and come back with all stored objects."""
        asyncio.run_coroutine_threadsafe(self._started.result().restart(down_s), self._loop).result()

    def requests(self) -> dict[str, int]:
        """Return the number of requests so far, by "verb resource"."""
        return self.call(lambda simulation: dict(simulation.api.requests))

    def _run(self) -> None:
        uvloop.run(self._main())

    async def _main(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._until = asyncio.Event()
        try:
            simulation = Simulation(self.settings, self._objects)
            await simulation.start()
        except BaseException as error:
            self._started.set_exception(error)
            return
        self._started.set_result(simulation)
        await self._until.wait()
        await simulation.stop()
