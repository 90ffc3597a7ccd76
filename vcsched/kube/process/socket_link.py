"""A link between two processes: a socket pair, and frames of messages on it.

The session thread reads from its socket only when it calls `drain`, so arriving messages cost nothing during a session.
A separate thread writes the outgoing messages, since the socket may be full and a session must not wait.
"""

import asyncio
import contextlib
import logging
import os
import queue
import select
import socket
import threading
import time
from collections.abc import Callable, Iterable
from typing import override

from vcsched.kube.link import Inbound, Link, Outbound, Wrote
from vcsched.kube.process.frames import Unpacker, pack_inbound, pack_outbound

log = logging.getLogger(__name__)

_CHUNK = 1 << 20
_AT_ONCE = 32 << 20
"""The most bytes that one `drain` reads. The rest, as at start-up in a large cluster, is left for the next call."""

_MUCH = 64 << 10
"""If one `drain` has read this many bytes, it assumes that the socket was full, and waits briefly for more data."""

_GO_ON_S, _GAP_MS = 0.05, 2.0
"""After finding a full socket, `drain` keeps reading for at most `_GO_ON_S`, or until nothing arrives for `_GAP_MS`."""

_BACKLOG = 2 << 20
"""When the I/O process has buffered this many bytes for the session thread, it stops fetching further pages of lists.
"""


class SessionEnd(Link):
    """The session thread's end of the link to the I/O process. `sock` is the daemon's end of the socket pair.

    Other threads of the daemon can `put` messages for the session thread here, such as users' questions.
    """

    def __init__(self, sock: socket.socket) -> None:
        super().__init__()
        self.sent = 0
        self._sock = sock
        self._unpacker = Unpacker()
        self._wake, self._waker = os.pipe()  # not an eventfd, which only Linux has
        for end in (self._wake, self._waker):
            os.set_blocking(end, False)
        self._poll = select.poll()
        self._poll.register(self._wake, select.POLLIN)
        self._poll.register(sock, select.POLLIN)
        self._more = select.poll()
        self._more.register(sock, select.POLLIN)
        self._packed: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        self._sender = threading.Thread(target=self._send_all, name="link", daemon=True)
        self._sender.start()

    @override
    def drain(self) -> list[Inbound]:
        with contextlib.suppress(BlockingIOError):
            os.read(self._wake, 1 << 16)
        taken = super().drain()
        size, until = 0, 0.0
        while size < _AT_ONCE:
            try:
                data = self._sock.recv(_CHUNK, socket.MSG_DONTWAIT)
            except BlockingIOError:
                if size < _MUCH:
                    break
                until = until or time.monotonic() + _GO_ON_S
                if time.monotonic() > until or not self._more.poll(_GAP_MS):
                    break
                continue
            except OSError:
                data = b""
            if not data:
                self._hang_up()
                break
            size += len(data)
            try:
                taken += self._unpacker.feed(data)
            except Exception:
                log.critical("an I/O message cannot be decoded; the cluster state would be wrong from now on")
                self._sock.shutdown(socket.SHUT_RDWR)  # which ends the other side, and with it the daemon
                raise
        return taken

    @override
    def send(self, messages: Iterable[Outbound]) -> None:
        batch = list(messages)
        data, refused = pack_outbound(batch)
        self.sent += len(batch) - len(refused)
        self._packed.put(data)
        for wrote in refused:
            self.put(wrote)

    @override
    def wait(self, timeout_s: float) -> bool:
        return bool(self._poll.poll(max(0.0, timeout_s) * 1000.0))

    @override
    def put(self, message: Inbound) -> None:
        super().put(message)
        with contextlib.suppress(BlockingIOError):  # a full pipe wakes as well
            os.write(self._waker, b"!")

    def close(self) -> None:
        """Stop the thread that sends outbound messages. Inbound messages that have arrived can still be drained."""
        self._packed.put(None)
        self._sender.join(5.0)

    def _hang_up(self) -> None:
        """Stop polling the socket, which the I/O process has closed.

        A closed socket always counts as readable, so `wait` would otherwise never sleep.
        """
        with contextlib.suppress(KeyError):
            self._poll.unregister(self._sock)

    def _send_all(self) -> None:
        while (data := self._packed.get()) is not None:
            try:
                self._sock.sendall(data)
            except OSError:  # the other side is gone, which `parent` notices by itself
                return


class IOEnd(Link, asyncio.Protocol):
    """The I/O process's end of a link between two processes. It may be used only on the I/O loop, and `open` must be
    awaited before the first `put`.

    `on_cut(why)` is called when the link ends for any reason. No pod can be bound without the link, so the process
    should then exit.
    """

    def __init__(self, sock: socket.socket, on_cut: Callable[[str], None]) -> None:
        Link.__init__(self)
        self.received = 0
        self._on_cut = on_cut
        self._sock = sock
        self._unpacker = Unpacker()
        self._waiting: list[Inbound] = []
        self._has_room = asyncio.Event()
        self._has_room.set()

    async def open(self) -> None:
        self._loop = asyncio.get_running_loop()
        made = await self._loop.create_unix_connection(lambda: self, sock=self._sock)
        self._transport: asyncio.WriteTransport = made[0]
        self._transport.set_write_buffer_limits(_BACKLOG)

    @override
    def put(self, message: Inbound) -> None:
        if not self._waiting:  # what is put in the same turn of the loop leaves together
            self._loop.call_soon(self._flush)
        self._waiting.append(message)

    @override
    async def room(self) -> None:
        self._flush()
        await self._has_room.wait()

    async def has_received(self, count: int, timeout_s: float) -> None:
        """Wait until `count` messages in total have arrived from the session thread, for at most `timeout_s`."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout_s):
                while self.received < count:
                    await asyncio.sleep(0.005)

    @override
    async def delivered(self, timeout_s: float) -> None:
        self._flush()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout_s):
                while self._transport.get_write_buffer_size():
                    await asyncio.sleep(0.005)

    def _flush(self) -> None:
        waiting, self._waiting = self._waiting, []
        if not waiting:
            return
        try:
            data = pack_inbound(waiting)
        except Exception as error:
            log.exception("messages to the session thread cannot be packed")
            self._on_cut(f"the session thread would miss {len(waiting)} messages: {error!r}")
            return
        self._transport.write(data)

    # ---------------------------------------------------------------- asyncio.Protocol

    @override
    def data_received(self, data: bytes) -> None:
        messages = self._unpacker.feed(data)
        if messages:
            self.received += len(messages)
            self.send([message for message in messages if type(message) is not Wrote])
            for message in messages:
                if type(message) is Wrote:
                    self.put(message)

    @override
    def connection_lost(self, error: Exception | None) -> None:
        self._on_cut(f"the link to the session thread is cut: {error or 'closed on its side'}")

    @override
    def pause_writing(self) -> None:
        self._has_room.clear()

    @override
    def resume_writing(self) -> None:
        self._has_room.set()
