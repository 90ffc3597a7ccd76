"""Exponential back-off with jitter, so that clients that failed at the same time do not retry at the same time."""

import random


class Backoff:
    """Exponential back-off: delays double from `first_s` up to `most_s`, and each is randomly increased by up
    to half.
    """

    def __init__(self, first_s: float, most_s: float) -> None:
        self._first_s = first_s
        self._most_s = most_s
        self._tries = 0

    def next(self) -> float:
        """Return the seconds to wait before the next try, and count that try."""
        self._tries += 1
        return delay_s(self._tries - 1, self._first_s, self._most_s)

    def reset(self) -> None:
        self._tries = 0


def delay_s(tries: int, first_s: float, most_s: float) -> float:
    """Return the jittered exponential back-off delay for a caller that counts its own tries (0 for the first
    failure).
    """
    return min(most_s, first_s * 2.0 ** min(tries, 30)) * (1.0 + random.random() / 2.0)
