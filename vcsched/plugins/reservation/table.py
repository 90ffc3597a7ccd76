"""The table of all reservations, stored in columns by node.

The table says which reservations a task must respect, and which resources are left for the task. Each queue can have a
reservation, so there may be hundreds, and the filter runs for every pod shape. So the table lasts across sessions. A
reservation's entries are recomputed when one of its nodes has changed.
"""

import sys
from collections.abc import Container, Mapping, Sequence
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from vcsched.framework.plugin import UNSCHEDULABLE, OneNode
from vcsched.model.waiting.words import as_holder
from vcsched.plugins.reservation.kept import increased, missing_in
from vcsched.plugins.reservation.placements import ANY_POD, may_conflict
from vcsched.plugins.reservation.rank import OWNED, Rank, against_pods, weighs_entitlements, yields_to
from vcsched.queues.limits import counts_against
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.plugin import Nodes
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request
    from vcsched.model.waiting.hold import Hold
    from vcsched.plugins.reservation.kept import ActiveReservation
    from vcsched.queues.limits import Capability
    from vcsched.search.openings import Openings

PRIORITY, AT, NUMBER, LENDS, QUEUE, ENTITLEMENT, RECLAIMABLE, EARLIEST, PROTECTED_BY, SPARE = range(10)
"""Indexes into a node's column of the table. From `SPARE` on there is one entry for each resource. All entries are
infinity for a node that is not reserved."""

ANY_OTHER = 1 << 30
"""A queue row that stands for every queue without reservations, so that the pods of those queues share answers."""


class ReservationQuery(NamedTuple):
    """The properties of a task that decide which reservations it must respect."""

    priority: float  # reservations of a lower priority do not apply
    end: float  # its known end; reservations that start then or later do not apply
    made: float  # the number of its job's reservation; that one and later ones of equal priority do not apply
    is_guest: bool  # reservations that lend their nodes do not apply
    queue: int = -1  # the row of its queue or `ANY_OTHER`; -1 if shares do not matter to it
    entitlement: int = OWNED  # reservations of other queues with a higher one apply whatever their priority is
    reclaims: bool = False  # those with a lower one do not apply if they are reclaimable
    nominated: int = -1  # the row of the node that was freed for it, on which no reservation applies
    protectors: tuple[int, ...] = ()  # the rows of `Queue.protectors`: the protected subtrees in which it may reclaim


class Beside(NamedTuple):
    """A task's request plus what reservations need of its queue's limit, for checking both together.

    - `request`: the increased request.
    - `gang`: the job of the first of these reservations, which the reason for waiting names.
    """

    gang: Job
    request: Request


class ReservationTable:
    """All reservations, indexed by node and by queue.

    - `all`: the reservations by job key.
    - `changes`: a counter that grows whenever the table's answers may change, except through a change in the free
      resources of nodes.
    - `outdated`: a counter that grows when a reservation ends and a pending pod's reason for waiting may name that
      reservation.
    """

    def __init__(self) -> None:
        self.all: dict[str, ActiveReservation] = {}
        self.changes = self.outdated = 0
        self._named: set[int] = set()  # numbers of those that a reason has named
        self._in_queue: dict[Queue | None, list[ActiveReservation]] = {}
        self._sensitive: dict[ActiveReservation, None] = {}  # those whose pods may conflict with any other
        self._weighs_entitlements: bool | None = None  # until the table changes
        self._at_row: dict[int, tuple[ActiveReservation, list[float]]] = {}  # with what is to spare there
        self._terms: FloatArray = np.zeros((0, 0))  # [terms, rows]
        self._made_for: tuple[int, ...] = ()
        self._seen = -1  # the position in `room_log` at the last refresh
        self._seen_nodes = -1  # the same in `node_log`
        # By a limit and the reservations under it, until the table changes or a session opens.
        self._missing: dict[tuple[object, tuple[ActiveReservation, ...]], dict[int, float]] = {}
        # With the `Openings.rows` that were counted. It is cleared when the table or a reserved node changes.
        self._withheld: dict[Openings, tuple[object, dict[ActiveReservation, int]]] = {}
        self._withheld_at = -1  # the position in `room_log`
        # This session's results of `withheld`, each with the counts that it was summed from.
        self._sums: dict[tuple[Openings, ReservationQuery], tuple[object, int]] = {}

    # ------------------------------------------------------------------ upkeep

    def begin(self, ssn: Session) -> list[str]:
        """Start a session: recompute the reservations whose nodes have changed.

        Return the keys of the jobs that have a reserved node which no longer exists.
        """
        log = ssn.cluster.room_log
        # No log records that a pod's run time has changed. Such a change is still picked up, because a reservation's
        # periodic dry run counts as a change of its nodes.
        rows, self._seen = log.all_since(self._seen) if self.all else None, log.position
        log = ssn.cluster.node_log
        changed, self._seen_nodes = log.all_since(self._seen_nodes) if self.all else None, log.position
        made_for = ssn.cluster.epoch, ssn.node_table.n, ssn.space.width, ssn.cluster.lengths.estimate_changes
        if made_for != self._made_for:
            self._made_for, rows = made_for, None
            self._terms = np.full((SPARE + ssn.space.width, ssn.node_table.n), inf)
            self._at_row.clear()
            self._withheld.clear()
        if rows is None or changed is None:
            due = dict.fromkeys(self.all.values())
        else:
            due = {self._at_row[row][0]: None for row in rows.tolist() + changed.tolist() if row in self._at_row}
        self.changes += 1  # the time has advanced
        self._sums.clear()
        self._missing.clear()
        return [kept.job.key for kept in due if not self._refresh(ssn, kept)]

    def _refresh(self, ssn: Session, kept: ActiveReservation) -> bool:
        self._clear(kept)
        spare = kept.spare
        if not kept.refresh(ssn):
            return False
        if kept.spare != spare:
            self._withheld.clear()
        self._write(kept)
        return True

    def add(self, kept: ActiveReservation) -> None:
        """Add a reservation. Its nodes must not belong to another one."""
        self.all[kept.job.key] = kept
        self._in_queue.setdefault(kept.queue, []).append(kept)
        if ANY_POD in kept.conflict_kinds:
            self._sensitive[kept] = None
        self._write(kept)
        self._changed()

    def remove(self, key: str, *, is_renewed: bool = False) -> ActiveReservation:
        """Remove and return the reservation of the job with this key.

        Set `is_renewed` if the reservation is added again at once under the same number. The reasons for waiting that
        name the reservation then stay valid.
        """
        kept = self.all.pop(key)
        self._sensitive.pop(kept, None)
        self._in_queue[kept.queue].remove(kept)
        if not self._in_queue[kept.queue]:
            del self._in_queue[kept.queue]
        if not is_renewed and (kept.number in self._named or not self.all):
            self._named.discard(kept.number)
            self.outdated += 1
        self._clear(kept)
        self._changed()
        return kept

    def set_rank(self, ssn: Session, kept: ActiveReservation, rank: Rank) -> None:
        """Record a reservation's new rank."""
        kept.rank = rank
        self._refresh(ssn, kept)
        self._changed()

    def _write(self, kept: ActiveReservation) -> None:
        rank, queue = kept.rank, -1 if kept.queue is None else kept.queue.row
        terms = [rank.priority, kept.plan.at, kept.number, kept.lends, queue, against_pods(rank), rank.is_reclaimable]
        for row, spare in zip(kept.rows, kept.spare, strict=True):
            self._at_row[row] = kept, spare
            self._terms[:, row] = [*terms, kept.earliest, rank.protected_by, *spare]

    def _clear(self, kept: ActiveReservation) -> None:
        """Clear the entries of a reservation's nodes, except in rows that another reservation has taken over.

        That can happen when the node table is renumbered.
        """
        for row in kept.rows:
            if row in self._at_row and self._at_row[row][0] is kept:
                del self._at_row[row]
                self._terms[:, row] = inf

    def _changed(self) -> None:
        self.changes += 1
        self._weighs_entitlements = None
        self._missing.clear()
        self._withheld.clear()

    # ------------------------------------------------------------------ shares

    def in_queue(self, queue: Queue | None) -> Sequence[ActiveReservation]:
        """Return the reservations of a queue's jobs, in the order in which they were made or last renewed."""
        return self._in_queue.get(queue, ())

    def weighs_entitlements(self) -> bool:
        """Return whether any reservation treats pods differently by how far they are within their queue's share."""
        if self._weighs_entitlements is None:
            self._weighs_entitlements = any(weighs_entitlements(kept.rank) for kept in self.all.values())
        return self._weighs_entitlements

    def is_indifferent_to(self, queue: Queue | None) -> bool:
        """Return whether reservations treat a queue's pods the same whether or not the queue is within its share.

        That is so if the queue has no reservation itself, and no other reservation depends on a pod's share.
        """
        return queue not in self._in_queue and not self.weighs_entitlements()

    def before(self, asker: ReservationQuery, queue: Queue) -> list[ActiveReservation]:
        """Return the reservations in `queue` that the task described by `asker` must respect.

        Gangs that are already pipelined are left out, because the queue's usage includes them.
        """
        in_queue = self.in_queue(queue) if asker.nominated < 0 else ()
        return [kept for kept in in_queue if respects(asker, kept) and not kept.job.is_pipelined()]

    def before_in(self, asker: ReservationQuery, names: Container[str]) -> list[ActiveReservation]:
        """Return the reservations under one limit that the task described by `asker` must respect.

        `names` is the limit: a `Capability`, or the names of the queues that it covers.
        """
        queues = [queue for queue in self._in_queue if queue is not None and queue.name in names]
        return [kept for queue in queues for kept in self.before(asker, queue) if counts_against(names, kept.job)]

    def beside(self, ssn: Session, asker: ReservationQuery, queue: Queue, request: Request) -> Beside | None:
        """Return a task's request plus the amounts of the reservations in `queue` that the task must respect.

        Only reservations that have nodes count. Return None if there is no such reservation.
        """
        before = tuple([kept for kept in self.before(asker, queue) if kept.rows])
        return self._with(ssn, (queue.name,), before, request) if before else None

    def beside_under(self, ssn: Session, asker: ReservationQuery, cap: Capability, request: Request) -> Beside | None:
        """Return a task's request plus the amounts of the reservations under `cap` that the task must respect.

        `cap` is a capability. Reservations without nodes count too. Return None if there is no such reservation.
        """
        before = tuple(self.before_in(asker, cap))
        return self._with(ssn, cap, before, request) if before else None

    def _with(self, ssn: Session, limit: Container[str], before: tuple[ActiveReservation, ...], own: Request) -> Beside:
        if (limit, before) not in self._missing:
            self._missing[limit, before] = missing_in(ssn, limit, before)
        return Beside(before[0].job, increased(own, self._missing[limit, before]))

    # ------------------------------------------------------------------ nodes

    def holds(self) -> list[Hold]:
        """Return each reservation as a `Hold`, to explain why other jobs wait."""
        return [kept.hold() for kept in self.all.values()]

    def has_sensitive(self) -> bool:
        """Return whether some reserved gang has anti-affinity or spread constraints, so that any pod might block it."""
        return bool(self._sensitive)

    def conflicting(self, kinds: frozenset[str]) -> list[ActiveReservation]:
        """Return the reservations whose gangs might conflict with a task other than by amounts, as over a host port.

        `kinds` is the result of `conflict_kinds` for the task.
        """
        candidates = self.all.values() if kinds else self._sensitive
        return [kept for kept in candidates if may_conflict(kinds, kept.conflict_kinds)]

    def leaves(self, idle: Cells, request: Request, row: int) -> bool:
        """Return whether a request fits a reserved node without using the reserved amounts."""
        return _fit(idle, row, request, self._at_row[row][1]) > 0

    def refuse(
        self,
        asker: ReservationQuery,
        request: Request,
        nodes: Nodes,
        verdict: Any,
        namespace: str,
        closed: Sequence[int] = (),
    ) -> None:
        """Filter out the nodes on which `request` would take resources that are reserved against the task `asker`.

        The reserved nodes whose rows are in `closed` are filtered out too. `namespace` is that of the task, and decides
        how the reason names the reserved gang.
        """
        if isinstance(nodes, OneNode):
            row, kept, idle = nodes.row, self.at(nodes.row), nodes.table.cells.idle
            if kept is not None and (row in closed or (respects(asker, kept) and not self.leaves(idle, request, row))):
                # Asked node by node, each gang would get its own reason, and a filter can have only 255.
                verdict.fail(True, self._reason(kept if len(self.all) == 1 else None, namespace), UNSCHEDULABLE)
            return
        refused = self.withholds(asker, request, nodes.table.idle, nodes.rows)
        if closed:
            refused |= np.isin(np.arange(nodes.table.n)[nodes.rows], closed)
        if len(numbers := self._terms[NUMBER, nodes.rows][refused]):
            first = refused.argmax() if isinstance(nodes.rows, slice) else nodes.rows[refused.argmax()]
            kept = None if np.count_nonzero(numbers != numbers[0]) else self.at(int(first))
            verdict.fail(refused, self._reason(kept, namespace), UNSCHEDULABLE)

    def _reason(self, only: ActiveReservation | None, namespace: str) -> str:
        """Return the reason to report for nodes that are reserved.

        If a single reservation refuses the nodes, pass it as `only`. The reason then names its gang.
        """
        if only is None:
            return "node(s) kept for gangs that have waited longer"
        self._named.add(only.number)
        return f"node(s) kept for {as_holder(only.job, namespace)}"

    def withholds(self, asker: ReservationQuery, request: Request, idle: Any, rows: Any) -> Any:
        """Return a mask of the nodes in `rows` on which `request` would take reserved resources.

        Only the reservations that the task `asker` must respect count. `idle` has the nodes' idle resources, by column
        and row.
        """
        terms = self._terms
        refused: Any = False
        for column, amount in request.items:
            if amount > 0:
                refused |= idle[column, rows] + terms[SPARE + column, rows] <= amount - EPSILON
        refused &= self._go_first(asker, rows)
        if asker.is_guest:
            refused &= terms[LENDS, rows] != 1
        return refused

    def _go_first(self, asker: ReservationQuery, rows: Any) -> Any:
        """Return a mask of the nodes in `rows` whose reservations have precedence over the task `asker`.

        This is `respects` for many nodes at once, except that it makes no exception for guests.
        """
        terms = self._terms
        priority, due = terms[PRIORITY, rows], terms[AT, rows]
        is_ahead = (priority > asker.priority) | ((priority == asker.priority) & (terms[NUMBER, rows] < asker.made))
        if asker.queue >= 0:
            is_foreign, entitlement = terms[QUEUE, rows] != asker.queue, terms[ENTITLEMENT, rows]
            is_ahead |= is_foreign & (entitlement > asker.entitlement)
            if asker.entitlement < OWNED and asker.end < inf:
                due = np.where(is_foreign, terms[EARLIEST, rows], due)
            if asker.reclaims:
                is_exposed = terms[PROTECTED_BY, rows] < 0
                for protector in asker.protectors:
                    is_exposed |= terms[PROTECTED_BY, rows] == protector
                is_exposed &= terms[RECLAIMABLE, rows] == 1
                is_ahead &= ~(is_foreign & (entitlement < asker.entitlement) & is_exposed)
        if asker.nominated >= 0:
            is_ahead &= np.arange(terms.shape[1])[rows] != asker.nominated
        return is_ahead & (due < asker.end)

    def at(self, row: int) -> ActiveReservation | None:
        """Return the reservation of the node in this row, if it has one."""
        there = self._at_row.get(row)
        return None if there is None else there[0]

    def host_of(self, asker: ReservationQuery, row: int) -> ActiveReservation | None:
        """Return the reservation whose guest the task `asker` would be on the node in `row`, or None."""
        kept = self.at(row)
        if kept is None or not (asker.is_guest and kept.lends):
            return None
        return kept if respects(asker._replace(is_guest=False), kept) else None

    def lent_to(self, asker: ReservationQuery, nodes: Nodes) -> Any:
        """Return a mask of the reserved nodes on which the task `asker` would run as a guest."""
        return self._go_first(asker, nodes.rows) & (self._terms[LENDS, nodes.rows] == 1) & asker.is_guest

    def refuse_unlent(self, asker: ReservationQuery, queue: Queue, nodes: Nodes, verdict: Any) -> None:
        """Filter out all nodes except those on which the task `asker` would be the guest of a gang of `queue`."""
        is_own = np.isin(self._terms[NUMBER, nodes.rows], [kept.number for kept in self.in_queue(queue)])
        refused = np.logical_not(is_own & self.lent_to(asker, nodes))
        verdict.fail(refused, "node(s) not lent by the gang for which the queue's share is kept", UNSCHEDULABLE)

    def withheld(self, ssn: Session, asker: ReservationQuery, openings: Openings, request: Request) -> int:
        """Return how many of the pods that would fit the free resources cannot start because of reservations.

        `openings` has how many pods with this request fit each node, and must be up to date. Only the reservations that
        the task `asker` must respect count.
        """
        log = ssn.cluster.room_log
        if self._withheld_at != log.position:
            changed, self._withheld_at = log.since(self._withheld_at, ssn.node_table.n), log.position
            if changed is None or not self._at_row.keys().isdisjoint(changed):
                self._withheld.clear()
        rows, by_gang = self._withheld.get(openings, (None, {}))
        if rows is not openings.rows:
            by_gang = self._by_gang(ssn.node_table.cells.idle, openings.rows, request)
            self._withheld[openings] = openings.rows, by_gang
        summed, pods = self._sums.get((openings, asker), (None, 0))
        if summed is not by_gang:
            pods = sum([count for kept, count in by_gang.items() if respects(asker, kept)])
            self._sums[openings, asker] = by_gang, pods
        return pods

    def _by_gang(self, idle: Cells, takes: Mapping[int, int], request: Request) -> dict[ActiveReservation, int]:
        """Return, for each reservation, how many pods with this request it keeps off its nodes.

        `takes` has, by node row, how many such pods would fit without reservations.
        """
        found: dict[ActiveReservation, int] = {}
        nothing = [0.0] * len(idle)
        for row, count in takes.items():
            if (there := self._at_row.get(row)) is not None:
                beside = _fit(idle, row, request, there[1])
                # The resources of pipelined pods still count as idle. So nothing is withheld on a node where all idle
                # resources may be used.
                if beside < count and (not beside or beside <= _fit(idle, row, request, nothing)):
                    found[there[0]] = found.get(there[0], 0) + count - beside
        return found


def _fit(idle: Cells, row: int, request: Request, more: list[float]) -> int:
    """Return how many pods with this request fit the idle resources of a node plus `more`, given by column."""
    most = float(sys.maxsize >> 2)
    for column, amount in request.items:
        if amount > 0:
            most = min(most, (idle[column][row] + more[column] + EPSILON) / amount)
            if most < 1:
                return 0
    return int(most)


def respects(asker: ReservationQuery, kept: ActiveReservation) -> bool:
    """Return whether the task described by `asker` must stay off the resources of the reservation `kept`.

    That is so if all of these hold:

    - The reservation has precedence over the task.
    - The task is not known to end before the reserved gang starts.
    - The reservation does not lend its nodes to the task.
    """
    if asker.is_guest and kept.lends:
        return False
    rank = kept.rank
    is_foreign = asker.queue >= 0 and kept.queue is not None and kept.queue.row != asker.queue
    due = kept.earliest if is_foreign and asker.entitlement < OWNED else kept.plan.at
    if due >= asker.end or (asker.nominated >= 0 and asker.nominated in kept.rows):
        return False
    if is_foreign:
        if against_pods(rank) > asker.entitlement:
            return True
        if rank.entitlement < asker.entitlement and asker.reclaims and yields_to(rank, asker.protectors):
            return False
    return rank.priority > asker.priority or (rank.priority == asker.priority and kept.number < asker.made)
