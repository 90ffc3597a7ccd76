"""Offers: which pods could go from each node, and how dear the first of them is, kept as they come and go.

Trying evictions on a node costs a thousand times what a look at a column does. So per node is kept how large the
pods are that could go alone, by how dear they are, and what all that could go hold together. Both are bounds: what
they say is possible may still fail. What they rule out is impossible. A node is looked at when its turn comes, so
those that nobody wants cost nothing.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence, Set
from dataclasses import dataclass
from itertools import chain, groupby
from operator import is_
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.columns.journal import EVICT
from vcsched.eviction import gangs
from vcsched.eviction.bounds import Bounds, levels
from vcsched.eviction.costs import NodeCosts, Place, best_first, where_several_go
from vcsched.eviction.failed_searches import FailedSearches
from vcsched.eviction.outdated import Outdated
from vcsched.eviction.shares import KEPT, SURPLUS, Kinds
from vcsched.model.status import RUNNING
from vcsched.placement.fit import has_room

if TYPE_CHECKING:
    from vcsched.columns.journal import Op
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

    InTurn = Callable[[list[Task]], Iterator[Task]]

SHAPES = 1_000
"""For so many shapes prices are kept."""

AHEAD = 7
"""So many nodes are looked at together with the first: as arrays they take hardly longer than one."""


@dataclass(slots=True)
class _Like:
    """Pods on a node that are equally dear and ask for the same."""

    level: int
    request: Request
    tasks: list[Task]


class Offers:
    """What running pods of all queues that give something could free. Lives as long as its action."""

    def __init__(self) -> None:
        self._made_of: Any = None
        self._shares: list[object] = []  # the same objects as long as queues deserve the same
        self._freed_at = 0  # where the log of rows that pods have left ended when they last became others
        self.kinds = Kinds()
        self._outdated = Outdated(self.kinds)
        self._alone: dict[int, list[_Like]] = {}  # row -> who could go alone as last seen, the first first
        self._thinned: set[int] = set()  # rows where some of them have gone
        self._prices: dict[Shape, NodeCosts] = {}
        self._promised: dict[Queue, None] = {}  # queues that were promised room
        self.failed = FailedSearches()

    # ------------------------------------------------------------------ upkeep

    def begin(self, ssn: Session) -> None:
        """A session begins: of nodes where something may have been added to what could go nothing is known."""
        self._ssn, self._nodes = ssn, ssn.node_table
        cluster_state = ssn.cluster_state
        rules = ssn.reclaimable.spares if ssn.eviction_policy.protects else []
        self.kinds.begin(ssn)
        made_of = (cluster_state.epoch, ssn.node_table.n, ssn.space.width, ssn.search, len(rules))
        before, self._shares = self._shares, [rule.since for rule in rules]
        if self._made_of != made_of:
            self._build(made_of)
            return
        self._bounds.log.trim(self._nodes.n)
        if len(self._prices) > SHAPES:
            self._prices.clear()
        if all(map(is_, self._shares, before)):
            for queue in {**self._promised, **dict.fromkeys(cluster_state.touched_queues.values())}:
                self._note(queue)
            self._outdated.jobs(cluster_state.touched.values())
        elif (
            freed := cluster_state.freed_log.since(self._freed_at, self._nodes.n)
        ) is None or self._has_other_levels():
            self._build(made_of)
        else:
            self._outdated.shares(ssn, freed)
            self._freed_at = cluster_state.freed_log.position
            self.failed.clear()
        self._promised.clear()

    def done(self, ops: Iterable[Op]) -> None:
        """These operations have been made. Who lost a pod gives no more than before."""
        for op in ops:
            queue = op.task.job.queue if op.task.job is not None else None
            if queue is None:
                continue
            if op.kind != EVICT:
                self._note(queue)
                self._promised[queue] = None  # until the session ends
                continue
            if op.node is not None:  # one of its gang may have been on a node that is gone
                self._thinned.add(op.node.row)
            self.kinds.lost(queue)

    def undone(self, ops: Iterable[Op]) -> None:
        """These operations have been taken back."""
        for op in ops:
            if op.kind == EVICT:
                self._outdated.nodes_of([op.task])
            if op.task.job is not None and op.task.job.queue is not None:
                self._note(op.task.job.queue)

    def _build(self, made_of: Any) -> None:
        self._made_of, self._freed_at = made_of, self._ssn.cluster_state.freed_log.position
        self._bounds = Bounds(self._ssn.cluster_state.priorities.counts, KEPT, self._nodes, self._ssn.space.width)
        for each in (self._prices, self.kinds, self._alone, self._thinned, self._outdated, self.failed):
            each.clear()

    def _has_other_levels(self) -> bool:
        return self._bounds.steps != levels(self._ssn.cluster_state.priorities.counts)

    def _note(self, queue: Queue) -> None:
        """What a queue holds has changed."""
        self.failed.changed(queue)
        self._outdated.queue(queue)

    # ------------------------------------------------------------------ some nodes

    def _look(self, rows: Sequence[int]) -> None:
        """Note what pods of these nodes could free: each that could go alone, and all of them together."""
        self._thinned.difference_update(rows)
        pods = [[(kind, level, task.request) for task, kind, level in self._givers(row)] for row in rows]
        self._bounds.note(rows, pods)

    def _givers(self, row: int) -> list[tuple[Task, int, int]]:
        """The pods of a node that their queues give, with kind, and level if they could go alone, else -1."""
        node, kinds, bounds = self._ssn.cluster_state.node_at[row], self.kinds, self._bounds
        givers: list[tuple[Task, int, int]] = []
        if node is None:
            return givers
        for task in node.tasks.values():
            job = task.job
            if task.status != RUNNING or not task.preemptable or job is None or job.queue is None:
                continue
            kind = kinds.of(job, task.request)
            if kind != KEPT:
                alone = job.min_available < 2 or not gangs.breaks(task)
                givers.append((task, kind, bounds.level(kind, job.priority) if alone else -1))
        return givers

    def _likes(self, row: int) -> list[_Like]:
        """Who could go alone from a node, the first first."""
        alone: dict[tuple[int, Request], list[Task]] = {}
        for task, _, level in self._givers(row):
            if level >= 0:
                alone.setdefault((level, task.request), []).append(task)
        found = self._alone[row] = [_Like(level, request, tasks) for (level, request), tasks in alone.items()]
        found.sort(key=_level)
        return found

    def _first_alone(self, ask: Ask, row: int, above: int, in_turn: InTurn) -> tuple[int, Iterator[Task]]:
        """Of the pods of a node that would be enough alone those of the lowest level above this one, and that level."""
        alone = self._alone.get(row)
        if alone is None:
            alone = self._likes(row)
        node = self._ssn.cluster_state.node_at[row]
        assert node is not None
        for level, likes in groupby(alone, _level):
            if level <= above:
                continue
            tasks = []
            for like in likes:
                if has_room(self._ssn, ask.task, node, like.tasks[:1]):
                    tasks += [task for task in like.tasks if task.status == RUNNING]
            for task in tasks:
                if self._level_of(task) != level:  # their queues give less than they did
                    self._look((row,))
                    del self._alone[row]
                    return self._first_alone(ask, row, above, in_turn)
            turn = in_turn(tasks)
            first = next(turn, None) if tasks else None
            if first is not None:
                return level, chain((first,), turn)
        return sys.maxsize, iter(())

    def _level_of(self, task: Task) -> int:
        assert task.job is not None
        return self._bounds.level(self.kinds.of(task.job, task.request), task.job.priority)

    # ------------------------------------------------------------------ all nodes

    def close(self, ask: Ask, row: int) -> None:
        """All who may go from a node together are not enough for a task like this, whichever queue it is of."""
        self.failed.close(self._ssn, self._like(ask), row)

    def closed_to(self, ask: Ask) -> Set[int]:
        """The rows where all who may go are not enough for a task like this."""
        return self.failed.closed_to(self._ssn, self._like(ask))

    def are_none(self, ask: Ask) -> bool:
        """Whether a task like this is known to find neither room nor anybody who may go, whichever queue asks."""
        self._outdated.judge(ask.queue)
        if self._outdated.rows or not self.failed.is_closed(self._ssn, self._like(ask), self._bounds.log.position):
            return False
        prices = self._prices.get(ask.shape)
        return prices is not None and (not prices.free or self._ssn.search.full.is_kept_from(ask))

    def _like(self, ask: Ask) -> Hashable:
        """The same for tasks that may take the same from queues which are not their own."""
        return ask.shape, ask.task.priority, self.kinds.given_to(ask)

    def prices(self, ask: Ask) -> NodeCosts:
        """What room for the shape takes on each node, as things stand."""
        self._outdated.judge(ask.queue)
        if self._outdated.rows:
            rows, self._outdated.rows = self._outdated.rows, set()
            for row in rows:
                self._alone.pop(row, None)
            self._bounds.forget(rows)
        prices = self._prices.get(ask.shape)
        if prices is None:
            prices = self._prices[ask.shape] = NodeCosts(self._bounds)
        prices.refresh(self._ssn, ask)
        return prices

    def cheapest_first(self, ask: Ask, rows: IntArray, in_turn: InTurn) -> Iterator[Place]:
        """Of these rows those where the task could fit, by what it takes at least, then by score. `in_turn` has, of
        pods that are equally dear, those that the action may take, in the order in which it would."""
        if not len(rows):
            return
        ssn, prices, steps = self._ssn, self.prices(ask), self._bounds.steps
        kinds = self.kinds.given_to(ask)
        several = kinds * len(steps)  # no level from here on counts
        of = prices.among(rows)
        is_any_alone = int(of[of.argmin()]) < several
        failed: list[int] = []
        ahead = AHEAD
        while (level := int(of[of.argmin()])) < several:
            cheapest = (of == level).nonzero()[0]
            for place, score in best_first(prices.scores(ssn, ask, cheapest)):
                row = int(cheapest[place])
                if not self._bounds.known_cells[row]:
                    unknown = cheapest[~self._bounds.known[cheapest]]
                    some = np.concatenate((unknown[unknown != row][:ahead], [row]))
                    self._look(some.tolist())
                    of[some] = prices.at(ssn, some)
                    ahead = 2 * ahead + 1  # the more were in vain, the more are looked at together
                if of[row] > level:
                    continue
                now, turn = self._first_alone(ask, row, level - 1, in_turn)
                if now > level and (row in self._thinned or all(like.level != level for like in self._alone[row])):
                    thinned = list({*self._thinned, row})  # they seem too cheap to others, too
                    self._look(thinned)
                    for each in thinned:
                        self._alone.pop(each, None)
                if now == level:
                    yield Place(row, 1, level // len(steps), steps[level % len(steps)], score, turn)
                    now, _ = self._first_alone(ask, row, level, in_turn)
                if now >= several:  # nobody is enough alone
                    prices.refresh(ssn, ask)
                    now = int(prices.of[row])
                    if now < several:
                        failed.append(row)
                        now = prices.nobody
                of[row] = now
        closed = self.closed_to(ask)
        of[list(closed)] = prices.nobody
        alone = np.array([row for row in failed if row not in closed], dtype=np.int64)
        others = prices.where_some_go(ssn, (of < prices.nobody).nonzero()[0], kinds)
        if not (is_any_alone or len(others)) and prices.are_all(rows):
            self.failed.close_all(ssn, self._like(ask), self._bounds.log.position)
        for place, score in best_first(prices.scores(ssn, ask, alone)):
            yield Place(int(alone[place]), 1, SURPLUS, steps[0], score)

        def who_would_go(row: int) -> list[tuple[Task, bool]]:
            return [(task, level >= 0) for task, kind, level in self._givers(row) if kind < kinds]

        scores = prices.scores(ssn, ask, others)
        yield from where_several_go(ssn, ask, others, scores, who_would_go, self._look, steps[0])


def _level(like: _Like) -> int:
    return like.level
