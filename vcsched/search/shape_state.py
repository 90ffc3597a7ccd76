"""Shape states: what is known about every node for one shape, kept and repaired (DESIGN 1.4, design-notes §2.5).

Per filter there is a column of codes and reasons, per score a column of values, in three parts. What reads the node
object is shared by shapes (`node_part`). What reads the room of a node is asked once about all nodes whose numbers
are equal, and laid out by row only when somebody reads rows; a placement changes one row, and that row alone is asked
again, on floats (`room_part`); where many have changed, these are asked as arrays, and scored when somebody wants to
know. What reads pods of the whole cluster is kept while its version stays, and what reads the candidates or anything
else is asked each time (`live_part`).
"""

from __future__ import annotations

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

OWN_BYTES, ANSWER_BYTES = 12 << 10, 250  # what a state holds beside its columns, and for each remembered answer
MOVE_LIMIT, MANY = 256, 8  # so many changed rows are moved one by one; where one in so many has changed, all are asked
FEW = 16  # where one in so many takes a task, only those are scored until somebody wants to know of others


class ShapeState:
    """All kept columns of one shape, at a position of the row logs."""

    node: NodePart
    room: RoomPart
    tops: TopRows
    _totals: Totals
    live: LivePart
    _filters: list[FilterColumn]  # all
    _kept: list[ScoreColumn]  # all scores that are kept

    def __init__(self, parts: NodeParts, shape: Shape, filters: list[Filter], scores: list[tuple[Score, bool]]) -> None:
        self.cluster_state, self._node_parts = parts.cluster_state, parts
        self.shape = shape
        self._all_filters, self._all_scores = filters, scores
        self.n = self._epoch = -1
        self._room_at = self._node_changed = 0
        self._top_at = 0  # the position up to which `tops` is right; columns may be behind it
        self._of: Numbers | None = None  # the sample of each row, while columns are by sample; None: they are by row
        self._picks = False  # the best row follows from `tops` alone
        self.needs_candidates = False  # some score must be computed on the candidates each time
        self.counted = self.used = 0  # the search's notes: bytes that it has counted, and the last round it asked
        self.openable: Openable | None = None  # one more of them
        self.summary = Summary(shape.request)
        self.changed = 0  # counts changes, so that a frozen fit record knows whether it still holds

    @property
    def bytes(self) -> int:
        """About what the state holds."""
        answers = ANSWER_BYTES * (self.room.remembered + self.tops.remembered)
        return OWN_BYTES + self._column_bytes + answers + (0 if self.openable is None else 16 * self.n)

    # ------------------------------------------------------------------ upkeep

    def refresh(self, ask: Ask) -> None:
        """Bring every kept column up to date."""
        cluster_state, room = self.cluster_state, self.cluster_state.room_log
        if self.n != cluster_state.nodes.n or self._epoch != cluster_state.epoch:
            self._build(ask)
        else:
            self.node.refresh(ask)
            if self._node_changed != self.node.changed or self.room.is_stale(ask):
                self._ask_room(ask)
            elif self._room_at != room.position:
                few = room.few_since(self._room_at, ONE_BY_ONE)
                many = room.all_since(self._room_at) if few is None else None
                if few is not None:
                    self._repair(ask, few)
                elif many is None or self.room.weighs_all or MANY * len(many) > self.n:
                    self._ask_room(ask)
                else:
                    self._repair_many(ask, many)
        if self.live.filters and self.live.refresh(ask, cluster_state):
            self.changed += 1

    def is_near(self) -> bool:
        """Whether only the room of nodes may have changed since all was up to date, so that rows can be read alone."""
        if self.room.weighs_all or self.live.looks_far or self.n != self.cluster_state.nodes.n:
            return False
        return self.node.is_current and not self.node.watches and self._node_changed == self.node.changed

    def refresh_row(self, ask: Ask, row: int, *, scored: bool) -> None:
        """Bring one row up to date, and if `scored` its total; the others stay as they are until somebody asks."""
        if self._room_at != self.cluster_state.room_log.position:
            takes = self._judge_room(ask, row)
            if scored:
                self._score_room(ask, row, takes)
        self.live.judge(ask, self.cluster_state, row)

    def pick(self, ask: Ask, chance: Callable[[int], int]) -> int:
        """The row with room now that is best, ties broken by `chance(number of equals)`; only `tops` is brought up to
        date. -1 if there is none, or if the columns are needed to find it."""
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
            if tops.sources is None and not self._note(ask, changed[0]):
                return -1
            if not tops.move(cluster_state, changed, self, ask, node.refused_cells if node.refuses else None):
                return -1
            self._top_at = end
        best = self.tops.pick(chance)
        return -1 if best >= 0 and self.live.filters and self.live.judge(ask, cluster_state, best) else best

    def best(self, ask: Ask, chance: Callable[[int], int]) -> int:
        """The same from the columns, which must be up to date and need no candidates."""
        if self._top_at < self._room_at:
            self._totals.at(ask, self.summary.taking_now.nonzero()[0])
            self._rank(self._totals.values)
        return self.tops.pick(chance)

    def _note(self, ask: Ask, row: int) -> bool:
        """Find out which cells determine the value of a row; False if it depends on more than cells."""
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
        self._ask_room(ask)
        self._column_bytes = n * (2 * len(filters) + 8 * (len(scores) + 3) + 4)

    def _ask_room(self, ask: Ask) -> None:
        """Compute all rows of the room part; the node part must be up to date."""
        cluster_state, distinct = self.cluster_state, DistinctNodes(self.cluster_state)
        self._of = distinct.of if self.room.judge_all(ask, distinct, by_sample=self.node.is_flat) else None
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
        """Update the few rows whose room changed, on floats."""
        has_best, self._room_at = self._top_at >= self._room_at, self.cluster_state.room_log.position
        self.changed += 1
        unscored = self._totals.unscored
        for row in changed:
            takes = self._judge_room(ask, row)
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
        """The same for many as arrays; they are scored when somebody asks."""
        self._room_at = self.cluster_state.room_log.position
        self.changed += 1
        self._to_rows()
        refused = self.room.judge_some(ask, rows) | self.node.refused[rows]
        self.summary.judge_some(self.cluster_state.nodes, rows, refused)
        self._totals.forget(rows)

    def _judge_room(self, ask: Ask, row: int) -> bool:
        """Bring filters and room of one row up to date; whether it takes the task now."""
        self._to_rows()
        self.room.judge(ask, row)
        refused = self.node.refused_cells[row] or any(column.code_cells[row] for column in self.room.filters)
        return self.summary.judge(self.cluster_state.nodes, row, refused) and not refused

    def _score_room(self, ask: Ask, row: int, takes: bool) -> None:
        """The same for the scores; the row is known to take the task now, or not."""
        total = self._totals.score(ask, row)
        self.tops.put(row, total if takes and total == total else NEVER)

    def kind(self, row: int) -> tuple[Any, ...]:
        """What the value of a row depends on besides its room."""
        return self.node.refused_cells[row], *[score.contribution(row) for score in self.node.scores]

    def refuses(self, ask: Ask, row: int) -> bool:
        """Whether something is to be said against a row beside its room."""
        return self.node.refused_cells[row] or self.room.refuses(ask, row)

    def value(self, ask: Ask, row: int) -> float:
        """The total of a row that takes the task."""
        self._score_room(ask, row, self._judge_room(ask, row))
        return self.tops.cells[row]

    def _fold(self) -> None:
        """Compute totals and best rows from all columns."""
        by_sample, summary = self._of is not None, self.summary
        self.needs_candidates = bool(self.live.scores) or any(
            score.score.normalise is not None and score.constant is None for score in self._kept
        )
        total = added_up(len(summary.idle_ok), [(s, s.contributions(by_sample=by_sample)) for s in self._kept])
        self._totals.set(total)
        self._rank(total)
        self._picks = not (self.room.weighs_all or self.live.looks_far or self.needs_candidates or self.room.has_odd)

    def _rank(self, total: FloatArray) -> None:
        """Note the totals of those that take the task now."""
        top = np.where(self.summary.taking_now & ~np.isnan(total), total, NEVER)
        if self._of is not None:
            top = top[self._of]
            if self.node.refuses:
                top[self.node.refused] = NEVER
        self.tops.set(top)
        self._top_at = self._room_at

    def _to_rows(self) -> None:
        """Convert everything from samples to rows."""
        if (of := self._of) is not None:
            self._of = None
            self.room.lay_out(of)
            self.summary.lay_out(of, self.node.refused)
            self._totals.lay_out(of)

    @property
    def filters(self) -> list[FilterColumn]:
        """All that apply, in the order in which they are asked."""
        self._to_rows()
        return self._filters

    @property
    def idle_ok(self) -> BoolArray:
        """bool[n]: the request fits what is idle."""
        self._to_rows()
        return self.summary.idle_ok

    @property
    def future_ok(self) -> BoolArray:
        """bool[n]: the request fits what will be idle."""
        self._to_rows()
        return self.summary.future_ok

    def passing(self, *, room: bool) -> BoolArray:
        """bool[n]: rows that pass all filters, and with `room` also the test against future room."""
        self._to_rows()
        ok = self.summary.taking if room else ~self.summary.refused
        return ok if self.live.refused is None else ok & ~self.live.refused

    def totals(self, ask: Ask, rows: IntArray) -> FloatArray:
        """float64[k]: the whole score of these candidates, compared among each other."""
        self._to_rows()
        totals = self._totals.at(ask, rows)
        if not self.needs_candidates or not len(rows):  # scores are never called without nodes
            return totals
        return summed(ask, Nodes(self.cluster_state, rows, len(rows)), (*self._kept, *self.live.scores))
