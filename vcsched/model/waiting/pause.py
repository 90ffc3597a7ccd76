"""Pauses after failures, and the rule by which they grow."""

from math import inf
from typing import Final, NamedTuple

_MOST_DOUBLINGS: Final = 64  # a float overflows after 1,023


class Pause(NamedTuple):
    """A pause before the next attempt, which lasts until the steady time `until`. `times` counts consecutive
    failures.
    """

    cause: str
    until: float
    times: int = 1

    def lasts(self, steady: float) -> bool:
        return steady < self.until


NO_PAUSE: Final = Pause("", 0.0, 0)


class BackOff(NamedTuple):
    """Pauses that double from `first_s` up to `most_s`. The first `at_once` failures are followed by no pause."""

    first_s: float
    most_s: float = inf
    at_once: int = 0

    def pause(self, cause: str, steady: float, times: int) -> Pause:
        """Return the pause after `times` failures in a row. The pause starts at the steady time `steady`."""
        doublings = min(times - self.at_once - 1, _MOST_DOUBLINGS)
        return Pause(
            cause, steady + (min(self.most_s, self.first_s * 2.0**doublings) if doublings >= 0 else 0.0), times
        )

    def after(self, last: Pause, cause: str, steady: float) -> Pause:
        """Return the pause after one more failure."""
        return self.pause(cause, steady, last.times + 1)
