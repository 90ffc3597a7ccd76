"""A local proxy for the scheduler's web page, which forwards the browser's requests with the user's credentials."""

import mimetypes
import re
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import override
from urllib.parse import quote

import click

from vcsched.client.access.asking import TIMEOUT_S
from vcsched.client.access.failover import Answer, Request, retry_until_leader
from vcsched.client.errors import Error
from vcsched.kube.printable import printable

_PATH = re.compile(r"/|(/[-\w]+)+(\.\w+)?", re.ASCII)  # no "..", which would lead to other paths of the API server


class PageProxy(ThreadingHTTPServer):
    """A local HTTP server that forwards the browser's requests for the web page to the scheduler.

    - `send`: forwards one request, and may raise `Error`.
    - `own`: the user's namespace.

    The constructor fetches the page once before listening, and raises `click.ClickException` if no scheduler answers.
    Only that first request waits for a failover, since the page retries later requests by itself.
    """

    def __init__(self, address: tuple[str, int], send: Callable[[Request], Answer], own: str = "") -> None:
        self.own, self.send = own, send
        status, body = retry_until_leader(lambda: send(Request("GET", "/", None, TIMEOUT_S)))
        if status in (502, 503):
            raise click.ClickException(printable(body.decode(errors="replace")))
        super().__init__(address, _Handler)


class _Handler(BaseHTTPRequestHandler):
    server: PageProxy

    def do_GET(self) -> None:
        path = self.path.partition("?")[0]
        status, body = self._answer(path)
        kind = "text/html" if path == "/" else mimetypes.guess_type(path)[0] or "application/json"
        self.send_response(status)
        self.send_header("Content-Type", f"{kind if status == 200 else 'text/plain'}; charset=utf-8")
        self.send_header("Content-Security-Policy", "default-src 'self'; frame-ancestors 'none'")
        self.send_header("Referrer-Policy", "no-referrer")
        self.send_header("X-Content-Type-Options", "nosniff")
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.do_GET()

    def _answer(self, path: str) -> tuple[int, bytes]:
        """Forward a browser's request with the user's credentials, unless it comes from another website."""
        host, length = self.headers.get("Host", ""), self.headers.get("Content-Length", "")
        if (
            host.partition(":")[0] not in ("127.0.0.1", "localhost")
            or self.headers.get("Origin") not in (None, f"http://{host}")
            or (path != "/" and self.headers.get("Sec-Fetch-Site") in ("cross-site", "same-site"))
        ):
            return 403, b"requests from pages of another origin are refused"
        if not _PATH.fullmatch(path):
            return 404, b"not found"
        body = self.rfile.read(int(length)) if length.isdecimal() else None
        hint = f"{'&' if '?' in self.path else '?'}own={quote(self.server.own)}" if self.server.own else ""
        try:
            return self.server.send(Request(self.command, self.path + hint, body, TIMEOUT_S))
        except Error as error:
            return 502, str(error).encode()

    @override
    def handle(self) -> None:
        with suppress(ConnectionError):  # the browser has left
            super().handle()

    @override
    def log_message(self, format: str, *args: object) -> None:
        """Log no requests."""
