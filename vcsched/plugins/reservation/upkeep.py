"""Makes, moves and ends reservations.

A reservation ends when its gang starts or is deleted, or when a trial shows that the gang would no longer start. It
moves to other nodes when they will be free sooner. If its nodes were free and the gang has not started, the queue's
share is what holds it back: the nodes are then released, and only the share stays reserved for a while.
"""

from __future__ import annotations

from collections import Counter
from contextlib import contextmanager
from functools import partial
from itertools import count
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.framework.faults import FAULTS
from vcsched.framework.search_budget import steps_taken
from vcsched.model import readiness
from vcsched.model.job import Reserved
from vcsched.model.status import RELEASING
from vcsched.placement.eligibility import may_be_placed
from vcsched.plugins.reservation import budget, owners
from vcsched.plugins.reservation.domains import plan_in_domains
from vcsched.plugins.reservation.kept import ActiveReservation
from vcsched.plugins.reservation.outlook import Outlook
from vcsched.plugins.reservation.plan import Plan, make_plan, needed_by
from vcsched.plugins.reservation.trial import queue_would_allow
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterator

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.lending import Guests
    from vcsched.plugins.reservation.stalls import Stalls
    from vcsched.plugins.reservation.together import ReservationTable

AGAIN_S: Final = 600.0
"""The duration of a reservation of queue share without nodes."""
CHECK_S: Final = 60.0
"""The age at which a reservation's trial is repeated without a known cause."""
CHECKS: Final = 8
"""The most such trials in a session. The first of them also looks for better nodes."""
MOVES: Final = 4
"""The most reservations in a session that are planned again because resources were freed."""
_SAME: Final = 1e-9


class Upkeep:
    """The owner of the table of reservations.

    `is_planning` is True during a trial, in which reservations do not apply. `restored` has the reservations that were
    made before the first action of this session.
    """

    _ssn: Session
    _shared_outlook: Outlook

    def __init__(self, table: ReservationTable, guests: Guests, stalls: Stalls, learns: bool) -> None:
        self._stalls = stalls
        self._table = table
        self._guests = guests
        self._learns = learns
        self._numbers = count()
        self.is_planning = False
        self.restored: list[ActiveReservation] = []
        self._changes_seen = -1
        self._judged_at = -1  # `ClusterView.changes` when it was last decided which reservations yield
        self._freed: list[int] = []  # rows in which resources were freed since the last session
        self._freed_at = -1  # the position in `freed_log` at that time
        self._no_nodes: set[Hashable] = set()  # signatures of gangs without a plan, valid until anything changes
        self._no_nodes_at = -1  # `ClusterView.changes` at that time
        self._queue_versions: dict[Queue, object] = {}  # as of the last trials

    # ------------------------------------------------------------------ in each session

    def begin(self, ssn: Session) -> list[Job]:
        """End the reservations that are no longer needed or have lost a node, and return the jobs of the latter."""
        self._ssn, self._shared_outlook = ssn, Outlook(ssn, self._ends_on_node)
        self.is_planning = False
        self.restored = []
        self._no_nodes.clear()
        self._end_needless()
        for key in ssn.cluster.departed:
            self._stalls.forget(key)
        log = ssn.cluster.freed_log
        freed, self._freed_at = log.all_since(self._freed_at) if self._table.all else None, log.position
        self._freed = [] if freed is None else [row for row in freed.tolist() if row < ssn.node_table.n]
        lost = [self._table.all[key] for key in self._table.begin(ssn)]
        for kept in lost:
            self._end(kept)
        return [kept.job for kept in lost]

    def review(self) -> None:
        """Move reservations to better nodes, and replace those on whose nodes the gang would no longer start."""
        if self._judged_at != self._ssn.cluster.changes:
            self._judged_at = self._ssn.cluster.changes
            for kept in self._table.all.values():
                self._table.set_yielding(kept, owners.yields(self._ssn, kept.job))
        suspect, old = self._due_for_check()
        moving: dict[ActiveReservation, None] = {}
        if not self._ssn.compat.fixed_reservations:
            moving = dict.fromkeys(self._due_for_move() + [kept for kept in old if _floats(kept)][:1])
        tried = [kept for kept in moving if self._stands(kept) and self._try_to_move(kept)]
        for kept in suspect + old:
            if self._stands(kept) and kept not in tried and not self._holds(kept):
                self._plan_again(kept, renew=True)

    def end_started(self) -> None:
        """End the restored reservations whose gangs have started in this session. Such a gang may have fitted all
        along, and must then not delay other jobs until the next session."""
        if self._changes_seen == self._ssn.cluster.changes or self.is_planning:
            return
        for kept in self.restored:
            if kept.job.is_ready() and self._stands(kept):
                self._end(kept)
        self._changes_seen = self._ssn.cluster.changes

    def finish(self) -> bool:
        """After the last action, renew the reservations whose expected time has passed. Returns whether a gang has
        started, so that its part of the budget can be given out before other jobs take the free nodes."""
        ssn = self._ssn
        self.restored = []
        has_ended = not ssn.compat.fixed_reservations and self._end_needless()
        for kept in [kept for kept in self._table.all.values() if kept.plan.at <= ssn.now]:
            if not self._stands(kept) or not _still_waits(ssn, kept):
                continue
            if kept.job.is_pipelined():  # the nodes stay reserved while it waits for terminating pods
                continue
            if not (kept.was_free and kept.rows):
                self._plan_again(kept, renew=True)
                continue
            self._end(kept)
            if self._plan(kept.job, None) is not None:
                self._add(kept.job, Plan(ssn.now + AGAIN_S, {}), next(self._numbers))
        return has_ended

    def _end_needless(self) -> bool:
        """End the reservations of gangs that no longer wait, and return whether there were any."""
        needless = [kept for kept in self._table.all.values() if not _still_waits(self._ssn, kept)]
        for kept in needless:
            self._end(kept)
            self._guests.keep_for_good(kept.uid)
            self._stalls.forget(kept.job.key)
        return bool(needless)

    # ------------------------------------------------------------------ making and ending

    def plan_for(self, job: Job) -> Plan | None:
        """Return a job's earliest plan on the nodes that are open to it, or None."""
        return self._plan(job, None, avoids_reserved=True)

    def has_known_end(self, plan: Plan) -> bool:
        """Return whether every pod that a plan waits for is terminating or has a known end that is still to come."""
        now, lengths = self._ssn.now, self._ssn.cluster.lengths
        return all(
            task.status == RELEASING or (lengths.known_end(task, now, learned=self._learns) or now) > now
            for task in plan.awaited()
        )

    def reserve(self, job: Job, plan: Plan, number: int | None = None) -> None:
        """Give a job the nodes of a plan, and end the reservations that it displaces. `number` is that of the
        reservation which this one replaces."""
        for kept in budget.displaced_by(self._ssn, self._table, job, plan):
            self._end(kept)
        job.reserved = Reserved(tuple(plan.parts), plan.at)
        self._add(job, plan, next(self._numbers) if number is None else number)

    def put_behind(self, job: Job) -> None:
        """End the reservations that younger jobs of a released gang's queue have made while it ran, provided that the
        gang has a plan. It happens once."""
        rivals = [kept for kept in self._table.in_queue(job.queue) if kept.priority == job.priority]
        younger = [kept for kept in rivals if kept.job.created > job.created and not kept.job.partially_bound]
        if younger and self._plan(job, None) is not None:
            job.keeps_place = False
            for kept in younger:
                self._end(kept)

    def _add(self, job: Job, plan: Plan, number: int) -> None:
        ssn = self._ssn
        kept = ActiveReservation(ssn, job, needed_by(job), plan, partial(self._known_end, job), number)
        kept.is_gang, kept.is_borrower = budget.is_gang(ssn, job), budget.is_borrower(ssn, job)
        kept.lends = self._guests.are_allowed and not kept.was_free
        self._table.add(kept)
        self._table.set_yielding(kept, owners.yields(ssn, job))
        self._note_overruns(kept, strict=False)
        if job.queue is not None:
            self._queue_versions.setdefault(job.queue, _version_of(job.queue))
        ssn.reconsider(job)  # later reservations no longer apply to it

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
        """Return the reservations whose trial must be repeated: all whose nodes or queue have changed, and the oldest
        of the others."""
        reservations, before = self._table.all.values(), self._ssn.steady - CHECK_S
        versions = {queue: _version_of(queue) for kept in reservations if (queue := kept.queue) is not None}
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
        """Return the first `MOVES` reservations for which freed resources matter: an unreserved node now has enough for
        one of the gang's pods, or a pod has left a node that the gang lends."""
        ssn, table = self._ssn, self._table
        if not self._freed:
            return []
        rows = [row for row in self._freed if table.at(row) is None]
        own = {table.at(row) for row in self._freed}
        most = ssn.node_table.future[:, rows].max(axis=1, initial=0.0).tolist()
        due = [
            kept
            for kept in table.all.values()
            if _floats(kept) and ((kept.lends and kept in own) or _could_use(ssn, kept, rows, most))
        ]
        return sorted(due, key=lambda kept: (-kept.priority, kept.number))[:MOVES]

    def _try_to_move(self, kept: ActiveReservation) -> bool:
        """Look for better nodes if the session's search budget allows it, and return whether it does."""
        ssn, search = self._ssn, ("reservation", kept.uid)
        if not ssn.search_budget.allows(search):
            return False
        start = steps_taken(ssn)
        self._plan_again(kept, renew=kept.is_suspect or kept.plan.at <= ssn.now)
        ssn.search_budget.failed(search, steps_taken(ssn) - start)
        return True

    def _holds(self, kept: ActiveReservation) -> bool:
        """Repeat a reservation's trial, and return whether its gang would still start on the reserved nodes."""
        kept.checked_at, kept.is_suspect = self._ssn.steady, False
        self._note_overruns(kept, strict=False)
        return self._plan(kept.job, kept.rows or None) is not None

    def _plan_again(self, kept: ActiveReservation, *, renew: bool) -> None:
        """Choose a reservation's nodes again, and evict its guests if only they keep the gang from starting. Unless
        `renew` is set, a reservation that would stay as it is keeps its expected time."""
        ssn, job = self._ssn, kept.job
        kept.checked_at, kept.is_suspect = ssn.steady, False
        self._note_overruns(kept, strict=kept.plan.at <= ssn.now)
        plan = self.plan_for(job)
        if plan is not None and self._guests.are_allowed and self._recall(job, plan):
            plan = self.plan_for(job)
        if (
            plan is not None
            and len(plan.parts) > len(kept.rows)
            and not budget.allows(ssn, self._table, job, len(plan.parts))
        ):
            plan = self._plan(job, kept.rows) if kept.rows else None
        if plan is not None and kept.rows and plan.parts.keys() != kept.plan.parts.keys():
            plan = self._better_of(kept, plan)
        if plan is not None and self._is_stalled(job, plan):
            plan = None
        if plan is not None and not renew and plan.parts.keys() == kept.plan.parts.keys() and not plan.is_free():
            return
        keeps_number = not ssn.compat.fixed_reservations
        self._end(kept, is_renewed=plan is not None and keeps_number)
        if plan is not None:
            self.reserve(job, plan, kept.number if keeps_number else None)

    def _better_of(self, kept: ActiveReservation, moved: Plan) -> Plan:
        """Return a plan on other nodes, or a new one on the reserved nodes if the move gives up more than it gains.

        What has been drained is certain, and a guessed end is not. So a move that rests on guesses must find more free,
        unless recorded run times say that it is no worse, or that it halves the wait.
        """
        ssn = self._ssn
        if ssn.compat.fixed_reservations or self.has_known_end(moved):
            return moved
        has_records = bool(ssn.cluster.lengths.seen)
        if _lacking(ssn, moved) - _lacking(ssn, kept.plan) < (_SAME if has_records else -_SAME):
            return moved
        staying = self._plan(kept.job, kept.rows)
        if staying is None or (has_records and 2 * (moved.at - ssn.now) < staying.at - ssn.now):
            return moved
        return staying

    def _is_stalled(self, job: Job, plan: Plan) -> bool:
        """Return whether a job has waited for pods of unknown run time for too long."""
        if self._ssn.compat.fixed_reservations or self.has_known_end(plan):
            return False
        return self._stalls.gives_up(job, len(plan.awaited()), self._ssn.now, self._ssn.steady)

    def _recall(self, job: Job, plan: Plan) -> bool:
        """Call `Guests.recall` without the limits that reservations add."""
        with self.planning():
            return self._guests.recall(job, plan)

    @contextmanager
    def planning(self) -> Iterator[None]:
        """Return a context in which reservations do not apply."""
        self.is_planning = True
        try:
            yield
        finally:
            self.is_planning = False

    def _note_overruns(self, kept: ActiveReservation, *, strict: bool) -> None:
        """Withdraw the credit of namespaces whose pods on the reserved nodes have outrun their estimates. With
        `strict`, for a gang that should have started by now, there is no tolerance."""
        ssn = self._ssn
        for name in kept.plan.parts:
            for task in ssn.nodes[name].tasks.values():
                ssn.cluster.lengths.note_overrun(task, ssn.now, strict=strict)

    # ------------------------------------------------------------------ planning

    def _plan(self, job: Job, among: list[int] | None, *, avoids_reserved: bool = False) -> Plan | None:
        """Return a plan as `make_plan` does, or None if the job may not be placed or its queue's limits rule it out. A
        plugin's error counts as a failed plan of this job only."""
        ssn, queue, tasks = self._ssn, job.queue, needed_by(job)
        if not tasks or queue is None or readiness.counted(job.counts) + len(tasks) < job.min_available:
            return None
        self.is_planning = True
        try:
            if not may_be_placed(ssn, job) or not queue_would_allow(ssn, queue, tasks):
                return None
            taken = budget.closed_to(ssn, self._table, job) if avoids_reserved else set()
            plan = self._plan_without(job, tasks, taken, among)
            while plan is not None and (late := _too_late(ssn, plan)):
                taken = {*taken, *late}
                plan = self._plan_without(job, tasks, taken, among)
            return plan
        except FAULTS as error:
            ssn.faults.caught(error, "the job that it fails for gets no reservation")
        finally:
            self.is_planning = False
        return None

    def _plan_without(
        self, job: Job, tasks: list[Task], taken: Collection[str], among: list[int] | None
    ) -> Plan | None:
        ssn = self._ssn
        if (layout := ssn.topology.layout(job)) is not None and not layout.is_implied:
            return plan_in_domains(ssn, layout.gang, tasks, taken, self._outlook(job), among)
        if among is not None:
            return make_plan(ssn, tasks, taken, self._outlook(job), among)
        return self._plan_anywhere(job, tasks, taken)

    def _plan_anywhere(self, job: Job, tasks: list[Task], taken: Collection[str]) -> Plan | None:
        """Return a plan on any nodes but `taken`. A failure can take a pass over all pods, and a backlog has many equal
        gangs, so it is cached by priority, `taken` and pod shapes until the cluster changes or the session ends."""
        ssn = self._ssn
        if self._no_nodes_at != ssn.cluster.changes:
            self._no_nodes_at = ssn.cluster.changes
            self._no_nodes.clear()
        shapes = Counter([ssn.search.ask(task).shape for task in tasks])
        signature = job.priority, frozenset(taken), frozenset(shapes.items())
        if signature in self._no_nodes:
            return None
        plan = make_plan(ssn, tasks, taken, self._outlook(job))
        if plan is None:
            self._no_nodes.add(signature)
        return plan

    def _outlook(self, job: Job) -> Outlook:
        """Return the ends of pods as a job sees them. Only its own pods, its guests and a stall make a difference."""
        if job.is_all_pending() and not self._guests.has_any(job) and not self._stalls.is_paused(self._ssn.steady):
            return self._shared_outlook
        return Outlook(self._ssn, partial(self._expected_ends, job))

    def _known_end(self, job: Job, task: Task, now: float) -> float | None:
        if self._guests.is_guest_of(job, task):
            return now
        return self._ssn.cluster.lengths.known_end(task, now, learned=self._learns)

    def _ends_on_node(self, tasks: list[Task]) -> list[float]:
        return self._ssn.cluster.lengths.expected_ends(tasks, self._ssn.now, learned=self._learns)

    def _expected_ends(self, job: Job, tasks: Collection[Task]) -> list[float]:
        ssn, guests = self._ssn, self._guests
        others = [task for task in tasks if not guests.is_guest_of(job, task)]
        ends = self._ends_on_node(others)
        for place, task in enumerate(others) if job.key not in self._table.all else ():
            if self._stalls.has_outlasted(task, ssn.steady) and (self._known_end(job, task, ssn.now) or 0.0) <= ssn.now:
                ends[place] = inf
        for place, task in enumerate(others) if not job.is_all_pending() else ():
            if task.job is job and task.status != RELEASING:
                ends[place] = inf  # a gang's pods do not end before it is complete
        if len(others) == len(tasks):
            return ends
        of_others = dict(zip(others, ends, strict=True))
        return [of_others[task] if task in of_others else guests.end_of(task) for task in tasks]


def _too_late(ssn: Session, plan: Plan) -> list[str]:
    """If a plan's pods would run into a maintenance, return all nodes that go down before they would end."""
    health = ssn.cluster.health
    for name, part in plan.parts.items() if health.starts else ():
        end = plan.at + max([health.needed_s(task) for task in part.tasks])
        if ssn.nodes[name].health.is_due_by(end):
            return [other for other, node in health.marked.items() if node.health.is_due_by(end)]
    return []


def _lacking(ssn: Session, plan: Plan) -> float:
    """Return how much of a plan's amounts is not free yet, as the sum of the missing fractions of all resources."""
    future = ssn.node_table.cells.future
    wanted: Counter[int] = Counter()
    missing: Counter[int] = Counter()
    for name, part in plan.parts.items():
        for column, amount in part.amounts.items():
            wanted[column] += int(amount)
            missing[column] += int(max(0.0, amount - max(0.0, future[column][ssn.nodes[name].row])))
    return sum([missing[column] / amount for column, amount in wanted.items() if amount])


def _floats(kept: ActiveReservation) -> bool:
    """Return whether a reservation has nodes, and better ones could exist."""
    return bool(kept.rows) and not kept.was_free


def _could_use(ssn: Session, kept: ActiveReservation, rows: list[int], most: list[float]) -> bool:
    """Return whether one of these nodes has the resources for a pod of the gang. `most` is their maximum by column."""
    future = ssn.node_table.cells.future
    for request in kept.requests:
        if all(most[column] > amount - EPSILON for column, amount in request.items):
            for row in rows:
                if all(future[column][row] > amount - EPSILON for column, amount in request.items):
                    return True
    return False


def _version_of(queue: Queue) -> object:
    """Return a value that changes with a queue's limits and state."""
    return queue.obj.spec, queue.obj.status.state


def _still_waits(ssn: Session, kept: ActiveReservation) -> bool:
    """Return whether the gang of a reservation still has pods in the same queue, is admitted, and has not started."""
    job = kept.job
    is_same = job.uid == kept.uid and job.queue is kept.queue
    has_pods = bool(job.pending) or readiness.holding(job.counts) + readiness.waiting(job.counts) > 0
    return is_same and has_pods and ssn.jobs.get(job.key) is job and not job.is_ready() and not job.pending_phase
