"""Cheap histograms of durations, which store plain counts and are converted for Prometheus only at a scrape.

The histogram of `prometheus_client` takes two locks for each value and compares all buckets in turn, which costs 4 µs
for each task of a session. The histograms here need no lock, because only the session thread writes them. They can also
record many equal values in one call.
"""

from bisect import bisect_left
from collections.abc import Iterable, Mapping
from itertools import accumulate
from math import inf

from prometheus_client.metrics_core import HistogramMetricFamily, Metric

from vcsched.metrics.series import number


class Durations:
    """One series of a histogram of durations. Durations are given in seconds and stored in milliseconds."""

    def __init__(self, bounds_ms: list[float]) -> None:
        self._bounds_ms = bounds_ms
        self.counts = [0] * (len(bounds_ms) + 1)
        self.sum_ms = 0.0

    def observe(self, seconds: float, count: int = 1) -> None:
        """Record `count` observations of a duration."""
        took_ms = milliseconds(seconds)
        self.sum_ms += took_ms * count
        self.counts[0 if took_ms <= self._bounds_ms[0] else bisect_left(self._bounds_ms, took_ms)] += count

    def observe_waits(self, since_s: Mapping[float, int], now_s: float) -> None:
        """Record several waits that end at `now_s`. `since_s` maps each start time to the number of waits that began
        then.
        """
        for at_s, count in since_s.items():
            self.observe(now_s - at_s, count)


class Histogram:
    """A labelled histogram of durations, which can be registered with `prometheus_client` as a collector."""

    def __init__(self, name: str, help_: str, bounds_ms: list[float], *labels: str) -> None:
        self._name, self._help, self._labels = name, help_, labels
        self._bounds_ms = bounds_ms
        self._series: dict[tuple[str, ...], Durations] = {}

    def at(self, *labels: str) -> Durations:
        """Return the series with these label values, creating it if needed."""
        series = self._series.get(labels)
        if series is None:
            series = self._series[labels] = Durations(self._bounds_ms)
        return series

    def collect(self) -> Iterable[Metric]:
        """Return the histogram's metric family. Called in the thread that serves the scrape."""
        family = HistogramMetricFamily(self._name, self._help, labels=self._labels)
        bounds = [go_bound(number(each)) for each in (*self._bounds_ms, inf)]
        for labels, series in self._series.copy().items():
            family.add_metric(labels, list(zip(bounds, accumulate(series.counts), strict=True)), series.sum_ms)
        return [family]


def go_bound(text: str) -> str:
    """Format a bucket bound as Go does (`1`, not `1.0`), because queries match the `le` label as text."""
    return text.removesuffix(".0")


def buckets(low: float, high: float, count: int) -> list[float]:
    """Return `count` exponentially spaced bucket bounds from `low` to `high`."""
    return [low * (high / low) ** (i / (count - 1)) for i in range(count)]


def milliseconds(seconds: float) -> float:
    """Convert seconds to milliseconds. A negative duration, which clock skew can cause, counts as 0."""
    return seconds * 1000.0 if seconds > 0.0 else 0.0
