"""Sends single HTTP requests through libcurl, driven by the asyncio event loop.

A request takes a third of the CPU time that it takes with aiohttp. Watches still use aiohttp, since they are few and
long.

While requests are in flight, libcurl is polled. Callbacks for each socket and timer would take a third longer, and many
responses are handled in batches anyway. Each poll is called a *step*, and processes the data that has arrived:

- A new request is sent in the same pass of the event loop, and the next step comes a millisecond later.
- While no data arrives, the pause between steps grows. It is about a tenth of the time since data last arrived.
- A step reads at most 160 kB of one response. If more is waiting, as with a list, the next step follows at once.

A libcurl handle serves one request at a time, and is reused with its connection. Requests use HTTP/1.1: in our
measurements, an API server accepted a tenth more writes per second than over HTTP/2, for the same client CPU time.
"""

import asyncio
from typing import NamedTuple

import pycurl

from vcsched.kube.http.curl_options import set_proxy, set_trust
from vcsched.kube.http.errors import ApiError, FencedError
from vcsched.kube.http.fence import Fence
from vcsched.kube.http.login import Login

CONNECT_S = 10.0
IDLE_S = 60
MAX_CONNECTIONS = 512
FIRST_S, LONGEST_S, GROWTH = 0.001, 0.02, 1.1  # pauses between steps

_NOT_SENT = {pycurl.E_COULDNT_CONNECT, pycurl.E_COULDNT_RESOLVE_HOST, pycurl.E_COULDNT_RESOLVE_PROXY}


class Answer(NamedTuple):
    """An HTTP response. `retry_after` is the Retry-After header in seconds, or 0 without one."""

    status: int
    retry_after: int
    body: bytes


class Curl:
    """Sends the HTTP requests of one login through libcurl. Create it on the event loop that sends them. `close` aborts
    requests in flight.
    """

    def __init__(self, login: Login, fence: Fence) -> None:
        self._login = login
        self._fence = fence
        self._loop = asyncio.get_running_loop()
        self._multi = pycurl.CurlMulti()
        self._multi.setopt(pycurl.M_MAXCONNECTS, MAX_CONNECTIONS)
        self._timer: asyncio.TimerHandle | None = None  # the next step after a pause, while requests are under way
        self._pause_s = FIRST_S
        self._steps_soon = False
        self._free: list[pycurl.Curl] = []
        self._tls = login.tls  # identifies the client certificate that the free handles have
        self._ends: dict[pycurl.Curl, asyncio.Future[int]] = {}  # handle -> 0, or libcurl's error

    async def send(self, method: str, url: str, body: bytes | None, headers: list[str], timeout_s: float) -> Answer:
        """Send one request and return the response.

        Raises `ApiError` with status 0 if no response came, and `FencedError` if requests are blocked (see `Fence`).
        """
        tls = self._login.tls
        if tls is not self._tls:  # libcurl reuses no connection that was made with another certificate
            self._tls, self._free = tls, []
        handle = self._free.pop() if self._free else self._handle()
        data: list[bytes] = []
        handle.setopt(pycurl.URL, url)
        handle.setopt(pycurl.HTTPHEADER, headers)
        handle.setopt(pycurl.WRITEFUNCTION, data.append)
        handle.setopt(pycurl.TIMEOUT_MS, int(timeout_s * 1000))
        if body is None:
            handle.setopt(pycurl.HTTPGET, 1)  # forgets the body of the request before
        else:
            handle.setopt(pycurl.POSTFIELDS, body)
        handle.setopt(pycurl.CUSTOMREQUEST, method)
        end = self._loop.create_future()
        self._ends[handle] = end
        try:
            self._multi.add_handle(handle)
            self._start()
            error = await end
        finally:
            if self._ends.pop(handle, None) is not None:  # cancelled: the handle is still at work
                self._multi.remove_handle(handle)
            if tls is self._tls:
                self._free.append(handle)
        if error:
            raise self._failure(handle, error, f"{method} {url}")
        return Answer(handle.getinfo(pycurl.RESPONSE_CODE), handle.getinfo(pycurl.RETRY_AFTER), b"".join(data))

    def close(self) -> None:
        """End every request in flight."""
        for handle, end in list(self._ends.items()):
            self._multi.remove_handle(handle)
            del self._ends[handle]
            if not end.done():
                end.set_result(pycurl.E_ABORTED_BY_CALLBACK)
        for handle in self._free:
            handle.close()
        self._free.clear()
        self._multi.close()

    # ------------------------------------------------------------------ handles

    def _handle(self) -> pycurl.Curl:
        handle = pycurl.Curl()
        login = self._login
        handle.setopt(pycurl.NOSIGNAL, 1)
        handle.setopt(pycurl.TCP_NODELAY, 1)
        handle.setopt(pycurl.CONNECTTIMEOUT_MS, int(CONNECT_S * 1000))
        handle.setopt(pycurl.MAXAGE_CONN, IDLE_S)
        handle.setopt(pycurl.USERAGENT, "vcsched")
        handle.setopt(pycurl.HTTP_VERSION, pycurl.CURL_HTTP_VERSION_1_1)
        # called when the connection is established and the request is about to leave, however long connecting took
        handle.setopt(pycurl.PREREQFUNCTION, self._may_leave)
        set_proxy(handle, login.proxy)
        if login.tls is not None:
            set_trust(handle, login.verify, login.authority)
        if login.credential.certificate:
            handle.setopt(pycurl.SSLCERT_BLOB, login.credential.certificate)
            handle.setopt(pycurl.SSLKEY_BLOB, login.credential.key)
        if login.connect_to:
            handle.setopt(pycurl.CONNECT_TO, [login.connect_to])
        return handle

    def _may_leave(self, *_: object) -> int:
        may: int = pycurl.PREREQFUNC_ABORT if self._fence.is_shut else pycurl.PREREQFUNC_OK
        return may

    def _failure(self, handle: pycurl.Curl, error: int, what: str) -> Exception:
        if self._fence.is_shut:
            return FencedError("the fence was shut before an answer came")
        sent = error not in _NOT_SENT and handle.getinfo(pycurl.REQUEST_SIZE) > 0
        if error == pycurl.E_OPERATION_TIMEDOUT:
            return ApiError(0, "Timeout", f"{what}: no answer in time", sent=sent)
        return ApiError(0, "Connection", f"{what}: {handle.errstr() or f'libcurl error {error}'}", sent=sent)

    # ------------------------------------------------------------------ libcurl and the loop

    def _start(self) -> None:
        """Schedule a poll of libcurl, which sends the newly added request.

        All requests that are added in one pass of the event loop are sent together.
        """
        self._step_soon()
        self._pause_shortly()

    def _step_soon(self) -> None:
        if not self._steps_soon:
            self._steps_soon = True
            self._loop.call_soon(self._step)

    def _pause_shortly(self) -> None:
        """Reset the polling interval to its minimum, because more activity is likely soon."""
        if self._timer is None or self._pause_s > FIRST_S:
            self._pause(FIRST_S)

    def _pause(self, seconds: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._pause_s = seconds
        self._timer = self._loop.call_later(seconds, self._tick)

    def _tick(self) -> None:
        self._timer = None
        if self._ends:
            self._pause(min(LONGEST_S, self._pause_s * GROWTH))  # first: a step that fails must not be the last
            self._step()

    def _step(self) -> None:
        self._steps_soon = False
        if self._ends:
            self._multi.perform()
            goes_on = self._multi.timeout() == 0  # it stopped with something left to do
            if goes_on:
                self._step_soon()
            if self._collect() or goes_on:
                self._pause_shortly()

    def _collect(self) -> int:
        """Resolve the futures of all finished transfers, and return their number."""
        ended = 0
        while True:
            left, done, failed = self._multi.info_read()
            ended += len(done) + len(failed)
            for handle in done:
                self._end(handle, 0)
            for handle, error, _text in failed:
                self._end(handle, error)
            if not left:
                return ended

    def _end(self, handle: pycurl.Curl, error: int) -> None:
        self._multi.remove_handle(handle)
        end = self._ends.pop(handle, None)
        if end is not None and not end.done():
            end.set_result(error)
