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
from datetime import UTC, datetime, timedelta
from pathlib import Path

from aiohttp import web

from vcsched import reading
from vcsched.kube.http.errors import ApiError, FencedError

log = logging.getLogger(__name__)

_CACHED_S = 60.0
_OUTAGE_S = 3600.0
_REVIEW_S = 3.0


def tls_context(folder: str) -> ssl.SSLContext:
    """Return a server TLS context with the files `tls.crt` and `tls.key` in `folder`. If `folder` is "", use a new
    self-signed certificate.

    The files are read for each new connection, so a rotated Secret needs no restart. Raises `OSError`.
    """
    if not folder:
        return _context(_self_signed())

    def read() -> bytes:
        return b"\n".join(reading.read_bytes(Path(folder, name), reading.MOST_BYTES) for name in ("tls.crt", "tls.key"))

    tried = read()
    try:
        first = newest = _context(tried)
    except ssl.SSLError as error:
        raise OSError(f"tls.crt and tls.key in {folder} are not a certificate and its key: {error}") from None

    def use_newest(connection: ssl.SSLSocket | ssl.SSLObject, *_: object) -> None:
        nonlocal tried, newest
        try:
            if (pem := read()) != tried:
                tried = pem
                newest = _context(pem)
                log.info("loaded a new certificate from %s", folder)
        except OSError as error:
            log.warning("the old certificate stays in use, since that in %s cannot be used: %s", folder, error)
        connection.context = newest

    first.sni_callback = use_newest  # also called if the client sends no name
    return first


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


def _self_signed() -> bytes:
    from cryptography import x509  # slow to import
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.hashes import SHA256
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    name = x509.Name.from_rfc4514_string("CN=vcsched")
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(days=3650))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        .sign(key, SHA256())
    )
    return certificate.public_bytes(Encoding.PEM) + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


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
