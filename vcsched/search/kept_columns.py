"""Kept columns: what one filter or one score says about every node for one shape.

A column is computed for all rows at once and repaired for the rows that changed (design-notes §2.4-2.5).
What reads room is asked once about all nodes whose numbers are equal (`distinct_nodes`): the column then has one
value a sample, and is laid out by row only when somebody reads or repairs rows. `room_part` repairs the row that a
placement changed, on floats, and remembers the answers by the numbers they follow from.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from vcsched.columns.distinct_rows import Numbers
from vcsched.columns.table import BoolArray, FloatArray, IntArray, cells
from vcsched.search.distinct_nodes import DistinctNodes, NeedsRows
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask, Filter, OneVerdict, Score, Verdict, reason_number
from vcsched.search.scalar import lifted_filter, lifted_score

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class FilterColumn:
    """The kept answer of one filter for one shape: uint8[n] codes, uint8[n] reason numbers."""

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
        """Ask for all rows."""
        verdict = Verdict(nodes.k, self.texts)
        self.vector(ask, nodes, verdict)
        self._set(verdict.codes, verdict.reasons)
        self.by_sample = False

    def is_stale(self, ask: Ask) -> bool:
        """Whether the version of a filter that has one has changed since it was noted."""
        version = self.filter.version
        return version is not None and bool(version(ask) != self.version)

    def note(self, ask: Ask) -> None:
        """Note the version that the answer is of."""
        if self.filter.version is not None:
            self.version = self.filter.version(ask)

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes) -> None:
        """Ask for every sample, or for all rows if the answer takes more than numbers."""
        try:
            self.compute(ask, distinct)
            self.by_sample = True
        except NeedsRows:
            self.compute(ask, nodes)

    def lay_out(self, of: Numbers) -> None:
        """From samples to rows."""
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
        """Ask for some rows, as arrays."""
        verdict = Verdict(len(rows), self.texts)
        self.vector(ask, Nodes(cluster_state, rows, len(rows)), verdict)
        self.codes[rows], self.reasons[rows] = verdict.codes, verdict.reasons

    def judge(self, ask: Ask, one: OneNode) -> None:
        """Ask for one row."""
        self.code_cells[one.row], self.reason_cells[one.row] = self.at(ask, one)

    def at(self, ask: Ask, one: OneNode) -> tuple[int, int]:
        """(code, reason number) of one row, asked on floats."""
        verdict = OneVerdict()
        self.vector(ask, one, verdict)
        return (verdict.code, reason_number(self.texts, verdict.reason)) if verdict.code else (0, 0)


class ScoreColumn:
    """The kept values of one score for one shape: float64[n], raw if the score is normalised."""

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
        """Ask for all rows."""
        values = self._asked(ask, nodes)
        if self.score.version is not None:
            self.version = self.score.version(ask)
        self.set(values if values.shape == (nodes.k,) else np.full(nodes.k, values))
        self.by_sample = False
        self.settle(ask, alive)

    def compute_some(self, ask: Ask, nodes: Nodes, n: int) -> None:
        """Ask for some of all `n` rows. What the others have is of no use any more."""
        if self.by_sample or len(self.values) != n:
            self.set(np.zeros(n))
            self.by_sample = False
        if nodes.k:  # scores are never called without nodes
            self.values[nodes.rows] = self._asked(ask, nodes)

    def _asked(self, ask: Ask, nodes: Nodes) -> FloatArray:
        """The function's answer, as a copy: it may be a column of a table."""
        values = np.array(self.vector(ask, nodes), dtype=np.float64)
        if np.count_nonzero(np.isnan(values)):
            raise ValueError(f"plugin {self.score.plugin} gave a score that is not a number")
        return values

    def compute_room(self, ask: Ask, distinct: DistinctNodes, nodes: Nodes, alive: BoolArray) -> None:
        """Ask for every sample, or for all rows if the answer takes more than numbers."""
        try:
            self.compute(ask, distinct, distinct.living)
            self.by_sample = True
        except NeedsRows:
            self.compute(ask, nodes, alive)

    def repair(self, ask: Ask, cluster_state: ClusterState, rows: IntArray) -> None:
        """Ask for some rows, as arrays."""
        self.values[rows] = self.vector(ask, Nodes(cluster_state, rows, len(rows)))
        self.settle(ask, cluster_state.nodes.alive[: cluster_state.nodes.n])

    def lay_out(self, of: Numbers) -> None:
        """From samples to rows."""
        if self.by_sample:
            self.by_sample = False
            self.set(self.values[of])

    def is_stale(self, ask: Ask) -> bool:
        """Whether the version of the score has changed, which covers everything it reads besides the node."""
        version = self.score.version
        return version is not None and bool(version(ask) != self.version)

    def settle(self, ask: Ask, alive: BoolArray) -> None:
        """Set `constant` if all (raw) values are equal, since then every set of candidates gets the same score.
        Scores of room that are not normalised are skipped: their values are seldom equal, and `constant` would not be
        used."""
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
        """The scores of these rows compared among each other: float64[k], or a float if it is the same for all. Kept
        scores must be by row and up to date."""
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
        """What a kept score adds to the total of one row; a normalised one adds its constant, if it has one."""
        if self.score.normalise is None:
            return self.cells[row]
        return self.constant or 0.0

    def contributions(self, *, by_sample: bool) -> Any:
        """The same for all samples or all rows: float64, or a float if it is the same for all."""
        if self.score.normalise is None and self.by_sample == by_sample:
            return self.values
        return self.constant or 0.0


def added_up(n: int, values_of: Iterable[tuple[ScoreColumn, Any]]) -> FloatArray:
    """float64[n]: the total of scores with what each says; batch scores are added up apart."""
    order = batch = np.zeros(n)
    for score, values in values_of:
        if score.batch:
            batch = batch + values
        else:
            order = order + values
    return order + batch


def total_at(row: int, scores: Iterable[ScoreColumn]) -> float:
    """The same for one row, from what is kept."""
    order = batch = 0.0
    for score in scores:
        if score.batch:
            batch += score.contribution(row)
        else:
            order += score.contribution(row)
    return order + batch


def summed(ask: Ask, nodes: Nodes, scores: Iterable[ScoreColumn]) -> FloatArray:
    """float64[k]: the whole score of these candidates."""
    return added_up(nodes.k, [(score, score.on_candidates(ask, nodes)) for score in scores])
