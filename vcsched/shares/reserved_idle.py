"""Sums the resources that are idle on reserved nodes, and that the gangs with these reservations need.

`Guarantees` must not treat these resources as the free capacity that covers an unused guarantee. If it did, small jobs
could fill all other nodes. The reserved gang would then be refused for ever, because it would take the last free
resources.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

from vcsched.queues.demand import needs_of

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


class ReservedIdle:
    """The resources that are idle on reserved nodes and that the reserving jobs need, in one session.

    The amounts are cached by resource column and job. An entry is recomputed when the free resources of one of the
    job's nodes change, when the job's pods are placed, or when its reservation ends.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._columns: dict[int, _Column] = {}

    def against(self, queue: Queue, column: int, rank: float) -> float:
        """Return how much of a resource is idle on nodes that are reserved for the jobs of queues other than `queue`.

        Only jobs with a priority of at least `rank` count.
        """
        if column not in self._columns:
            self._columns[column] = _Column(self._ssn, column)
        return self._columns[column].against(queue, rank)


@dataclass(slots=True)
class _Entry:
    job: Job
    rows: list[int]
    needed: float
    idle: float = 0.0
    pending: int = -1  # the job's pods when `idle` was computed


class _Column:
    def __init__(self, ssn: Session, column: int) -> None:
        self._ssn, self._column, name = ssn, column, ssn.space.names[column]
        self._entries = [
            _Entry(job, [ssn.nodes[node].row for node in job.reserved.nodes if node in ssn.nodes], needed)
            for job in ssn.cluster_state.placeable.values()
            if job.reserved is not None and (needed := needs_of(job).limited().get(name, 0.0))
        ]
        self._at_row = {row: entry for entry in self._entries for row in entry.rows}
        self._position = -1
        self._by_priority: dict[int, float] = {}
        self._by_queue: dict[tuple[Queue | None, int], float] = {}  # and by priority

    def against(self, queue: Queue, rank: float) -> float:
        log = self._ssn.cluster_state.room_log
        if self._position != log.position:
            rows, self._position = log.since(self._position, len(self._entries)), log.position
            for entry in self._outdated(rows):
                self._update(entry)
        total = 0.0
        for priority, amount in self._by_priority.items():
            if priority >= rank:
                total += amount - self._by_queue.get((queue, priority), 0.0)
        return total

    def _outdated(self, rows: list[int] | None) -> list[_Entry]:
        if rows is None or not self._ssn.cluster_state.uses_caches:
            return self._entries
        changed = [each for each in self._entries if each.job.reserved is None or len(each.job.pending) != each.pending]
        return changed + [self._at_row[row] for row in rows if row in self._at_row]

    def _update(self, entry: _Entry) -> None:
        future, job = self._ssn.node_table.cells.future[self._column], entry.job
        idle = min(sum([future[row] for row in entry.rows if future[row] > 0], 0.0), entry.needed)
        if job.reserved is None or job.missing_pods() <= 0:
            idle = 0.0
        more, entry.idle, entry.pending = idle - entry.idle, idle, len(job.pending)
        self._by_priority[job.priority] = self._by_priority.get(job.priority, 0.0) + more
        self._by_queue[job.queue, job.priority] = self._by_queue.get((job.queue, job.priority), 0.0) + more
