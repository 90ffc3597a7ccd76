"""Virtual time, in whole seconds."""

import heapq
import itertools
import math
from datetime import UTC, datetime

MINUTE, HOUR, DAY = 60, 3600, 86400
START = 1_799_971_200  # a midnight


def stamp(seconds):
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Clock:
    """The present time and its timers. Timers of the same second fire in the order in which they were set."""

    def __init__(self):
        self.now = float(START)
        self._timers = []
        self._numbers = itertools.count()

    def __call__(self):
        return self.now

    @property
    def elapsed_s(self):
        return self.now - START

    def after(self, seconds, function, *arguments):
        heapq.heappush(self._timers, (self.now + math.ceil(seconds), next(self._numbers), function, arguments))

    def advance(self, limit):
        """Move to the next timer, but not beyond `limit`, and fire the timers that are due."""
        self.now = min(limit, self._timers[0][0]) if self._timers else limit
        while self._timers and self._timers[0][0] <= self.now:
            _, _, function, arguments = heapq.heappop(self._timers)
            function(*arguments)
