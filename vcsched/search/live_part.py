"""The filters and scores of a shape that depend on more than one node's own state, such as pod affinity.

Such a filter runs on all nodes in each search, unless its `version` function shows that nothing has changed. Such a
score is computed in each search, for the nodes that passed the filters. A filter with `reads="job"` judges each node
independently, so it can also be run again for a single node.
"""

from typing import TYPE_CHECKING

from vcsched.columns.table import BoolArray
from vcsched.search.kept_columns import FilterColumn, ScoreColumn
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class LivePart:
    """The results of one shape's filters and scores that depend on more than a node's own state.

    They read other pods, storage, the job, the set of candidate nodes, or state that they have not declared.
    """

    def __init__(self, filters: list[FilterColumn], scores: list[ScoreColumn]) -> None:
        self.filters = filters
        self.scores = scores
        self.of_job = [column for column in filters if column.filter.reads == "job"]
        self.depends_on_other_nodes = len(self.of_job) < len(filters)
        self.is_vectorised = bool(filters) and all(column.filter.vector is not None for column in filters)
        self.refused: BoolArray | None = None  # by any of the filters; None until one has run

    def refresh(self, ask: Ask, cluster_state: ClusterState) -> bool:
        """Bring the filters up to date, and return whether a result may have changed."""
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

    def evaluate(self, ask: Ask, cluster_state: ClusterState, row: int) -> bool:
        """Run the filters with `reads="job"` again for one node. Return whether any filter of this `LivePart` refuses
        the node.
        """
        if self.refused is None:
            return False
        for column in self.of_job:
            column.evaluate(ask, OneNode(cluster_state, row))
            column.version = None  # the other rows may hold the results for another job
        refused = self.refused[row] = any(column.code_cells[row] for column in self.filters)
        return refused
