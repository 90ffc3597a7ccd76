"""Writes `status.allocated` of queues: what each queue and its descendants hold (spec 03 §16.5).

The sums last across sessions. When a queue's usage changes, only that queue and its ancestors are updated, so the cost
does not depend on the number of queues. With short jobs the sums change in every session, so a queue's status is
written at most every `REST_S` seconds.

A scheduler that sees only a part of the cluster writes no status, because readers would take its partial sums for the
queue's whole usage.
"""

from collections import deque
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.cache.writes.status_writer import StatusWriter
from vcsched.columns.change_log import Cursor
from vcsched.columns.space import MEMORY
from vcsched.columns.tree_sums import TreeSums
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.amounts.quantity_text import Unit, render
from vcsched.model.queue import ROOT, lineage
from vcsched.model.rules.devices import amounts as device_amounts
from vcsched.resources.shared_gpus.ledger import SharedDevices

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue


REST_S = 5.0
"""The least time between two writes of a queue's status."""


@dataclass(slots=True)
class _Status:
    queue: Queue
    written: Mapping[str, object] | None = None  # what was written last
    rests_until: float = 0.0  # steady time of the earliest next write; 0: now
    is_due: bool = False  # the sums may differ from the queue's status
    has_moved: bool = True  # the sums may differ from `written`


class QueueStatuses:
    """Sums each queue's allocated resources and writes `status.allocated`. One instance serves all sessions."""

    def __init__(self) -> None:
        self._made_for: tuple[int, ...] = ()
        self._at: list[_Status | None] = []  # by row
        self._sums = TreeSums({}, np.zeros((0, 0)))
        self._columns: list[tuple[int, str, Unit]] = []  # in the order in which they are written
        self._cursor: Cursor[Queue] = Cursor()
        self._resting: deque[_Status] = deque()

    def write(self, ssn: Session) -> None:
        """Write `status.allocated` of each queue whose usage or object changed, unless the status is up to date."""
        if ssn.options.is_silent:
            return
        moved = [status for row in self._changed(ssn) if (status := self._at[row]) is not None]
        if ssn.options.is_part:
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
                with ssn.isolate(status.queue):
                    self._write(ssn, status)

    def _changed(self, ssn: Session) -> list[int]:
        """Update the sums of allocated resources, and return the rows of the queues whose sums may have changed."""
        table, cluster_state = ssn.queue_table, ssn.cluster_state
        changed = self._cursor.take(cluster_state.queue_log)
        made_for = (cluster_state.global_version, table.n, ssn.space.version)
        if made_for == self._made_for:
            return list(self._sums.update(rows_of_queues(ssn, changed), table.cells.alloc))
        self._made_for = made_for
        statuses = {queue.row: _Status(queue) for queue in ssn.queues.values()}
        self._at = [statuses.get(row) for row in range(table.n)]
        self._resting.clear()
        names = [name for name in ssn.space.names if not is_typed(name)]
        self._columns = [(ssn.space.index[name], name, unit) for name, unit in resources.units(names)]
        ways = {queue.row: _way(ssn.queues, queue) for queue in ssn.queues.values()}
        self._sums = TreeSums(ways, table.alloc[:, : table.n])
        return list(statuses)

    def held(self, queue: Queue) -> list[float]:
        """Return what a queue and its descendants held at the end of the last session, indexed by resource column. The
        list is empty if the queue was created after that session."""
        status = self._at[queue.row] if queue.row < len(self._at) else None
        return self._sums.total[queue.row].tolist() if status is not None and status.queue is queue else []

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
        charged = charged_devices(ssn.cluster_state, queue)
        for name, more in charged.items():
            held = self._sums.at(queue.row, ssn.space.index[name]) if name in ssn.space.index else 0.0
            news[name] = device_amounts.text(int(held) + more)
        if news == said or (not (is_ours or charged) and _same(said, ssn.space.names, self.held(queue))):
            status.has_moved = not is_ours
            return  # another writer may format the same amounts differently
        status.written, status.has_moved, status.rests_until = news, False, ssn.steady + REST_S
        self._resting.append(status)
        ssn.part(StatusWriter).queue_status(queue, news)


def charged_devices(cluster_state: ClusterState, queue: Queue) -> dict[str, int]:
    """Return, by resource, how much more of shared cards a queue's pods were granted than they are charged for.

    The queue's status reports the sum of both amounts. The pods of the queue's descendants count too.
    """
    found: dict[str, int] = {}
    for other, sums in cluster_state.part(SharedDevices).beyond_requests().items():
        if queue.row in _way(cluster_state.queues, other):
            for name, amount in sums.items():
                found[name] = found.get(name, 0) + amount
    return found


def _way(queues: Mapping[str, Queue], queue: Queue) -> list[int]:
    """Return the rows of a queue and its ancestors. Without a root queue there are no ancestors."""
    return [each.row for each in lineage(queue, queues)] if ROOT in queues else [queue.row]


def _same(shown: Any, names: list[str], held: list[float]) -> bool:
    """Return whether the `status.allocated` in `shown` equals the amounts in `held`. A missing entry counts as 0."""
    try:
        known = resources.amounts(shown or {})
    except ValueError:
        return False
    return {k: v for k, v in known.items() if v} == {
        k: v for k, v in zip(names, held, strict=True) if v and not is_typed(k)
    }


def rows_of_queues(ssn: Session, changed: Collection[Queue] | None) -> list[int]:
    """Return the rows of the `changed` queues that still exist, or of all queues if `changed` is None."""
    queues = ssn.queues
    return [queue.row for queue in (queues.values() if changed is None else changed) if queues.get(queue.name) is queue]
