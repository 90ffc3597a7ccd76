"""Soft topology spread: prefers domains with fewer of the matching pods (spec 06 §3.7).

A score depends on how many domains the candidate nodes span, so scores are not cached. A pod that declares no
constraint gets Kubernetes' defaults: it is spread over hosts and zones, away from the other pods of its Services and of
its owner.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.counters import Numbers
from vcsched.columns.table import FloatArray
from vcsched.framework.plugin import Ask, Nodes, Plugin
from vcsched.kube.keys import HOSTNAME
from vcsched.model.rules.spread import final_scores, topology_weight, weighed, whole

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class PodSpread:
    def __init__(self, weight: int) -> None:
        self.weight = weight

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._counters = ssn.cluster.counters
        self._counters.use_default_spread()
        ssn.batch_node_order.add(plugin, vector=self.of_candidates, reads="candidates", applies=self.applies)

    def applies(self, ask: Ask) -> bool:
        return bool(self._counters.relations(ask.shape.match).needs.soft)

    def of_candidates(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """Score nodes from 0 to 100, times the weight. The fewer matching pods in a node's domains, the better."""
        topology = self._counters.topology
        needs = self._counters.relations(ask.shape.match).needs
        of = [topology.by_label(each.constraint.topology_key).of[nodes.rows] for each in needs.soft]
        ignored = np.zeros(nodes.k, dtype=np.bool_)
        if needs.needs_all_keys:
            for mine in of:
                ignored |= mine < 0
        total = np.zeros(nodes.k)
        for each, mine in zip(needs.soft, of, strict=True):
            key, tally, skew = each.constraint.topology_key, each.question.tally, each.constraint.max_skew
            if key == HOSTNAME:
                weight = topology_weight(nodes.k - int(np.count_nonzero(ignored)))
                counts = tally.per_domain(topology.by_row())[nodes.rows]
                total += np.where(mine >= 0, weighed(counts, weight, skew), 0.0)
            else:
                # a missing label counts as one more domain, although it adds nothing to the score
                weight = topology_weight(distinct(mine[~ignored]))
                counts = tally.per_domain(topology.by_counted_label(key, ask.form, each.inclusion))
                added = weighed(counts, weight, skew)
                added[-1] = 0.0
                total += added[mine]
        return final_scores(whole(total), ignored) * self.weight


def distinct(numbers: Numbers) -> int:
    """Return how many different domain numbers there are in `numbers`. -1, for a missing label, counts as one too."""
    # Counting is faster than sorting.
    return int(np.count_nonzero(np.bincount(numbers + 1)))
