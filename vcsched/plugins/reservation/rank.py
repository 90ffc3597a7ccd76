"""Which of two jobs goes first where reservations are concerned.

Between queues, the job that is further within its queue's share does. Otherwise the job order decides, except that no
team's priorities take what another has reserved of its own share. Pods, plans and the budget all follow this order. It
agrees with reclaim: no nodes are drained for a gang that a waiting job would evict as soon as it started.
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
"""That of a job which is within the share only because other queues leave a part of theirs."""
OWNED: Final = 2
"""That of a job within its queue's own share, and of every job where nothing is shared."""
FIRM: Final = 3
"""That of a firm reservation against pods, and of the pods that complete a partially bound gang."""

HORIZON_S: Final = 7200.0
"""How soon a new borrower must be expected to start. It doubles with each `starving-after` that the job has waited."""
_DOUBLINGS: Final = 4  # after so many, any start is soon enough
_BY_PRIORITY: Final = frozenset({"priority", "gang", "drf", "reservation"})
"""The plugins whose job orders need not be asked about waiting jobs of one priority."""


class Rank(NamedTuple):
    """The place of a job that has a reservation, or is due for one."""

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
    """Return whether a reservation may hold against a pod that borrows, and not against one that is an owner."""
    return not rank.is_firm and (rank.entitlement > BORROWED or rank.is_reclaimable)


def must_be_displaced(rank: Rank) -> bool:
    """Return whether a reservation is a borrower's, whose nodes an owner gets only by reserving them."""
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
    """Return whether a job uses the budget of gangs: it is partially bound, or lacks more than one pod."""
    return job.partially_bound or job.min_available - readiness.counted(job.counts) > 1


class Ranking:
    """Ranks jobs by the shares of the current session. `passed` has the times of `note_passed` by job key."""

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
        """Return whether what idles for a job is the share of others, and the job has not run before."""
        return not (rank.is_owed or _has_run(job)) and self.is_shared() and self._has_owners()

    def horizon_s(self, job: Job, rank: Rank) -> float:
        """Return how far ahead a job may reserve many of the nodes that it can use."""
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
        """Let a job count as no older than the job of its own queue that has taken its nodes. It would otherwise hold
        nodes against other queues for ever, and its queue would use them."""
        self.passed[job.key] = max(by.created, self.passed.get(job.key, -inf))

    def note_served(self, job: Job) -> None:
        """Let passed jobs give way only to jobs older than this one, and so not to a whole backlog."""
        self.passed = {key: min(since, job.created) for key, since in self.passed.items()}

    def entitlement(self, queue: Queue, wanted: dict[int, float]) -> int:
        """Return the entitlement of a queue to these amounts, beside what it holds."""
        ssn = self._ssn
        if not ssn.queue_shares.allow_borrowing or not wanted or is_own(ssn, queue, wanted):
            return OWNED
        return BORROWED if ssn.queue_shares.exceeds(queue, wanted) else DESERVED

    def is_ordered(self) -> bool:
        """Return whether a plugin may order the waiting jobs of one priority."""
        if self._orders is None:
            self._orders = [entry for entry in self._ssn.job_order.registered if entry.plugin not in _BY_PRIORITY]
        return bool(self._orders)

    def order(self, job: Job, in_queue: Sequence[ActiveReservation]) -> dict[Job, int]:
        """Compare a job with the reserved ones of its queue and priority that a plugin such as `fairshare` puts before
        or behind it. The result is negative where the job goes first. Gangs that have lost pods are left out."""
        if not self.is_ordered() or _has_run(job):
            return {}
        order = self._ssn.job_order
        others = [kept.job for kept in in_queue if kept.priority == job.priority and not _has_run(kept.job)]
        return {other: answer for other in others if (answer := order.compare(job, other, _among=self._orders))}

    def rank(self, job: Job, wanted: dict[int, float], in_queue: Sequence[ActiveReservation]) -> Rank:
        """Return the rank of a job that needs these amounts, given the reservations of its queue.

        A starving job ranks like an owner, or one that can only ever borrow would never start. If owners could evict
        it, it does so only in its turn.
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
        """Return whether owners could evict a borrower, and it is not its turn."""
        is_exposed = self._ssn.configuration.reclaims and self._ssn.queue_shares.exist and queue.reclaimable
        return is_exposed and not self.turns.is_of(job) and all(task.preemptable for task in tasks_to_start(job))


def _has_run(job: Job) -> bool:
    return job.partially_bound or job.keeps_place


def _with_earlier(job: Job, wanted: dict[int, float], in_queue: Sequence[ActiveReservation]) -> dict[int, float]:
    """Return a job's amounts, increased by those of the owed reservations that go before it."""
    number = next((kept.number for kept in in_queue if kept.job is job), inf)
    total = dict(wanted)
    for kept in in_queue:
        if kept.rank.is_owed and (-kept.job.priority, kept.number) < (-job.priority, number):
            for column in total:
                total[column] += kept.wanted.get(column, 0.0)
    return total
