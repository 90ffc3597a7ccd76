"""Shared code for the TLS ports of the scheduler, the controllers and the history: the server certificate, and the
check of who may scrape metrics.
"""

import asyncio
import logging
import os
import ssl
import tempfile
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

from aiohttp import web

from vcsched import reading
from vcsched.kube import certificates
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, FencedError

log = logging.getLogger(__name__)

_CACHED_S = 60.0
_OUTAGE_S = 3600.0
_REVIEW_S = 3.0


def read_certificate(folder: str) -> bytes:
    """Return the files `tls.crt` and `tls.key` in a folder as one PEM text. Raises `OSError`."""
    return b"\n".join(reading.read_bytes(Path(folder, name), reading.MOST_BYTES) for name in certificates.FILES)


def tls_context(folder: str, stored: bytes = b"") -> ssl.SSLContext:
    """Return a server TLS context with the files `tls.crt` and `tls.key` in `folder`.

    The files are read for each new connection, so a rotated Secret needs no restart. If `folder` is "", use the
    certificate and key in `stored`, or else a new self-signed certificate. Raises `OSError`.
    """
    if not folder:
        return _context(stored or b"".join(certificates.self_signed()))

    tried = read_certificate(folder)
    try:
        first = newest = _context(tried)
    except ssl.SSLError as error:
        raise OSError(f"tls.crt and tls.key in {folder} are not a certificate and its key: {error}") from None

    def use_newest(connection: ssl.SSLSocket | ssl.SSLObject, *_: object) -> None:
        nonlocal tried, newest
        try:
            if (pem := read_certificate(folder)) != tried:
                tried = pem
                newest = _context(pem)
                log.info("loaded a new certificate from %s", folder)
        except OSError as error:
            log.warning("the old certificate stays in use, since that in %s cannot be used: %s", folder, error)
        connection.context = newest

    first.sni_callback = use_newest  # also called if the client sends no name
    return first


async def secure_context(client: Client, folder: str, secret: str) -> ssl.SSLContext:
    """Return the server TLS context for `--secure-cert-dir` and `--secure-secret`. Raises `OSError`, `ApiError`."""
    return tls_context(folder, await certificates.from_secret(client, secret) if secret and not folder else b"")


def _context(pem: bytes) -> ssl.SSLContext:
    """Return a server TLS context for a certificate and key in PEM format."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # `ssl` loads keys only from files, and a pod may have no writable folder. So on Linux the file is in memory.
    is_in_memory = hasattr(os, "memfd_create")
    with open(os.memfd_create("tls"), "wb") if is_in_memory else tempfile.NamedTemporaryFile() as file:
        file.write(pem)
        file.flush()
        context.load_cert_chain(f"/proc/self/fd/{file.fileno()}" if is_in_memory else file.name, password="")
    return context


class Scrapers:
    """Authorizes requests for /metrics by their bearer token. `may_scrape` asks the API server about a token.

    An accepted token is cached, and reviewed again after `_CACHED_S`. While the API server does not answer, an accepted
    token stays valid for `_OUTAGE_S`, since metrics matter most during an outage.
    """

    def __init__(self, may_scrape: Callable[[str], Awaitable[bool]]) -> None:
        self._may_scrape = may_scrape
        self._accepted: dict[str, float] = {}

    async def refusal(self, token: str) -> tuple[str, int] | None:
        """Return None if a token may read the metrics. Otherwise return the body and the HTTP status of the error
        response.
        """
        if not token or not token.isascii():
            return "a bearer token is needed\n", 401
        now = time.monotonic()
        self._accepted = {each: at for each, at in self._accepted.items() if now - at < _OUTAGE_S}
        if token in self._accepted and now - self._accepted[token] < _CACHED_S:
            return None
        try:
            async with asyncio.timeout(_REVIEW_S):
                is_allowed = await self._may_scrape(token)
        except (ApiError, FencedError, TimeoutError) as error:
            text = f"the API server could not review the token: {str(error) or 'no answer in time'}\n"
            return None if token in self._accepted else (text, 503)
        if not is_allowed:
            self._accepted.pop(token, None)
            return "this token is unknown, or may not get the non-resource URL /metrics\n", 403
        self._accepted[token] = now
        return None

    def route(self, metrics: Callable[[web.Request], Awaitable[web.Response]]) -> web.RouteDef:
        """Return the route /metrics, which calls a handler only for accepted tokens."""

        async def guarded(request: web.Request) -> web.Response:
            refusal = await self.refusal(bearer_token(request))
            return web.Response(text=refusal[0], status=refusal[1]) if refusal else await metrics(request)

        return web.get("/metrics", guarded)


def bearer_token(request: web.Request) -> str:
    """Return the token in a request's Authorization header, or ""."""
    scheme, _, token = request.headers.get("Authorization", "").partition(" ")
    return token.strip() if scheme.lower() == "bearer" else ""
