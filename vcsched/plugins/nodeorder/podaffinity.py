"""Scores nodes by preferred pod affinity: the pod's own terms, and the terms of placed pods that select the pod.

The terms' weights are added up for each topology domain, and anti-affinity counts as negative. The sums of the
candidate nodes are then scaled to 0..100. As in Volcano, the required affinity of placed pods adds nothing. Spec 06
§3.6.
"""

from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.columns.table import FloatArray
from vcsched.framework.plugin import Ask, Nodes, Plugin

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class PodAffinity:
    def __init__(self, weight: int) -> None:
        self.weight = weight

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._counters = ssn.cluster.counters
        ssn.batch_node_order.add(
            plugin,
            vector=self.raw,
            reads="pods",
            applies=self.applies,
            version=self.version,
            normalise=self.normalise,
        )

    def applies(self, ask: Ask) -> bool:
        return bool(self._counters.relations(ask.shape.match).scoring)

    def version(self, ask: Ask) -> int:
        relations = self._counters.relations(ask.shape.match)
        return max(self._counters.topology.changed, *(tally.changed for tally in relations.scoring))

    def raw(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """Return, for each node, the summed weights of the matching pods in its topology domains."""
        relations = self._counters.relations(ask.shape.match)
        asked = [(each.question.tally, each.topology_key, each.weight) for each in relations.needs.preferred]
        owned = [(term.tally, term.topology_key, term.weight) for term in relations.draw]
        by_key: dict[str, Any] = {}
        for tally, key, weight in asked + owned:
            sums = tally.per_domain(self._counters.topology.by_label(key))
            weighed = by_key.get(key)
            by_key[key] = weight * sums if weighed is None else weighed + weight * sums
        total = np.zeros(nodes.k)
        for key, weighed in by_key.items():
            total += weighed[self._counters.topology.by_label(key).of[nodes.rows]]
        return total

    def normalise(self, ask: Ask, raw: FloatArray) -> FloatArray:
        """Scale the raw sums to range from 0 to 100 times the weight. If all are equal, every node gets 0."""
        least = raw.min()
        spread = raw.max() - least
        if not spread:
            return np.zeros(len(raw))
        # divided before it is multiplied, as Kubernetes does: the cut to whole numbers depends on it
        scores: FloatArray = np.trunc(100.0 * ((raw - least) / spread)) * self.weight
        return scores
