"""The filters and scores of a shape that read a node's free resources.

A placement changes one node, which is recomputed with plain floats. Results are cached by the values of the table cells
that they depend on (see `memo`). Filters and scores read different cells, so they have separate caches.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.distinct_rows import Numbers
from vcsched.columns.table import BoolArray, IntArray
from vcsched.search.distinct_nodes import DistinctNodes
from vcsched.search.kept_columns import FilterColumn, ScoreColumn
from vcsched.search.memo import Footprint, NotingNode, RoomMemo
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class RoomPart:
    """The cached results of one shape's filters and scores that read a node's free resources (`reads="room"`).

    Most of them read only cells of the node table, so nodes with equal cells share a result. The code calls these
    "plain". The "odd" ones read more, such as a node's pods, and are called again for every node that changes.
    """

    def __init__(self, cluster_state: ClusterState, filters: list[FilterColumn], scores: list[ScoreColumn]) -> None:
        self._cluster_state = cluster_state
        self.filters = filters
        self.scores = scores
        self._versioned = [column for column in scores if column.score.version is not None]
        self._normalised = [column for column in scores if column.score.normalise is not None]
        self.weighs_all = bool(self._versioned or self._normalised)  # one row's score may depend on other rows
        self._verdicts = RoomMemo()
        self._values = RoomMemo()
        self._plain_filters: list[FilterColumn] = []  # in the order of their cached results
        self._plain_scores: list[ScoreColumn] = []
        self._odd_filters: list[FilterColumn] = []
        self._odd_scores: list[ScoreColumn] = []

    @property
    def remembered(self) -> int:
        """The number of cached results."""
        return len(self._verdicts.answers) + len(self._values.answers)

    def evaluate_all(self, ask: Ask, distinct: DistinctNodes, *, by_sample: bool) -> bool:
        """Recompute the filters for all nodes.

        Return True if the results are stored once for each group of equal nodes, and False if once for each node. They
        are stored by group only if `by_sample` is set and every filter reads only cells of the node table.
        """
        n = self._cluster_state.nodes.n
        rows = Nodes(self._cluster_state, slice(0, n), n)
        for column in self.filters:
            column.compute_room(ask, distinct, rows)
        if by_sample and all(column.by_sample for column in self.filters):
            return True
        for column in self.filters:
            column.lay_out(distinct.of)
        return False

    def score_all(self, ask: Ask, distinct: DistinctNodes) -> bool:
        """Recompute the scores for all nodes. Return whether every column has one value per group of equal nodes."""
        cluster_state, n = self._cluster_state, self._cluster_state.nodes.n
        rows, alive = Nodes(cluster_state, slice(0, n), n), cluster_state.nodes.alive[:n]
        for score in self.scores:
            score.compute_room(ask, distinct, rows, alive)
        return all(score.by_sample for score in self.scores)

    def score_some(self, ask: Ask, rows: IntArray) -> None:
        """Compute the scores of these rows only."""
        nodes = Nodes(self._cluster_state, rows, len(rows))
        for score in self.scores:
            score.compute_some(ask, nodes, self._cluster_state.nodes.n)

    def evaluate_some(self, ask: Ask, rows: IntArray) -> BoolArray:
        """Recompute the filters for `rows`, and return a mask of those that are refused.

        The columns must have one value per node (see `lay_out`).
        """
        refused = np.zeros(len(rows), dtype=np.bool_)
        for column in self.filters:
            column.repair(ask, self._cluster_state, rows)
            refused |= column.codes[rows] != 0
        return refused

    def is_stale(self, ask: Ask) -> bool:
        """Return whether the version of any score has changed."""
        return any(column.is_stale(ask) for column in self._versioned)

    def settle(self, ask: Ask) -> bool:
        """Check again whether each normalised score is the same on all nodes, after some nodes were updated.

        Return True if any `ScoreColumn.constant` has changed. That constant is part of every node's total score, so the
        caller must then recompute all totals.
        """
        before = [column.constant for column in self._normalised]
        for column in self._normalised:
            column.settle(ask, self._cluster_state.nodes.alive[: self._cluster_state.nodes.n])
        return before != [column.constant for column in self._normalised]

    def lay_out(self, of: Numbers) -> None:
        """Expand the columns from one value per group of equal nodes to one per node.

        `of` is each node's group at the time the columns were computed.
        """
        for column in self.filters:
            column.lay_out(of)
        for score in self.scores:
            score.lay_out(of)

    def evaluate(self, ask: Ask, row: int) -> None:
        """Recompute the filters for one node. The columns must have one value per node (see `lay_out`)."""
        for column, (code, reason) in zip(self._plain_filters, self._found(ask, row), strict=True):
            column.code_cells[row] = code
            column.reason_cells[row] = reason
        if self._odd_filters:
            one = OneNode(self._cluster_state, row)
            for column in self._odd_filters:
                column.evaluate(ask, one)

    def score(self, ask: Ask, row: int) -> None:
        """Recompute the scores for one node. The columns must have one value per node (see `lay_out`)."""
        if not self._verdicts.is_noted:
            self._classify_rules(ask, row)
        key = self._values.key(self._cluster_state, row)
        values = self._values.answers.get(key)
        if values is None:
            one = OneNode(self._cluster_state, row)
            values = [float(score.vector(ask, one)) for score in self._plain_scores]
            self._values.keep(key, values)
        for score, value in zip(self._plain_scores, values, strict=True):
            score.cells[row] = value
        if self._odd_scores:
            one = OneNode(self._cluster_state, row)
            for score in self._odd_scores:
                score.cells[row] = float(score.vector(ask, one))

    def _found(self, ask: Ask, row: int) -> list[tuple[int, int]]:
        """Return (code, reason number) of each cacheable filter for a row, from the cache if possible."""
        verdicts = self._verdicts
        if not verdicts.is_noted:
            self._classify_rules(ask, row)
        key = verdicts.key(self._cluster_state, row)
        found: list[tuple[int, int]] | None = verdicts.answers.get(key)
        if found is None:
            one = OneNode(self._cluster_state, row)
            found = [column.at(ask, one) for column in self._plain_filters]
            verdicts.keep(key, found)
        return found

    def refuses(self, ask: Ask, row: int) -> bool:
        """Return whether any cacheable filter, that is, one that reads only table cells, refuses a row now."""
        return any(code for code, _ in self._found(ask, row))

    @property
    def has_odd(self) -> bool:
        """Whether some rule is known to read more than cells of the node table, and so cannot be cached."""
        return bool(self._odd_filters or self._odd_scores)

    def footprints(self, ask: Ask, row: int) -> tuple[Footprint, Footprint] | None:
        """Return the cells that filters read and those that scores read, or None if a rule reads more than cells."""
        if not self._verdicts.is_noted:
            self._classify_rules(ask, row)
        return None if self.has_odd else (self._verdicts.footprint, self._values.footprint)

    def _classify_rules(self, ask: Ask, row: int) -> None:
        """Run each filter and score on one node, to find out which table cells it reads.

        One that reads nothing else is listed as cacheable ("plain"), and any other as "odd".
        """
        cluster_state, read = self._cluster_state, set[tuple[str, int]]()
        for column in self.filters:
            noting = NotingNode(cluster_state, row)
            column.at(ask, noting)
            (self._plain_filters if noting.only_cells else self._odd_filters).append(column)
            read |= noting.read if noting.only_cells else set()
        self._verdicts.note(read)
        read = set()
        for score in self.scores:
            noting = NotingNode(cluster_state, row)
            score.vector(ask, noting)
            (self._plain_scores if noting.only_cells else self._odd_scores).append(score)
            read |= noting.read if noting.only_cells else set()
        self._values.note(read)
