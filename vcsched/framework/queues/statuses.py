"""What queues hold, as their status says it: each with everything in the queues below it (spec 03 §16.5).

The sums are kept from session to session. A queue whose jobs changed adds the difference to itself and to the queues on
its way up; all others are left alone, however many there are.

Where short jobs come and go some queues hold something else in each session, and those above them always: after a write
the status of a queue is left alone for some seconds, and then says what the queue holds by then.

Where several schedulers divide the cluster nobody knows what a queue holds, and a part would be read as the whole: its
status is left as it is.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.columns.change_log import Cursor
from vcsched.columns.space import MEMORY
from vcsched.columns.tree_sums import TreeSums
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity_text import Unit, render
from vcsched.model.queue import ROOT
from vcsched.model.rules.devices import amounts as device_amounts

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue


REST_S = 5.0
"""So long the status of a queue is left alone after a write."""


@dataclass(slots=True)
class _Status:
    """That of one queue."""

    queue: Queue
    written: Mapping[str, object] | None = None  # what was written last
    rests_until: float = 0.0  # after that; 0: no longer
    is_due: bool = False  # the queue may hold something else than its status says
    has_moved: bool = True  # or than was written


class QueueStatuses:
    """Kept by the scheduler, over its sessions."""

    def __init__(self) -> None:
        self._made_for: tuple[int, ...] = ()
        self._at: list[_Status | None] = []  # by row
        self._sums = TreeSums({}, np.zeros((0, 0)))
        self._columns: list[tuple[int, str, Unit]] = []  # in the order in which they are written
        self._cursor: Cursor[Queue] = Cursor()
        self._resting: deque[_Status] = deque()

    def write(self, ssn: Session) -> None:
        """Write `status.allocated` of queues that hold more or less than before, with those below them, and of those
        that were touched, where it says something new."""
        if ssn.cache.options.is_silent:
            return
        moved = [status for row in self._changed(ssn) if (status := self._at[row]) is not None]
        if ssn.cache.options.is_part:
            return
        touched = [status for queue in ssn.cluster_state.touched_queues.values() if (status := self._at[queue.row])]
        for status in moved:
            status.has_moved = True
        statuses = touched + moved
        for status in statuses:
            status.is_due = True
        resting = self._resting
        while resting and (resting[0].rests_until <= ssn.steady or ssn.compat.queue_status_each_session):
            statuses.append(resting.popleft())
            statuses[-1].rests_until = 0.0
        for status in statuses:
            if status.is_due and status.rests_until == 0.0:
                status.is_due = False
                self._write(ssn, status)

    def _changed(self, ssn: Session) -> list[int]:
        """Bring the sums up to date; returns the rows where they may be others."""
        table, cluster_state = ssn.queue_table, ssn.cluster_state
        changed = self._cursor.take(cluster_state.queue_log)
        made_for = (cluster_state.global_version, table.n, ssn.space.width)
        if made_for == self._made_for:
            return list(self._sums.update(rows_of_queues(ssn, changed), table.cells.alloc))
        self._made_for = made_for
        statuses = {queue.row: _Status(queue) for queue in ssn.queues.values()}
        self._at = [statuses.get(row) for row in range(table.n)]
        self._resting.clear()
        self._columns = [(ssn.space.index[name], name, unit) for name, unit in resources.units(ssn.space.names)]
        ways = {queue.row: _way(ssn.queues, queue) for queue in ssn.queues.values()}
        self._sums = TreeSums(ways, table.alloc[:, : table.n])
        return list(statuses)

    def held(self, queue: Queue) -> list[float]:
        """What the queue and those below it held when the last session ended, by column; [] if it came since."""
        status = self._at[queue.row] if queue.row < len(self._at) else None
        return self._sums.total[queue.row].tolist() if status is not None and status.queue is queue else []

    def _charged(self, ssn: Session, queue: Queue) -> dict[str, int]:
        """Return the devices that a queue and those below it hold beyond the requests of their pods."""
        found: dict[str, int] = {}
        for other, sums in ssn.cluster_state.devices.charges.of.items():
            if queue.row in _way(ssn.queues, other):
                for name, amount in sums.items():
                    found[name] = found.get(name, 0) + amount
        return found

    def _write(self, ssn: Session, status: _Status) -> None:
        queue = status.queue
        said = queue.obj.status.allocated if queue.status_sent is None else queue.status_sent
        is_ours = said is not None and (said is status.written or said == status.written)
        if is_ours:
            status.written = said  # so that it need not be read again
        if is_ours and not status.has_moved:
            return
        news: dict[str, str] = {}
        for column, name, unit in self._columns:
            amount = self._sums.at(queue.row, column)
            if amount != 0.0 or column <= MEMORY:
                news[name] = render(amount, unit)
        charged = self._charged(ssn, queue)
        for name, more in charged.items():
            held = self._sums.at(queue.row, ssn.space.index[name]) if name in ssn.space.index else 0.0
            news[name] = device_amounts.text(int(held) + more)
        if news == said or (not (is_ours or charged) and _same(said, ssn.space.names, self.held(queue))):
            status.has_moved = not is_ours
            return  # others may write the same amounts in other words
        status.written, status.has_moved, status.rests_until = news, False, ssn.steady + REST_S
        self._resting.append(status)
        ssn.cache.status_writer.queue_status(queue, news)


def _way(queues: Mapping[str, Queue], queue: Queue) -> list[int]:
    """The rows of a queue and of those above it. Without a root every queue stands alone."""
    way = {queue.name: queue}
    while ROOT in queues and queue.name != ROOT:
        above = queues.get(queue.obj.spec.parent or ROOT)
        if above is None or above.name in way:
            break
        way[above.name] = queue = above
    return [queue.row for queue in way.values()]


def _same(shown: Any, names: list[str], held: list[float]) -> bool:
    """Quantity by quantity; a missing list is an empty one, and a 0 is no difference."""
    try:
        known = resources.amounts(shown or {})
    except ValueError:
        return False
    return {k: v for k, v in known.items() if v} == {k: v for k, v in zip(names, held, strict=True) if v}


def rows_of_queues(ssn: Session, changed: Collection[Queue] | None) -> list[int]:
    """Return the rows of the queues that a cursor of the queue log gave, without those that have been deleted."""
    queues = ssn.queues
    return [queue.row for queue in (queues.values() if changed is None else changed) if queues.get(queue.name) is queue]
