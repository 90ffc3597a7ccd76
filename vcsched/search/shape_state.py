"""The cached filter results and scores of all nodes for one shape (docs/design.md#shapes).

Each filter has a column of status codes and reasons, and each score a column of values. The columns are grouped by what
the filter or score reads:

- `NodePart`: only the Node object. Several shapes can share these columns.
- `RoomPart`: a node's free resources. After a placement, only the changed node is recomputed.
- `LivePart`: anything else, such as other pods or the job.

After a full computation, columns are "by sample": they have one value for each group of equal nodes (see
`distinct_nodes`). They are expanded to one value per node when a single node is first read or updated.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.columns.best import NEVER
from vcsched.columns.table import BoolArray, FloatArray, IntArray
from vcsched.search.best_node import Sources, TopRows
from vcsched.search.distinct_nodes import DistinctNodes
from vcsched.search.kept_columns import FilterColumn, ScoreColumn, added_up, summed
from vcsched.search.live_part import LivePart
from vcsched.search.node_part import NodePart, NodeParts
from vcsched.search.nodes import Nodes
from vcsched.search.room_part import RoomPart
from vcsched.search.rules import Ask, Filter, Score
from vcsched.search.summary import ONE_BY_ONE, Summary, Totals

if TYPE_CHECKING:
    from vcsched.columns.distinct_rows import Numbers
    from vcsched.model.form import Shape
    from vcsched.search.failures import Openable

OWN_BYTES, ANSWER_BYTES = 12 << 10, 250  # memory besides the columns: fixed, and for each cached answer
# The most changed rows that `pick` updates one by one. That costs 1 µs a row, and all rows at once half a millisecond.
MOVE_LIMIT = 256
# If more than one row in this many has changed, all are recomputed by sample. Live filters need columns by row anyway.
MANY = 8
FEW_LIVE = 4  # job filters take as long for this many rows, one by one, as for all rows at once
FEW = 16  # if fewer than one row in this many is feasible, the other rows are scored only when they are read


class ShapeState:
    """Cache of the results of all filters and scores for one shape, by node row.

    Updates are lazy, so call `refresh` before reading the results.

    - One row is invalidated by an entry in the cluster state's `room_log` or `node_log`.
    - The results of one rule are invalidated when the rule's version changes.
    - Everything is invalidated when the node table's size or epoch changes.
    """

    node: NodePart
    room: RoomPart
    tops: TopRows
    _totals: Totals
    live: LivePart
    _filters: list[FilterColumn]  # all
    _kept: list[ScoreColumn]  # the scores that are cached

    def __init__(self, parts: NodeParts, shape: Shape, filters: list[Filter], scores: list[tuple[Score, bool]]) -> None:
        self.cluster_state, self._node_parts = parts.cluster_state, parts
        self.shape = shape
        self._all_filters, self._all_scores = filters, scores
        self.n = self._epoch = -1
        self._room_at = self._node_changed = 0
        self._top_at = 0  # the log position that `tops` reflects; the columns may be older
        self._of: Numbers | None = None  # the sample of each row, while columns are by sample; None: they are by row
        self._picks = False  # the best row follows from `tops` alone
        self.needs_candidates = False  # some score must be computed on the candidates each time
        self.counted = self.used = 0  # for NodeSearch: the bytes it has counted, the session of last use
        self.openable: Openable | None = None  # cached by NodeSearch
        self.summary = Summary(shape.request)
        self.changed = 0  # grows with each update; a cached FitRecord is valid while it is the same

    @property
    def bytes(self) -> int:
        """An estimate of the memory that the state uses."""
        answers = ANSWER_BYTES * (self.room.remembered + self.tops.remembered)
        return OWN_BYTES + self._column_bytes + answers + (0 if self.openable is None else 16 * self.n)

    # ------------------------------------------------------------------ upkeep

    def refresh(self, ask: Ask) -> None:
        """Bring all columns up to date."""
        cluster_state, room = self.cluster_state, self.cluster_state.room_log
        if self.n != cluster_state.nodes.n or self._epoch != cluster_state.epoch:
            self._build(ask)
        else:
            self.node.refresh(ask)
            if self._node_changed != self.node.changed or self.room.is_stale(ask):
                self._recompute_room(ask)
            elif self._room_at != room.position:
                few = room.few_since(self._room_at, ONE_BY_ONE)
                many = room.all_since(self._room_at) if few is None else None
                if few is not None:
                    self._repair(ask, few)
                elif many is None or self.room.weighs_all or (MANY * len(many) > self.n and not self.live.filters):
                    self._recompute_room(ask)
                else:
                    self._repair_many(ask, many)
        if self.live.filters and self.live.refresh(ask, cluster_state):
            self.changed += 1

    def can_update_single_rows(self) -> bool:
        """Return whether single nodes can be updated with `refresh_rows`, without a full `refresh`.

        That requires that only free resources have changed since the last `refresh`, and that no filter or score makes
        one node's result depend on other nodes.
        """
        if self.room.weighs_all or self.live.depends_on_other_nodes or self.n != self.cluster_state.nodes.n:
            return False
        return self.node.is_current and not self.node.watches and self._node_changed == self.node.changed

    def refresh_rows(self, ask: Ask, rows: list[int], *, scored: bool) -> None:
        """Bring some rows up to date, including their total scores if `scored`. Requires `can_update_single_rows`."""
        for row in rows if self._room_at != self.cluster_state.room_log.position else ():
            takes = self._evaluate_room(ask, row)
            if scored:
                self._score_room(ask, row, takes)
        if len(rows) > FEW_LIVE and self.live.is_vectorised:
            self.changed += self.live.refresh(ask, self.cluster_state)
            return
        for row in rows:
            self.live.evaluate(ask, self.cluster_state, row)

    def pick(self, ask: Ask, chance: Callable[[int], int]) -> int:
        """Return the row of the best node whose idle resources fit the task. This is the fast path of a placement.

        It updates only the ranking of the nodes (`tops`), and not all cached columns. Return -1 if no node fits, or if
        the fast path cannot answer and the caller must do a full search. `chance(n)` picks one of n tied nodes.
        """
        cluster_state, node = self.cluster_state, self.node
        log, is_same = cluster_state.room_log, self.n == cluster_state.nodes.n and self._epoch == cluster_state.epoch
        if not (self._picks and is_same and self._node_changed == node.changed and node.stands(ask)):
            return -1
        end = log.base + len(log.rows)
        if self._top_at != end:
            changed = log.since(self._top_at, MOVE_LIMIT)
            if changed is None:
                return -1
            tops = self.tops
            if tops.sources is None and not self._set_top_sources(ask, changed[0]):
                return -1
            if not tops.move(cluster_state, changed, self, ask, node.refused_cells if node.refuses else None):
                return -1
            self._top_at = end
        best = self.tops.pick(chance)
        return -1 if best >= 0 and self.live.filters and self.live.evaluate(ask, cluster_state, best) else best

    def best(self, ask: Ask, chance: Callable[[int], int]) -> int:
        """Return the row of the best node whose idle resources fit the task, or -1 if there is none.

        Call `refresh` first, and use this only if `needs_candidates` is false. `chance(n)` picks one of n tied nodes.
        """
        if self._top_at < self._room_at:
            self._totals.at(ask, self.summary.taking_now.nonzero()[0])
            self._rank(self._totals.values)
        return self.tops.pick(chance)

    def _set_top_sources(self, ask: Ask, row: int) -> bool:
        """Tell `tops` which table cells the filters and scores read, as found by running them on `row`.

        If one of them reads more than cells, turn off the fast path of `pick` and return False.
        """
        read = self.room.footprints(ask, row)
        if read is None:
            self._picks = False
            return False
        self.tops.sources = Sources(self.shape.request, *read)
        return True

    def _build(self, ask: Ask) -> None:
        """Create all columns, for the filters and scores that apply to the shape."""
        cluster_state, n = self.cluster_state, self.cluster_state.nodes.n
        self.n, self._epoch = n, cluster_state.epoch
        filters = [f for f in self._all_filters if f.applies is None or f.applies(ask)]
        scores = [(s, batch) for s, batch in self._all_scores if s.applies is None or s.applies(ask)]
        node = self.node = self._node_parts.part(
            ask, [f for f in filters if f.reads == "node"], [s for s in scores if s[0].reads == "node"]
        )
        shared, shared_scores = iter(node.filters), iter(node.scores)
        self._filters = [next(shared) if f.reads == "node" else FilterColumn(f) for f in filters]
        columns = [next(shared_scores) if s.reads == "node" else ScoreColumn(s, batch) for s, batch in scores]
        self._kept = [c for c in columns if c.score.reads in ("node", "room")]
        of_room = [c for c in self._kept if c.score.reads == "room"]
        self.room = RoomPart(cluster_state, [c for c in self._filters if c.filter.reads == "room"], of_room)
        self.live = LivePart(
            [c for c in self._filters if c.filter.reads not in ("node", "room")],
            [c for c in columns if c.score.reads not in ("node", "room")],
        )
        self.tops, self._totals = TopRows(), Totals(cluster_state, self.room, self._kept)
        self._recompute_room(ask)
        self._column_bytes = n * (2 * len(filters) + 8 * (len(scores) + 3) + 4)

    def _recompute_room(self, ask: Ask) -> None:
        """Recompute the filters and scores that read free resources, for all nodes. `self.node` must be up to date."""
        cluster_state, distinct = self.cluster_state, DistinctNodes(self.cluster_state)
        self._of = distinct.of if self.room.evaluate_all(ask, distinct, by_sample=self.node.is_flat) else None
        self._room_at, self._node_changed = cluster_state.room_log.position, self.node.changed
        self.changed += 1
        if self._of is not None:
            self.summary.measure(distinct.samples, distinct.k, ~distinct.samples.alive[: distinct.k], self.room.filters)
        else:
            self.summary.measure(cluster_state.nodes, self.n, self.node.refused, self.room.filters)
        takes = self.summary.taking
        takes = takes if self._of is None else takes[distinct.of] & ~self.node.refused
        are_few = not self.room.weighs_all and FEW * np.count_nonzero(takes) < self.n
        self._totals.begin(len(self.summary.idle_ok), ~takes if are_few else None)
        if are_few:
            self.room.score_some(ask, takes.nonzero()[0])
        if are_few or not self.room.score_all(ask, distinct):
            self._to_rows()
        if self._of is None:
            self.room.lay_out(distinct.of)
        self._fold()

    def _repair(self, ask: Ask, changed: list[int]) -> None:
        """Recompute a few rows whose free resources changed, one by one."""
        has_best, self._room_at = self._top_at >= self._room_at, self.cluster_state.room_log.position
        self.changed += 1
        unscored = self._totals.unscored
        for row in changed:
            takes = self._evaluate_room(ask, row)
            if takes or unscored is None:
                self._score_room(ask, row, takes)
            else:
                unscored[row] = True
                self.tops.put(row, NEVER)
        if has_best:
            self._top_at = self._room_at
        if self.room.settle(ask):
            self._fold()

    def _repair_many(self, ask: Ask, rows: IntArray) -> None:
        """Recompute the filters of many changed rows with numpy. Their scores are computed when they are read."""
        self._room_at = self.cluster_state.room_log.position
        self.changed += 1
        self._to_rows()
        refused = self.room.evaluate_some(ask, rows) | self.node.refused[rows]
        self.summary.evaluate_some(self.cluster_state.nodes, rows, refused)
        self._totals.forget(rows)

    def _evaluate_room(self, ask: Ask, row: int) -> bool:
        """Recompute the filters and resource fit of one row, and return whether it takes the task now."""
        self._to_rows()
        self.room.evaluate(ask, row)
        refused = self.node.refused_cells[row] or any(column.code_cells[row] for column in self.room.filters)
        return self.summary.evaluate(self.cluster_state.nodes, row, refused) and not refused

    def _score_room(self, ask: Ask, row: int, takes: bool) -> None:
        """Recompute the scores of one node, and update its rank in `tops`. `takes` says whether the node can run the
        task now.
        """
        total = self._totals.score(ask, row)
        self.tops.put(row, total if takes and total == total else NEVER)

    def kind(self, row: int) -> tuple[Any, ...]:
        """Return the results of the filters and scores that read only the node object, for one row."""
        return self.node.refused_cells[row], *[score.contribution(row) for score in self.node.scores]

    def refuses(self, ask: Ask, row: int) -> bool:
        """Return whether a cached filter refuses a row. The resource fit is not checked."""
        return self.node.refused_cells[row] or self.room.refuses(ask, row)

    def value(self, ask: Ask, row: int) -> float:
        """Recompute a row and return its total score, or NEVER if it does not take the task now."""
        self._score_room(ask, row, self._evaluate_room(ask, row))
        return self.tops.cells[row]

    def _fold(self) -> None:
        """Add up the cached scores into each node's total, and rank the nodes by these totals."""
        by_sample, summary = self._of is not None, self.summary
        self.needs_candidates = bool(self.live.scores) or any(
            score.score.normalise is not None and score.constant is None for score in self._kept
        )
        total = added_up(len(summary.idle_ok), [(s, s.contributions(by_sample=by_sample)) for s in self._kept])
        self._totals.set(total)
        self._rank(total)
        self._picks = not (
            self.room.weighs_all or self.live.depends_on_other_nodes or self.needs_candidates or self.room.has_odd
        )

    def _rank(self, total: FloatArray) -> None:
        """Rank the nodes in `tops` by their `total` scores. Nodes that cannot run the task now are left out."""
        top = np.where(self.summary.taking_now & ~np.isnan(total), total, NEVER)
        if self._of is not None:
            top = top[self._of]
            if self.node.refuses:
                top[self.node.refused] = NEVER
        self.tops.set(top)
        self._top_at = self._room_at

    def _to_rows(self) -> None:
        """Expand all columns from one value per group of equal nodes to one per node."""
        if (of := self._of) is not None:
            self._of = None
            self.room.lay_out(of)
            self.summary.lay_out(of, self.node.refused)
            self._totals.lay_out(of)

    @property
    def filters(self) -> list[FilterColumn]:
        """The columns of all filters that apply to the shape, in plugin order."""
        self._to_rows()
        return self._filters

    @property
    def idle_ok(self) -> BoolArray:
        """A mask of the nodes whose idle resources fit the shape's request now."""
        self._to_rows()
        return self.summary.idle_ok

    @property
    def future_ok(self) -> BoolArray:
        """A mask of the nodes that will fit the shape's request once terminating pods are gone and pipelined pods have
        started.
        """
        self._to_rows()
        return self.summary.future_ok

    def passing(self, *, room: bool) -> BoolArray:
        """Return a mask of the nodes that pass all filters.

        With `room`, a node must also have enough free resources once terminating pods are gone (`future_ok`).
        """
        self._to_rows()
        ok = self.summary.taking if room else ~self.summary.refused
        return ok if self.live.refused is None else ok & ~self.live.refused

    def totals(self, ask: Ask, rows: IntArray) -> FloatArray:
        """Return the total scores of these candidate rows, normalised among them."""
        self._to_rows()
        totals = self._totals.at(ask, rows)
        if not self.needs_candidates or not len(rows):  # scores are never called without nodes
            return totals
        return summed(ask, Nodes(self.cluster_state, rows, len(rows)), (*self._kept, *self.live.scores))
