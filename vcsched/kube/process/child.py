"""The entry point of the I/O process, which runs `kube.io.IO` for the daemon.

`launch` starts the process with two sockets. The data socket carries the link's messages. On the control socket,
`parent` calls methods:

- A call arrives as `(number, method, arguments)`, and is answered with `(number, error, value)`.
- The call `interrupt` ends calls that are waiting, and has no answer.
- This process sends the number `LOST` to report that the lease is lost.
- Before each renewal of the lease, this process sends the number `PING` and waits for the call `pong`.

When the daemon ends for any reason, this process blocks all API requests and exits, since nobody would receive the
results of further writes.
"""

import asyncio
import contextlib
import logging
import os
import signal
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.connection import Connection
from typing import Any, NoReturn

from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.io import IO
from vcsched.kube.process.socket_link import IOEnd
from vcsched.kube.settings import LOST, PING, IOSettings

log = logging.getLogger(__name__)

_OWN = ("set_log_level", "start", "stop")  # calls that are answered here; the others are methods of `io.IO`
_WAITING = ("elect", "ensure_queue")  # calls that `interrupt` ends
_RECEIVE_S = 5.0  # how long the last messages of the session side may be under way


class Server:
    """Runs the I/O side in the I/O process, and answers the daemon's calls on the control socket."""

    def __init__(self, control: Connection, data: socket.socket) -> None:
        self._control = control
        self._link = IOEnd(data, self._cut)
        self._stops = False
        self._io: IO | None = None
        self._interrupted = threading.Event()
        self._saying = threading.Lock()
        self._pong = asyncio.Event()

    def run(self) -> None:
        """Answer the daemon's calls until the call `stop` arrives or the daemon is gone."""
        with ThreadPoolExecutor(thread_name_prefix="calls") as calls:
            while True:
                try:
                    number, method, arguments = self._control.recv()
                except EOFError, OSError:
                    self._end("the daemon is gone")
                if method == "stop":
                    threading.Thread(target=self._end_with_daemon, name="daemon's end", daemon=True).start()
                    self._answer(number, method, arguments)
                    return
                if method == "pong":
                    self.io.loop.call_soon_threadsafe(self._pong.set)
                    continue
                if method == "interrupt":
                    self._interrupted.set()
                    self._interrupted = threading.Event()
                    continue
                if method in _WAITING:
                    arguments = (*arguments, self._interrupted)
                calls.submit(self._answer, number, method, arguments)

    def _end_with_daemon(self) -> NoReturn:
        """Wait until the daemon is gone, and then exit this process. Calls that arrive meanwhile are discarded.

        This runs during shutdown. If the shutdown gets stuck and the daemon dies, nothing else would kill this process.
        """
        with contextlib.suppress(EOFError, OSError):
            while True:
                self._control.recv()
        self._end("the daemon is gone")

    async def _alive(self) -> None:
        """Return once the main process has answered a ping."""
        self._pong.clear()
        self._say(PING, None, None)
        await self._pong.wait()

    def _cut(self, why: str) -> None:
        if not self._stops:
            self._end(why)

    def _end(self, why: str) -> NoReturn:
        """Block all API requests and exit at once.

        Pending writes are dropped, because the daemon would never learn their results.
        """
        try:
            if self._io is not None:
                self._io.shut_fence(why)
                log.critical("the I/O process ends: %s", why)
        finally:
            os._exit(1)

    def _answer(self, number: int, method: str, arguments: tuple[Any, ...]) -> None:
        try:
            whose = self if method in _OWN else self.io
            self._say(number, None, getattr(whose, method)(*arguments))
        except (ApiError, LoginError) as error:
            self._say(number, error, None)
        except Exception as error:
            log.exception("the I/O process could not %s", method)
            self._say(number, ApiError(0, "", f"the I/O process could not {method}: {error!r}"), None)

    def _say(self, number: int, error: Exception | None, value: Any) -> None:
        with self._saying, contextlib.suppress(OSError):  # the daemon is gone, which `run` notices by itself
            self._control.send((number, error, value))

    # ---------------------------------------------------------------- what is called here

    def start(self, settings: IOSettings) -> str:
        """Log in, start the I/O side, and return the API server's version. Raises `LoginError` or `ApiError`."""
        logging.getLogger().setLevel(settings.log_level)
        io = IO(self._link, settings, lambda: self._say(LOST, None, None), self._alive)
        version = io.start()
        io.call(self._link.open())
        self._io = io
        return version

    @property
    def io(self) -> IO:
        if self._io is None:
            raise RuntimeError("the I/O side was not started")
        return self._io

    def set_log_level(self, level: int) -> None:
        logging.getLogger().setLevel(level)

    def stop(self, drain_timeout_s: float, sent: int) -> bool:
        """Finish the daemon's writes and shut down, as `IO.stop` does. Return False if writes had to be abandoned.

        `sent` is the total number of messages that the session thread has sent. Some may still be in the socket, so
        this method first waits for them.
        """
        self._stops = True
        self._interrupted.set()
        if self._io is None:
            return True
        self._io.call(self._link.has_received(sent, _RECEIVE_S))
        return self._io.stop(drain_timeout_s)


def main(control: int, data: int) -> None:
    """Run the I/O process. The arguments are the file descriptors of the control socket and the data socket."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2):  # they are for the daemon
        signal.signal(number, signal.SIG_IGN)
    Server(Connection(control), socket.socket(fileno=data)).run()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
