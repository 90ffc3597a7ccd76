"""The filters and scores of a shape that read only the Node object: taints, labels, cordon, images.

Their results do not depend on a pod's request, and are cached in a `NodePart`. Shapes share one `NodePart` if they are
equal in the fields that these filters and scores read, such as tolerations (see `rules.shared_by`). For example, two
shapes that differ only in their requests share one.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import numpy as np
from mypy_extensions import mypyc_attr

from vcsched.columns.table import BoolArray, cells
from vcsched.search.kept_columns import FilterColumn, ScoreColumn
from vcsched.search.nodes import Nodes
from vcsched.search.rules import Ask, Filter, Score

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


@mypyc_attr(weakrefs=True)
class NodePart:
    """Cache of the results of the filters and scores that read only the node object, by node row.

    - One row is invalidated by an entry in `node_log`.
    - The results of one rule are invalidated when the rule's version changes.
    - Everything is invalidated when the node table's size or epoch changes.
    """

    def __init__(self, cluster_state: ClusterState, filters: list[Filter], scores: list[tuple[Score, bool]]) -> None:
        self._cluster_state = cluster_state
        self.filters = [FilterColumn(rule) for rule in filters]
        self.scores = [ScoreColumn(rule, batch) for rule, batch in scores]
        self._watched = [column for column in self.filters if column.filter.version is not None]
        self.watches = bool(self._watched)  # some filter has a version
        self._weighed = [column for column in self.scores if column.score.version is not None]
        self.versioned: list[FilterColumn | ScoreColumn] = [*self._watched, *self._weighed]
        self.changed = 0  # counts changes
        self.refused: BoolArray = np.zeros(0, dtype=np.bool_)  # no node, or refused by a filter
        self.refused_cells: memoryview[bool] = cells(self.refused)
        self.refuses = False  # some row is refused
        self.is_flat = False  # every score adds the same everywhere
        self._epoch = self._at = -1

    def refresh(self, ask: Ask) -> None:
        """Bring the columns up to date."""
        cluster_state = self._cluster_state
        if len(self.refused) != cluster_state.nodes.n or self._epoch != cluster_state.epoch:
            self._ask_all(ask)
        elif self._at != cluster_state.node_log.position:
            rows = cluster_state.node_log.since(self._at, max(64, cluster_state.nodes.n // 8))
            if rows is None:
                self._ask_all(ask)
            else:
                self._repair(ask, rows)
        if any(column.is_stale(ask) for column in self.versioned):
            nodes, alive = self._everything()
            for column in self._watched:
                column.compute_live(ask, nodes)
            for score in self._weighed:
                if score.is_stale(ask):
                    score.compute(ask, nodes, alive)
            self._fold()

    @property
    def is_current(self) -> bool:
        """Whether no node has changed since the columns were brought up to date."""
        return self._at == self._cluster_state.node_log.position and self._epoch == self._cluster_state.epoch

    def stands(self, ask: Ask) -> bool:
        """Return whether the cached results are up to date: no node has changed, and neither has the `version` of a
        filter or score.
        """
        return self.is_current and not any(column.is_stale(ask) for column in self.versioned)

    def _everything(self) -> tuple[Nodes, BoolArray]:
        cluster_state, n = self._cluster_state, self._cluster_state.nodes.n
        return Nodes(cluster_state, slice(0, n), n), cluster_state.nodes.alive[:n]

    def _ask_all(self, ask: Ask) -> None:
        nodes, alive = self._everything()
        for column in self.filters:
            column.compute(ask, nodes)
            column.note(ask)
        for score in self.scores:
            score.compute(ask, nodes, alive)
        self._fold()

    def _repair(self, ask: Ask, changed: list[int]) -> None:
        """Update the rows of nodes whose objects changed."""
        cluster_state, rows = self._cluster_state, np.array(changed, dtype=np.int64)
        for column in self.filters:
            column.repair(ask, cluster_state, rows)
        for score in self.scores:
            score.repair(ask, cluster_state, rows)
        self._fold()

    def _fold(self) -> None:
        cluster_state = self._cluster_state
        refused: BoolArray = ~cluster_state.nodes.alive[: cluster_state.nodes.n]
        for column in self.filters:
            refused |= column.codes != 0
        self.refused, self.refused_cells = refused, cells(refused)
        self.refuses = bool(refused.any())
        self.is_flat = all(score.constant is not None for score in self.scores)
        self._at, self._epoch = cluster_state.node_log.position, cluster_state.epoch
        self.changed += 1


class NodeParts:
    """Cache of `NodePart`s, which lets shapes share the results of filters and scores that read only the Node object.

    The key is those filters and scores, the pod's fields that each of them reads, and what the rules on node health
    read of the pod (`Shape.exposure`). An entry is held weakly, and lives while a `ShapeState` uses it.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self.cluster_state = cluster_state
        self._kept: WeakValueDictionary[Hashable, NodePart] = WeakValueDictionary()

    def part(self, ask: Ask, filters: list[Filter], scores: list[tuple[Score, bool]]) -> NodePart:
        """Return the up-to-date `NodePart` for the pod's shape, creating it if no equal one is cached.

        `filters` and `scores` are those with `reads="node"` that apply to the shape. Each score is paired with whether
        it is a batch score.
        """
        rules = (tuple((f, _part(ask, f)) for f in filters), tuple((*pair, _part(ask, pair[0])) for pair in scores))
        name = rules, ask.shape.exposure
        part = self._kept.get(name)
        if part is None:
            part = self._kept[name] = NodePart(self.cluster_state, filters, scores)
        part.refresh(ask)
        return part


def _part(ask: Ask, rule: Filter | Score) -> Hashable:
    """Return what a rule reads of the pod: the part of the form declared with `shared_by`, or else the whole shape."""
    part = getattr(rule.vector or rule.scalar, "shared_by", None)
    found: Hashable = ask.shape if part is None else ask.form.compiled(part)
    return found
