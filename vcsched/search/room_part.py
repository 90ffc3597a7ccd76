"""The part of a shape's answers that follows the room of a node: asked on floats for the row that a placement changed.

Answers are remembered by the numbers they follow from (`memo`), those of filters apart from those of scores: filters
read other numbers, and few.
"""

from __future__ import annotations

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
    """The filters and scores of a shape that read the room of a row."""

    def __init__(self, cluster_state: ClusterState, filters: list[FilterColumn], scores: list[ScoreColumn]) -> None:
        self._cluster_state = cluster_state
        self.filters = filters
        self.scores = scores
        self._versioned = [column for column in scores if column.score.version is not None]
        self._normalised = [column for column in scores if column.score.normalise is not None]
        self.weighs_all = bool(self._versioned or self._normalised)  # what one row is worth may follow from the others
        self._verdicts = RoomMemo()
        self._values = RoomMemo()
        self._plain_filters: list[FilterColumn] = []  # read cells only, so that their answers are kept by cells
        self._plain_scores: list[ScoreColumn] = []
        self._odd_filters: list[FilterColumn] = []
        self._odd_scores: list[ScoreColumn] = []

    @property
    def remembered(self) -> int:
        """How many answers are kept."""
        return len(self._verdicts.answers) + len(self._values.answers)

    def judge_all(self, ask: Ask, distinct: DistinctNodes, *, by_sample: bool) -> bool:
        """Bring the filters up to date for all rows, `by_sample` if that is possible for all of them. Whether it is."""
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
        """Bring the scores up to date for all rows. True if all are by sample now."""
        cluster_state, n = self._cluster_state, self._cluster_state.nodes.n
        rows, alive = Nodes(cluster_state, slice(0, n), n), cluster_state.nodes.alive[:n]
        for score in self.scores:
            score.compute_room(ask, distinct, rows, alive)
        return all(score.by_sample for score in self.scores)

    def score_some(self, ask: Ask, rows: IntArray) -> None:
        """The scores of these rows alone."""
        nodes = Nodes(self._cluster_state, rows, len(rows))
        for score in self.scores:
            score.compute_some(ask, nodes, self._cluster_state.nodes.n)

    def judge_some(self, ask: Ask, rows: IntArray) -> BoolArray:
        """Bring the filters up to date for these rows, if they are by row. Whom one of them refuses."""
        refused = np.zeros(len(rows), dtype=np.bool_)
        for column in self.filters:
            column.repair(ask, self._cluster_state, rows)
            refused |= column.codes[rows] != 0
        return refused

    def is_stale(self, ask: Ask) -> bool:
        """Whether the version of a score that has one has changed."""
        return any(column.is_stale(ask) for column in self._versioned)

    def settle(self, ask: Ask) -> bool:
        """Some rows have changed: one may have made all raw values of a normalised score equal, or different. Whether
        that changes what others are worth."""
        before = [column.constant for column in self._normalised]
        for column in self._normalised:
            column.settle(ask, self._cluster_state.nodes.alive[: self._cluster_state.nodes.n])
        return before != [column.constant for column in self._normalised]

    def lay_out(self, of: Numbers) -> None:
        """From samples to rows; `of` is the sample of each row, as it was when samples were asked about."""
        for column in self.filters:
            column.lay_out(of)
        for score in self.scores:
            score.lay_out(of)

    def judge(self, ask: Ask, row: int) -> None:
        """Bring the filters up to date for one row, if they are by row."""
        for column, (code, reason) in zip(self._plain_filters, self._found(ask, row), strict=True):
            column.code_cells[row] = code
            column.reason_cells[row] = reason
        if self._odd_filters:
            one = OneNode(self._cluster_state, row)
            for column in self._odd_filters:
                column.judge(ask, one)

    def score(self, ask: Ask, row: int) -> None:
        """The same for the scores."""
        if not self._verdicts.is_noted:
            self._note(ask, row)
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
        """(code, reason number) of each filter that reads cells only."""
        verdicts = self._verdicts
        if not verdicts.is_noted:
            self._note(ask, row)
        key = verdicts.key(self._cluster_state, row)
        found: list[tuple[int, int]] | None = verdicts.answers.get(key)
        if found is None:
            one = OneNode(self._cluster_state, row)
            found = [column.at(ask, one) for column in self._plain_filters]
            verdicts.keep(key, found)
        return found

    def refuses(self, ask: Ask, row: int) -> bool:
        """Whether a filter that reads cells only refuses a row now."""
        return any(code for code, _ in self._found(ask, row))

    @property
    def has_odd(self) -> bool:
        """Whether some function is known to read more than cells."""
        return bool(self._odd_filters or self._odd_scores)

    def footprints(self, ask: Ask, row: int) -> tuple[Footprint, Footprint] | None:
        """The cells that filters read, and those that scores read; None if some function reads more than cells."""
        if not self._verdicts.is_noted:
            self._note(ask, row)
        return None if self.has_odd else (self._verdicts.footprint, self._values.footprint)

    def _note(self, ask: Ask, row: int) -> None:
        """Find out which functions read nothing but cells, and which cells."""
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
