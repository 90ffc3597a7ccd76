"""The part of a shape's answers that follows pods of the whole cluster, or anything else.

Filters are asked again for all rows unless their version tells that nothing moved; scores are asked about the
candidates each time. A filter that reads the job says of each node what follows from that node, so one row can be
asked alone.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.columns.table import BoolArray
from vcsched.search.kept_columns import FilterColumn, ScoreColumn
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class LivePart:
    """The filters and scores of a shape that read pods or anything."""

    def __init__(self, filters: list[FilterColumn], scores: list[ScoreColumn]) -> None:
        self.filters = filters
        self.scores = scores
        self.of_job = [column for column in filters if column.filter.reads == "job"]
        self.looks_far = len(self.of_job) < len(filters)  # an answer about one node may follow from others
        self.refused: BoolArray | None = None  # by one of the filters; None: there are none, or none was asked yet

    def refresh(self, ask: Ask, cluster_state: ClusterState) -> bool:
        """Bring the filters up to date; whether some answer may have changed."""
        n = cluster_state.nodes.n
        nodes = Nodes(cluster_state, slice(0, n), n)
        asked = [column.compute_live(ask, nodes) for column in self.filters]
        if not any(asked) and self.refused is not None:
            return False
        refused = self.filters[0].codes != 0
        for column in self.filters[1:]:
            refused = refused | (column.codes != 0)
        self.refused = refused
        return True

    def judge(self, ask: Ask, cluster_state: ClusterState, row: int) -> bool:
        """Bring the filters that read the job up to date for one row. Whether some filter refuses it."""
        if self.refused is None:
            return False
        for column in self.of_job:
            column.judge(ask, OneNode(cluster_state, row))
            column.version = None  # the other rows may be those of another job
        refused = self.refused[row] = any(column.code_cells[row] for column in self.filters)
        return refused
