"""Decides which jobs get a reservation, and when.

Reserved nodes stand idle, so a reservation has to be worth that cost. A job that has waited for `after` gets a
reservation if one of these holds:

- The job is within its queue's own share.
- The job spans several nodes.
- The job waits only for pods with known end times.
- The job has precedence over a job that has a reservation.

After `starving-after`, any job gets a reservation. In both cases, a borrowing job must also be expected to start soon.
A partially bound gang gets a reservation at once, because the resources that it holds are wasted until it is complete.
"""

from bisect import bisect_right
from collections import Counter
from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.framework.orders import by_queue, first_pending
from vcsched.framework.plugin import ABSTAIN, PERMIT
from vcsched.framework.search_budget import steps_taken
from vcsched.model import readiness
from vcsched.model.waiting.pause import NO_PAUSE, BackOff, Pause
from vcsched.plugins.reservation import budget
from vcsched.plugins.reservation.rank import Rank, Ranking, is_gang
from vcsched.queues.demand import by_column, minimum_of

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.plugins.reservation.plan import Plan
    from vcsched.plugins.reservation.planner import Planner
    from vcsched.plugins.reservation.table import ReservationTable
    from vcsched.plugins.reservation.upkeep import Upkeep

LOOK_S: Final = 10.0
"""The interval between searches for jobs that have waited too long."""
AGAIN_S: Final = 600.0
BACK_OFF: Final = BackOff(30.0, AGAIN_S)
"""The pauses between a job's failed plans."""
SIZE_S: Final = 300.0
"""The seconds for which a job is not planned again after its plan had more nodes than the budget allows."""
TRIES: Final = 8
"""The most jobs of one queue that a search for reservations tries while their plans fail."""


class TooLarge(NamedTuple):
    """A record that a job's plan needed more `nodes` than the job may reserve.

    The job is not planned again before the steady time `until`, unless it may reserve that many nodes by then.
    """

    nodes: int
    until: float


class Prospect(NamedTuple):
    """The precedence (`rank`) that a job's reservation would have, and the most `nodes` that the job may reserve."""

    rank: Rank
    nodes: float


class Selection:
    """Finds the jobs that have waited long enough for a reservation, and reserves for them.

    Only an admitted job can reserve. `admits` has the keys of the jobs that are next, but must be admitted first.
    """

    _ssn: Session

    def __init__(
        self, table: ReservationTable, ranking: Ranking, planner: Planner, upkeep: Upkeep, after_s: float
    ) -> None:
        self._table = table
        self._planner = planner
        self._upkeep = upkeep
        self._after_s = after_s
        self._ranking = ranking
        self.admits: set[str] = set()
        self._look_at = 0.0
        self._back_offs: dict[str, Pause] = {}  # by job uid
        # By queue name, after the plan of a single pod was not worth it. Those of a whole backlog would be no better.
        self._pauses: dict[str, Pause] = {}
        self._too_large: dict[str, TooLarge] = {}  # by job uid
        self._distant: dict[str, str] = {}  # the queues of borrowers whose starts were too far ahead, by job uid
        self._prospects: dict[Hashable, Prospect] = {}  # by kind of job, until the table changes
        self._prospects_at = -1
        self._ages: list[float] = []  # when the jobs of the reservations were created
        self._first_step = 0  # of the current search

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn = ssn

    def vote(self, job: Job) -> int:
        """Vote to admit a job that is next for a reservation; otherwise abstain.

        Only an admitted job can reserve, and a full cluster would otherwise never admit the job.
        """
        return PERMIT if job.key in self.admits else ABSTAIN

    def suspend(self, jobs: list[Job]) -> None:
        """Make no reservation for these jobs during the next `AGAIN_S` seconds."""
        for job in jobs:
            self._back_offs[job.uid] = Pause("its plan has failed", self._ssn.steady + AGAIN_S)

    def look(self) -> None:
        """Reserve for the next gang and the next single pod of each queue that have waited too long.

        Do nothing if the last search was less than `LOOK_S` seconds ago.
        """
        steady = self._ssn.steady
        if steady < self._look_at:
            return
        self._look_at = steady + LOOK_S
        self.admits.clear()
        self._back_offs = {uid: each for uid, each in self._back_offs.items() if each.until + AGAIN_S > steady}
        self._pauses = {name: each for name, each in self._pauses.items() if each.until + AGAIN_S > steady}
        self._too_large = {uid: each for uid, each in self._too_large.items() if each.until > steady}
        self._distant = {uid: queue for uid, queue in self._distant.items() if uid in self._back_offs}
        self._first_step, self._prospects_at = steps_taken(self._ssn), -1
        self._look_among(gangs=True)
        self._look_among(gangs=False)

    def _look_among(self, *, gangs: bool) -> None:
        """Reserve for the next job of each queue that has waited too long.

        Only gangs count if `gangs` is set, and otherwise only single pods. A job that is not admitted yet is only
        marked for admission. If no plan is found for a job, the queue's next job is tried.
        """
        ssn = self._ssn
        distant = Counter(self._distant.values())
        admits_any = gangs or self._ranking.is_shared() or self._ranking.is_ordered()

        def accepts(job: Job) -> bool:
            if not admits_any and job.pending_phase and not self._cannot_wait(job):
                return False  # it is not due, and most of a backlog ends here
            if not (is_gang(job) == gangs and self._is_overdue(job) and self._is_due(job)):
                return False
            # Otherwise a whole backlog of borrowers would be planned and admitted.
            return distant[job.queue_name] < TRIES or job.uid in self._distant or self._horizon_s(job) == inf

        queues = set(ssn.queues.values())
        for _ in range(TRIES):
            first = first_pending(ssn, accepts, queues.__contains__)
            queues = set()
            ranks = {}
            for job in first.values():
                with ssn.isolate(job):
                    ranks[job] = self._precedence(job)
            for job in sorted(ranks, key=ranks.__getitem__):
                with ssn.isolate(job):
                    if not job.pending_phase:
                        if not ssn.search_budget.allows_more(steps_taken(ssn) - self._first_step):
                            self._look_at = ssn.steady  # the next session goes on, past the jobs that now back off
                        elif self._fails(job) and job.queue is not None:
                            queues.add(job.queue)
                    elif self._prospect(job).nodes >= 1:
                        self.admits.add(job.key)
                        ssn.blocked_jobs.lift(job)
            if not queues:
                break

    def find_unplanned(self) -> list[Job]:
        """Return the jobs that may have had a reservation before the restart or reload.

        These are admitted jobs that have waited too long. Derived gangs count even if they are not admitted, because
        their admission is lost in a restart.
        """
        jobs = [job for job in self._ssn.cluster.placeable.values() if job.key not in self._table.all]
        self._back_offs, self._pauses = {}, {}
        for job in jobs:
            job.reserved = None
        jobs = [job for job in jobs if not job.pending_phase]
        jobs += [job for job in self._ssn.cluster.waiting_admission.values() if job.derived is not None]
        return self._ssn.cluster.object_faults.select(jobs, lambda job: self._is_overdue(job) and _is_stuck(job))

    def restore(self, jobs: list[Job]) -> None:
        """Reserve again for these jobs, gangs first, as far as the limits on reserved nodes allow (see `budget`)."""
        self._restore([job for job in jobs if is_gang(job)])
        self._restore([job for job in jobs if not is_gang(job)])

    def _restore(self, jobs: list[Job]) -> None:
        """Reserve for these jobs, which are all gangs or all single pods, taking one from each queue in every round."""
        _, by_name = by_queue(self._ssn, jobs)
        failures = dict.fromkeys(by_name, 0)
        while failures:
            heads = [by_name[name].pop() for name in failures if by_name[name]]
            going_on: dict[str, int] = {}
            for job in sorted(heads, key=self._precedence):
                name = job.queue_name
                if not self._is_due(job):
                    going_on[name] = failures[name]
                elif not self._admit(job) or self._fails(job):
                    if failures[name] + 1 < TRIES:
                        going_on[name] = failures[name] + 1
                elif job.key in self._table.all:
                    self._upkeep.restored.append(kept := self._table.all[job.key])
                    if kept.rank.is_gang or not kept.was_free:  # else the queue's pods find free nodes anyway
                        going_on[name] = failures[name]
            failures = going_on

    def _admit(self, job: Job) -> bool:
        """Return whether a job is admitted. If it is not yet, first hold its admission vote, ahead of `enqueue`."""
        if job.pending_phase:
            self.admits.add(job.key)
            if self._ssn.job_enqueueable(job):
                self._ssn.admit(job)
        return not job.pending_phase

    def _fails(self, job: Job) -> bool:
        """Try to reserve for a job, and return True if the job has no plan that is worth a reservation.

        The job then backs off. Return False if the job got a reservation, or if it only needs more nodes than it may
        reserve now.
        """
        ssn, last, most = self._ssn, self._too_large.get(job.uid), self._prospect(job).nodes
        if most < (1 if last is None else last.nodes):
            return False
        plan = self._planner.plan(job)
        self._distant.pop(job.uid, None)
        if plan is not None and budget.is_too_distant(ssn, job, plan, self._horizon_s(job)):
            self._distant[job.uid] = job.queue_name
        elif plan is not None and self._is_worthwhile(job, plan):
            self._back_offs.pop(job.uid, None)
            if len(plan.parts) <= most:
                self._upkeep.reserve(job, plan)
            else:
                self._too_large[job.uid] = TooLarge(len(plan.parts), ssn.steady + SIZE_S)
            return False
        is_alone = plan is None or is_gang(job) or self._may_reserve_single_node(job)
        pauses, key = (self._back_offs, job.uid) if is_alone else (self._pauses, job.queue_name)
        pauses[key] = BACK_OFF.after(pauses.get(key, NO_PAUSE), "its plan has failed", ssn.steady)
        return True

    def _is_worthwhile(self, job: Job, plan: Plan) -> bool:
        if len(plan.parts) > 1 or (plan.awaited_in_queue and is_gang(job)):
            return True
        return self._may_reserve_single_node(job) or self._planner.has_known_end(plan)

    def _may_reserve_single_node(self, job: Job) -> bool:
        """Return whether a job deserves a reservation even if it needs one node, whose pods have unknown end times.

        That is so in these cases:

        - The job is partially bound, or has waited for `starving-after`.
        - The job is within its queue's own share.
        - The job goes before a job of its queue that has a reservation.
        """
        if self._cannot_wait(job):
            return True
        if not (self._ranking.is_shared() or self._ranking.is_ordered()):
            return False
        rank = self._prospect(job).rank
        return rank.is_owed or min(rank.order.values(), default=0) < 0

    def _cannot_wait(self, job: Job) -> bool:
        if job.partially_bound or self._ranking.is_starving(job):
            return True
        reserved = self._table.in_queue(job.queue)  # mostly empty, and this runs for a whole backlog
        return bool(reserved) and any(kept.priority < job.priority for kept in reserved)

    def _horizon_s(self, job: Job) -> float:
        return self._ranking.horizon_s(job, self._prospect(job).rank)

    def _prospect(self, job: Job) -> Prospect:
        """Return the precedence that a job's reservation would have, and the most nodes that the job may reserve.

        Similar jobs share one result, which is cached until the reservations change.
        """
        table = self._table
        if self._prospects_at != table.changes:
            self._prospects_at, self._prospects = table.changes, {}
            self._ages = sorted([at for kept in table.all.values() for at in (kept.rank.created, kept.rank.since)])
        kind: Hashable = job
        is_special = self._ranking.turns.is_of(job) or job.key in self._ranking.passed
        if not (job.partially_bound or job.keeps_place or is_special):
            pods = frozenset([task.form for task in job.pending.values()]) or tuple(minimum_of(job).items())
            age = self._ranking.is_starving(job), bisect_right(self._ages, job.created)
            order = tuple(self._ranking.order(job, table.in_queue(job.queue)).items())
            kind = job.queue, job.priority, job.missing_pods(), pods, age, order
        if kind not in self._prospects:
            rank = self._planner.rank_of(job)
            self._prospects[kind] = Prospect(rank, budget.most_nodes(self._ssn, table, job, rank))
        return self._prospects[kind]

    def _precedence(self, job: Job) -> tuple[int, int, float, str]:
        """Return the sort key that decides which of the jobs of different queues may reserve first."""
        return -self._prospect(job).rank.entitlement, -job.priority, job.created, job.key

    def _is_overdue(self, job: Job) -> bool:
        """Return whether a job has waited long enough for a reservation, has none, and is not backing off.

        The job must also lack only resources. For example, it must not be waiting for its user's cap.
        """
        ssn = self._ssn
        if job.queue is None or not (job.partially_bound or job.created <= ssn.now - self._after_s):
            return False
        backs_off = self._back_offs.get(job.uid, NO_PAUSE).lasts(ssn.steady)
        if job.scale_up is not None and job.scale_up.has_new_nodes:
            backs_off = False  # an autoscaler is about to remove them
        if job.key in self._table.all or backs_off:
            return False
        is_next = _may_enter(ssn, job, job.queue) if job.pending_phase else _is_stuck(job)
        return is_next and not ssn.is_capped(job)

    def _is_due(self, job: Job) -> bool:
        """Return whether to plan a reservation now, for a job that has waited long enough.

        The job must be allowed to reserve at least one node. A single pod is skipped if it is not admitted, or if a
        similar plan in its queue was just found not worthwhile, unless `_may_reserve_single_node` holds.
        """
        ssn = self._ssn
        is_deferred = job.pending_phase or self._pauses.get(job.queue_name, NO_PAUSE).lasts(ssn.steady)
        if is_deferred and not (is_gang(job) or self._may_reserve_single_node(job)):
            return False
        return self._prospect(job).nodes >= 1


def _may_enter(ssn: Session, job: Job, queue: Queue) -> bool:
    """Return whether a job could be admitted if enough resources were free.

    The job's queue must be open, and the job's `minResources` must fit the queue's limits. Quotas must also allow the
    job now.
    """
    minimum = minimum_of(job)
    if not queue.is_open() or any(name not in ssn.space.index for name in minimum):
        return False
    return ssn.limits.could_ever_hold(job, by_column(ssn.space, minimum)) and ssn.job_enqueueable.within_limits(job)


def _is_stuck(job: Job) -> bool:
    """Return whether an admitted, valid gang has enough pods but is neither placed nor pipelined."""
    has_pods = readiness.valid(job.counts) - job.gated_count >= job.min_available
    return has_pods and job.invalid is None and not job.is_pipelined()
