"""Limits the connections of the daemon's HTTP servers, and closes those that send no request.

The HTTP library waits for ever for the rest of a request's headers. A thousand connections that send half a request
would take every file descriptor, and the kubelet's probes would fail. Three rules prevent that:

- A connection has five seconds for the headers of its first request.
- At the limit on connections, a new connection replaces the one that has been idle longest.
- Requests other than probes may occupy only half of the connections, so there always is an idle one to replace.
"""

import asyncio
import logging
import time
from collections.abc import Callable
from typing import override

log = logging.getLogger(__name__)

MOST = 200
HEAD_S = 5.0
SAY_S = 60.0


class Seldom(logging.Filter):
    """A log filter that passes at most one record a minute, so that bad requests cannot flood the log."""

    _said_at = -SAY_S

    @override
    def filter(self, record: logging.LogRecord) -> bool:
        now = time.monotonic()
        if now - self._said_at < SAY_S:
            return False
        self._said_at = now
        return True


class Connections:
    """An asyncio protocol factory that limits the number of connections and closes silent ones.

    `make` creates the HTTP library's own protocol, which handles the requests.
    """

    def __init__(self, make: Callable[[], asyncio.Protocol], most: int = MOST, head_s: float = HEAD_S) -> None:
        self._make = make
        self._most = most
        self._head_s = head_s
        self._idle: dict[asyncio.BaseTransport, asyncio.TimerHandle | None] = {}  # idle for longest first
        self._busy: set[asyncio.BaseTransport] = set()
        self._closed = 0  # since the last line in the log
        self._said_at = -SAY_S

    def __call__(self) -> asyncio.Protocol:
        return _Connection(self._make(), self)

    @property
    def is_busy(self) -> bool:
        """Whether half of the allowed connections have a request in progress. The other half is kept for probes."""
        return len(self._busy) >= self._most // 2

    def begins(self, transport: asyncio.BaseTransport) -> None:
        """Mark a connection as busy, once the headers of a request have arrived."""
        self.forget(transport)
        self._busy.add(transport)

    def ends(self, transport: asyncio.BaseTransport) -> None:
        """Mark a connection as idle again, once its request is answered."""
        if transport in self._busy:
            self._busy.remove(transport)
            self._idle[transport] = None

    def opened(self, transport: asyncio.Transport) -> None:
        """Register a new connection and start its timeout.

        At the limit, close the connection that has been idle longest.
        """
        if len(self._idle) + len(self._busy) >= self._most:
            self._close(next(iter(self._idle), transport))
        if not transport.is_closing():
            self._idle[transport] = asyncio.get_running_loop().call_later(self._head_s, self._close, transport)

    def forget(self, transport: asyncio.BaseTransport) -> None:
        """Stop tracking a connection, and cancel its timeout."""
        timer = self._idle.pop(transport, None)
        if timer is not None:
            timer.cancel()
        self._busy.discard(transport)

    def _close(self, transport: asyncio.BaseTransport) -> None:
        self.forget(transport)
        assert isinstance(transport, asyncio.Transport)
        transport.abort()
        self._closed += 1
        now = time.monotonic()
        if now - self._said_at >= SAY_S:
            log.warning(
                "closed connections: %d; no request came within %g s, or there were more than %d",
                self._closed, self._head_s, self._most,
            )  # fmt: skip
            self._closed, self._said_at = 0, now


class _Connection(asyncio.Protocol):
    """Wraps the HTTP library's protocol to tell `Connections` when a connection opens and closes."""

    def __init__(self, inner: asyncio.Protocol, connections: Connections) -> None:
        self._inner = inner
        self._connections = connections
        self.data_received = inner.data_received  # type: ignore[method-assign]
        self.eof_received = inner.eof_received  # type: ignore[method-assign]
        self.pause_writing = inner.pause_writing  # type: ignore[method-assign]
        self.resume_writing = inner.resume_writing  # type: ignore[method-assign]

    @override
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        self._inner.connection_made(transport)
        self._connections.opened(transport)

    @override
    def connection_lost(self, error: Exception | None) -> None:
        self._connections.forget(self._transport)
        self._inner.connection_lost(error)
