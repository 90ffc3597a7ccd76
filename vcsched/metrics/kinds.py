"""Two additions to `prometheus_client`: a faster lookup of labelled series, and a counter without `_total`.

The library takes a lock for each lookup of a series, which `Family` avoids. It also appends `_total` to the name of
every counter, while some of Volcano's counters lack that suffix (spec 02 §20).
"""

from collections.abc import Iterable
from typing import override

from prometheus_client import CollectorRegistry, Counter, Gauge, generate_latest
from prometheus_client.samples import Sample


class Family[Kind: (Counter, Gauge)]:
    """Wraps a labelled counter or gauge, and caches its series by label values, so that a lookup takes no lock."""

    __slots__ = ("_children", "_metric")

    def __init__(self, metric: Kind) -> None:
        self._metric: Kind = metric
        self._children: dict[tuple[str, ...], Kind] = {}

    def at(self, *labels: str) -> Kind:
        """Return the series with these label values, creating it if needed."""
        child = self._children.get(labels)
        if child is None:
            child = self._children[labels] = self._metric.labels(*labels)
        return child

    def drop(self, *labels: str) -> None:
        """Remove the series if it exists."""
        if self._children.pop(labels, None) is not None:
            self._metric.remove(*labels)

    def drop_all(self, value: str) -> None:
        """Remove every series whose first label has this value."""
        for labels in [labels for labels in self._children if labels[0] == value]:
            self.drop(*labels)


class PlainCounter(Counter):
    """A counter whose series has exactly the given name, without the suffix `_total`."""

    @override
    def _child_samples(self) -> Iterable[Sample]:
        return (Sample("", {}, self._value.get(), None, None),)


def exposition(registry: CollectorRegistry, plain: Iterable[str], ours: Iterable[str]) -> bytes:
    """Return the registry's metrics in the Prometheus text format, followed by the already formatted texts in `ours`.

    `plain` has the names of the `PlainCounter`s. The suffix `_total` is removed from their HELP and TYPE lines.
    """
    text = generate_latest(registry)
    for name in plain:
        for header in ("HELP", "TYPE"):
            text = text.replace(f"# {header} {name}_total ".encode(), f"# {header} {name} ".encode())
    return b"".join([text, *(part.encode() for part in ours)])
