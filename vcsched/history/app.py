"""The history as a process: servers, signals and exit code."""

import asyncio
import logging
import os
import signal
import ssl
from contextlib import AsyncExitStack, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import uvloop
from aiohttp import web
from prometheus_client import generate_latest
from sqlalchemy import Engine
from sqlalchemy.exc import SQLAlchemyError

from vcsched.history import metrics
from vcsched.history.access import Reader, is_local
from vcsched.history.recording import Recording
from vcsched.history.server import Admits, answer_routes, refusing_routes
from vcsched.history.settings import Address, Settings
from vcsched.history.store.database import (
    UnusableDatabaseError,
    allow_rollback,
    described,
    engine_of,
    engine_of_file,
    used_part_of_volume,
)
from vcsched.history.store.file_system import refusal
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.http.login import Login
from vcsched.kube.reviews import may_scrape
from vcsched.kube.serving import Scrapers, secure_context

log = logging.getLogger(__name__)

LOGIN_VARIABLE = "VCSCHED_PROMETHEUS_LOGIN_DIR"
"""The environment variable that names a folder with the credentials for Prometheus."""


def main(settings: Settings) -> int:
    """Run until SIGTERM or SIGINT; returns the exit code."""
    logging.getLogger("alembic").setLevel(logging.WARNING)
    if "@" in settings.prometheus_url:  # whoever may read the pod would see the password
        log.critical("cannot start: --prometheus-url has an @; put credentials into the folder $%s", LOGIN_VARIABLE)
        return 1
    try:
        uvloop.run(_run(replace(settings, prometheus_login_dir=os.environ.get(LOGIN_VARIABLE, ""))))
    except (UnusableDatabaseError, LoginError, ApiError, OSError) as error:
        log.critical("cannot start: %s", error)
        return 1
    return 0


def prepare_rollback(settings: Settings) -> int:
    """Mark the database so that an earlier release opens it; returns the exit code."""
    logging.getLogger("alembic").setLevel(logging.WARNING)
    try:
        allow_rollback(engine := _engine(settings))
    except (UnusableDatabaseError, SQLAlchemyError, OSError) as error:
        log.critical("cannot mark the database: %s", described(error) if isinstance(error, SQLAlchemyError) else error)
        return 1
    engine.dispose()
    log.info("an earlier release can open the database, until this one starts again")
    return 0


def _engine(settings: Settings) -> Engine:
    return engine_of_file(Path(settings.database_file)) if settings.database_file else engine_of(settings.database)


async def _run(settings: Settings) -> None:
    engine = _engine(settings)
    metrics.VOLUME_USED.set_function(partial(used_part_of_volume, engine))
    login = Login.load(settings.kubeconfig, "")
    client = Client(login, qps=50, burst=100)
    recording = Recording(engine, client, settings)
    # The process stays up and ready, so that the installation succeeds, and users learn why there is no history.
    if refused := refusal(engine):
        log.error("%s", refused)

    async def health(request: web.Request) -> web.Response:
        lack = recording.lacking() if request.path == "/readyz" and not refused else ""
        return web.Response(status=503, text=f"not ready: {lack}\n") if lack else web.Response(text="ok")

    async with AsyncExitStack() as stack:
        stack.callback(engine.dispose)
        await client.open()
        stack.push_async_callback(client.close)
        stack.callback(asyncio.create_task(login.keep_fresh()).cancel)
        admits = Reader(client, settings.reader).admits if settings.reader else is_local
        admits = partial(_unless_exposed, admits)
        answers = answer_routes(engine, admits, recording.unwritten_gap, is_temporary=settings.temporary_storage)
        answers = refusing_routes(refused) if refused else answers
        await _serve(stack, settings.address, [*answers, web.get("/healthz", health), web.get("/readyz", health)])
        await _serve(stack, settings.listen_address, [web.get("/metrics", _metrics)])
        if settings.secure_address is not None:
            tls = await secure_context(client, settings.secure_cert_dir, settings.secure_secret)
            guarded = Scrapers(partial(may_scrape, client)).route(_metrics)
            await _serve(stack, settings.secure_address, [*answers, guarded], tls)
        running = asyncio.create_task(asyncio.Event().wait() if refused else recording.run())
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, running.cancel)
        with suppress(asyncio.CancelledError):
            await running


async def _unless_exposed(admits: Admits, request: web.Request) -> bool:
    """Return whether to answer a request. Other machines must use TLS, whatever token they have."""
    return (request.secure or await is_local(request)) and await admits(request)


async def _metrics(_: web.Request) -> web.Response:
    return web.Response(body=generate_latest(metrics.REGISTRY), content_type="text/plain; version=0.0.4")


async def _serve(
    stack: AsyncExitStack, address: Address | None, routes: list[web.RouteDef], tls: ssl.SSLContext | None = None
) -> None:
    if address is not None:
        app = web.Application()
        app.add_routes(routes)
        runner = web.AppRunner(app, access_log=None, handler_cancellation=True, shutdown_timeout=3.0)
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        await web.TCPSite(runner, address[0] or None, address[1], ssl_context=tls).start()
