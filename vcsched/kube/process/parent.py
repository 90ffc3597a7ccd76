"""The daemon's handle on the I/O process. It offers the methods of `io.IO`, and the daemon's end of the link.

A thread would not do, because of the GIL: during a session, binds would be sent at a fifth of their speed, and the
heartbeats of 5,000 nodes would slow down the session. A separate process binds at full speed, and decodes on another
core.
"""

import contextlib
import subprocess
import threading
from collections.abc import Callable, Collection, Iterable
from concurrent.futures import Future
from itertools import count
from multiprocessing.connection import Connection
from typing import Any

from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.tally import Figures
from vcsched.kube.objects import Object
from vcsched.kube.process.launch import Launched, spawn
from vcsched.kube.process.socket_link import SessionEnd
from vcsched.kube.settings import LOST, PING, IOSettings, Stats

_LOOK_S = 0.05  # how often a wait checks whether it is stopped
_ANSWER_S = 10.0  # for what is answered at once
_SCRAPE_S = 1.0  # for what a scrape of the metrics can do without
_END_S = 15.0  # from the end of the writes to the end of the process


class IOProcess:
    """The daemon's proxy for the I/O process, with the methods of `io.IO`.

    - `link`: the session thread's end of the link to the I/O process.
    - `launched`: an I/O process that is already started. By default a new one is spawned.
    - `on_lost(why)`: called once, from a background thread, when the lease is lost or the I/O process has ended by
      itself.
    """

    def __init__(
        self,
        settings: IOSettings,
        on_lost: Callable[[str], None] | None = None,
        *,
        launched: Launched | None = None,
    ) -> None:
        self._settings = settings
        self._on_lost = on_lost
        self._numbers = count(LOST + 1)
        self._asked: dict[int, Future[Any]] = {}
        self._asking = threading.Lock()
        self._ends = False
        self._process, control, data = launched or spawn()
        self.link = SessionEnd(data)
        self._control = Connection(control.detach())
        self._listener = threading.Thread(target=self._listen, name="io calls", daemon=True)
        self._listener.start()

    @property
    def pid(self) -> int:
        return self._process.pid

    def start(self) -> str:
        """Log in to the API server, and return its version. Raises `LoginError` or `ApiError`."""
        version: str = self._ask("start", self._settings).result()
        return version

    def ensure_queue(self, name: str, reclaimable: bool, stopped: threading.Event) -> bool:
        """Create a queue if it does not exist. Return False if `stopped` is set first. Raises `ApiError` after a minute
        of failures.
        """
        return self._wait(self._ask("ensure_queue", name, reclaimable), stopped)

    def missing_rights(self, kinds: Iterable[type[Object]]) -> list[str]:
        """Return the RBAC permissions that the scheduler lacks, as texts for the log."""
        lacking: list[str] = self._ask("missing_rights", tuple(kinds)).result()
        return lacking

    def unwatchable(self, kinds: Iterable[type[Object]]) -> list[str]:
        """Try to watch each kind, and return an error message for each kind that cannot be watched."""
        failures: list[str] = self._ask("unwatchable", tuple(kinds)).result()
        return failures

    def read(self, path: str, timeout_s: float) -> bytes:
        """GET one object of a kind that is not watched. Raises `ApiError`, TimeoutError."""
        body: bytes = self._ask("read", path, timeout_s).result(timeout_s)
        return body

    def listable(
        self, token: str, namespaces: Collection[str], caller_namespace: str = "", of_logs: bool = False
    ) -> list[str] | None:
        """Return the namespaces among `namespaces` in which the owner of `token` may list jobs.

        Return None if the owner may list them cluster-wide. For the other arguments, see `reviews.listable`. Raises
        `ApiError` or TimeoutError.
        """
        allowed: list[str] | None = self._ask("listable", token, tuple(namespaces), caller_namespace, of_logs).result(
            _ANSWER_S
        )
        return allowed

    def certificate(self, secret: str) -> bytes:
        """Return the certificate and key in a Secret, as `certificates.from_secret` does."""
        pem: bytes = self._ask("certificate", secret).result()
        return pem

    def may_scrape(self, token: str) -> bool:
        """Return whether the owner of a token may get /metrics. Raises `ApiError`, TimeoutError."""
        return bool(self._ask("may_scrape", token).result(_ANSWER_S))

    def elect(self, stopped: threading.Event) -> bool:
        """Wait until this replica is the leader. Return False if `stopped` is set first. Without leader election,
        return True at once.
        """
        return self._wait(self._ask("elect"), stopped)

    def follow(self, kinds: Iterable[type[Object]]) -> None:
        """Start watching these kinds, and start the writer. Later calls add kinds that are not watched yet."""
        self._ask("follow", tuple(kinds)).result()

    def lagging(self) -> dict[str, str]:
        """Return the kinds whose first list has not arrived, each with the reason (spec 02 W9)."""
        try:
            reasons: dict[str, str] = self._ask("lagging").result(_ANSWER_S)
        except TimeoutError:
            return {"all kinds": f"the I/O process has not answered for {_ANSWER_S:.0f} s"}
        return reasons

    def stats(self) -> Stats:
        """Return the I/O side's statistics for metrics and the readiness endpoint."""
        figures: Stats = self._ask("stats").result(_ANSWER_S)
        return figures

    def requests(self) -> Figures:
        """Return the counts and latencies of API requests so far. Raises `ApiError` or TimeoutError."""
        figures: Figures = self._ask("requests").result(_SCRAPE_S)
        return figures

    def set_log_level(self, level: int) -> None:
        """Set the level of the I/O process's root logger."""
        self._ask("set_log_level", level)  # nobody waits for the answer

    def stop(self, drain_timeout_s: float = 10.0) -> bool:
        """Finish the writes that were sent to the I/O process, release the lease, and end the process.

        Return False if writes had to be abandoned.
        """
        if self._ends:
            return True
        self._ends = True
        try:
            done: bool = self._ask("stop", drain_timeout_s, self.link.sent).result(drain_timeout_s + _END_S)
            self._process.wait(_END_S)
        except ApiError, TimeoutError, subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
            return False
        finally:
            self.link.close()
            self._listener.join()
            self._control.close()
        return done

    # ---------------------------------------------------------------- calls

    def _ask(self, method: str, *arguments: Any) -> Future[Any]:
        answer: Future[Any] = Future()
        with self._asking:
            number = next(self._numbers)
            self._asked[number] = answer
            try:
                self._control.send((number, method, arguments))
            except OSError:
                del self._asked[number]
                answer.set_exception(self._gone())
        return answer

    def _notify(self, method: str) -> None:
        """Call a method of the I/O process that sends no answer."""
        with self._asking, contextlib.suppress(OSError):
            self._control.send((next(self._numbers), method, ()))

    def _wait(self, answer: Future[bool], stopped: threading.Event) -> bool:
        while not answer.done():
            if stopped.wait(_LOOK_S):
                self._notify("interrupt")
                return False
        return answer.result()

    def _listen(self) -> None:
        while True:
            try:
                number, error, value = self._control.recv()
            except EOFError, OSError:
                break
            if number == PING:
                self._notify("pong")
                continue
            if number == LOST:
                self._lose("leaderelection lost")
                continue
            answer = self._asked.pop(number)
            if error is None:
                answer.set_result(value)
            else:
                answer.set_exception(error)
        with self._asking:
            for answer in self._asked.values():
                answer.set_exception(self._gone())
            self._asked.clear()
        if not self._ends:
            self._lose(str(self._gone()))

    def _lose(self, why: str) -> None:
        on_lost, self._on_lost = self._on_lost, None
        if on_lost is not None:
            on_lost(why)

    def _gone(self) -> ApiError:
        try:
            how = f"with exit code {self._process.wait(1.0)}"
        except subprocess.TimeoutExpired:
            how = "its sockets only"
        return ApiError(0, "", f"the I/O process has ended, {how}", sent=False)
