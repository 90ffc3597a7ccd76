"""Keeps track of the best node for one pod shape, while pods of that shape are placed one after another.

Each placement changes the score of only one node. That score depends on a few cells of the node's row, such as its idle
CPU, so it is cached with the values of those cells as the key (see `memo`). Updating the node then usually takes only
dictionary lookups. Filter results have a separate cache, so that cells which only filters read, such as the number of
pods, are not part of a score's key.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Final, NamedTuple, Protocol

import numpy as np

from vcsched.columns.best import NEVER, BestRows
from vcsched.columns.table import FloatArray, cells
from vcsched.search.memo import cells_of
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster
    from vcsched.columns.table import Cells
    from vcsched.model.task import Request
    from vcsched.search.memo import Footprint
    from vcsched.search.rules import Ask


UNKNOWN = -1
_OF_THE_NODE = ("alloc", "view_alloc")  # change with the node object only
_FREE_MISSES: Final = 4  # scoring this many rows one by one takes about as long as one numpy pass
_LIMIT = 8_000  # cached values per shape, which bounds the memory in clusters whose nodes all differ


class Sources(NamedTuple):
    """What a node's value in `TopRows` depends on: the pod's request, which must fit the node, and the cells of the
    node table that the filters and the scores read.
    """

    request: Request
    filters: Footprint
    scores: Footprint


class Evaluator(Protocol):
    """Evaluates filters and scores for `TopRows` on a cache miss."""

    def kind(self, row: int) -> tuple[Any, ...]:
        """Return everything that a node's filter results and scores depend on, other than its cells in the node
        table.
        """

    def refuses(self, ask: Ask, row: int) -> bool:
        """Return whether a filter refuses the row now."""

    def value(self, ask: Ask, row: int) -> float:
        """Return the row's total score now."""


class TopRows:
    """Tracks which nodes are best for one shape. It stores a value for each node row.

    The value is the node's total score if the pod fits the node's idle resources and passes the cached filters.
    Otherwise it is `NEVER`. `move` updates the values with the help of two caches:

    - Refusals, keyed by the row's `Evaluator.kind` and the table cells that the filters read.
    - Total scores, keyed by the row's `Evaluator.kind` and the table cells that the scores read.

    A key contains all inputs, so entries never go stale. A cache is emptied when it has `_LIMIT` entries.
    """

    __slots__ = (
        "_credit",
        "_fixed",
        "_kind_of",
        "_kinds",
        "_needs",
        "_read_by_filters",
        "_read_by_scores",
        "_seen",
        "_totals",
        "_verdicts",
        "best",
        "cells",
        "sources",
        "values",
    )

    def __init__(self) -> None:
        self.best = BestRows()
        self.sources: Sources | None = None  # None: not known
        self._verdicts: dict[tuple[float, ...], bool] = {}
        self._totals: dict[tuple[float, ...], float] = {}
        self._kind_of: dict[tuple[Any, ...], int] = {}
        self._seen: Cells | None = None
        self._credit = 0  # further misses that `move` may score
        self.set(np.zeros(0))

    @property
    def remembered(self) -> int:
        """The number of cached entries."""
        return len(self._verdicts) + len(self._totals) + len(self._kind_of)

    def set(self, values: FloatArray) -> None:
        """Set the values of all rows."""
        self.values = values
        self.cells: memoryview[float] = cells(values)
        self.best.stale = True
        self._seen = None

    def put(self, row: int, value: float) -> None:
        """Set the value of one row."""
        before = self.cells[row]
        if value != before:
            self.cells[row] = value
            self.best.change(row, before, value)

    def pick(self, chance: Callable[[int], int]) -> int:
        """Return a row with the highest value, or -1 if no row is feasible. `chance(n)` picks one of n tied rows."""
        return self.best.pick(self.values, chance)

    def move(
        self,
        cluster: Cluster,
        rows: Iterable[int],
        evaluator: Evaluator,
        ask: Ask,
        refused: memoryview[bool] | None = None,  # by row: refused even when the node is empty
    ) -> bool:
        """Update the values of `rows`, whose free resources have changed. `evaluator` is called only on a cache miss.

        Return True on success. Return False, with only some rows updated, if so many scores are not cached that the
        caller should recompute all nodes with numpy instead.
        """
        if refused is not None:
            rows = [row for row in rows if not refused[row]]
        if self._seen is not cluster.nodes.cells.idle:
            self._fetch_columns(cluster)
        needs, kinds, read, weighed = self._needs, self._kinds, self._read_by_filters, self._read_by_scores
        verdicts, totals = self._verdicts, self._totals
        missed: dict[tuple[float, ...], list[int]] = {}
        for row in rows:
            now = NEVER
            for column, least in needs:
                if column[row] <= least:
                    break
            else:
                kind = kinds[row]
                if kind == UNKNOWN:
                    kind = self._find_kind(row, evaluator)
                key = (kind, *[column[row] for column in read])
                refused_here = verdicts.get(key)
                if refused_here is None:
                    refused_here = _keep(verdicts, key, evaluator.refuses(ask, row))
                if not refused_here:
                    key = (kind, *[column[row] for column in weighed])
                    total = totals.get(key)
                    if total is None:
                        missed.setdefault(key, []).append(row)
                        if len(missed) > _FREE_MISSES + self._credit:
                            # Allow one more miss next time. Otherwise a shape that is placed often might never fill its
                            # cache.
                            self._credit += 1
                            return False
                        continue
                    now = total
            if now != self.cells[row]:
                self.put(row, now)
        if missed:
            self._credit -= max(0, len(missed) - _FREE_MISSES)
            for key, equal in missed.items():
                now = _keep(totals, key, evaluator.value(ask, equal[0]))
                for row in equal:
                    self.put(row, now)
        return True

    def _fetch_columns(self, cluster: Cluster) -> None:
        """Fetch the columns of the node table that `move` reads, and forget each row's cached `Evaluator.kind`.

        This is needed after `set`, and after the node table has grown.
        """
        assert self.sources is not None
        if len(self._kind_of) > _LIMIT:
            self._kind_of.clear()
            self._verdicts.clear()
            self._totals.clear()
        table, (request, filters, scores) = cluster.nodes, self.sources
        room = (table.cells.idle, table.cells.future)
        self._needs = [(cells[column], amount - EPSILON) for column, amount in request.items for cells in room]
        self._kinds: memoryview[int] = cells(np.full(len(self.values), UNKNOWN, dtype=np.int64))
        self._read_by_filters = cells_of(table, [place for place in filters if place[0] not in _OF_THE_NODE])
        self._read_by_scores = cells_of(table, [place for place in scores if place[0] not in _OF_THE_NODE])
        fixed = sorted({place for place in (*filters, *scores) if place[0] in _OF_THE_NODE})
        self._fixed = cells_of(table, fixed)
        self._seen = table.cells.idle

    def _find_kind(self, row: int, evaluator: Evaluator) -> int:
        what = (*evaluator.kind(row), *[column[row] for column in self._fixed])
        number = self._kinds[row] = self._kind_of.setdefault(what, len(self._kind_of))
        return number


def _keep[T](answers: dict[tuple[float, ...], T], key: tuple[float, ...], answer: T) -> T:
    if len(answers) >= _LIMIT:
        answers.clear()
    answers[key] = answer
    return answer
