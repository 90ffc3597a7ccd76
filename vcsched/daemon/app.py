"""The daemon as a process: start order, HTTP servers, signals, exit code (spec 02 §1.5, §2, §4).

The main thread runs a small event loop for signals and HTTP, a second thread runs sessions (`session_thread`), and a
separate process talks to the API server (`kube.process`). `main` runs the process from start to end.
"""

import asyncio
import logging
import os
import resource
import ssl
import sys
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from functools import partial
from typing import TYPE_CHECKING

from vcsched.answers.questions.answers import answers
from vcsched.answers.questions.containers import with_containers
from vcsched.answers.questions.deadlines import with_deadlines
from vcsched.answers.questions.dumps import Dumps
from vcsched.answers.questions.failure_policy import Ask, with_warnings
from vcsched.answers.questions.questions import Questions
from vcsched.answers.questions.vcjobs import with_vcjobs
from vcsched.daemon import signals
from vcsched.daemon.absent_dependencies import keep_recalling
from vcsched.daemon.http import access
from vcsched.daemon.http.asker import Asker
from vcsched.daemon.http.history import HistoryProxy
from vcsched.daemon.http.log_level import LogLevelSocket
from vcsched.daemon.http.page.routes import api_routes, file_routes
from vcsched.daemon.http.questions import dump_route, question_routes
from vcsched.daemon.http.routes import health_routes, metrics_routes
from vcsched.daemon.http.server import Server, serve, server_tls
from vcsched.daemon.http.starts import SharedStarts
from vcsched.daemon.options.flags import doubts
from vcsched.daemon.options.member import member_of
from vcsched.daemon.options.settings import gates_of
from vcsched.daemon.own_pod import TerminationMessage
from vcsched.daemon.session_thread import FATAL, SchedulingThread
from vcsched.framework.registry import PluginLoadError
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.serving import Scrapers, read_certificate, tls_context
from vcsched.kube.workloads.kinds import OWNERS
from vcsched.policies.dependencies.waits import Dependencies

if TYPE_CHECKING:
    from vcsched.daemon.klog import Verbosity
    from vcsched.daemon.options.flags import Options
    from vcsched.kube.process.launch import Launched

log = logging.getLogger(__name__)

SWITCH_INTERVAL_S = 0.0005
"""How long a thread may hold the GIL while another thread waits for it.

With Python's default of 5 ms, probes and scrapes are slow during a session.
"""


class StartError(Exception):
    """The daemon cannot start; `code` is the exit code."""

    def __init__(self, text: str, code: int = 1) -> None:
        super().__init__(text)
        self.code = code


def main(options: Options, verbosity: Verbosity, io: Launched) -> int:
    """Run the daemon until it is told to stop, and return the exit code."""
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with suppress(ValueError, OSError):  # macOS reports no hard limit, and refuses that as the soft one
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # many start with 1,024, which clients can use up
    signals.before_start()
    logging.getLogger().addHandler(TerminationMessage())
    for doubt in doubts(options, os.environ):
        log.warning("%s", doubt)
    try:
        return asyncio.run(_run(options, verbosity, io))
    except StartError as error:
        log.critical("%s", error)
        return error.code
    except Exception as error:
        log.critical("the scheduler crashed: %r", error, exc_info=True)
        return 1


async def _run(options: Options, verbosity: Verbosity, io: Launched) -> int:
    try:
        scheduling = SchedulingThread(options, member_of(os.environ), io)
    except (PluginLoadError, FileNotFoundError, ValueError) as error:
        raise StartError(f"cannot start: {error}") from error
    try:
        gates = gates_of(options, scheduling.io.start())
    except (LoginError, ApiError, ValueError) as error:
        scheduling.io.stop()
        raise StartError(f"cannot start: {error}") from error
    loop = asyncio.get_running_loop()
    dumps = Dumps(scheduling.link, options.cache_dump_dir)

    def dump(request: Callable[[], None]) -> None:
        if not options.cache_dumper:
            log.warning("no dump: --cache-dumper is false")
        elif not scheduling.runs_sessions:
            log.warning("no dump: this replica is a standby or still starting; send the signal to the leader")
        else:
            request()

    signals.on_dump(loop, partial(dump, dumps.to_file), partial(dump, dumps.to_log))
    known = {**answers(options.cache_dump_dir), **dumps.answers}
    if scheduling.minutes is not None:
        known["minutes"] = scheduling.minutes.answer
    questions = Questions(known)
    async with AsyncExitStack() as stack:
        await _serve_all(stack, options, verbosity, scheduling)
        signals.on_end(loop, scheduling.stop)
        return await asyncio.to_thread(scheduling.run, gates, questions)


async def _serve_all(
    stack: AsyncExitStack, options: Options, verbosity: Verbosity, scheduling: SchedulingThread
) -> None:
    """Start the HTTP servers and the log-level socket, and register their shutdown on `stack`."""
    exposition = scheduling.exposition if options.enable_metrics else None
    if options.enable_metrics or options.enable_pprof:
        routes = metrics_routes(exposition, sys.argv if options.enable_pprof else None)
        try:
            stack.push_async_callback((await serve(routes, options.listen_address)).close)
        except (OSError, ValueError) as error:
            log.error("no metrics or profiles, --listen-address %s: %s", options.listen_address, error)
    asker = Asker(scheduling, scheduling.io.read, options.caller_namespace)
    stored = await _stored_certificate(options, scheduling)
    own = partial(read_certificate, options.secure_cert_dir) if options.secure_cert_dir else lambda: stored
    history = HistoryProxy(options.history_url, options.history_token_file, asker.listable, own, asker.with_logs)
    if options.history_url:
        recalling = keep_recalling(lambda: scheduling.cache.part(Dependencies).has_absent, asker.ask, history.timeline)
        stack.callback(asyncio.create_task(recalling).cancel)
    ask = _ask(options, scheduling, asker)
    questions = {**question_routes(ask, asker.see), **history.routes()}
    if options.cache_dumper:
        questions["/dump"] = dump_route(ask)
    page_api = {**api_routes(ask, asker.see, asker.shown.news), **history.routes("/api")}
    if options.secure_address:  # before the probes, so that a Ready pod answers here
        server = await _serve_secure(options, scheduling, stored, {**questions, **page_api}, metrics_routes(exposition))
        stack.push_async_callback(server.close)
    if options.enable_healthz:
        server = await _serve_health(options, {**health_routes(scheduling.lacking), **access.only_local(questions)})
        stack.push_async_callback(server.close)
    if options.page_address:
        try:
            server = await serve({**file_routes(), **access.only_local(page_api)}, options.page_address)
        except (OSError, ValueError) as error:
            raise StartError(f"--page-address {options.page_address}: {error}") from error
        log.info("the page is on http://%s", server.address)
        stack.push_async_callback(server.close)
    verbosity.on_change = scheduling.io.set_log_level
    level = LogLevelSocket(verbosity)
    await level.start()
    stack.push_async_callback(level.stop)


def _ask(options: Options, scheduling: SchedulingThread, asker: Asker) -> Ask:
    """Return the function that answers questions and completes the answers with data from Jobs, vcjobs and pods."""
    ask = with_vcjobs(with_containers(asker.ask, scheduling.io.read), scheduling.io.read)
    if OWNERS not in options.gangs_from:  # then no Job is watched, and evictions use up retries
        ask = with_deadlines(with_warnings(ask, scheduling.io.read), scheduling.io.read)
    return SharedStarts(ask, lambda: len(scheduling.cache.cluster_state.tasks)).ask


async def _stored_certificate(options: Options, scheduling: SchedulingThread) -> bytes:
    """Return the certificate and key in `--secure-secret`, or b"" if the TLS port does not use that Secret."""
    if not (options.secure_address and options.secure_secret) or options.secure_cert_dir:
        return b""
    try:
        return await asyncio.to_thread(scheduling.io.certificate, options.secure_secret)
    except ApiError as error:
        raise StartError(f"cannot start: {error}") from error


async def _serve_secure(
    options: Options, scheduling: SchedulingThread, stored: bytes, questions: access.Routes, metrics: access.Routes
) -> Server:
    scrapers = Scrapers(lambda token: asyncio.to_thread(scheduling.io.may_scrape, token))
    routes = {**file_routes(), **access.for_callers(questions), **access.for_scrapers(metrics, scrapers)}
    try:
        return await serve(routes, options.secure_address, tls_context(options.secure_cert_dir, stored))
    except (OSError, ValueError) as error:
        raise StartError(f"--secure-address {options.secure_address}: {error}") from error


async def _serve_health(options: Options, routes: access.Routes) -> Server:
    tls = None
    if options.serves_tls:
        try:
            tls = server_tls(options.ca_cert_file, options.tls_cert_file, options.tls_private_key_file)
        except (OSError, ssl.SSLError) as error:
            raise StartError(f"the health server cannot speak TLS: {error}", FATAL) from error
    try:
        return await serve(routes, options.healthz_address, tls)
    except (OSError, ValueError) as error:
        raise StartError(f"--healthz-address {options.healthz_address}: {error}") from error
