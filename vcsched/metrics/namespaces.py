"""Metrics of namespaces, which the fairshare plugin writes (spec 02 §20, 11 A8)."""

from typing import NamedTuple

from vcsched.metrics.series import PlainSeries


class NamespaceUse(NamedTuple):
    """The fair-share figures of one namespace, for one resource in one queue.

    - `share`: the namespace's max-min share of the resource, in the units of Volcano's metrics.
    - `used`: its decayed past usage, in those units times seconds.
    - `fraction`: its past usage as a fraction of the whole cluster.
    """

    namespace: str
    queue: str
    resource: str
    share: float
    used: float
    fraction: float
    weight: float


class NamespaceMetrics:
    """The fair-share metrics of namespaces. Each call of `show` replaces all series."""

    def __init__(self) -> None:
        self._uses: list[NamespaceUse] = []

    def show(self, uses: list[NamespaceUse]) -> None:
        self._uses = uses

    def text(self) -> str:
        """Return the series in the Prometheus text format. Called in the thread that serves the scrape."""
        labels = "namespace_name", "queue", "resource"
        share = PlainSeries("volcano_namespace_share", "Max-min share of a namespace in a queue", *labels)
        used = PlainSeries("volcano_namespace_decayed_usage", "Decayed usage in resource-seconds", *labels)
        weight = PlainSeries("volcano_namespace_weight", "Weight of a namespace", labels[0])
        weighted = PlainSeries(
            "volcano_namespace_weighted_share", "Recent cluster share of a namespace, over its weight", labels[0]
        )
        fractions: dict[str, float] = {}
        for each in self._uses:
            share.set((each.namespace, each.queue, each.resource), each.share)
            used.set((each.namespace, each.queue, each.resource), each.used)
            weight.set((each.namespace,), each.weight)
            fraction = fractions[each.namespace] = fractions.get(each.namespace, 0.0) + each.fraction
            weighted.set((each.namespace,), fraction / each.weight if each.weight else float("inf"))
        return "".join([series.text() for series in (share, used, weight, weighted)])
