"""Cached columns: the result of one filter or one score on every node, for one shape.

A column is computed for all rows at once and then updated for the rows that changed (docs/design.md#shapes). Its owner,
which is a node, room or live part, decides when. A column with `by_sample` set has one value for each group of equal
nodes (`distinct_nodes`) until `lay_out` expands it to rows.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from vcsched.columns.distinct_rows import Numbers
from vcsched.columns.table import BoolArray, FloatArray, IntArray, cells
from vcsched.model.object_faults import PluginError
from vcsched.search.distinct_nodes import DistinctNodes, NeedsRows
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask, Filter, OneVerdict, Score, Verdict, reason_number
from vcsched.search.scalar import lifted_filter, lifted_score

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class FilterColumn:
    """The cached result of one filter for one shape: a status code (0: passes) and a reason number for each row. Reason
    numbers start at 1 and refer to `texts`."""

    __slots__ = ("by_sample", "code_cells", "codes", "filter", "reason_cells", "reasons", "texts", "vector", "version")

    def __init__(self, rule: Filter) -> None:
        self.filter = rule
        self.vector: Callable[[Ask, Nodes, Any], None] = rule.vector or lifted_filter(rule.scalar)
        self.texts: list[str] = []
        self.version: Any = None
        self.by_sample = False
        self._set(np.zeros(0, dtype=np.uint8), np.zeros(0, dtype=np.uint8))

    def _set(self, codes: npt.NDArray[np.uint8], reasons: npt.NDArray[np.uint8]) -> None:
        self.codes, self.reasons = codes, reasons
        self.code_cells, self.reason_cells = cells(codes), cells(reasons)

    def compute(self, ask: Ask, nodes: Nodes) -> None:
        """Run the filter on `nodes` and replace the column with the result."""
        verdict = Verdict(nodes.k, self.texts)
        self.vector(ask, nodes, verdict)
        self._set(verdict.codes, verdict.reasons)
        self.by_sample = False

    def is_stale(self, ask: Ask) -> bool:
        """Return whether the filter has a version that differs from the one stored by `note`."""
        version = self.filter.version
        return version is not None and bool(version(ask) != self.version)

    def note(self, ask: Ask) -> None:
        """Store the filter's current version as that of the column."""
        if self.filter.version is not None:
            self.version = self.filter.version(ask)

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes) -> None:
        """Run the filter on one node of each group of equal nodes, or on all nodes if it reads more than table
        cells.
        """
        try:
            self.compute(ask, distinct)
            self.by_sample = True
        except NeedsRows:
            self.compute(ask, nodes)

    def lay_out(self, of: Numbers) -> None:
        """Expand the column from one value per group of equal nodes to one per node. `of` is each node's group."""
        if self.by_sample:
            self.by_sample = False
            self._set(self.codes[of], self.reasons[of])

    def compute_live(self, ask: Ask, nodes: Nodes) -> bool:
        """Compute all rows, unless the filter has a version that has not changed. Returns whether it was computed."""
        if self.filter.version is not None and not self.is_stale(ask) and len(self.codes) == nodes.k:
            return False
        self.compute(ask, nodes)
        self.note(ask)
        return True

    def repair(self, ask: Ask, cluster_state: ClusterState, rows: IntArray) -> None:
        """Recompute these rows with numpy."""
        verdict = Verdict(len(rows), self.texts)
        self.vector(ask, Nodes(cluster_state, rows, len(rows)), verdict)
        self.codes[rows], self.reasons[rows] = verdict.codes, verdict.reasons

    def evaluate(self, ask: Ask, one: OneNode) -> None:
        """Recompute one row."""
        self.code_cells[one.row], self.reason_cells[one.row] = self.at(ask, one)

    def at(self, ask: Ask, one: OneNode) -> tuple[int, int]:
        """Run the filter on one row and return (code, reason number), without storing it."""
        verdict = OneVerdict()
        self.vector(ask, one, verdict)
        return (verdict.code, reason_number(self.texts, verdict.reason)) if verdict.code else (0, 0)


class ScoreColumn:
    """The cached values of one score for one shape, by row. They are raw values if the score is normalised."""

    __slots__ = ("batch", "by_sample", "cells", "constant", "score", "values", "vector", "version")

    def __init__(self, rule: Score, batch: bool) -> None:
        self.score = rule
        self.batch = batch
        self.vector: Callable[[Ask, Nodes], Any] = rule.vector or lifted_score(rule.scalar, batch)
        self.set(np.zeros(0))
        self.constant: float | None = None  # what it adds to every node, if that is the same for all
        self.version: Any = None
        self.by_sample = False

    def set(self, values: FloatArray) -> None:
        self.values = values
        self.cells: memoryview[float] = cells(values)

    def compute(self, ask: Ask, nodes: Nodes, alive: BoolArray) -> None:
        """Run the score on `nodes` and replace the column with the result."""
        values = self._asked(ask, nodes)
        if self.score.version is not None:
            self.version = self.score.version(ask)
        self.set(values if values.shape == (nodes.k,) else np.full(nodes.k, values))
        self.by_sample = False
        self.settle(ask, alive)

    def compute_some(self, ask: Ask, nodes: Nodes, n: int) -> None:
        """Compute the score for some of the `n` rows. The values of the other rows may be lost."""
        if self.by_sample or len(self.values) != n:
            self.set(np.zeros(n))
            self.by_sample = False
        if nodes.k:  # scores are never called without nodes
            self.values[nodes.rows] = self._asked(ask, nodes)

    def _asked(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """Call the score and return a copy of its result, which could be a table column. Raises ValueError for NaN."""
        values = np.array(self.vector(ask, nodes), dtype=np.float64)
        if np.count_nonzero(np.isnan(values)):
            raise PluginError(self.score.plugin, "it gave a score that is not a number")
        return values

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes, alive: BoolArray) -> None:
        """Run the score on one node of each group of equal nodes, or on all nodes if it reads more than table cells."""
        try:
            self.compute(ask, distinct, distinct.living)
            self.by_sample = True
        except NeedsRows:
            self.compute(ask, nodes, alive)

    def repair(self, ask: Ask, cluster_state: ClusterState, rows: IntArray) -> None:
        """Recompute these rows with numpy."""
        self.values[rows] = self.vector(ask, Nodes(cluster_state, rows, len(rows)))
        self.settle(ask, cluster_state.nodes.alive[: cluster_state.nodes.n])

    def lay_out(self, of: Numbers) -> None:
        """Expand the column from one value per group of equal nodes to one per node. `of` is each node's group."""
        if self.by_sample:
            self.by_sample = False
            self.set(self.values[of])

    def is_stale(self, ask: Ask) -> bool:
        """Return whether the score has a version that has changed since the column was computed."""
        version = self.score.version
        return version is not None and bool(version(ask) != self.version)

    def settle(self, ask: Ask, alive: BoolArray) -> None:
        """Set `constant` if all (raw) values are equal, since then every set of candidates gets the same score.

        A score with `reads="room"` that is not normalised is skipped: its values are seldom equal, and `constant` would
        not be used.
        """
        normalise = self.score.normalise
        if normalise is None and self.score.reads == "room":
            return
        raw = self.values[alive]
        if not raw.size:
            self.constant = 0.0
        elif raw.min() != raw.max():
            self.constant = None
        else:
            self.constant = float(raw[0] if normalise is None else normalise(ask, raw[:1])[0])

    def on_candidates(self, ask: Ask, nodes: Nodes) -> Any:
        """Return the scores of these candidates, normalised among them: an array, or a float if all are equal. A cached
        column must be by row and up to date."""
        rule = self.score
        if rule.reads in ("node", "room"):
            if rule.normalise is None:
                return self.values[nodes.rows]
            return rule.normalise(ask, self.values[nodes.rows]) if self.constant is None else self.constant
        if rule.reads == "pods" and rule.version is not None:
            version, n = rule.version(ask), nodes.table.n
            if version is None or version != self.version or len(self.values) != n:
                self.set(self._asked(ask, Nodes(nodes.cluster, slice(0, n), n)))
                self.version = version
            raw = self.values[nodes.rows]
        else:
            raw = self._asked(ask, nodes)
        return rule.normalise(ask, raw) if rule.normalise is not None else raw

    def contribution(self, row: int) -> float:
        """Return what the score adds to one row's total. A normalised score adds its `constant`, or 0 if it has
        none."""
        if self.score.normalise is None:
            return self.cells[row]
        return self.constant or 0.0

    def contributions(self, *, by_sample: bool) -> Any:
        """Return what the score adds to the total of each sample or row: an array, or a float if all are equal."""
        if self.score.normalise is None and self.by_sample == by_sample:
            return self.values
        return self.constant or 0.0


def added_up(n: int, values_of: Iterable[tuple[ScoreColumn, Any]]) -> FloatArray:
    """Return the sum of (score, values) pairs over `n` rows. Batch scores are summed separately and added last, which
    fixes the rounding."""
    order = batch = np.zeros(n)
    for score, values in values_of:
        if score.batch:
            batch = batch + values
        else:
            order = order + values
    return order + batch


def total_at(row: int, scores: Iterable[ScoreColumn]) -> float:
    """Return the sum of the cached scores of one row, rounded as in `added_up`."""
    order = batch = 0.0
    for score in scores:
        if score.batch:
            batch += score.contribution(row)
        else:
            order += score.contribution(row)
    return order + batch


def summed(ask: Ask, nodes: Nodes, scores: Iterable[ScoreColumn]) -> FloatArray:
    """Return the total scores of these candidates, normalised among them."""
    return added_up(nodes.k, [(score, score.on_candidates(ask, nodes)) for score in scores])
