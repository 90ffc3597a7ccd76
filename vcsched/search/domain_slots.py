"""Upper bounds on how many equal pods fit each topology domain. They rule out domains that are too small, without a dry
run.
"""

from typing import TYPE_CHECKING

import numpy as np
from mypy_extensions import mypyc_attr

from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.topology.domains import TreeKey
    from vcsched.columns.table import FloatArray
    from vcsched.model.task import Request
    from vcsched.model.topology.tree import DomainTree
    from vcsched.search.node_part import NodePart


@mypyc_attr(weakrefs=True)
class DomainSlots:
    """Cache of how many more pods with one request fit each node (`by_row`) and each topology domain (`by_domain`).

    Nodes that `part` refuses, for example for a taint or a node selector, count as 0. The counts are recomputed when a
    node's free resources, the results in `part` or the tree have changed. Blocked jobs that need the same counts share
    one instance, which lives while one of these jobs is blocked.
    """

    def __init__(self, cluster_state: ClusterState, key: TreeKey, request: Request, part: NodePart) -> None:
        self._state, self._key, self._request, self._part = cluster_state, key, request, part
        self._seen: object = None
        self._tree_version = cluster_state.domains.version
        self.tree: DomainTree = cluster_state.domains.tree(key)
        self.by_row: FloatArray = np.zeros(0)
        self.by_domain: FloatArray = np.zeros(0)

    def refresh(self) -> None:
        """Bring `by_row` and `by_domain` up to date.

        If a Node object has changed since the filters last ran, their results are ignored, so the counts may be too
        high.
        """
        state, part = self._state, self._part
        seen = state.room_log.position, part.changed, state.domains.version
        if seen == self._seen:
            return
        self._seen = seen
        if self._tree_version != state.domains.version:
            self._tree_version, self.tree = state.domains.version, state.domains.tree(self._key)
        self.by_row = slots_in(state.nodes.future[:, : state.nodes.n], self._request.items)
        if part.refuses and part.is_current:
            self.by_row[part.refused] = 0.0
        self.by_domain = self.tree.sums(self.by_row)

    def most(self, tier: int, is_exact: bool) -> float:
        """Return the most pods that fit into any one domain up to this tier. See `DomainTree.within` for `is_exact`."""
        self.refresh()
        return float(self.by_domain[self.tree.within(tier, is_exact=is_exact)].max(initial=0.0))

    def of(self, name: str) -> float:
        """Return how many more pods fit the domain with this name, or infinity if the domain no longer exists."""
        self.refresh()
        domain = self.tree.by_name.get(name)
        return float(np.inf if domain is None else self.by_domain[domain.index])
