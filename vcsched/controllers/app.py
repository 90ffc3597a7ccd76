"""The controllers process: start-up checks, the lease, the endpoints, and shutdown.

Every replica watches and serves the webhook. Only the holder of the lease builds the controllers and writes. A
controller whose CRD is missing waits for it, and the others run meanwhile.
"""

import asyncio
import logging
import signal
import ssl
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any, Protocol

import uvloop
from aiohttp import web
from prometheus_client import CONTENT_TYPE_LATEST, generate_latest

from vcsched.controllers import kinds, metrics, volcano
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.cronjob import CronJobController
from vcsched.controllers.gc import GarbageCollector
from vcsched.controllers.hypernode import HyperNodeController
from vcsched.controllers.job.controller import JobController
from vcsched.controllers.jobflow import JobFlowController
from vcsched.controllers.jobtemplate import JobTemplateController
from vcsched.controllers.podgroup import PodGroupController
from vcsched.controllers.pods import Pods
from vcsched.controllers.queue import QueueController
from vcsched.controllers.retry.controller import RetryController
from vcsched.controllers.settings import Address, Settings, WebhookSettings
from vcsched.controllers.stop import StopController
from vcsched.controllers.store import stores_for
from vcsched.controllers.watches import Reflection, StoreWatch
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, FencedError, LoginError
from vcsched.kube.http.login import Login
from vcsched.kube.lease import Election
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.reviews import may_scrape
from vcsched.kube.serving import Scrapers, secure_context

log = logging.getLogger(__name__)

_RETRY_S = 2.0
_MISSING = (
    "the CRD %s is missing, so these wait: %s; restore it with helm upgrade or kubectl apply -k deploy/first, or "
    "switch them off with --controllers"
)


class Controller(Protocol):
    """The interface of a controller. Its constructor subscribes to the object caches, and `run` starts writing."""

    async def run(self) -> None: ...


_CONTROLLERS: dict[str, tuple[Callable[[Cluster, Pods, Settings], Controller], tuple[Resource, ...]]] = {
    "queue": (QueueController, (kinds.QUEUE, kinds.POD_GROUP, kinds.COMMAND)),
    "podgroup": (PodGroupController, (kinds.POD_GROUP,)),
    "hypernode": (HyperNodeController, (kinds.HYPER_NODE,)),
    "job": (JobController, (kinds.JOB, kinds.POD_GROUP, kinds.QUEUE, kinds.COMMAND, kinds.PRIORITY_CLASS)),
    "gc": (GarbageCollector, (kinds.JOB,)),
    "cronjob": (CronJobController, (kinds.CRON_JOB, kinds.JOB)),
    "jobflow": (JobFlowController, (kinds.JOB_FLOW, kinds.JOB_TEMPLATE, kinds.JOB)),
    "jobtemplate": (JobTemplateController, (kinds.JOB_TEMPLATE, kinds.JOB)),
    "retry": (RetryController, ()),
    "stop": (StopController, ()),
}
"""Name -> the controller and the resources whose stores it reads."""


class Fatal(Exception):
    """An error that ends the controllers process. The message says why, and what to do."""


def main(settings: Settings, debug: bool = False) -> int:
    """Run until a signal or a fatal error; returns the exit status."""
    logging.getLogger("kopf").setLevel(logging.DEBUG if debug else logging.WARNING)
    try:
        login = Login.load(settings.kubeconfig, settings.master)
    except LoginError as error:
        log.error("%s", error)
        return 2
    return uvloop.run(App(settings, login).run())


class App:
    """One replica of the controllers process: its watches, webhook, leader election and controllers."""

    def __init__(self, settings: Settings, login: Login) -> None:
        self._settings = settings
        self._client = Client(login, qps=settings.qps, burst=settings.burst)
        self._cluster = Cluster(self._client)
        self._election = Election(self._client, settings.lease) if settings.lease else None
        needed = [resource for name in sorted(settings.controllers) for resource in _CONTROLLERS[name][1]]
        has_checks = settings.webhook is not None and settings.webhook.has_checks
        self._cluster.stores = stores_for(needed + [kinds.QUEUE] * has_checks)
        self._watched: set[Resource] = set()
        self._missing: set[Resource] = set()
        self._ready = False
        self._writers: list[asyncio.Task[None]] = []
        self._others: list[asyncio.Task[None]] = []
        self._ended = asyncio.Event()
        self._status = 0

    async def run(self) -> int:
        await self._client.open()
        self._handle_signals()
        self._spawn(self._client.login.keep_fresh(), self._others)
        self._spawn(self._start(), self._writers)
        await self._ended.wait()
        for task in self._writers:
            task.cancel()
        await asyncio.gather(*self._writers, return_exceptions=True)
        if self._election is not None and not self._client.fence.is_shut:
            await self._election.release()
        self._client.fence.shut("the process ends")
        await self._client.close()
        for task in self._others:
            task.cancel()
        await asyncio.wait(self._others, timeout=5)
        return self._status

    async def _start(self) -> None:
        settings = self._settings
        await self._serve()
        if settings.controllers:
            await self._refuse_volcano()
        for resource in self._cluster.stores:
            await self._with_retries(resource, self._watch_if_served, resource)
        if settings.webhook is not None:
            await self._start_webhook(settings.webhook)
        self._ready = True
        if settings.controllers:
            await self._lead()
        await self._ended.wait()

    async def _start_webhook(self, files: WebhookSettings) -> None:
        from vcsched.controllers.admission.server import Server  # these two load kopf, which takes 20 MB
        from vcsched.controllers.admission.webhook import Webhook, register_pod_rules

        while files.has_checks and not await self._with_retries(kinds.QUEUE, self._fill, kinds.QUEUE):
            await asyncio.sleep(_RETRY_S)
        server = Server(self._client.login)
        try:
            server.listen(files)
            register_pod_rules(server.registry, self._settings.scheduler_names)
            if files.has_checks:
                Webhook(self._cluster, self._settings, files).register(server.registry)
        except ValueError as error:
            raise Fatal(str(error)) from None
        self._spawn(server.run(), self._others)
        await server.started.wait()
        self._handle_signals()  # kopf has installed its own

    async def _lead(self) -> None:
        if self._election is not None:
            await self._election.acquire()
            self._spawn(self._hold(self._election), self._writers)
        await self._refuse_volcano()
        suspected = asyncio.Event()
        self._spawn(self._cluster.send_events(), self._writers)
        self._spawn(self._start_all(suspected), self._writers)
        while await suspected.wait():
            suspected.clear()
            await self._refuse_volcano()
            await asyncio.sleep(_RETRY_S)

    async def _start_all(self, suspected: asyncio.Event) -> None:
        """Start each controller as soon as the CRDs that it needs are installed.

        `suspected` is set whenever the pod watch sees a pod that may run Volcano's controllers.
        """
        waiting, unfilled = sorted(self._settings.controllers), list(self._cluster.stores)
        while True:
            unfilled = [each for each in unfilled if not await self._with_retries(each, self._fill, each)]
            if names := [name for name in waiting if not set(unfilled).intersection(_CONTROLLERS[name][1])]:
                await self._start_together(names, suspected)
                waiting = [name for name in waiting if name not in names]
            for name in self._settings.controllers:
                metrics.WAITING.labels(name).set(name in waiting)
            await (asyncio.sleep(_RETRY_S) if waiting else self._ended.wait())

    async def _start_together(self, names: list[str], suspected: asyncio.Event) -> None:
        """Start the named controllers, with a new pod watch that they share.

        They cannot join a running watch, because each controller must see the initial list of pods.
        """
        pods = Pods(self._settings.scheduler_names)
        controllers = [_CONTROLLERS[name][0](self._cluster, pods, self._settings) for name in names]
        pods.on_volcano = suspected.set
        reflection = Reflection(self._client, pods)
        self._spawn(reflection.run(), self._writers)
        await reflection.synced.wait()
        for controller in controllers:
            self._spawn(controller.run(), self._writers)
        metrics.LEADER.set(1)
        log.info("controllers started: %s", ", ".join(names))

    async def _fill(self, resource: Resource) -> bool:
        """Watch a kind and fill its store from a fresh list. Return False if the API server does not serve the kind."""
        if not await self._watch_if_served(resource):
            return False
        await self._cluster.relist(resource)
        return True

    async def _watch_if_served(self, resource: Resource) -> bool:
        """Return whether the API server serves a kind.

        If so, start a watch of the kind, unless one is already running.
        """
        try:
            await self._client.get(resource.path(), {"limit": 1})
        except ApiError as error:
            if error.status != 404:
                raise
            if resource not in self._missing:
                self._missing.add(resource)
                names = [name for name in sorted(self._settings.controllers) if resource in _CONTROLLERS[name][1]]
                log.warning(_MISSING, resource.full_name, ", ".join(names) or "the webhook")
            return False
        if resource not in self._watched:
            self._watched.add(resource)
            self._spawn(StoreWatch(self._cluster, resource).run(), self._writers)
        return True

    async def _hold(self, election: Election) -> None:
        await election.hold()
        raise Fatal("the lease is lost; stopping, so that another replica can take over")

    async def _refuse_volcano(self) -> None:
        pod = await self._with_retries(kinds.POD, volcano.find_controller, self._cluster, self._settings.namespace)
        if pod:
            raise Fatal(
                f"Volcano's controllers run in pod {pod}, and two controllers would fight over each job; stop them "
                f"first: kubectl -n {pod.partition('/')[0]} scale deployment -l app=volcano-controller --replicas=0"
            )

    async def _with_retries(self, resource: Resource, call: Callable[..., Awaitable[Any]], *arguments: Any) -> Any:
        """Call `call(*arguments)` until it raises no `ApiError`, and return its result. `resource` is for the log.

        The process thus survives if its RBAC role is applied only after its pod has started.
        """
        logged = ""
        while True:
            try:
                return await call(*arguments)
            except ApiError as error:
                advice = "apply deploy/controllers/rbac.yaml" if error.status == 403 else "retrying"
                text = f"cannot list {resource.full_name}: {error}; {advice}"
                if text != logged:
                    log.warning("%s", logged := text)
                await asyncio.sleep(_RETRY_S)

    async def _serve(self) -> None:
        async def healthz(_: web.Request) -> web.Response:
            return web.Response(text="ok")

        async def readyz(_: web.Request) -> web.Response:
            return web.Response(text="ok") if self._ready else web.Response(status=503, text="starting; see the log")

        async def scrape(_: web.Request) -> web.Response:
            return web.Response(body=generate_latest(metrics.REGISTRY), headers={"Content-Type": CONTENT_TYPE_LATEST})

        settings, probes = self._settings, [web.get("/healthz", healthz), web.get("/readyz", readyz)]
        for address in filter(None, {settings.healthz, settings.metrics}):
            await _listen(address, [*probes, web.get("/metrics", scrape)] if address == settings.metrics else probes)
        if settings.secure_address is not None:
            try:
                tls = await secure_context(self._client, settings.secure_cert_dir, settings.secure_secret)
            except (OSError, ApiError) as error:
                raise Fatal(f"no certificate for --secure-address: {error}") from None
            await _listen(settings.secure_address, [Scrapers(partial(may_scrape, self._client)).route(scrape)], tls)

    def _handle_signals(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            asyncio.get_running_loop().add_signal_handler(number, self._ended.set)

    def _spawn(self, work: Coroutine[Any, Any, None], tasks: list[asyncio.Task[None]]) -> None:
        """Start a task that runs for as long as the process does. If the task ends, the process ends with status 1."""
        tasks.append(asyncio.create_task(work))
        tasks[-1].add_done_callback(self._task_ended)

    def _task_ended(self, task: asyncio.Task[None]) -> None:
        error = None if task.cancelled() else task.exception()
        if self._ended.is_set():
            return
        expected = isinstance(error, Fatal | FencedError)
        log.error("%s", error or "a watch has stopped", exc_info=None if expected else error)
        self._status = 1
        self._ended.set()


async def _listen(address: Address, routes: list[web.RouteDef], tls: ssl.SSLContext | None = None) -> None:
    host, port = address
    app = web.Application()
    app.add_routes(routes)
    runner = web.AppRunner(app, access_log=None)
    await runner.setup()
    try:
        await web.TCPSite(runner, host or None, port, ssl_context=tls).start()
    except OSError as error:
        raise Fatal(f"cannot listen on {host}:{port}: {error.strerror}; choose another address") from None
