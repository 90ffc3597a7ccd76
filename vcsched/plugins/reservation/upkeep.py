"""Makes, moves and ends reservations.

A reservation ends when its gang starts or is deleted. It also ends when a dry run shows that the gang would no longer
start, or only much later. A reservation moves to other nodes when these will be free sooner.
"""

from functools import partial
from itertools import count
from typing import TYPE_CHECKING, Final

from vcsched.framework.search_budget import steps_taken
from vcsched.model import readiness
from vcsched.model.job import Reserved
from vcsched.plugins.reservation import budget
from vcsched.plugins.reservation.kept import ActiveReservation, precedence
from vcsched.plugins.reservation.plan import Plan
from vcsched.plugins.reservation.planner import Planner, lacking
from vcsched.plugins.reservation.rank import OWNED, Rank, Ranking, must_be_displaced, outranks
from vcsched.queues.demand import tasks_to_start
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.plugins.reservation.lending import Guests
    from vcsched.plugins.reservation.stalls import Stalls
    from vcsched.plugins.reservation.table import ReservationTable

CHECK_S: Final = 60.0
"""The seconds after which a reservation's dry run is repeated even if nothing is known to have changed."""
CHECKS: Final = 8
"""The most periodic dry runs of reservations in one session.

The first of them, and those of reservations with a known start, also look for better nodes.
"""
MOVES: Final = 4
"""The most reservations in a session that are planned again because resources were freed."""
SLIP: Final = 2.0
"""The factor by which a borrowing job's expected wait may grow beyond its horizon before its reservation ends."""
_SAME: Final = 1e-9


class Upkeep:
    """Makes, checks, moves and ends the reservations in the table.

    `restored` has the reservations that were made before the first action of this session.
    """

    _ssn: Session

    def __init__(
        self, table: ReservationTable, ranking: Ranking, planner: Planner, guests: Guests, stalls: Stalls
    ) -> None:
        self._stalls = stalls
        self._table = table
        self._ranking = ranking
        self._guests = guests
        self._planner = planner
        self._numbers = count()
        self.restored: list[ActiveReservation] = []
        self._changes_seen = -1
        self._ranked_at = -1  # `ClusterView.changes` when the reservations were last ranked
        self._freed: list[int] = []  # rows in which resources were freed since the last session
        self._freed_at = -1  # the position in `freed_log` at that time
        self._queue_versions: dict[Queue, object] = {}  # as of the last dry runs

    # ------------------------------------------------------------------ in each session

    def begin(self, ssn: Session) -> list[Job]:
        """End the reservations that are no longer needed or have lost a node. Return the jobs that lost a node."""
        self._ssn, self.restored = ssn, []
        if self._ranking.turns.begin(ssn):
            self._ranked_at = -1
        self._end_needless(self._table.all.values())
        for key in ssn.cluster.departed:
            self._stalls.forget(key)
            self._ranking.passed.pop(key, None)
        log = ssn.cluster.freed_log
        freed, self._freed_at = log.all_since(self._freed_at) if self._table.all else None, log.position
        self._freed = [] if freed is None else [row for row in freed.tolist() if row < ssn.node_table.n]
        lost = [self._table.all[key] for key in self._table.begin(ssn)]
        for kept in lost:
            self._end(kept)
        return [kept.job for kept in lost]

    def review(self) -> None:
        """Check the reservations before the first action.

        A reservation moves if other nodes will be free sooner. It is planned again if its gang would no longer start on
        its nodes.
        """
        if self._ranked_at != self._ssn.cluster.changes:
            self._ranked_at = self._ssn.cluster.changes
            owed = [kept for kept in self._table.all.values() if kept.rank.is_owed]
            for kept in sorted(self._table.all.values(), key=precedence):
                with self._ssn.isolate(kept.job):
                    self._update_rank(kept)
            self._end_over_budget([kept for kept in owed if not kept.rank.is_owed])
        suspect, old = self._due_for_check()
        retimed = [kept for kept in suspect if kept.plan.ending_in_queue]
        waiting = [kept for kept in old if not kept.was_free]
        known = [kept for kept in waiting if not kept.job.reserved_by_guess]  # a pod may have ended early
        moving = dict.fromkeys(self._due_for_move() + waiting[:1] + known)
        tried = []
        for kept in moving:
            with self._ssn.isolate(kept.job):
                if self._stands(kept) and self._try_to_move(kept):
                    tried.append(kept)
        for kept in suspect + old:
            with self._ssn.isolate(kept.job):
                if self._stands(kept) and kept not in tried and (kept in retimed or not self._holds(kept)):
                    self._plan_again(kept, renew=True)

    def _update_rank(self, kept: ActiveReservation) -> None:
        if kept.rank.entitlement < OWNED and self._ssn.configuration.reclaims and self._ranking.is_starving(kept.job):
            self._ranking.turns.offer(kept)
        rank = self._ranking.rank(kept.job, kept.wanted, self._table.in_queue(kept.queue))
        if rank != kept.rank:
            self._table.set_rank(self._ssn, kept, rank)

    def end_started(self) -> None:
        """End the reservations that were made at the start of this session, if their gangs have started since.

        After a restart, a gang gets its reservation before any action has tried to place it, so it may start at once.
        Its reservation must then not delay other jobs until the next session.
        """
        if self.restored and self._changes_seen != self._ssn.cluster.changes:
            self._end_needless(filter(self._stands, self.restored))
            self._changes_seen = self._ssn.cluster.changes

    def end_used(self) -> None:
        """End the reservations whose gangs have started, so that no amount counts as both used and reserved."""
        self._end_needless(self._table.all.values())

    def finish(self) -> list[Job]:
        """Renew the reservations whose expected time has passed. Call it after the last action.

        Return the jobs that lost their reservations because they did not start although their nodes were free.
        """
        ssn, failed = self._ssn, []
        self.restored = []
        self._planner.after_actions()
        self.end_used()
        for kept in [kept for kept in self._table.all.values() if kept.plan.at <= ssn.now]:
            with ssn.isolate(kept.job):
                # The nodes stay reserved while it waits for terminating pods.
                if self._stands(kept) and _still_waits(ssn, kept) and not kept.job.is_pipelined():
                    self._plan_again(kept, renew=True)
                    renewed = self._table.all.get(kept.job.key)
                    if kept.was_free and renewed is not None and renewed.was_free:
                        self._end(renewed)
                        failed.append(kept.job)
        return failed

    def _end_needless(self, among: Iterable[ActiveReservation]) -> None:
        """End the reservations of gangs that no longer wait."""
        for kept in [kept for kept in among if not _still_waits(self._ssn, kept)]:
            self._end(kept)
            self._guests.keep_for_good(kept.uid)
            self._stalls.forget(kept.job.key)
            self._ranking.turns.end(kept)
            self._ranking.passed.pop(kept.job.key, None)
            if kept.rank.is_firm:
                self._ranking.note_served(kept.job)

    # ------------------------------------------------------------------ making and ending

    def reserve(self, job: Job, plan: Plan, number: int | None = None) -> ActiveReservation:
        """Reserve the nodes of `plan` for a job, and return the reservation.

        Other reservations on these nodes move or end. If this one replaces an earlier reservation of the job, pass the
        `number` of that reservation, so that the job keeps its seniority.
        """
        rank, there = self._planner.rank_of(job), [self._table.at(self._ssn.nodes[name].row) for name in plan.parts]
        displaced = [kept for kept in dict.fromkeys(there) if kept is not None]
        behind = [kept for kept in self._table.all.values() if outranks(rank, kept)] if number is None else []
        for kept in displaced:
            self._end(kept)
        new = self._add(job, plan, next(self._numbers) if number is None else number, rank)
        self._end_over_budget([kept for kept in behind if self._stands(kept)])
        for kept in [kept for kept in displaced + behind if not self._stands(kept)]:
            if kept.queue is job.queue:
                new.passed.add(kept.job.key)
                self._note_passed(kept, job)
            else:
                new.passed |= kept.passed
        for kept in displaced:
            self._move_aside(kept)
        return new

    def _note_passed(self, kept: ActiveReservation, by: Job) -> None:
        self._ranking.note_passed(kept.job, by)
        kept.passed.clear()
        self._ranked_at = -1

    def _move_aside(self, kept: ActiveReservation) -> None:
        """Plan a reservation again, on unreserved nodes, right after another job has taken some of its nodes.

        Doing so at once lets it keep the other nodes that it has drained, before other pods fill them.
        """
        if (most := budget.most_nodes(self._ssn, self._table, kept.job, kept.rank)) < 1:
            return
        unreserved = [node.row for node in self._ssn.nodes.values() if self._table.at(node.row) is None]
        plan = self._planner.plan(kept.job, unreserved)
        if plan is not None and len(plan.parts) <= most:
            self._add(kept.job, plan, kept.number, kept.rank)

    def _end_over_budget(self, reservations: list[ActiveReservation]) -> None:
        for kept in sorted(reservations, key=precedence, reverse=True):
            if len(kept.rows) > budget.most_nodes(self._ssn, self._table, kept.job, kept.rank):
                self._end(kept)

    def _add(self, job: Job, plan: Plan, number: int, rank: Rank) -> ActiveReservation:
        ssn = self._ssn
        job.reserved = Reserved(tuple(plan.parts), plan.at) if plan.parts else None
        job.reserved_by_guess = not self._planner.has_known_end(plan)
        ssn.scale_ups.note_reservation(job, plan.awaited())
        kept = ActiveReservation(
            ssn, job, tasks_to_start(job), plan, partial(self._planner.known_ends, job), number, rank
        )
        kept.lends = self._guests.are_allowed and bool(kept.rows) and not kept.was_free
        self._table.add(kept)
        if rank.entitlement < OWNED:  # after a restart, a turn must resume before owners take what it has drained
            self._update_rank(kept)
        self._note_overruns(kept, strict=False)
        if job.queue is not None:
            self._queue_versions.setdefault(job.queue, _version_of(ssn, job.queue))
        ssn.reconsider(job)  # later reservations no longer apply to it
        return kept

    def _end(self, kept: ActiveReservation, *, is_renewed: bool = False) -> None:
        """End a reservation, and have the jobs that it blocked retried."""
        job = self._table.remove(kept.job.key, is_renewed=is_renewed).job
        job.reserved = None
        if job.placeable:
            self._ssn.reconsider(job)
        self._ssn.committed()

    def _stands(self, kept: ActiveReservation) -> bool:
        return self._table.all.get(kept.job.key) is kept

    # ------------------------------------------------------------------ checking and moving

    def _due_for_check(self) -> tuple[list[ActiveReservation], list[ActiveReservation]]:
        """Return the reservations whose dry run must be repeated, in two lists.

        The first has all reservations whose nodes or queue have changed. The second has up to `CHECKS` others, which
        have gone unchecked for the longest time.
        """
        reservations, before = self._table.all.values(), self._ssn.steady - CHECK_S
        versions = {kept.queue: _version_of(self._ssn, kept.queue) for kept in reservations if kept.queue is not None}
        changed = {queue for queue, version in versions.items() if self._queue_versions.get(queue, version) != version}
        self._queue_versions = versions
        suspect, old = [], []
        for kept in reservations:
            if kept.is_suspect or kept.queue in changed:
                suspect.append(kept)
            elif kept.checked_at <= before:
                old.append(kept)
        return suspect, sorted(old, key=lambda kept: kept.checked_at)[:CHECKS]

    def _due_for_move(self) -> list[ActiveReservation]:
        """Return up to `MOVES` reservations that should be planned again because resources were freed.

        A reservation is due in two cases:

        - One of the gang's pods now fits a node that the gang may reserve.
        - A pod has left one of the reserved nodes, and the reservation allows guests. Perhaps only guests are left.
        """
        ssn, table = self._ssn, self._table
        if not self._freed:
            return []
        unreserved = [row for row in self._freed if table.at(row) is None]
        borrowed = [row for row in self._freed if (kept := table.at(row)) and must_be_displaced(kept.rank)]
        waiting = [kept for kept in table.all.values() if not kept.was_free]
        due = {kept for row in self._freed if (kept := table.at(row)) and kept.lends}
        due |= _could_use(ssn, [kept for kept in waiting if kept.rank.is_owed], unreserved + borrowed)
        due |= _could_use(ssn, [kept for kept in waiting if not kept.rank.is_owed], unreserved)
        return sorted(due, key=precedence)[:MOVES]

    def _try_to_move(self, kept: ActiveReservation) -> bool:
        """Look for better nodes for a reservation. Return False if the session has no search budget left for that."""
        ssn, search = self._ssn, ("reservation", kept.uid)
        if not ssn.search_budget.allows(search):
            return False
        start = steps_taken(ssn)
        self._plan_again(kept, renew=kept.is_suspect or kept.plan.at <= ssn.now)
        ssn.search_budget.failed(search, steps_taken(ssn) - start)
        return True

    def _holds(self, kept: ActiveReservation) -> bool:
        """Repeat a reservation's dry run, and return whether its gang would still start on the reserved nodes."""
        kept.checked_at, kept.is_suspect = self._ssn.steady, False
        self._note_overruns(kept, strict=False)
        return self._planner.plan(kept.job, kept.rows, is_timed=False) is not None

    def _plan_again(self, kept: ActiveReservation, *, renew: bool) -> None:
        """Choose a reservation's nodes again.

        If only guests (evictable pods on the reserved nodes) keep the gang from starting, evict them. If the nodes stay
        the same, the reservation keeps its expected time, unless `renew` is set.
        """
        ssn, job = self._ssn, kept.job
        kept.checked_at, kept.is_suspect = ssn.steady, False
        self._note_overruns(kept, strict=kept.plan.at <= ssn.now)
        plan = self._planner.plan(job)
        if plan is not None and self._guests.are_allowed:
            with self._planner.planning():
                plan = self._planner.plan(job) if self._guests.recall(job, plan) else plan
        for passer in [] if plan is None else kept.passers_in(plan):
            self._note_passed(kept, passer)
        nodes = 0 if plan is None else len(plan.parts)
        if nodes > len(kept.rows) and nodes > budget.most_nodes(ssn, self._table, job, kept.rank):
            plan = self._planner.plan(job, kept.rows)
        if plan is not None and plan.parts.keys() != kept.plan.parts.keys():
            plan = self._better_of(kept, plan)
        if plan is not None and (self._is_stalled(job, plan) or self._has_slipped(kept, plan)):
            plan = None
        if plan is not None and not renew and self._is_unchanged(kept, plan):
            return
        self._end(kept, is_renewed=plan is not None)
        if plan is not None:
            self.reserve(job, plan, kept.number).passed |= kept.passed

    def _is_unchanged(self, kept: ActiveReservation, new: Plan) -> bool:
        """Return whether a new plan equals the reservation's plan, apart from a new guess of when the same pods end."""
        old = kept.plan
        if new.parts.keys() != old.parts.keys() or set(new.ending_in_queue) != set(old.ending_in_queue):
            return False
        is_guess = not self._planner.has_known_end(new)
        return not new.is_free() and is_guess == kept.job.reserved_by_guess and (is_guess or new.at == old.at)

    def _better_of(self, kept: ActiveReservation, moved: Plan) -> Plan:
        """Choose between `moved`, a plan on other nodes, and a new plan on the nodes that are already reserved.

        Resources that are drained already are certain, but a guessed end time is not. So `moved` wins in these cases:

        - Its start follows from known end times, or from the queue's limits.
        - More of its resources are free already.
        - The guesses rest on recorded run times, and `moved` has as much free or halves the wait.
        - The reserved nodes no longer work.
        """
        ssn = self._ssn
        if moved.waits_for_queue or self._planner.has_known_end(moved):
            return moved
        has_records = bool(ssn.cluster.lengths.seen)
        if lacking(ssn, moved) - lacking(ssn, kept.plan) < (_SAME if has_records else -_SAME):
            return moved
        same = self._planner.plan(kept.job, kept.rows)
        return moved if same is None or (has_records and 2 * (moved.at - ssn.now) < same.at - ssn.now) else same

    def _has_slipped(self, kept: ActiveReservation, plan: Plan) -> bool:
        """Return whether a borrowing job's expected start has moved so far ahead that its reservation should end.

        The limit is `SLIP` times the wait that a new reservation would be allowed.
        """
        return budget.is_too_distant(self._ssn, kept.job, plan, SLIP * self._ranking.horizon_s(kept.job, kept.rank))

    def _is_stalled(self, job: Job, plan: Plan) -> bool:
        """Return whether a job has waited for pods of unknown run time for too long."""
        if self._planner.has_known_end(plan):
            return False
        return self._stalls.gives_up(job, len(plan.awaited()), self._ssn.now, self._ssn.steady)

    def _note_overruns(self, kept: ActiveReservation, *, strict: bool) -> None:
        """Look for pods on the reserved nodes that have run for longer than their stated run-time estimates.

        All estimates of such a pod's namespace are then ignored for a while. A small overrun is tolerated unless
        `strict` is set, as it is for a gang that should have started by now.
        """
        ssn = self._ssn
        for name in kept.plan.parts:
            for task in ssn.cluster.lengths.declaring(ssn.nodes[name].tasks.values()):
                ssn.cluster.lengths.note_overrun(task, ssn.now, strict=strict)


def _could_use(ssn: Session, reservations: list[ActiveReservation], rows: list[int]) -> set[ActiveReservation]:
    """Return the reservations whose gangs have a pod that fits the free resources of a node in `rows`."""
    free = ssn.node_table.future[:, rows]
    requests = {request for kept in reservations for request in kept.requests}
    fitting = {request for request in requests if slots_in(free, request.items).any()}
    return {kept for kept in reservations if not fitting.isdisjoint(kept.requests)}


def _version_of(ssn: Session, queue: Queue) -> object:
    """Return a value that changes with a queue's limits and state."""
    return [each.obj.spec for each in ssn.limits.lineage(queue)], queue.obj.status.state


def _still_waits(ssn: Session, kept: ActiveReservation) -> bool:
    """Return whether a gang still needs its reservation.

    All of these must hold:

    - The gang still has pods, and is in the same queue.
    - The gang is admitted, and has not started.
    - The gang is within limits such as its user's cap.
    - No error is recorded for the gang.
    """
    job = kept.job
    if job.fault:
        return False
    if not kept.rows and job.scale_up is not None and (job.scale_up.is_open or job.scale_up.cause):
        return False  # it has had its turn to ask for nodes
    if not job.is_pipelined() and ssn.limits.holds_back(job):
        return False
    is_same = job.uid == kept.uid and job.queue is kept.queue
    has_pods = bool(job.pending) or readiness.holding(job.counts) + readiness.waiting(job.counts) > 0
    return is_same and has_pods and ssn.jobs.get(job.key) is job and not job.is_ready() and not job.pending_phase
