"""Cached columns: the result of one filter or one score on every node, for one shape.

A column is computed for all nodes at once, and later updated for the nodes that changed (docs/design.md#shapes). The
`NodePart`, `RoomPart` or `LivePart` that owns the column decides when. While `by_sample` is set, a column has one value
for each group of equal nodes (see `distinct_nodes`). `lay_out` expands it to one value for each node.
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
        """Return whether the filter's `version` function now gives another value than the one that `note` stored.

        A filter without such a function is never stale.
        """
        version = self.filter.version
        return version is not None and bool(version(ask) != self.version)

    def note(self, ask: Ask) -> None:
        """Store what the filter's `version` function now returns, so that `is_stale` can detect a later change."""
        if self.filter.version is not None:
            self.version = self.filter.version(ask)

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes) -> None:
        """Compute the column of a filter that reads free resources.

        The filter runs once for each group of equal nodes in `distinct`. If it reads more than cells of the node table,
        it runs on all `nodes` instead.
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
        """Run the filter on all `nodes`, and return whether it ran.

        It is skipped if it has a `version` function whose result is unchanged since the last run.
        """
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
    """The cached values of one score for one shape, by node row. A score with a `normalise` function is stored before
    normalisation.
    """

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
        values = self._run_score(ask, nodes)
        if self.score.version is not None:
            self.version = self.score.version(ask)
        self.set(values if values.shape == (nodes.k,) else np.full(nodes.k, values))
        self.by_sample = False
        self.settle(ask, alive)

    def compute_some(self, ask: Ask, nodes: Nodes, n: int) -> None:
        """Compute the score only for `nodes`, out of a table of `n` rows. The cached values of the other rows may be
        lost.
        """
        if self.by_sample or len(self.values) != n:
            self.set(np.zeros(n))
            self.by_sample = False
        if nodes.k:  # scores are never called without nodes
            self.values[nodes.rows] = self._run_score(ask, nodes)

    def _run_score(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """Run the score on `nodes`, and return the values as a new array. Raises `PluginError` if one is NaN."""
        # A copy, because the score may return a column of the node table itself.
        values = np.array(self.vector(ask, nodes), dtype=np.float64)
        if np.count_nonzero(np.isnan(values)):
            raise PluginError(self.score.plugin, "it gave a score that is not a number")
        return values

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes, alive: BoolArray) -> None:
        """Compute the column of a score that reads free resources.

        The score runs once for each group of equal nodes in `distinct`. If it reads more than cells of the node table,
        it runs on all `nodes` instead.
        """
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
        """Return whether the score's `version` function now gives another value than when the column was computed.

        A score without such a function is never stale.
        """
        version = self.score.version
        return version is not None and bool(version(ask) != self.version)

    def settle(self, ask: Ask, alive: BoolArray) -> None:
        """Check whether all nodes have the same score. Set `constant` to that score, normalised, or to None if they
        differ.

        A constant score need not be normalised again for each set of candidate nodes. A score with `reads="room"` and
        no `normalise` function is not checked, because nothing would use its `constant`.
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
        """Return the scores of the candidate `nodes`, normalised among them: an array, or a float if all are equal.

        If the score reads the node or its free resources, the column must be up to date and have one value per node.
        """
        rule = self.score
        if rule.reads in ("node", "room"):
            if rule.normalise is None:
                return self.values[nodes.rows]
            return rule.normalise(ask, self.values[nodes.rows]) if self.constant is None else self.constant
        if rule.reads == "pods" and rule.version is not None:
            version, n = rule.version(ask), nodes.table.n
            if version is None or version != self.version or len(self.values) != n:
                self.set(self._run_score(ask, Nodes(nodes.cluster, slice(0, n), n)))
                self.version = version
            raw = self.values[nodes.rows]
        else:
            raw = self._run_score(ask, nodes)
        return rule.normalise(ask, raw) if rule.normalise is not None else raw

    def contribution(self, row: int) -> float:
        """Return what this score adds to one node's cached total score.

        A normalised score depends on the other candidate nodes, so it adds 0 here, unless it is the same on all nodes.
        """
        if self.score.normalise is None:
            return self.cells[row]
        return self.constant or 0.0

    def contributions(self, *, by_sample: bool) -> Any:
        """Return what this score adds to the cached total score of every node: an array, or a float if it is the same
        for all.

        With `by_sample`, the array has one value for each group of equal nodes.
        """
        if self.score.normalise is None and self.by_sample == by_sample:
            return self.values
        return self.constant or 0.0


def added_up(n: int, values_of: Iterable[tuple[ScoreColumn, Any]]) -> FloatArray:
    """Return the total score of each of `n` nodes. `values_of` pairs each score with its values on these nodes.

    Scores from `batch_node_order` are summed separately and added last, so that floating-point rounding is always the
    same.
    """
    order = batch = np.zeros(n)
    for score, values in values_of:
        if score.batch:
            batch = batch + values
        else:
            order = order + values
    return order + batch


def total_at(row: int, scores: Iterable[ScoreColumn]) -> float:
    """Return the sum of the cached scores of one node. It adds in the same order as `added_up`, so both round alike."""
    order = batch = 0.0
    for score in scores:
        if score.batch:
            batch += score.contribution(row)
        else:
            order += score.contribution(row)
    return order + batch


def summed(ask: Ask, nodes: Nodes, scores: Iterable[ScoreColumn]) -> FloatArray:
    """Return the total score of each of the candidate `nodes`. Scores that are normalised are normalised among these
    nodes.
    """
    return added_up(nodes.k, [(score, score.on_candidates(ask, nodes)) for score in scores])
