"""Decides which of two jobs has precedence for a reservation.

Between queues, the job that is further within its queue's share comes first. Otherwise the job order decides. But a
high priority does not let a job take what another queue has reserved within its own share.

Pods, plans and the budget all follow this order. The order agrees with reclaim: no nodes are drained for a gang that a
waiting job would evict right after the gang's start.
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
"""The entitlement of a firm reservation against other pods, and of the pods that complete a partially bound gang."""

HORIZON_S: Final = 7200.0
"""The seconds within which a borrowing job must be expected to start to get a reservation.

The time doubles with each `starving-after` that the job has waited.
"""
_DOUBLINGS: Final = 4  # after so many, any start is soon enough
_BY_PRIORITY: Final = frozenset({"priority", "gang", "drf", "reservation"})
"""The plugins whose job orders are ignored when waiting jobs of equal priority are compared for reservations."""


class Rank(NamedTuple):
    """The properties of a job that decide its precedence over other jobs for reservations."""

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


def against_pods(rank: Rank) -> int:
    """Return the entitlement with which a reservation holds against the pods of other queues."""
    return FIRM if rank.is_firm else rank.entitlement


def weighs_entitlements(rank: Rank) -> bool:
    """Return whether a pod's entitlement to its queue's share decides if it must respect this reservation."""
    return not rank.is_firm and (rank.entitlement > BORROWED or rank.is_reclaimable)


def must_be_displaced(rank: Rank) -> bool:
    """Return whether a reservation is for a job that borrows, but that reclaim cannot evict.

    A job within its queue's own share can get such nodes only by reserving them itself.
    """
    return rank.entitlement < OWNED and not rank.is_reclaimable


def outranks(one: Rank, kept: ActiveReservation) -> bool:
    """Return whether a job may take the nodes of a reservation. If neither may, the earlier reservation stands."""
    other = kept.rank
    may_displace = one.is_urgent if one.is_gang == other.is_gang else one.is_gang
    if one.queue != other.queue:
        if one.key in kept.passed or one.entitlement < other.entitlement:
            return False
        if one.is_firm and other.is_firm:
            return one.since < other.since and (may_displace or (other.since > other.created and not other.is_owed))
        if one.entitlement > other.entitlement and (one.is_owed or other.is_reclaimable):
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
    """Computes each job's `Rank` for reservations from the shares of the current session.

    `passed` has, by job key, the later creation time that `note_passed` has given a job.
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

        The answer is False for a job that has run before.
        """
        return not (rank.is_owed or _has_run(job)) and self.is_shared() and self._has_owners()

    def horizon_s(self, job: Job, rank: Rank) -> float:
        """Return how many seconds ahead a large reservation of this job may start; infinity if there is no limit."""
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

        From now on, `job` counts as no older than `by`. Otherwise `job` would keep nodes from other queues for ever,
        while the jobs of its own queue kept using these nodes.
        """
        self.passed[job.key] = max(by.created, self.passed.get(job.key, -inf))

    def note_served(self, job: Job) -> None:
        """Record that a job with a reservation has started.

        From now on, each job in `passed` counts as at least as old as the started job. So the jobs in `passed` give way
        only to older jobs, and not to a whole backlog.
        """
        self.passed = {key: min(since, job.created) for key, since in self.passed.items()}

    def entitlement(self, queue: Queue, wanted: dict[int, float]) -> int:
        """Return OWNED, DESERVED or BORROWED: how far a queue is entitled to these amounts on top of what it holds."""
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
        """Return the `Rank` of a job that needs the `wanted` amounts. `in_queue` has the reservations of the job's
        queue.

        A starving job ranks as if it were within its queue's own share. Otherwise a job that can only ever borrow would
        never start. If other queues could reclaim the job, the job ranks that high only during its protected time
        window (see `borrower_windows`).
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
        )

    def _yields_to_owners(self, job: Job, queue: Queue) -> bool:
        """Return whether queues within their own share could evict this borrowing job.

        The answer is False during the job's protected time window (see `borrower_windows`).
        """
        is_exposed = self._ssn.configuration.reclaims and self._ssn.queue_shares.exist and queue.reclaimable
        return is_exposed and not self.turns.is_of(job) and all(task.preemptable for task in tasks_to_start(job))


def _has_run(job: Job) -> bool:
    return job.partially_bound or job.keeps_place


def _with_earlier(job: Job, wanted: dict[int, float], in_queue: Sequence[ActiveReservation]) -> dict[int, float]:
    """Return a job's amounts plus the amounts of the earlier reservations in the job's queue.

    Only reservations within the queue's own share are added.
    """
    number = next((kept.number for kept in in_queue if kept.job is job), inf)
    total = dict(wanted)
    for kept in in_queue:
        if kept.rank.is_owed and (-kept.job.priority, kept.number) < (-job.priority, number):
            for column in total:
                total[column] += kept.wanted.get(column, 0.0)
    return total
