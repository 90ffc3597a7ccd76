"""Decides which Events are sent. Repeated Events are counted, similar ones are combined, and excessive ones are
dropped.

The behaviour is that of Kubernetes' own components (spec 02 §17). A *series* is one Event object in the API server,
with a count of occurrences. This module does no I/O.

- A repeat of an earlier Event raises the count of that Event's series.
- Events are similar if they have the same object, type and reason. The tenth different message within ten minutes
  starts a combined series, which also takes all later similar Events. Its message begins with "(combined from similar
  events): ".
- An object may cause 25 Events of one type at once, and then one every five minutes. Normal and Warning have separate
  limits, so many warnings cannot suppress a `Scheduled` Event.
"""

import time
from collections import OrderedDict
from collections.abc import Callable

from vcsched.kube.link import Event, Reference

MESSAGES = 10
WINDOW_S = 600.0
BURST = 25
REFILL_S = 300.0
REMEMBERED = 4096
COMBINED = "(combined from similar events): "


_Key = tuple[Reference, str, str]


class Series:
    """One Event object in the API server, with the number of its occurrences.

    `told` is the count that is stored in the API server, or 0 until the Event object is created.
    """

    __slots__ = ("about", "count", "first", "last", "message", "name", "reason", "told", "tries", "type")

    def __init__(self, event: Event, now: float) -> None:
        self.about = event.about
        self.type = event.type
        self.reason = event.reason
        self.message = event.message
        self.name = ""
        self.count = 0
        self.told = 0
        self.tries = 0
        self.first = now
        self.last = now


class _Similar:
    """The different messages of one (object, type, reason) within the window."""

    __slots__ = ("last", "messages")

    def __init__(self, now: float) -> None:
        self.messages: set[str] = set()
        self.last = now


class _Tokens:
    __slots__ = ("at", "left")

    def __init__(self, now: float) -> None:
        self.left = float(BURST)
        self.at = now


class Correlator:
    """Combines repeated and similar Events into series, and limits their rate. `steady` is a monotonic clock in
    seconds.
    """

    def __init__(self, steady: Callable[[], float] = time.monotonic) -> None:
        self._steady = steady
        self._similar: _Recent[_Key, _Similar] = _Recent()
        self._series: _Recent[tuple[_Key, str], Series] = _Recent()
        self._tokens: _Recent[tuple[Reference, str], _Tokens] = _Recent()

    def observe(self, event: Event) -> Series | None:
        """Count one Event. Return the `Series` to write to the API server, or None if the rate limit forbids a write
        now.
        """
        now, when = self._steady(), time.time()
        key = (event.about, event.type, event.reason)
        combined = self._is_one_too_many(key, event.message, now)
        series_key = (key, "" if combined else event.message)
        series = self._series.get(series_key)
        if series is None:
            series = Series(event, when)
            self._series.put(series_key, series)
        series.message = COMBINED + event.message if combined else event.message
        series.count += 1
        series.last = when
        return series if self._take_token((event.about, event.type), now) else None

    def _is_one_too_many(self, key: _Key, message: str, now: float) -> bool:
        similar = self._similar.get(key)
        if similar is None or now - similar.last > WINDOW_S:
            similar = _Similar(now)
            self._similar.put(key, similar)
        similar.messages.add(message)
        similar.last = now
        if len(similar.messages) < MESSAGES:
            return False
        similar.messages.pop()
        return True

    def _take_token(self, key: tuple[Reference, str], now: float) -> bool:
        tokens = self._tokens.get(key)
        if tokens is None:
            tokens = _Tokens(now)
            self._tokens.put(key, tokens)
        tokens.left = min(float(BURST), tokens.left + (now - tokens.at) / REFILL_S)
        tokens.at = now
        if tokens.left < 1.0:
            return False
        tokens.left -= 1.0
        return True


class _Recent[K, V]:
    """A bounded map that drops its least recently used entry."""

    def __init__(self) -> None:
        self._items: OrderedDict[K, V] = OrderedDict()

    def get(self, key: K) -> V | None:
        value = self._items.get(key)
        if value is not None:
            self._items.move_to_end(key)
        return value

    def put(self, key: K, value: V) -> None:
        self._items[key] = value
        self._items.move_to_end(key)
        if len(self._items) > REMEMBERED:
            self._items.popitem(last=False)
