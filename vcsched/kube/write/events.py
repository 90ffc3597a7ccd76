"""Sends Kubernetes Events to the API server, with lower priority than all other writes (spec 02 §17).

Events wait in a bounded queue, in which repeats of an Event share one entry. A full queue drops new Events. The
`Writer` sends Events whenever no other write waits. After a 429, a 5xx or no response, an Event is tried up to twelve
times. After any other error it is dropped.
"""

import asyncio
import logging
import random
import time
from collections import deque
from collections.abc import Callable
from datetime import UTC, datetime
from functools import lru_cache

import msgspec

from vcsched.kube.http.client import STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError, FencedError
from vcsched.kube.link import Event, Reference
from vcsched.kube.printable import printable
from vcsched.kube.write.bodies import now_text
from vcsched.kube.write.correlator import Correlator, Series

log = logging.getLogger(__name__)

WAITING = 100_000
"""The capacity of the queue of unsent Events.

It is large because binds take priority: during a burst of binds, all their `Scheduled` Events pile up here.
"""

TRIES = 12
PAUSE_S = 10.0

_encode = msgspec.json.Encoder().encode


class Recorder:
    """Queues Events and sends them to the API server with `component` as their source. Use it only on the I/O loop.

    `dropped` is the number of Events that were lost because the queue was full.
    """

    def __init__(
        self, client: Client, component: str, correlator: Correlator | None = None, pause_s: float = PAUSE_S
    ) -> None:
        self.dropped = 0
        self.on_ready: Callable[[], None] | None = None  # called when a pause is over
        self._client = client
        self._component = component
        self._correlator = correlator or Correlator()
        self._pause_s = pause_s
        self._waiting: deque[Series] = deque()
        self._queued: set[int] = set()  # ids of series that wait, are under way, or pause

    @property
    def ready(self) -> bool:
        """Whether `send_one` has something to send."""
        return bool(self._waiting)

    def record(self, event: Event) -> None:
        """Count an Event, and queue it to be sent later."""
        series = self._correlator.observe(event)
        if series is None or id(series) in self._queued:
            return
        if len(self._queued) >= WAITING:
            self.dropped += 1
            return
        self._queued.add(id(series))
        self._waiting.append(series)

    def clear(self) -> None:
        """Drop all Events that wait to be sent."""
        for series in self._waiting:
            self._queued.discard(id(series))
        self._waiting.clear()

    async def send_one(self) -> bool:
        """Try to send the Event that has waited longest.

        Return False if no Event waits, or if API requests are blocked. Otherwise return True, even if the request
        failed.
        """
        if not self._waiting:
            return False
        series = self._waiting.popleft()
        count = series.count
        try:
            await self._tell(series, count)
        except FencedError:
            self._queued.discard(id(series))
            return False
        except ApiError as error:
            self._failed(series, error)
            return True
        series.told, series.tries = count, 0
        if series.count != count:
            self._waiting.append(series)
        else:
            self._queued.discard(id(series))
        return True

    def _failed(self, series: Series, error: ApiError) -> None:
        series.tries += 1
        if (error.status == 0 or error.status == 429 or error.status >= 500) and series.tries < TRIES:
            pause_s = error.retry_after_s or self._pause_s
            if series.tries == 1:
                pause_s *= random.random()
            asyncio.get_running_loop().call_later(pause_s, self._again, series)
            return
        log.debug("event %s on %s dropped: %s", series.reason, series.about.name, error)
        series.tries = 0
        self._queued.discard(id(series))

    def _again(self, series: Series) -> None:
        self._waiting.append(series)
        if self.on_ready is not None:
            self.on_ready()

    async def _tell(self, series: Series, count: int) -> None:
        namespace = series.about.namespace or "default"
        path = f"/api/v1/namespaces/{namespace}/events"
        via = self._client.events
        if series.told:
            patch = {"count": count, "lastTimestamp": _time(series.last), "message": printable(series.message)}
            try:
                await self._client.patch(f"{path}/{series.name}", _encode(patch), STRATEGIC_PATCH, via=via)
                return
            except ApiError as error:
                if error.status != 404:
                    raise
                series.name = ""  # it expired: make a new one
        if not series.name:
            series.name = f"{series.about.name}.{time.time_ns():x}"
        try:
            await self._client.create(path, self._body(series, count), via=via)
        except ApiError as error:
            if error.status != 409:  # an earlier try had arrived
                raise

    def _body(self, series: Series, count: int) -> bytes:
        said = series.about, series.type, series.reason, series.message
        return event_body(series.name, *said, self._component, count, (series.first, series.last))


def event_body(
    name: str,
    about: Reference,
    kind: str,
    reason: str,
    message: str,
    source: str,
    count: int,
    times: tuple[float, float],
) -> bytes:
    """Return the request body for a new Event. `kind` is its type, and `times` are its first and last timestamp."""
    return _encode(
        {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": name, "namespace": about.namespace or "default"},
            "involvedObject": {
                "apiVersion": about.api_version,
                "kind": about.kind,
                "namespace": about.namespace,
                "name": about.name,
                "uid": about.uid,
            },
            "type": kind,
            "reason": reason,
            "message": printable(message),
            "source": {"component": source},
            "reportingComponent": source,
            "reportingInstance": "",
            "count": count,
            "firstTimestamp": _time(times[0]),
            "lastTimestamp": _time(times[1]),
        }
    )


@lru_cache(maxsize=8)
def _text(seconds: int) -> str:
    return now_text(datetime.fromtimestamp(seconds, UTC))


def _time(seconds: float) -> str:
    return _text(int(seconds))
