"""All reservations at once, in columns by node: which of them a task must respect, and what these leave it.

Each queue may have one, so there may be hundreds, and every shape of pods asks. They are kept from session to session,
and one is looked at again when something has changed on its nodes.
"""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Mapping
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from vcsched.framework.plugin import UNSCHEDULABLE, OneNode
from vcsched.plugins.reservation.kept import with_all
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.plugin import Nodes
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request
    from vcsched.plugins.reservation.kept import Kept
    from vcsched.search.openings import Openings

PRIORITY, AT, NUMBER, SPARE = range(4)
"""The terms of a node's reservation; what is to spare has one for each resource. Infinity where nothing is kept."""

REVIEWED = 4
"""So many are looked at in each session besides, in turn: what is known of when pods end changes unannounced."""


class Asker(NamedTuple):
    """What decides which reservations a task must respect."""

    priority: float  # those of less important jobs do not count
    end: float  # when it is known to be over; nor do those that begin then or later
    made: float  # the number of its job's own; nor does that, or a later one


class Beside(NamedTuple):
    """The first of the gangs that a task must respect, and a request for all of them and the task."""

    gang: str
    request: Request


def named(key: str, namespace: str) -> str:
    """A gang as a pod of this namespace is told of it. Its events must not name jobs of other namespaces."""
    return key if key.startswith(f"{namespace}/") else "a gang of another namespace"


class Together:
    """`all` has the reservations by job key, in the order in which they were made; `nodes` the names of their nodes.
    `changes` grows whenever they may refuse something else, but for the room of nodes; `outdated` when a reason that
    was given is no longer true."""

    def __init__(self) -> None:
        self.all: dict[str, Kept] = {}
        self.nodes: set[str] = set()
        self.changes = self.outdated = 0
        self._named: set[int] = set()  # numbers of those that a reason has named
        self._keys: dict[int, str] = {}  # by number
        self._in_queue: dict[Queue | None, list[Kept]] = {}
        self._in_turn: deque[Kept] = deque()
        self._at_row: dict[int, tuple[Kept, list[float]]] = {}  # with what is to spare there
        self._terms: FloatArray = np.zeros((0, 0))  # [terms, rows]
        self._made_for: tuple[int, ...] = ()
        self._seen = -1  # where the log of room ended
        self._beside: dict[tuple[Asker, Queue, Request], Beside | None] = {}
        self._withheld: dict[Openings, tuple[int, object, list[tuple[Kept, int]]]] = {}  # as of when, of which rows

    # ------------------------------------------------------------------ upkeep

    def begin(self, ssn: Session) -> list[str]:
        """A session opens. Returns the keys of jobs that have lost one of their nodes."""
        log = ssn.cluster.room_log
        rows, self._seen = log.all_since(self._seen) if self.all else None, log.position
        made_for = ssn.cluster.epoch, ssn.node_table.n, ssn.space.width
        if made_for != self._made_for:
            self._made_for, rows = made_for, None
            self._terms = np.full((SPARE + ssn.space.width, ssn.node_table.n), inf)
            self._at_row.clear()
        due = dict.fromkeys(self.all.values()) if rows is None else self._due(rows.tolist())
        self._changed()
        return [kept.job.key for kept in due if not self._refresh(ssn, kept)]

    def _due(self, rows: list[int]) -> dict[Kept, None]:
        """Those on these rows, those of jobs that have got another priority, and those whose turn it is."""
        due = {self._at_row[row][0]: None for row in rows if row in self._at_row}
        due.update({kept: None for kept in self.all.values() if kept.priority != kept.job.priority})
        if not self._in_turn:
            self._in_turn.extend(self.all.values())
        for _ in range(min(REVIEWED, len(self._in_turn))):
            kept = self._in_turn.popleft()
            if self.all.get(kept.job.key) is kept:
                due[kept] = None
        return due

    def _refresh(self, ssn: Session, kept: Kept) -> bool:
        self._clear(kept)
        if not kept.refresh(ssn):
            return False
        self._write(kept)
        return True

    def add(self, kept: Kept) -> None:
        """A reservation begins."""
        self.all[kept.job.key] = kept
        self._keys[kept.number] = kept.job.key
        self.nodes.update(kept.plan.parts)
        self._in_queue.setdefault(kept.queue, []).append(kept)
        self._write(kept)
        self._changed()

    def remove(self, key: str) -> Kept:
        """That of a job ends."""
        kept = self.all.pop(key)
        del self._keys[kept.number]
        self.nodes.difference_update(kept.plan.parts)
        self._in_queue[kept.queue].remove(kept)
        if not self._in_queue[kept.queue]:
            del self._in_queue[kept.queue]
        if kept.number in self._named or not self.all:
            self._named.discard(kept.number)
            self.outdated += 1
        self._clear(kept)
        self._changed()
        return kept

    def _write(self, kept: Kept) -> None:
        for row, spare in zip(kept.rows, kept.spare, strict=True):
            self._at_row[row] = kept, spare
            self._terms[:, row] = [kept.priority, kept.plan.at, kept.number, *spare]

    def _clear(self, kept: Kept) -> None:
        """Rows may have got other numbers since, and belong to somebody else."""
        for row in kept.rows:
            if row in self._at_row and self._at_row[row][0] is kept:
                del self._at_row[row]
                self._terms[:, row] = inf

    def _changed(self) -> None:
        self.changes += 1
        self._beside.clear()
        self._withheld.clear()

    # ------------------------------------------------------------------ shares

    def has_some_in(self, queue: Queue | None) -> bool:
        """Whether something is kept for a gang of this queue."""
        return queue in self._in_queue

    def before(self, asker: Asker, queue: Queue) -> list[Kept]:
        """Those of a queue that a task must respect."""
        return [kept for kept in self._in_queue.get(queue, ()) if _respects(asker, kept)]

    def beside(self, asker: Asker, queue: Queue, request: Request) -> Beside | None:
        """What the queue must have room for if such a task starts; None if it has to respect nobody there."""
        key = asker, queue, request
        if key not in self._beside:
            before = self.before(asker, queue)
            self._beside[key] = Beside(before[0].job.key, with_all(request, before)) if before else None
        return self._beside[key]

    # ------------------------------------------------------------------ nodes

    def refuse(self, asker: Asker, request: Request, nodes: Nodes, verdict: Any, namespace: str) -> None:
        """Fail the nodes where a gang needs what such a task of this namespace asks; of many rows or of one."""
        rows, terms, idle = nodes.rows, self._terms, nodes.table.idle
        refused: Any = False
        for column, amount in request.items:
            if amount > 0:
                refused |= idle[column, rows] + terms[SPARE + column, rows] <= amount - EPSILON
        refused &= terms[PRIORITY, rows] >= asker.priority
        refused &= (terms[AT, rows] < asker.end) & (terms[NUMBER, rows] < asker.made)
        if np.count_nonzero(refused):
            numbers = terms[NUMBER, rows][refused]
            whom = "gangs that have waited longer"
            # Node by node each gang would get a text, and a filter has only so many.
            if len(self.all) == 1 or not (isinstance(nodes, OneNode) or np.ptp(numbers)):
                whom = named(self._keys[int(numbers[0])], namespace)
                self._named.add(int(numbers[0]))
            verdict.fail(refused, f"node(s) kept for {whom}", UNSCHEDULABLE)

    def withheld(self, ssn: Session, asker: Asker, openings: Openings, request: Request) -> int:
        """Of the pods for which there is room, how many would find it kept from them. `openings` must be up to date."""
        position = ssn.cluster.room_log.position
        seen, rows, by_gang = self._withheld.get(openings, (-1, None, []))
        if seen != position or rows is not openings.rows:
            by_gang = self._by_gang(ssn.node_table.cells.idle, openings.rows, request)
            self._withheld[openings] = position, openings.rows, by_gang
        pods = 0
        for kept, count in by_gang:
            if _respects(asker, kept):
                pods += count
        return pods

    def _by_gang(self, idle: Cells, takes: Mapping[int, int], request: Request) -> list[tuple[Kept, int]]:
        """Rows have room for so many pods: of how many of them a gang needs it. Room that is only promised to a pod
        stays idle, so where all that is idle may be taken, nothing is kept."""
        found: list[tuple[Kept, int]] = []
        nothing = [0.0] * len(idle)
        for row, count in takes.items():
            if (there := self._at_row.get(row)) is not None:
                beside = _fit(idle, row, request, there[1])
                if beside < count and beside <= _fit(idle, row, request, nothing):
                    found.append((there[0], count - beside))
        return found


def _fit(idle: Cells, row: int, request: Request, more: list[float]) -> int:
    """How many such pods fit what is idle on a node and so much more."""
    most = float(sys.maxsize >> 2)
    for column, amount in request.items:
        if amount > 0:
            most = min(most, (idle[column][row] + more[column] + EPSILON) / amount)
    return max(0, int(most))


def _respects(asker: Asker, kept: Kept) -> bool:
    return kept.number < asker.made and kept.priority >= asker.priority and kept.plan.at < asker.end
