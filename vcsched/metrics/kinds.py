"""Kinds of metrics that the client library does not have: families with kept children, and plain counters.

`prometheus_client` takes a lock to find a labelled child, and appends `_total` to the name of every counter, which
two counters of Volcano do not have (spec 02 §20).
"""

from collections.abc import Iterable
from typing import override

from prometheus_client import CollectorRegistry, Counter, Gauge, generate_latest
from prometheus_client.samples import Sample


class Family[Kind: (Counter, Gauge)]:
    """A metric with labels; children are kept by their label values."""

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
    """A counter whose series has exactly the given name."""

    @override
    def _child_samples(self) -> Iterable[Sample]:
        return (Sample("", {}, self._value.get(), None, None),)


def exposition(registry: CollectorRegistry, plain: Iterable[str], ours: Iterable[str]) -> bytes:
    """Return the registry's metrics in the Prometheus text format, followed by the texts in `ours`. The suffix `_total`
    is removed from the headers of the counters in `plain`.
    """
    text = generate_latest(registry)
    for name in plain:
        for header in ("HELP", "TYPE"):
            text = text.replace(f"# {header} {name}_total ".encode(), f"# {header} {name} ".encode())
    return b"".join([text, *(part.encode() for part in ours)])
