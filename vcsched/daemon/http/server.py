"""Small HTTP servers of the daemon, run in the main thread (spec 02 §4).

A route is a plain function that takes a request (`Asked`) and returns a `Reply`, so no other module needs to know the
HTTP library. The modules `routes` and `log_level` define the routes.
"""

import asyncio
import logging
import os
import ssl
from collections.abc import Awaitable, Callable, Mapping
from ipaddress import ip_address
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

from aiohttp import web

from vcsched.daemon.http.connections import HEAD_S, Connections, Seldom
from vcsched.kube.caller_tokens import unpacked
from vcsched.kube.keys import TOKEN_HEADER
from vcsched.kube.serving import bearer_token

KEEP_ALIVE_S = 180.0
GRACE_S = 3.0
LOOPBACK = ("", "localhost", "127.0.0.1", "[::1]")

PROBES = ("/healthz", "/healthz/ping", "/readyz")
RETRY_AFTER: Mapping[str, str] = MappingProxyType({"Retry-After": "1"})
MAX_BODY_BYTES = 1 << 20
_MAX_HEADER_BYTES = 32 << 10  # a token lists all groups of its user
_MOST_HEADERS = 48

LONG = 16 << 10
"""Replies above this many bytes are compressed, in a separate thread, if the client accepts gzip."""


class BusyError(Exception):
    """Too many requests wait already; the answer is 429."""


class Reply(NamedTuple):
    """The HTTP response of a route."""

    body: str | bytes
    status: int = 200
    content_type: str = "text/plain; charset=utf-8"
    headers: Mapping[str, str] = MappingProxyType({})


class Asked(NamedTuple):
    """An HTTP request, as a route sees it.

    - `is_local`: the request comes from this machine or pod.
    - `token`: the client's bearer token, or "".
    - `accept`: the Accept header.
    - `is_cross_origin`: a web page of another origin sent the request.
    - `is_browser_get`: a browser sent the request with a safe method such as GET, so the request must change nothing.
    """

    query: Mapping[str, str]
    is_local: bool = True
    token: str = ""
    body: str = ""
    accept: str = ""
    is_cross_origin: bool = False
    is_browser_get: bool = False
    is_proxied: bool = False  # by the API server


Route = Callable[[Asked], Awaitable[Reply]]
"""The handler of a path, for all HTTP methods."""


class Server:
    """A listening HTTP server. `address` has its real port, also if port 0 was requested."""

    def __init__(self, runner: web.AppRunner, listener: asyncio.Server, address: str) -> None:
        self._runner = runner
        self._listener = listener
        self.address = address

    async def close(self) -> None:
        """Stop listening and wait a moment for requests that run."""
        self._listener.close()
        await self._runner.cleanup()


async def serve(routes: Mapping[str, Route], address: str, tls: ssl.SSLContext | None = None) -> Server:
    """Start an HTTP server on `host:port`.

    An empty host means all addresses. Raises OSError if the address cannot be bound.
    """
    host, port = split_address(address)
    runner, connections = await _prepare(routes)
    loop = asyncio.get_running_loop()
    try:
        listener = await loop.create_server(
            connections, host, port, ssl=tls, ssl_handshake_timeout=HEAD_S if tls is not None else None
        )
    except BaseException:
        await runner.cleanup()
        raise
    return Server(runner, listener, f"{host or 'localhost'}:{listener.sockets[0].getsockname()[1]}")


async def serve_unix(routes: Mapping[str, Route], path: Path) -> Server:
    """Start an HTTP server on a Unix socket that only this process's user may use.

    An old socket at `path` is replaced.
    """
    if path.is_socket():
        path.unlink()
    runner, connections = await _prepare(routes)
    before = os.umask(0o077)
    try:
        listener = await asyncio.get_running_loop().create_unix_server(connections, path)
    except BaseException:
        await runner.cleanup()
        raise
    finally:
        os.umask(before)
    return Server(runner, listener, str(path))


def split_address(address: str) -> tuple[str | None, int]:
    """Split `:8080`, `127.0.0.1:8080` or `[::1]:8080` into host (None for all) and port.

    Raises ValueError otherwise.
    """
    host, colon, port = address.rpartition(":")
    if not colon or not port.isdigit() or int(port) > 65535:
        raise ValueError(f'"{address}" is not an address; write host:port or :port')
    return host.removeprefix("[").removesuffix("]") or None, int(port)


def server_tls(ca: str, certificate: str, key: str) -> ssl.SSLContext:
    """Return a server context for TLS 1.2 or newer, which checks a client certificate against `ca` if one is sent.

    Raises OSError or ssl.SSLError, with the file's name, if a file cannot be used.
    """
    for path in (ca, certificate, key):
        with open(path, "rb"):
            pass  # the library's own error does not name the file
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    try:
        context.load_cert_chain(certificate, key)
        context.load_verify_locations(ca)
    except ssl.SSLError as error:
        raise ssl.SSLError(f"TLS files {certificate}, {key}, {ca} cannot be used: {error}") from None
    context.verify_mode = ssl.CERT_OPTIONAL
    return context


async def _prepare(routes: Mapping[str, Route]) -> tuple[web.AppRunner, Connections]:
    """Set up an HTTP server that does not listen yet. Return its runner and its protocol factory."""
    app = web.Application(client_max_size=MAX_BODY_BYTES)
    errors = logging.getLogger(f"{__name__}.errors")
    errors.filters = [Seldom()]
    runner = web.AppRunner(
        app,
        access_log=None,
        logger=errors,
        keepalive_timeout=KEEP_ALIVE_S,
        shutdown_timeout=GRACE_S,
        max_field_size=_MAX_HEADER_BYTES,
        max_headers=_MOST_HEADERS,
    )
    connections = Connections(lambda: runner.server())  # type: ignore[misc]
    for path, route in routes.items():
        app.router.add_route("*", path, _handler(route, connections))
    await runner.setup()
    return runner, connections


def _handler(route: Route, connections: Connections) -> Callable[[web.Request], Awaitable[web.Response]]:
    async def handle(request: web.Request) -> web.Response:
        transport = request.transport
        if transport is None:  # the client has gone
            return web.Response(status=499)
        try:
            posted = await request.text() if request.can_read_body else ""  # until then it counts as idle
        except ConnectionError:
            return web.Response(status=499)
        except UnicodeError, LookupError:
            return web.Response(status=400, text="the body is not text in UTF-8\n")
        if connections.is_busy and request.path not in PROBES:
            return web.Response(status=429, text="too many requests; ask again in a moment\n", headers=RETRY_AFTER)
        connections.begins(transport)
        try:
            reply = await route(_asked(request, transport, posted))
        finally:
            connections.ends(transport)
        body = reply.body.encode() if isinstance(reply.body, str) else reply.body
        answer = web.Response(
            body=body,
            status=reply.status,
            headers={"Content-Type": reply.content_type, **reply.headers},
            zlib_executor_size=LONG,
        )
        if len(body) > LONG and "gzip" in request.headers.get("Accept-Encoding", ""):
            answer.enable_compression(web.ContentCoding.gzip)
        return answer

    return handle


def _asked(request: web.Request, transport: asyncio.Transport, body: str) -> Asked:
    peer = transport.get_extra_info("peername")
    is_near = not isinstance(peer, tuple) or ip_address(peer[0].partition("%")[0]).is_loopback
    proxied = request.headers.get(TOKEN_HEADER, "").strip()
    token, body = unpacked(proxied, body)
    is_local = is_near and not proxied and not _is_from_a_website(request)
    is_browser = any(name in request.headers for name in ("Origin", "Referer", "Sec-Fetch-Site"))
    return Asked(
        request.query,
        is_local,
        token or bearer_token(request),
        body,
        request.headers.get("Accept", ""),
        _is_cross_origin(request),
        is_browser and request.method in ("GET", "HEAD", "OPTIONS"),
        bool(proxied),
    )


def _is_cross_origin(request: web.Request) -> bool:
    """Return whether a request's `Origin` names another host or port than its `Host`.

    A proxy may have rewritten `Host`, so the browser's `Sec-Fetch-Site: same-origin` takes precedence.
    """
    origin = request.headers.get("Origin")
    if origin is None or request.headers.get("Sec-Fetch-Site") == "same-origin":
        return False
    return origin.partition("://")[2].lower() != request.host.lower()


def _is_from_a_website(request: web.Request) -> bool:
    """Return whether a request may come from a foreign website, through the browser of a user with an open
    port-forward.

    Such a request has a `Host` other than localhost, or the browser marks it in `Sec-Fetch-Site`.
    """
    host = request.host.rpartition(":")[0] if request.host.rpartition(":")[2].isdigit() else request.host
    return host not in LOOPBACK or request.headers.get("Sec-Fetch-Site") in ("cross-site", "same-site")
