"""Counts the status codes and latencies of requests to the API server, for the daemon's metrics."""

from bisect import bisect_left
from typing import NamedTuple

BOUNDS_S = (0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60)
FAILED = "<error>"
"""The status code label of a request that got no response. client-go uses the same value."""


class Figures(NamedTuple):
    """Counters of API requests, as plain values.

    - `took`: a latency histogram for each HTTP method. A histogram has one count for each bound in `bounds_s`, and a
      last count for slower requests. The counts are not cumulative.
    - `seconds`: the total latency by method.
    """

    host: str
    bounds_s: tuple[float, ...]
    ended: dict[tuple[str, str], int]  # (method, code) -> requests
    took: dict[str, list[int]]
    seconds: dict[str, float]
    failed_writes: dict[tuple[str, str], int]  # (type of write, code) -> writes that were given up


class Tally:
    """Counts the requests of one client."""

    def __init__(self, host: str) -> None:
        self.figures = Figures(host, BOUNDS_S, {}, {}, {}, {})

    def add(self, method: str, code: int, seconds: float) -> None:
        """Count a finished request. `code` is the HTTP status, or 0 if no response came."""
        _, _, ended, took, total, _ = self.figures
        key = method, str(code) if code else FAILED
        ended[key] = ended.get(key, 0) + 1
        if method not in took:
            took[method], total[method] = [0] * (len(BOUNDS_S) + 1), 0.0
        took[method][bisect_left(BOUNDS_S, seconds)] += 1
        total[method] += seconds

    def add_failed_write(self, write: str, code: int) -> int:
        """Count a write that was given up.

        Return how many writes of this type have been given up with this status code.
        """
        failed, key = self.figures.failed_writes, (write, str(code) if code else FAILED)
        failed[key] = failed.get(key, 0) + 1
        return failed[key]
