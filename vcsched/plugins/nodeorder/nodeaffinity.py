"""NodeAffinity: prefers nodes that match more of the pod's preferred terms (spec 06 §3.5)."""

from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import shared_by
from vcsched.model.rules.node_affinity import evaluate_score, readers, rule_of

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.plugin import Ask, Nodes, Plugin
    from vcsched.framework.session import Session

MAX_SCORE = 100.0


class NodeAffinity:
    """The score for preferred node affinity. An invalid preferred term is ignored."""

    def __init__(self, weight: int) -> None:
        self.weight = weight

    def register(self, plugin: Plugin, ssn: Session) -> None:
        ssn.batch_node_order.add(
            plugin, vector=self.preference, reads="node", applies=prefers, normalise=self.normalise
        )

    @shared_by(rule_of)
    def preference(self, ask: Ask, nodes: Nodes) -> Any:
        """Return, for each node, the sum of the weights of the pod's preferred terms that it matches."""
        everything = np.ones(nodes.k, dtype=np.bool_)
        return evaluate_score(rule_of(ask.form), everything, *readers(nodes)).astype(np.float64)

    def normalise(self, ask: Ask, raw: FloatArray) -> FloatArray:
        """Scale the raw sums so that the best candidate gets 100 times the weight; all get 0 if none matches a term."""
        best = raw.max(initial=0.0)
        if best == 0:
            return np.zeros(len(raw))
        score: FloatArray = np.trunc(raw * MAX_SCORE / best) * self.weight
        return score


def prefers(ask: Ask) -> bool:
    """Return whether the pod has any valid preferred node affinity term."""
    return bool(rule_of(ask.form).preferred)
