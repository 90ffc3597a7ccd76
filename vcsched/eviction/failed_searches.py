"""Searches in vain: a queue that found no node for a shape looks next time only at those where something has changed,
and nobody looks at a node where all that may go are not enough.

What a node offers follows from its room, its pods, and what their queues and the one that asks hold. Other things
count for few pods (who stands on other nodes, truces), so after a while all nodes are tried again. While the API server
refuses evictions nothing is remembered, since the same pods may go a moment later. Nor is anything where a plugin may
tell jobs apart that agree in queue, priority and what they ask.

With Volcano's rules the first node is taken from which enough may go, and thousands of tasks would try those
before it in vain, one after the other.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Set
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.journal import EVICT, UNDONE
from vcsched.columns.rowlog import RowLog
from vcsched.columns.table import cells
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.journal import Op
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

AGAIN_S = 60.0
LOGGED = 10_000
"""So many changed rows are remembered; who looked in vain before that tries all."""


class _Search(NamedTuple):
    """Where the logs of rows that pods have left and of those of queues that have changed ended, and until when it
    counts."""

    freed: int
    changed: int
    until: float


class FailedSearches:
    """Over the sessions of one action."""

    def __init__(self) -> None:
        self._known: dict[Queue, dict[tuple[Shape, int], _Search]] = {}  # by the queue that asked; for which priority
        self._changed: dict[Queue, None] = {}
        self._log = RowLog()  # rows with pods of queues that have changed
        self._others: dict[tuple[int, int], BoolArray | None] = {}  # rows that changed since a search, by when it was
        self._seen = 0, 0, 0
        self._closed: dict[Hashable, set[int]] = {}  # rows without room for the like, whoever asks and whoever goes
        self._all_closed: dict[Hashable, tuple[tuple[int, ...], float]] = {}  # for whom, as of when, until when
        self._closed_at = 0, 0  # where the logs ended when that was last brought up to date
        self._closed_until = 0.0

    def clear(self) -> None:
        """Nothing is known any more."""
        self._known.clear()
        self._closed.clear()
        self._all_closed.clear()

    def changed(self, queue: Queue) -> None:
        """What a queue holds has changed."""
        self._known.pop(queue, None)
        self._changed[queue] = None

    def note(self, ssn: Session, ask: Ask) -> None:
        """The queue has looked at all nodes that were worth it."""
        assert ask.queue is not None
        if ssn.cache.evictor.ledger.refusals or not ssn.reclaimable.judges_alike:
            return
        self._tell()
        known, like = self._known.setdefault(ask.queue, {}), (ask.shape, ask.task.priority)
        before = known.get(like)  # while that counts, only some nodes are looked at
        until = before.until if before is not None and before.until > ssn.steady else ssn.steady + AGAIN_S
        known[like] = _Search(ssn.cluster_state.freed_log.position, self._log.position, until)

    def left(self, ssn: Session, ask: Ask, rows: IntArray) -> IntArray:
        """Those of the rows that are worth a look."""
        assert ask.queue is not None
        known = self._known.get(ask.queue, {}).get((ask.shape, ask.task.priority))
        if known is None or known.until <= ssn.steady:
            return rows
        self._tell()
        is_other = self._others_since(ssn, known)
        return rows if is_other is None else rows[is_other[rows]]

    def _others_since(self, ssn: Session, known: _Search) -> BoolArray | None:
        """bool[n]: where something has changed since a search; None: anywhere. Many have searched at the same time."""
        freed_log, log = ssn.cluster_state.freed_log, self._log
        seen = freed_log.position, log.position, ssn.node_table.n
        if seen != self._seen:
            self._seen = seen
            self._others.clear()
        since = known.freed, known.changed
        if since not in self._others:
            freed, changed = freed_log.since(known.freed, LOGGED), log.since(known.changed, LOGGED)
            is_other: BoolArray | None = None
            if freed is not None and changed is not None:
                is_other = np.zeros(ssn.node_table.n, dtype=np.bool_)
                is_other[freed + changed] = True
            self._others[since] = is_other
        return self._others[since]

    def close(self, ssn: Session, like: Hashable, row: int) -> None:
        """All pods that may go from a node are not enough for a task like this, whichever queue it is of."""
        if not ssn.cache.evictor.ledger.refusals and ssn.reclaimable.judges_alike:
            self._reopen(ssn)
            self._closed.setdefault(like, set()).add(row)

    def closed_to(self, ssn: Session, like: Hashable) -> Set[int]:
        """The rows that are closed to a task like this."""
        if self._closed:
            self._reopen(ssn)
        return self._closed.get(like, set())

    def close_all(self, ssn: Session, like: Hashable, bounds_at: int) -> None:
        """There is nobody who may go for a task like this, as far as the log of bounds goes now."""
        self._all_closed[like] = self._logged(ssn, bounds_at), ssn.steady + AGAIN_S

    def is_closed(self, ssn: Session, like: Hashable, bounds_at: int) -> bool:
        """Whether that still holds. Below hundreds of queues the same is asked again and again."""
        logged, until = self._all_closed.get(like, ((), 0.0))
        if logged[:2] != (ssn.cluster_state.room_log.position, bounds_at) or until <= ssn.steady:
            return False  # without a walk over the pods of queues that have changed
        return logged == self._logged(ssn, bounds_at)

    def _logged(self, ssn: Session, bounds_at: int) -> tuple[int, ...]:
        """Where the logs end of all that could open a node."""
        self._tell()
        return ssn.cluster_state.room_log.position, bounds_at, self._log.position

    def _reopen(self, ssn: Session) -> None:
        """Nothing is known of nodes where something has changed since somebody looked, and after a while of none."""
        self._tell()
        room, changed = ssn.cluster_state.room_log, self._log
        before, self._closed_at = self._closed_at, (room.position, changed.position)
        if self._closed_until <= ssn.steady:
            self._closed_until = ssn.steady + AGAIN_S
            self._closed.clear()
        elif before != self._closed_at:
            moved, others = room.since(before[0], LOGGED), changed.since(before[1], LOGGED)
            if moved is None or others is None:
                self._closed.clear()
            else:
                for rows in self._closed.values():
                    rows.difference_update(moved, others)

    def _tell(self) -> None:
        """Log the nodes of the queues that have changed."""
        if not self._changed:
            return
        queues, self._changed = self._changed, {}
        if self._known or self._closed:
            nodes = {task.node for queue in queues for job in queue.jobs.values() for task in job.tasks.values()}
            self._log.rows.extend(node.row for node in nodes if node is not None)
            self._log.trim(LOGGED)


class WorthATry:
    """Nodes where room could be made, while one action works. One where the pods that may go are not enough is closed
    to all tasks like that until more may go: until something changes there, or a queue with pods there holds more and
    could spare some of it. `is_alike`: whether the same pods may go whichever queue asks, except for its own."""

    def __init__(self, ssn: Session, *, is_alike: bool) -> None:
        self._ssn = ssn
        self._could = [spares.could for spares in ssn.reclaimable.spares]
        self._remembers = is_alike and ssn.reclaimable.judges_alike and not ssn.cache.evictor.ledger.refusals
        self._changes: IntArray = np.zeros(ssn.node_table.n, dtype=np.int64)  # of who may go from each node
        self._change_cells: memoryview[int] = cells(self._changes)
        self._closed: dict[Hashable, IntArray] = {}  # by who asked: the change of each node at which it was in vain
        self._large: dict[Request, BoolArray] = {}  # nodes that would have room if they were empty
        self._noted: set[int] = set()  # rows that were closed to somebody
        self._pods: dict[Queue, dict[Request, list[int]]] = {}  # those of them with pods of a queue, by what these ask

    def among(self, ask: Ask, rows: IntArray) -> Iterator[int]:
        """Those of the rows that are worth a try for the task; most often the first is all."""
        large = self._large.get(ask.request)
        if large is None:
            large = self._large[ask.request] = self._large_enough(ask.request)
        rows = rows[large[rows]]
        for like in _likes(ask, None) + _likes(ask, ask.queue):
            closed = self._closed.get(like)
            if closed is not None:
                rows = rows[closed[rows] != self._changes[rows]]
        return filter(partial(self._is_left, ask.request), rows.data)

    def _large_enough(self, request: Request) -> BoolArray:
        large = np.ones(len(self._changes), dtype=np.bool_)
        for column, amount in request.items:
            large &= self._ssn.node_table.alloc[column, : len(large)] > amount - 2 * EPSILON
        return large

    def _is_left(self, request: Request, row: int) -> bool:
        """Whether promises would leave room if all pods went. Sums of floats may differ a little."""
        alloc, promised = self._ssn.node_table.cells.alloc, self._ssn.node_table.cells.pipelined
        return all(
            alloc[column][row] - promised[column][row] > amount - 2 * EPSILON for column, amount in request.items
        )

    def failed(self, ask: Ask, row: int, *, whatever_plugins_say: bool) -> None:
        """All pods that may go from a node are not enough for the task."""
        node = self._ssn.cluster_state.node_at[row]
        assert node is not None
        if self._remembers:
            is_home = any(task.job is not None and task.job.queue is ask.queue for task in node.tasks.values())
            like = _likes(ask, ask.queue if is_home else None)[not whatever_plugins_say]
            if like not in self._closed:
                self._closed[like] = np.full(len(self._changes), -1)
            self._closed[like][row] = self._changes[row]
            if row not in self._noted:
                self._note(row, node.tasks.values())

    def changed(self, ops: Iterable[Op]) -> None:
        """These operations have been made, or taken back."""
        gained: dict[Queue, None] = {}
        for op in ops if self._closed else ():
            job: Job = op.task.job
            if op.kind == EVICT:  # its gang has one pod less to spare, so others may be asked for
                for task in job.tasks.values():
                    if task.node is not None:
                        self._change_cells[task.node.row] += 1
            elif op.node is not None:
                self._change_cells[op.node.row] += 1
            if job.queue is not None and (op.kind == EVICT) == (op.state == UNDONE):
                gained[job.queue] = None
        for queue in gained:
            for request, rows in self._pods.get(queue, {}).items():
                if any(could(queue, request) for could in self._could):
                    for row in rows:
                        self._change_cells[row] += 1

    def _note(self, row: int, tasks: Iterable[Task]) -> None:
        self._noted.add(row)
        for task in tasks:
            if task.job is not None and task.job.queue is not None:
                self._pods.setdefault(task.job.queue, {}).setdefault(task.request, []).append(row)


def _likes(ask: Ask, queue: Queue | None) -> tuple[Hashable, Hashable]:
    """The same for tasks that ask for the same room, and for those to which plugins let the same pods go. Without a
    queue: of all that have no pods on a node."""
    return (ask.request, queue), (ask.shape, ask.task.priority, queue)
