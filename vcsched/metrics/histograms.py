"""Histograms of durations: plain numbers until somebody scrapes.

The library's own takes two locks for each value and compares all buckets in turn, which costs 4 µs for each task of a
session. Ours are written by the session thread alone, and take many values at once.
"""

from bisect import bisect_left
from collections.abc import Iterable, Mapping
from itertools import accumulate
from math import inf

from prometheus_client.metrics_core import HistogramMetricFamily, Metric

from vcsched.metrics.series import number


class Durations:
    """One series: how many fell into each bucket. They are given in seconds and kept in milliseconds."""

    def __init__(self, bounds_ms: list[float]) -> None:
        self._bounds_ms = bounds_ms
        self.counts = [0] * (len(bounds_ms) + 1)
        self.sum_ms = 0.0

    def observe(self, seconds: float, count: int = 1) -> None:
        """So many took so long."""
        took_ms = milliseconds(seconds)
        self.sum_ms += took_ms * count
        self.counts[0 if took_ms <= self._bounds_ms[0] else bisect_left(self._bounds_ms, took_ms)] += count

    def observe_waits(self, since_s: Mapping[float, int], now_s: float) -> None:
        """Observe the time since each key as often as its value says."""
        for at_s, count in since_s.items():
            self.observe(now_s - at_s, count)


class Histogram:
    """The series of one name, to be registered with the library."""

    def __init__(self, name: str, help_: str, bounds_ms: list[float], *labels: str) -> None:
        self._name, self._help, self._labels = name, help_, labels
        self._bounds_ms = bounds_ms
        self._series: dict[tuple[str, ...], Durations] = {}

    def at(self, *labels: str) -> Durations:
        """The series with these label values; it exists from now on."""
        series = self._series.get(labels)
        if series is None:
            series = self._series[labels] = Durations(self._bounds_ms)
        return series

    def collect(self) -> Iterable[Metric]:
        """What a scrape sees; called in the thread that serves it."""
        family = HistogramMetricFamily(self._name, self._help, labels=self._labels)
        bounds = [go_bound(number(each)) for each in (*self._bounds_ms, inf)]
        for labels, series in self._series.copy().items():
            family.add_metric(labels, list(zip(bounds, accumulate(series.counts), strict=True)), series.sum_ms)
        return [family]


def go_bound(text: str) -> str:
    """An upper bound as Go writes it, 1 and not 1.0: queries name it."""
    return text.removesuffix(".0")


def buckets(low: float, high: float, count: int) -> list[float]:
    """`count` upper bounds from `low` to `high` in equal ratios."""
    return [low * (high / low) ** (i / (count - 1)) for i in range(count)]


def milliseconds(seconds: float) -> float:
    """A duration as the metrics have it; below 0 (clocks differ) counts as 0."""
    return seconds * 1000.0 if seconds > 0.0 else 0.0
