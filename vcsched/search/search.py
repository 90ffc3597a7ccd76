"""The search for a node: filter, score, choose — one task against all nodes, through the kept columns of its shape.

For the next pod of a gang this means updating one row and taking the best. The order of choice is that of spec 04
§2.5-2.6 and 03 §9: nodes with room now before those where room is being freed, then the highest total, then the
first row among equals, or a random one where Volcano's way is asked for.
"""

from __future__ import annotations

import random
from collections import OrderedDict
from collections.abc import Callable, Iterable
from time import perf_counter
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import numpy as np

from vcsched.cache.affinity.counters import SWEEP_EVERY
from vcsched.columns.table import FloatArray, IntArray
from vcsched.model.waiting.fit_errors import FitRecord
from vcsched.search import failures
from vcsched.search.node_part import NodeParts
from vcsched.search.node_set import ALL_NODES, NodeSet
from vcsched.search.openings import UnfitShapes, Openings, can_be_counted
from vcsched.search.rules import Ask, Choice, Rules
from vcsched.search.sampling import Sampling, SamplingFlags
from vcsched.search.scalar import by_score, reduced
from vcsched.search.shape_state import ShapeState

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.forms import Shapes
    from vcsched.model.form import Shape
    from vcsched.model.node import Node
    from vcsched.model.task import Task

KEPT_BYTES, FEW_ROWS = 256 << 20, 24  # of so few each is brought up to date alone


class NodeSearch:
    """Finds nodes for tasks. It keeps shape states over sessions, and drops the least recently used ones.

    `filtered_s` and `scored_s` have how long each pass over the nodes took, for the metrics. A kept answer needs none.
    """

    def __init__(
        self,
        cluster_state: ClusterState,
        shapes: Shapes,
        rng: random.Random,
        sampling: Sampling | None = None,
        kept_bytes: int = KEPT_BYTES,
        *,
        by_chance: bool = False,
    ) -> None:
        self.cluster_state = cluster_state
        self._by_chance = by_chance
        self._sampling = sampling or Sampling(SamplingFlags(), adaptive=False)
        self.shapes = shapes
        self._random = rng.random
        self._kept_bytes = kept_bytes
        self._node_parts = NodeParts(cluster_state)
        self._states: OrderedDict[Shape, ShapeState] = OrderedDict()
        self._bytes = self._round = 0
        self._plain = False  # no plugin takes part in the choice between the best rows
        self._signature: object = None
        self.full = UnfitShapes(ALL_NODES)
        self._failed_in: WeakValueDictionary[NodeSet, UnfitShapes] = WeakValueDictionary()  # other node sets
        self._failed_now: dict[NodeSet, UnfitShapes] = {}  # those of them that this session has used
        self.filtered_s: list[float] = []
        self.scored_s: list[float] = []

    def begin(self, rules: Rules) -> None:
        """A session begins. Kept columns hold only while the same functions are registered."""
        self._rules = rules
        self._plain = not (rules.best_node or rules.node_map or self._sampling.is_on)
        signature = (rules.predicate.filters, rules.node_order.scores, rules.batch_node_order.scores)
        if signature != self._signature:
            self._signature = signature
            for shape in list(self._states):
                self._forget(shape)
        self.full.begin(rules.predicate.filters)
        for failed in self._failed_now.values():
            failed.forget_all()
        self._failed_now.clear()
        self._sampling.begin(self.cluster_state.nodes)
        self._round += 1
        if self._round % SWEEP_EVERY == 0:
            for shape in [s for s, state in self._states.items() if state.used <= self._round - SWEEP_EVERY]:
                self._forget(shape)  # its pods may have gone, and a state holds shape and form

    # ------------------------------------------------------------------ states

    def ask(self, task: Task) -> Ask:
        job = task.job
        return Ask(self.shapes.of(task), task, job, job.queue if job is not None else None)

    def state(self, ask: Ask) -> ShapeState:
        """The state of the shape, up to date."""
        shape = ask.shape
        state = self._states.get(shape)
        if state is None:
            rules = self._rules
            scores = [(s, False) for s in rules.node_order.scores] + [(s, True) for s in rules.batch_node_order.scores]
            state = self._states[shape] = ShapeState(self._node_parts, shape, rules.predicate.filters, scores)
        else:
            self._states.move_to_end(shape)
        state.used = self._round
        try:
            state.refresh(ask)
        except BaseException:
            self._forget(shape)
            raise
        grown = state.bytes - state.counted
        if grown:
            state.counted += grown
            self._bytes += grown
            while self._bytes > self._kept_bytes and len(self._states) > 1:
                self._forget(next(iter(self._states)))
        return state

    def state_at(self, ask: Ask, rows: Iterable[int], *, scored: bool = False) -> ShapeState:
        """The state of the shape; of what follows room only these rows are up to date, and their totals if `scored`."""
        state = self._states.get(ask.shape)
        if state is None or not state.is_near():
            return self.state(ask)
        try:
            for row in rows:
                state.refresh_row(ask, row, scored=scored)
        except BaseException:
            self._forget(ask.shape)
            raise
        return state

    def _forget(self, shape: Shape) -> None:
        """Drop what is kept of a shape: nobody asks it any more, or a function of a plugin failed half way."""
        state = self._states.pop(shape, None)
        if state is not None:
            self._bytes -= state.counted
            self.full.forget(shape)
            for failed in self._failed_now.values():
                failed.forget(shape)

    def _failed(self, nodes: NodeSet) -> UnfitShapes:
        """Return the cache of failed searches in a node set. Sets that a session does not use cost it nothing."""
        if nodes.rows is None:
            return self.full
        failed = self._failed_now.get(nodes)
        if failed is None:
            failed = self._failed_now[nodes] = self._failed_in.setdefault(nodes, UnfitShapes(nodes))
            failed.begin(self._rules.predicate.filters)
        return failed

    # ------------------------------------------------------------------ choosing

    def choose(self, ask: Ask, rows: IntArray | None = None) -> Choice | None:
        """The node for a task among all nodes (or `rows`), as allocate chooses; None if none fits."""
        if rows is None and self._plain:
            kept = self._states.get(ask.shape)
            try:
                if kept is not None and (best := kept.pick(ask, self._among_equals(ask))) >= 0:
                    kept.used = self._round
                    return Choice(best, True)
                if kept is not None and self.full.stays(ask):
                    return None
            except BaseException:
                self._forget(ask.shape)
                raise
        if rows is not None and len(rows) == 1:
            return self.choice_at(ask, int(rows[0]))
        if rows is None and self._sampling.is_on and self.full.stays(ask):
            return None  # and the next search begins where this one would have
        began = perf_counter()
        few = rows.tolist() if rows is not None and len(rows) <= FEW_ROWS else None
        state = self.state(ask) if few is None else self.state_at(ask, few)
        self.filtered_s.append(perf_counter() - began)
        if rows is None and self._plain and not state.live.looks_far and not state.needs_candidates:
            if (best := state.best(ask, self._among_equals(ask))) >= 0 and failures.passes(state, best):
                return Choice(best, True)
            if not np.count_nonzero(state.future_ok):
                return None
        found = self._sampling.found(state.passing(room=True), rows)
        is_idle = state.idle_ok[found]
        for idle in (True, False):
            candidates = found[is_idle if idle else ~is_idle]
            if len(candidates):
                began = perf_counter()
                if few is not None and len(candidates) > 1:
                    self.state_at(ask, candidates.tolist(), scored=True)
                row = self._best(ask, state, candidates)
                self.scored_s.append(perf_counter() - began)
                if row is not None:
                    return Choice(row, idle)
        return None

    def choose_in(self, ask: Ask, nodes: NodeSet) -> Choice | None:
        """Return the best node of a node set for a task, or None. Unlike `choose` with rows, a search that has failed
        is not repeated while the set has no free slot for the shape."""
        if nodes.rows is not None and self._failed(nodes).stays(ask):
            return None
        return self.choose(ask, nodes.rows)

    def choice_at(self, ask: Ask, row: int) -> Choice | None:
        """The same where one node is all there is to choose from."""
        self._sampling.begin_at_front()
        state = self.state_at(ask, (row,))
        return Choice(row, bool(state.idle_ok[row])) if failures.passes(state, row) else None

    def best(self, ask: Ask, rows: IntArray) -> int | None:
        """The best of these feasible rows; a single row is returned without computing scores."""
        return self._best(ask, self.state(ask), rows)

    def ranked(self, ask: Ask, rows: IntArray, some: IntArray) -> IntArray:
        """Some of these feasible rows by descending total among all of them, equal ones in their order."""
        state = self.state(ask)
        is_alone = not (state.needs_candidates or self._rules.node_map)
        totals = self._totals(ask, state, some) if is_alone else self._totals(ask, state, rows)[np.isin(rows, some)]
        return some[np.argsort(-totals, kind="stable")]

    def scores(self, ask: Ask, rows: IntArray, changed: Iterable[int] | None = None) -> FloatArray:
        """float64[k]: totals of these rows, compared among each other; `changed` are those that are not up to date."""
        return self._totals(ask, self.state(ask) if changed is None else self.state_at(ask, changed, scored=True), rows)

    def _among_equals(self, ask: Ask) -> Callable[[int], int]:
        """Equals go to the first, so that the others stay whole. A gang of different pods that found no room that way
        may find some by chance."""
        blocked = ask.job.blocked if ask.job is not None else None
        return self._chance if self._by_chance or (blocked is not None and blocked.may_be_bad_luck) else _first

    def _chance(self, count: int) -> int:
        """A random number below `count`. Multiplying is slightly biased, which does not matter for counts of nodes."""
        return int(self._random() * count)

    def _best(self, ask: Ask, state: ShapeState, rows: IntArray) -> int | None:
        if len(rows) == 1:
            return int(rows[0])
        totals = self._totals(ask, state, rows)
        if self._rules.best_node:
            chosen = self._rules.best_node(ask.task, by_score(self._nodes_at(rows), totals))
            if chosen is not None:
                return int(chosen.row)
        best = totals.item(totals.argmax())
        if best == -np.inf:
            return None
        ties = rows[totals == best]
        return int(ties[self._among_equals(ask)(len(ties))] if len(ties) > 1 else ties[0])

    def _nodes_at(self, rows: IntArray) -> list[Node | None]:
        return [self.cluster_state.node_at[row] for row in rows]

    def _totals(self, ask: Ask, state: ShapeState, rows: IntArray) -> FloatArray:
        totals = state.totals(ask, rows)
        if self._rules.node_map:
            totals = reduced(ask.task, self._nodes_at(rows), self._rules) + totals
        return totals

    # ------------------------------------------------------------------ feasibility and failure

    def feasible(self, ask: Ask, *, room: bool, rows: IntArray | None = None) -> IntArray:
        """Rows that pass (allocate: with `room`; backfill: without)."""
        return self._sampling.found(self.state(ask).passing(room=room), rows)

    def tolerable(self, ask: Ask, *, room: bool = False, rows: IntArray | None = None) -> IntArray:
        """Rows that an eviction could open: nothing but plain Unschedulable stands against them (spec 03 §7.6)."""
        if not room and rows is None:
            return self._sampling.reached(self.openable(ask))
        return self._sampling.found(failures.tolerable(self.cluster_state, self.state(ask), room=room), rows)

    def pass_over(self, ask: Ask) -> None:
        """Such a search would be in vain: where searches are sampled, the next one begins where it would have ended."""
        if not self._sampling.is_on:
            return
        openable = self._openable(ask)
        if openable.changed < 0:  # a table of steps would serve only once
            self._sampling.reached(openable.rows)
            return
        if openable.steps is None:
            openable.steps = self._sampling.steps(openable.rows)
        self._sampling.step(openable.steps)

    def openable(self, ask: Ask) -> IntArray:
        """The same of all nodes, also where searches are sampled."""
        return self._openable(ask).rows

    def _openable(self, ask: Ask) -> failures.Openable:
        state = self._states.get(ask.shape)
        if state is None or not state.is_near():
            state = self.state(ask)
        if state.openable is None or state.openable.changed != state.node.changed:
            state = self.state(ask)
            state.openable = failures.openable(self.cluster_state, state)
        return state.openable

    def failure(self, ask: Ask, *, room: bool, rows: IntArray | None = None) -> FitRecord:
        """Why the rows (default: all nodes) do not take the task; one answer for a shape while no room is freed."""
        if rows is not None:
            return failures.record(self.cluster_state, self.state(ask), room=room, rows=rows)
        return self.failure_in(ask, ALL_NODES, room=room)

    def failure_in(self, ask: Ask, nodes: NodeSet, *, room: bool) -> FitRecord:
        """Return why no node of a node set takes the task. The answer is cached while the set has no free slot."""
        failed = self._failed(nodes)
        return failed.known(ask, room=room) or failed.note(ask, self.state(ask), room=room)

    def openings(self, ask: Ask, nodes: NodeSet = ALL_NODES) -> Openings | None:
        """Return the free-slot bound of the task's shape in a node set; call it only after a search there has failed.

        Returns None if a filter reads other pods or undeclared state, because then no bound is known.
        """
        failed = self._failed(nodes)
        openings = failed.openings.get(ask.shape)
        if openings is None and can_be_counted((state := self.state(ask)).live):
            openings = failed.openings[ask.shape] = Openings(failed, state, self._states)
        return openings

    def reasons_at(self, ask: Ask, row: int, *, room: bool, skip_pods: bool = False) -> list[tuple[int, str]]:
        """(code, reason) pairs of one node, as the first failing plugin gives them; `skip_pods`: see `failures.at`."""
        return failures.at(ask, self.state_at(ask, (row,) if room else ()), row, room=room, skip_pods=skip_pods)

    def pods_refuse(self, ask: Ask, row: int) -> bool:
        """Whether a filter that reads pods of the whole cluster refuses this node."""
        return any(c.codes[row] for c in self.state(ask).live.filters if c.filter.reads == "pods")


def _first(count: int) -> int:
    return 0
