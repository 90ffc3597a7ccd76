"""The node search: filters and scores the nodes for one task, and chooses the best node.

Results are cached by shape, so the next pod of a gang costs only an update of the node that the previous pod took.
Nodes with idle resources come before nodes whose resources are being released. Then the highest total score wins. Among
equal nodes the first row wins, or a random one if the configuration asks for Volcano's behaviour (spec 04 §2.5-2.6, 03
§9).
"""

import random
from collections import OrderedDict
from collections.abc import Callable, Hashable, Iterable
from time import perf_counter
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import numpy as np

from vcsched.cache.affinity.counters import SWEEP_EVERY
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.columns.table import FloatArray, IntArray
from vcsched.model.waiting.fit_errors import FitRecord
from vcsched.search import failures
from vcsched.search.domain_slots import DomainSlots
from vcsched.search.node_part import NodeParts
from vcsched.search.openings import Openings, UnfitShapes, can_be_counted
from vcsched.search.rules import Ask, Choice, Rules
from vcsched.search.sampling import Sampling, SamplingFlags
from vcsched.search.scalar import by_score, reduced
from vcsched.search.shape_state import ShapeState
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.forms import Shapes
    from vcsched.cache.topology.domains import TreeKey
    from vcsched.model.form import Shape
    from vcsched.model.node import Node
    from vcsched.model.task import Task

KEPT_BYTES = 256 << 20  # memory budget of the cached shape states
FEW_ROWS = 24  # a search among at most this many rows updates only those


class NodeSearch:
    """Finds nodes for tasks, and caches a `ShapeState` for each shape across sessions.

    A cached state is dropped in these cases:

    - The registered filters or scores change.
    - A plugin fails while the state is updated.
    - The state has been unused for `SWEEP_EVERY` sessions.
    - All states together exceed `kept_bytes`. The least recently used state is dropped first.

    `filtered_s` and `scored_s` collect the duration of each pass over the nodes, for the metrics.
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
        self._domain_slots: WeakValueDictionary[Hashable, DomainSlots] = WeakValueDictionary()
        self._slots_now: list[DomainSlots] = []  # keeps those that this session has made
        self.filtered_s: list[float] = []
        self.scored_s: list[float] = []

    def begin(self, rules: Rules) -> None:
        """Start a session with its filters and scores. If they differ from those of the last session, drop all cached
        results.
        """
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
        self._slots_now.clear()
        self._sampling.begin(self.cluster_state.nodes)
        self._round += 1
        if self._round % SWEEP_EVERY == 0:
            for shape in [s for s, state in self._states.items() if state.used <= self._round - SWEEP_EVERY]:
                self._forget(shape)  # otherwise the state keeps an unused shape and form alive

    # ------------------------------------------------------------------ states

    def ask(self, task: Task) -> Ask:
        """Return the argument that filters and scores get for a task: the task with its shape, job and queue."""
        job = task.job
        return Ask(self.shapes.of(task), task, job, job.queue if job is not None else None)

    def state(self, ask: Ask) -> ShapeState:
        """Return the up-to-date filter results and scores of all nodes for the task's shape, computing what is not
        cached.
        """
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
        """Return the cached filter results for the task's shape, of which only `rows` are sure to be up to date.

        The total scores of `rows` are updated only if `scored` is set. For a few rows this is cheaper than `state`.
        """
        state = self._states.get(ask.shape)
        if state is None or not state.can_update_single_rows():
            return self.state(ask)
        try:
            state.refresh_rows(ask, list(rows), scored=scored)
        except BaseException:
            self._forget(ask.shape)
            raise
        return state

    def _forget(self, shape: Shape) -> None:
        """Drop the cached state and failed searches of a shape."""
        state = self._states.pop(shape, None)
        if state is not None:
            self._bytes -= state.counted
            self.full.forget(shape)
            for failed in self._failed_now.values():
                failed.forget(shape)

    def _failed(self, nodes: NodeSet) -> UnfitShapes:
        """Return the cache of failed searches in a node set."""
        if nodes.rows is None:
            return self.full
        failed = self._failed_now.get(nodes)
        if failed is None:
            failed = self._failed_now[nodes] = self._failed_in.setdefault(nodes, UnfitShapes(nodes))
            # Begun on first use, so that node sets which a session does not use cost it nothing.
            failed.begin(self._rules.predicate.filters)
        return failed

    # ------------------------------------------------------------------ choosing

    def choose(self, ask: Ask, rows: IntArray | None = None) -> Choice | None:
        """Return the best node for a task among all nodes, or among `rows`. Returns None if none fits."""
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
            return None  # a failed search does not move the sampling cursor
        began = perf_counter()
        few = None
        if rows is not None and len(rows) <= FEW_ROWS:
            rows = rows if self._sampling.is_on else self._with_amounts(ask, rows)  # sampling counts the full ones too
            few = rows.tolist()
        state = self.state(ask) if few is None else self.state_at(ask, few)
        self.filtered_s.append(perf_counter() - began)
        if rows is None and self._plain and not state.live.depends_on_other_nodes and not state.needs_candidates:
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

    def _with_amounts(self, ask: Ask, rows: IntArray) -> IntArray:
        """Return the rows among `rows` that will have enough free resources for the task's request."""
        for column, amount in ask.request.items:
            rows = rows[self.cluster_state.nodes.future[column, rows] > amount - EPSILON]
        return rows

    def choose_in(self, ask: Ask, nodes: NodeSet) -> Choice | None:
        """Return the best node of a node set for a task, or None if none fits.

        Unlike `choose` with `rows`, this does not repeat a failed search until a pod of the shape could fit the set
        again.
        """
        if nodes.rows is not None and self._failed(nodes).stays(ask):
            return None
        return self.choose(ask, nodes.rows)

    def choice_at(self, ask: Ask, row: int) -> Choice | None:
        """Return a `Choice` for this row if the task fits the node, otherwise None."""
        self._sampling.begin_at_front()
        state = self.state_at(ask, (row,))
        return Choice(row, bool(state.idle_ok[row])) if failures.passes(state, row) else None

    def best(self, ask: Ask, rows: IntArray) -> int | None:
        """Return the highest-scoring of these feasible rows. A single row is returned without computing scores."""
        return self._best(ask, self.state(ask), rows)

    def ranked(self, ask: Ask, rows: IntArray, some: IntArray) -> IntArray:
        """Sort the nodes in `some` by their total score for the task, the best first. Equal nodes keep their order.

        `some` is a subset of `rows`, the feasible nodes. Scores are normalised over all `rows`.
        """
        state = self.state(ask)
        is_alone = not (state.needs_candidates or self._rules.node_map)
        totals = self._totals(ask, state, some) if is_alone else self._totals(ask, state, rows)[np.isin(rows, some)]
        return some[np.argsort(-totals, kind="stable")]

    def scores(self, ask: Ask, rows: IntArray, changed: Iterable[int] | None = None) -> FloatArray:
        """Return the task's total score on each of `rows`, normalised among these nodes.

        If `changed` is given, only the nodes that it lists are brought up to date first.
        """
        return self._totals(ask, self.state(ask) if changed is None else self.state_at(ask, changed, scored=True), rows)

    def _among_equals(self, ask: Ask) -> Callable[[int], int]:
        """Return the function that breaks ties: given the number of equally good nodes, it returns the index of the
        winner.

        Normally the first node wins, which keeps the other nodes empty. The choice is random if the configuration asks
        for that. It is also random when a gang of differing pods is retried, because other choices may make such a gang
        fit.
        """
        blocked = ask.job.blocked if ask.job is not None else None
        return self._chance if self._by_chance or (blocked is not None and blocked.may_be_bad_luck) else _first

    def _chance(self, count: int) -> int:
        """Return a random index below `count`."""
        # Scaling a float is slightly biased, which does not matter for numbers as small as those of nodes.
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
        """Return the rows that pass all filters and, if `room` is set, have free resources for the task."""
        return self._sampling.found(self.state(ask).passing(room=room), rows)

    def tolerable(self, ask: Ask, *, room: bool = False, rows: IntArray | None = None) -> IntArray:
        """Return the rows where eviction could help: no filter refuses them as unresolvable or with an error (spec 03
        §7.6). With `room`, they must also have free resources for the task."""
        if not room and rows is None:
            return self._sampling.reached(self.openable(ask))
        return self._sampling.found(failures.tolerable(self.cluster_state, self.state(ask), room=room), rows)

    def pass_over(self, ask: Ask) -> None:
        """Advance the node sampling cursor as a call of `tolerable` would, for a caller that skips that call.

        Later searches then sample the same nodes as if the call had been made.
        """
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
        """Return all rows where eviction could help, as `tolerable` does, but without sampling."""
        return self._openable(ask).rows

    def _openable(self, ask: Ask) -> failures.Openable:
        state = self._states.get(ask.shape)
        if state is None or not state.can_update_single_rows():
            state = self.state(ask)
        if state.openable is None or state.openable.changed != state.node.changed:
            state = self.state(ask)
            state.openable = failures.openable(self.cluster_state, state)
        return state.openable

    def failure(self, ask: Ask, *, room: bool, rows: IntArray | None = None) -> FitRecord:
        """Return why no node takes the task. Only `rows` are examined, or all nodes if `rows` is None.

        With `room`, a lack of free resources counts as a reason too. The answer for all nodes is cached, as in
        `failure_in`.
        """
        if rows is not None:
            return failures.record(self.cluster_state, self.state(ask), room=room, rows=rows)
        return self.failure_in(ask, ALL_NODES, room=room)

    def failure_in(self, ask: Ask, nodes: NodeSet, *, room: bool) -> FitRecord:
        """Return why no node of a node set takes the task. With `room`, a lack of free resources counts as a reason
        too.

        The answer is cached until a pod of the task's shape could fit the set again.
        """
        failed = self._failed(nodes)
        return failed.known(ask, room=room) or failed.note(ask, self.state(ask), room=room)

    def openings(self, ask: Ask, nodes: NodeSet = ALL_NODES) -> Openings | None:
        """Return the `Openings` that tracks how many pods of the task's shape could fit a node set.

        Call this only after a search in that set has failed. Return None if a filter reads other pods or undeclared
        state, because the number cannot be tracked then.
        """
        failed = self._failed(nodes)
        openings = failed.openings.get(ask.shape)
        if openings is None and can_be_counted((state := self.state(ask)).live):
            openings = failed.openings[ask.shape] = Openings(failed, state, self._states)
        return openings

    def domain_slots(self, state: ShapeState, key: TreeKey) -> DomainSlots:
        """Return how many more pods of a shape fit each domain of the topology tree `key`.

        `state` must be up to date.
        """
        name = key, state.shape.request, state.node
        slots = self._domain_slots.get(name)
        if slots is None:
            slots = self._domain_slots[name] = DomainSlots(self.cluster_state, *name)
            self._slots_now.append(slots)
        slots.refresh()
        return slots

    def reasons_at(self, ask: Ask, row: int, *, room: bool, skip_pods: bool = False) -> list[tuple[int, str]]:
        """Return the (status code, reason) pairs of the first plugin that refuses one node, or an empty list if none
        does.

        With `room`, a lack of free resources is checked first. `skip_pods` ignores filters that read other pods.
        """
        return failures.at(ask, self.state_at(ask, (row,) if room else ()), row, room=room, skip_pods=skip_pods)

    def pods_refuse(self, ask: Ask, row: int) -> bool:
        """Return whether a filter that reads other pods, such as pod affinity, refuses this node."""
        return any(c.codes[row] for c in self.state(ask).live.filters if c.filter.reads == "pods")


def _first(count: int) -> int:
    return 0
