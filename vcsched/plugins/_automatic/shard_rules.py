"""The filter and score that keep a scheduler to the nodes of its NodeShard (spec 03 §17).

In hard mode, the filter refuses all nodes outside the shard. In soft mode, the score prefers the shard's nodes and
outweighs all other scores. But an outside node with idle resources still comes before a shard node whose resources are
still being released.

Both depend only on the node, so they work with any set of nodes, such as a topology domain.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Final, override

import numpy as np

from vcsched.framework.plugin import UNRESOLVABLE, Ask, Nodes, Plugin, Verdict, shared_by
from vcsched.search.rules import no_part

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.table import BoolArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

OUTSIDE: Final = "node isn't in scheduler node shard"
CONTENDED: Final = "node(s) to which another scheduler is binding pods"
_PREFERENCE: Final = float(2**24)


class ShardRules(Plugin):
    """Applies the NodeShard. It runs before the configured plugins if `--scheduler-sharding-mode` is hard or soft."""

    name = "node-shard"

    def __init__(self, args: Arguments, cache: SchedulerCache) -> None:
        super().__init__(args)
        self._cache = cache
        self._inside: BoolArray = np.zeros(0, dtype=np.bool_)
        self._contended: BoolArray = np.zeros(0, dtype=np.bool_)
        self._made_for: object = None
        self._is_hard = False

    @override
    def open(self, ssn: Session) -> None:
        cache, shards = self._cache, self._cache.shards
        shards.refresh(ssn.steady)
        missing = "does not exist, so the shard has no nodes; create it, or correct --scheduler-sharding-name"
        if shards.name not in shards.objects or ("NodeShard", shards.name) in cache.refused:
            cache.record_flaw("NodeShard", shards.name, "" if shards.name in shards.objects else missing)
        contended = frozenset(cache.binder.intents.contended if cache.binder.intents is not None else ())
        if self._made_for != (shards.usable, contended, ssn.cluster.node_log.position, ssn.cluster.epoch):
            self._inside = _replaced(ssn, self._inside, shards.usable)
            self._contended = _replaced(ssn, self._contended, contended)
            self._made_for = shards.usable, contended, ssn.cluster.node_log.position, ssn.cluster.epoch
        self._is_hard = ssn.options.sharding_mode == "hard"
        ssn.predicate.add(self, vector=self.refuse, reads="node")
        if not self._is_hard:
            ssn.node_order.add(self, vector=self.score, reads="node")
            ssn.preferred_nodes.add(self, lambda: self._inside)

    @shared_by(no_part)
    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        if self._is_hard:
            verdict.fail(~self._inside[nodes.rows], OUTSIDE, UNRESOLVABLE)
        verdict.fail(self._contended[nodes.rows], CONTENDED, UNRESOLVABLE)

    @shared_by(no_part)
    def score(self, ask: Ask, nodes: Nodes) -> Any:
        return self._inside[nodes.rows] * _PREFERENCE


def _replaced(ssn: Session, before: BoolArray, names: Iterable[str]) -> BoolArray:
    """Return a new mask by node row, which is True for the nodes in `names`.

    `before` is the mask that it replaces. Cached filter results and scores are invalidated where the two differ.
    """
    mask = np.zeros(ssn.node_table.n, dtype=np.bool_)
    mask[[ssn.nodes[name].row for name in names if name in ssn.nodes]] = True
    n = min(len(before), len(mask))
    ssn.reconsider_nodes((before[:n] != mask[:n]).nonzero()[0].tolist())
    return mask
