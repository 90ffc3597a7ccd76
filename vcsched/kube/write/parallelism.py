"""Adapts the number of concurrent writes: more while the API server keeps up, fewer when it does not.

A fixed limit would not do, because the API server's capacity differs between installations and changes with its load.
The limit grows additively and shrinks multiplicatively, as TCP's window does. It keeps a burst of a thousand binds from
opening a thousand connections (docs/design.md#writes, spec 02 W27).
"""

import time

SLOW_S = 1.0
"""The latency above which a response counts as a sign of overload."""

_PAUSE_S = 0.5  # signs of overload within this time count as one


class Parallelism:
    """An adaptive limit on concurrent writes. `now` is the current limit, between `least` and `most`."""

    def __init__(self, start: int = 32, least: int = 4, most: int = 256) -> None:
        self._window = float(start)
        self._least = float(least)
        self._most = float(most)
        self._shrunk = 0.0

    @property
    def now(self) -> int:
        return int(self._window)

    def answered(self, seconds: float, busy: bool) -> None:
        """Adjust the limit after a response that took `seconds`. A slow response lowers the limit.

        A fast response raises the limit only if `busy` is true, which means that the limit was reached when the write
        began.
        """
        if seconds > SLOW_S:
            self._shrink(0.8)
        elif busy:
            self._window = min(self._most, self._window + 1.0 / self._window)

    def overloaded(self) -> None:
        """Halve the limit, because the server answered 429 or 504, or timed out."""
        self._shrink(0.5)

    def _shrink(self, factor: float) -> None:
        now = time.monotonic()
        if now - self._shrunk < _PAUSE_S:
            return
        self._shrunk = now
        self._window = max(self._least, self._window * factor)
