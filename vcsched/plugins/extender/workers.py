"""Worker threads that make the HTTP calls to an extender, so that the session thread need not wait for a slow call."""

import queue
import threading
import time

from vcsched.kube.http.plain import AnswerError, PlainClient, TransportError

_MOST_BYTES = 10 << 20
_IDLE_S = 30.0


class Call:
    """One HTTP request to an extender. A worker thread fills in the result attributes, and then sets `done`."""

    def __init__(self, url: str, body: bytes, outage: threading.Event | None) -> None:
        self.url = url
        self.body = body
        self.outage = outage  # shared by calls; once one of them finds the server down, the others are not sent
        self.done = threading.Event()
        self.answer = b""
        self.error = ""
        self.is_unreachable = False
        self.took_s = 0.0

    def run(self, client: PlainClient) -> None:
        began = time.monotonic()
        try:
            if self.outage is not None and self.outage.is_set():
                self.is_unreachable = True
            else:
                self.answer = client.post(self.url, self.body)
        except AnswerError as error:
            self.error = str(error)
        except TransportError as error:
            self.error, self.is_unreachable = str(error), True
            if self.outage is not None:
                self.outage.set()
        self.body, self.took_s = b"", time.monotonic() - began
        self.done.set()


class Workers:
    """A pool of up to `most` threads that make calls in the order of submission.

    The threads are daemon threads, and end when idle. So, unlike with `ThreadPoolExecutor`, neither a reload nor the
    end of the process has to wait for a call.
    """

    def __init__(self, most: int, timeout_s: float) -> None:
        self._most = most
        self._timeout_s = timeout_s
        self._calls: queue.SimpleQueue[Call] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads = 0

    def submit(self, call: Call) -> None:
        with self._lock:
            self._calls.put(call)
            if self._threads < self._most:
                self._threads += 1
                threading.Thread(target=self._work, name="extender", daemon=True).start()

    def _work(self) -> None:
        client = PlainClient(self._timeout_s, _MOST_BYTES)
        while True:
            try:
                self._calls.get(timeout=_IDLE_S).run(client)
            except queue.Empty:
                with self._lock:
                    if self._calls.empty():
                        self._threads -= 1
                        return
