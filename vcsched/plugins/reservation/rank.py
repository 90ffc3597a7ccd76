"""Decides which of two jobs has precedence for a reservation.

Between queues, the job with the higher *entitlement* comes first. From the highest down, a job is within its queue's
own share, within its queue's current share, or borrowing. Otherwise the job order decides. But a high priority does not
let a job take what another queue has reserved within its own share.

The same precedence decides which pods must respect a reservation, which nodes a job may reserve, and how many. It
agrees with reclaim, so that no nodes are drained for a gang that a waiting job would evict right after the gang's
start.
"""

from math import inf, pow
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.model import readiness
from vcsched.model.queue import ROOT
from vcsched.plugins.reservation.borrower_windows import BorrowerWindows
from vcsched.queues.demand import tasks_to_start
from vcsched.shares.borrowing import is_own

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.framework.combining import Registered
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.plugins.reservation.kept import ActiveReservation

BORROWED: Final = 0
"""The entitlement of a job that takes its queue beyond its share."""
DESERVED: Final = 1
"""The entitlement of a job that is within its queue's share only because other queues leave part of theirs unused."""
OWNED: Final = 2
"""The entitlement of a job within its queue's own share, and of every job if queues do not borrow."""
FIRM: Final = 3
"""The highest entitlement.

A reservation with `Rank.is_firm` has it against pods, but not against other reservations. The pods of a partially bound
gang have it too.
"""

HORIZON_S: Final = 7200.0
"""The seconds within which a borrowing job must be expected to start to get a reservation.

The time doubles with each `starving-after` that the job has waited.
"""
_DOUBLINGS: Final = 4  # after so many, any start is soon enough
_BY_PRIORITY: Final = frozenset({"priority", "gang", "drf", "reservation"})
"""The plugins whose job orders are ignored when waiting jobs of equal priority are compared for reservations."""


class Rank(NamedTuple):
    """The properties of a job that decide its precedence over other jobs for reservations (see `outranks`).

    The main ones are `priority`, the creation time, and `entitlement`, which says how far the job is within its queue's
    share: `OWNED`, `DESERVED` or `BORROWED`.
    """

    queue: str
    entitlement: int
    priority: int
    created: float
    is_gang: bool
    is_owed: bool  # within its queue's own share, together with the queue's earlier reservations
    is_firm: bool  # the priorities of other queues' jobs do not count against it
    is_urgent: bool  # it goes before younger jobs that have reserved earlier
    is_reclaimable: bool  # jobs of a higher entitlement could evict it, so they need no reservation to pass it
    has_turn: bool  # it is a borrower that holds against owners for a limited time
    order: dict[Job, int]  # as `Ranking.order` returns it
    since: float = -inf  # replaces `created` between queues; later if the job was passed
    key: str = ""  # of the job, if it was passed
    protected_by: int = -1  # the row of `Queue.protected_by`; only jobs of that subtree could evict it
    protectors: tuple[int, ...] = ()  # the rows of `Queue.protectors`


def protector_rows(queue: Queue | None) -> tuple[int, ...]:
    """Return the rows of the parents with `reclaimable: false` whose subtree includes a queue."""
    return tuple([each.row for each in queue.protectors]) if queue is not None and queue.protectors else ()


def yields_to(rank: Rank, protectors: tuple[int, ...]) -> bool:
    """Return whether a job of a higher entitlement could evict a job of this rank.

    `protectors` is the result of `protector_rows` for the queue of the former.
    """
    return rank.is_reclaimable and (rank.protected_by < 0 or rank.protected_by in protectors)


def against_pods(rank: Rank) -> int:
    """Return the entitlement below which a pod of another queue must respect a reservation of this rank.

    Entitlements are the levels `BORROWED`, `DESERVED`, `OWNED` and `FIRM`. They say how far a job is within its queue's
    share.
    """
    return FIRM if rank.is_firm else rank.entitlement


def weighs_entitlements(rank: Rank) -> bool:
    """Return whether a reservation of this rank treats pods differently if they are within their queue's share."""
    return not rank.is_firm and (rank.entitlement > BORROWED or rank.is_reclaimable)


def must_be_displaced(rank: Rank) -> bool:
    """Return whether a reservation is for a job beyond its queue's own share, which some queues could not evict.

    The pods of a job within its own share may not simply start on such nodes. That job must displace the reservation
    with one of its own.
    """
    return rank.entitlement < OWNED and not yields_to(rank, ())


def outranks(one: Rank, kept: ActiveReservation) -> bool:
    """Return whether a job with the rank `one` may take over the nodes of the reservation `kept`.

    If neither of two jobs outranks the other, the job that reserved first keeps the nodes.
    """
    other = kept.rank
    may_displace = one.is_urgent if one.is_gang == other.is_gang else one.is_gang
    if one.queue != other.queue:
        if one.key in kept.passed or one.entitlement < other.entitlement:
            return False
        if one.is_firm and other.is_firm:
            return one.since < other.since and (may_displace or (other.since > other.created and not other.is_owed))
        if one.entitlement > other.entitlement and (one.is_owed or yields_to(other, one.protectors)):
            return True
    if one.priority != other.priority:
        return one.priority > other.priority
    if kept.job in one.order:
        return one.order[kept.job] < 0
    return one.created < other.created and may_displace


def is_gang(job: Job) -> bool:
    """Return whether a job counts as a gang for reservations: it is partially bound, or lacks more than one pod."""
    return job.partially_bound or job.min_available - readiness.counted(job.counts) > 1


class Ranking:
    """Computes each job's `Rank`, its precedence for reservations, from the shares of the current session.

    `passed` has the keys of the jobs that lost reserved nodes to a job of their own queue. Each maps to the later
    creation time that the job now has against other queues (see `note_passed`).
    """

    _ssn: Session

    def __init__(self, starving_s: float) -> None:
        self._starving_s = starving_s
        self.turns = BorrowerWindows(starving_s)
        self.passed: dict[str, float] = {}

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn = ssn
        self._is_owned: bool | None = None
        self._orders: list[Registered] | None = None  # later plugins have yet to register
        self._has_several_queues = bool(np.count_nonzero(ssn.queue_table.jobs) > 1)

    def is_shared(self) -> bool:
        """Return whether several queues have jobs, and may borrow from each other."""
        ssn = self._ssn
        return self._has_several_queues and ssn.queue_shares.allow_borrowing

    def borrows(self, job: Job, rank: Rank) -> bool:
        """Return whether a job's reservation would keep resources idle that belong to the shares of other queues.

        The answer is False for a gang that is partially bound, or that was released as a broken gang.
        """
        return not (rank.is_owed or _has_run(job)) and self.is_shared() and self._has_owners()

    def horizon_s(self, job: Job, rank: Rank) -> float:
        """Return the seconds within which a borrowing job must be expected to start, if it is to reserve many nodes.

        The time grows as the job waits. It is infinity for a job that does not borrow, or that has a turn.
        """
        waited_s = self._ssn.now - job.created
        if not self.borrows(job, rank) or rank.has_turn or waited_s >= _DOUBLINGS * self._starving_s:
            return inf
        return HORIZON_S * pow(2, waited_s / self._starving_s)

    def _has_owners(self) -> bool:
        if self._is_owned is None:
            ssn = self._ssn
            rows = [queue.row for queue in ssn.queues.values() if queue.name != ROOT]
            self._is_owned = ssn.queue_shares.exist and bool(ssn.queue_shares.own()[:, rows].any())
        return self._is_owned

    def is_starving(self, job: Job) -> bool:
        """Return whether a job has waited for `starving-after`."""
        return job.created <= self._ssn.now - self._starving_s

    def note_passed(self, job: Job, by: Job) -> None:
        """Record that `job` lost its reserved nodes to `by`, a job of the same queue.

        Against other queues, `job` now counts as no older than `by`. Otherwise an old job could keep other queues off
        its nodes for ever, while more urgent jobs of its own queue took these nodes again and again.
        """
        self.passed[job.key] = max(by.created, self.passed.get(job.key, -inf))

    def note_served(self, job: Job) -> None:
        """Record that a job with a reservation has started, which restores some age to the jobs in `passed`.

        These jobs lost their age when their own queue took their nodes (see `note_passed`). Each now counts as at least
        as old as the started job. So they wait only for the jobs that are older than that, and not for a whole backlog.
        """
        self.passed = {key: min(since, job.created) for key, since in self.passed.items()}

    def entitlement(self, queue: Queue, wanted: dict[int, float]) -> int:
        """Return how far a queue would be within its share if it also held `wanted`.

        The result is OWNED within its own share, DESERVED within only its current share, and otherwise BORROWED.
        """
        ssn = self._ssn
        if not ssn.queue_shares.allow_borrowing or not wanted or is_own(ssn, queue, wanted):
            return OWNED
        return BORROWED if ssn.queue_shares.exceeds(queue, wanted) else DESERVED

    def is_ordered(self) -> bool:
        """Return whether a plugin such as `fairshare` orders waiting jobs of equal priority."""
        if self._orders is None:
            self._orders = [entry for entry in self._ssn.job_order.registered if entry.plugin not in _BY_PRIORITY]
        return bool(self._orders)

    def order(self, job: Job, in_queue: Sequence[ActiveReservation]) -> dict[Job, int]:
        """Compare `job` with each reserved job of the same queue and priority, using plugins such as `fairshare`.

        The result maps each other job to a number, which is negative if `job` comes first. Jobs that tie with `job`,
        and gangs that have lost pods, are left out.
        """
        if not self.is_ordered() or _has_run(job):
            return {}
        order = self._ssn.job_order
        others = [kept.job for kept in in_queue if kept.priority == job.priority and not _has_run(kept.job)]
        return {other: answer for other in others if (answer := order.compare(job, other, _among=self._orders))}

    def rank(self, job: Job, wanted: dict[int, float], in_queue: Sequence[ActiveReservation]) -> Rank:
        """Return a job's precedence for reservations.

        `wanted` is what the job needs to start, and `in_queue` has the reservations of the job's queue.

        A job that has waited for `starving-after` ranks as if it were within its queue's own share. Otherwise a job
        that is larger than that share would never start. If other queues could reclaim from the job, it ranks that high
        only during its turn.
        """
        entitlement, is_owed, is_reclaimable = OWNED, False, False
        if self.is_shared() and job.queue is not None:
            entitlement = self.entitlement(job.queue, _with_earlier(job, wanted, in_queue))
            is_owed = entitlement == OWNED and bool(wanted)
            is_reclaimable = entitlement != OWNED and self._yields_to_owners(job, job.queue)
        if job.partially_bound or (self.is_starving(job) and not is_reclaimable):
            entitlement = OWNED
        return Rank(
            job.queue_name,
            entitlement,
            job.priority,
            -inf if job.partially_bound else job.created,
            is_gang(job),
            is_owed,
            entitlement == OWNED and self.is_shared() and not job.partially_bound,
            job.keeps_place or (self.is_starving(job) and not is_owed),
            is_reclaimable,
            not is_owed and self.turns.is_of(job),
            self.order(job, in_queue),
            max(job.created, self.passed.get(job.key, -inf)),
            job.key if job.key in self.passed else "",
            -1 if job.queue is None or job.queue.protected_by is None else job.queue.protected_by.row,
            protector_rows(job.queue),
        )

    def _yields_to_owners(self, job: Job, queue: Queue) -> bool:
        """Return whether queues within their own share could evict this borrowing job. They cannot during its turn."""
        is_exposed = self._ssn.configuration.reclaims and self._ssn.queue_shares.exist and queue.reclaimable
        return is_exposed and not self.turns.is_of(job) and all(task.preemptable for task in tasks_to_start(job))


def _has_run(job: Job) -> bool:
    return job.partially_bound or job.keeps_place


def _with_earlier(job: Job, wanted: dict[int, float], in_queue: Sequence[ActiveReservation]) -> dict[int, float]:
    """Return `wanted`, a job's needs, plus the needs of the reservations that go before the job in its queue.

    The queue's own share must cover them all. Only reservations that are within the own share are added.
    """
    number = next((kept.number for kept in in_queue if kept.job is job), inf)
    total = dict(wanted)
    for kept in in_queue:
        if kept.rank.is_owed and (-kept.job.priority, kept.number) < (-job.priority, number):
            for column in total:
                total[column] += kept.wanted.get(column, 0.0)
    return total
