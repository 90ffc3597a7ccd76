"""reservation: a gang that has waited too long keeps the nodes that will be free soonest.

Where small jobs take every gap, a large gang never finds its nodes free at the same time. So the first gang of a
queue that has waited longer than `after` keeps some, the ones that will be free soonest. Until then others run there
if they are known to end before, or fit beside it; so do more important ones. Nothing is evicted. The next gangs of the
queue do the same as long as all that is kept is a small part of the nodes. A gang that has lost pods does not wait for
`after`, since what it still holds is of no use.

A reservation ends with its job, and when it cannot come true. When its time has come and pods are still there, it is
planned again: nodes that are free by now stay in it. Where they all are free and the gang has not started, its queue's
share holds it back: then others may have the nodes, and the share alone is kept for a while.
"""

from __future__ import annotations

from copy import copy
from itertools import chain, count
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.framework.orders import first_pending
from vcsched.framework.plugin import ABSTAIN, PERMIT, Plugin
from vcsched.kube.objects import VolcanoJob
from vcsched.model import readiness
from vcsched.model.job import Reserved
from vcsched.model.waiting.blocked import RetryHint
from vcsched.plugins.reservation.kept import Kept
from vcsched.plugins.reservation.plan import Plan, make_plan, needed_by
from vcsched.plugins.reservation.together import Asker, Together, named

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Sequence

    from vcsched.conf.arguments import Arguments
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.session import Session
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.lengths import Lengths
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.search.openings import Openings

LOOK_S = 10.0
"""Who has waited too long is looked for this often."""
AGAIN_S = 600.0
"""After this time nodes are looked for again that could not be found, or did not help."""
MOST, FEW = 0.5, 0.02
"""The parts of all nodes that may be kept when a further queue's first gang, or a further gang of a queue, asks for
some. A single gang may have more."""


class Standing(NamedTuple):
    """The least priority of reservations that a pod must respect, how long it is said to run, and the key of its job if
    something is kept for that."""

    priority: float
    length_s: float | None
    key: str


class Reservation(Plugin):
    name = "reservation"
    kinds = (VolcanoJob,)

    _ssn: Session
    _lengths: Lengths

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._after_s = args.duration_s("after", "10m")
        self._learns = args.bool("learn", False)
        self._together = Together()
        self._kept = self._together.all
        self._numbers = count()
        self._room_for: dict[str, str] = {}  # by queue, the job for which others were last measured
        self._let_in: set[str] = set()  # keys of jobs that are admitted whatever the cluster holds
        self._look_at = 0.0
        self._in_vain: dict[str, float] = {}  # by uid, jobs that no nodes could take, and when to look again

    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._lengths = ssn.cluster.lengths
        self._is_asking = False
        for key in [key for key, kept in self._kept.items() if not _still_waits(ssn, kept)]:
            self._end(key)
        for key in self._together.begin(ssn):
            self._end(key)
        if self._let_in:
            ssn.job_enqueueable.add(self, self.vote, unblocks=True)
        if self._kept:
            ssn.predicate.add(self, vector=self.keep, reads="job", version=self.version, hint=self.nodes_hint)
            ssn.allocatable.add(
                self, self.leaves_share, why=self.why_not, hint=self.hint, alike=self.standing, under=self.under
            )

    def close(self, ssn: Session) -> None:
        """Plan what is overdue again, and see who has waited too long."""
        for kept in [kept for kept in self._kept.values() if kept.plan.at <= ssn.now]:
            if _still_waits(ssn, kept):
                self._end(kept.job.key)
                self._reserve(kept.job, share_only=kept.was_free)
        if ssn.steady >= self._look_at:
            self._look_at = ssn.steady + LOOK_S
            self._let_in.clear()
            self._in_vain = {uid: until for uid, until in self._in_vain.items() if until > ssn.steady}
            for job in self._next_of_queues():
                if not job.pending_phase:
                    self._reserve(job)
                elif self._may_keep(job.queue, 1):
                    self._let_in.add(job.key)
                    ssn.blocked_jobs.lift(job)

    def vote(self, job: Job) -> int:
        """A gang must be admitted before anything can be kept for it, and a full cluster admits no large one."""
        return PERMIT if job.key in self._let_in else ABSTAIN

    # ------------------------------------------------------------------ who

    def _next_of_queues(self) -> list[Job]:
        """Return each queue's first overdue gang without a reservation, in the order in which overdue gangs arrived."""
        ssn, before = self._ssn, self._ssn.now - self._after_s

        def is_overdue(job: Job) -> bool:
            if job.queue is None or not (job.partially_bound or job.created <= before):
                return False
            if job.key in self._kept or job.uid in self._in_vain:
                return False
            return self._may_enter(job, job.queue) if job.pending_phase else _is_stuck(job)

        first = first_pending(ssn, is_overdue, lambda queue: self._may_keep(queue, 1))
        found = []
        for job in chain(ssn.cluster.waiting_admission.values(), ssn.cluster.placeable.values()):
            if len(first) <= 1:
                break
            if job.queue is not None and job.queue in first and is_overdue(job):
                found.append(first.pop(job.queue))
        return [*found, *first.values()]

    def _may_enter(self, job: Job, queue: Queue) -> bool:
        """Whether the queue is open and may ever hold the job's minimum."""
        index, capability = self._ssn.space.index, self._ssn.queue_table.cells.capability
        return queue.is_open(self._ssn.compat.stateless_queue_closed) and not any(
            name not in index or amount > capability[index[name]][queue.row]
            for name, amount in (job.min_resources or {}).items()
        )

    def _may_keep(self, queue: Queue | None, more: int) -> bool:
        """Whether a job of the queue may keep so many further nodes."""
        kept, is_first = len(self._together.nodes), not self._together.has_some_in(queue)
        return not kept or kept + more <= (MOST if is_first else FEW) * len(self._ssn.nodes)

    def _reserve(self, job: Job, *, share_only: bool = False) -> None:
        ssn, tasks = self._ssn, needed_by(job)
        if share_only and tasks:
            self._begin(job, tasks, Plan(ssn.now + AGAIN_S, {}))
            return
        if not self._may_keep(job.queue, 1):
            return  # whatever the plan would be
        plan = make_plan(ssn, tasks, self._together.nodes, self._expected_ends) if tasks else None
        if plan is None:
            self._in_vain[job.uid] = ssn.steady + AGAIN_S
        elif self._may_keep(job.queue, len(plan.parts)):
            self._begin(job, tasks, plan)
            job.reserved = Reserved(tuple(plan.parts), plan.at)

    def _known_end(self, task: Task, now: float) -> float | None:
        return self._lengths.known_end(task, now, learned=self._learns)

    def _expected_ends(self, tasks: Collection[Task]) -> list[float]:
        return self._lengths.expected_ends(tasks, self._ssn.now, learned=self._learns)

    def _begin(self, job: Job, tasks: Sequence[Task], plan: Plan) -> None:
        self._together.add(Kept(self._ssn, job, tasks, plan, self._known_end, next(self._numbers)))
        self._ssn.reconsider(job)  # it has not to wait for others any more

    def _end(self, key: str) -> None:
        """Others may have the nodes."""
        job = self._together.remove(key).job
        job.reserved = None
        if job.placeable:
            self._ssn.reconsider(job)
        self._ssn.committed()

    # ------------------------------------------------------------------ what others may have

    def standing(self, task: Task) -> Standing:
        """All that sets a pod apart from others of its form. A partially bound gang goes before all that are no more
        important, and a pod that asks for nothing is in nobody's way."""
        job = task.job
        if job is None:
            return Standing(-inf, self._lengths.said_s(task), "")
        priority = inf if task.best_effort else job.priority + job.partially_bound
        return Standing(priority, self._lengths.said_s(task), job.key if job.key in self._kept else "")

    def _asker(self, standing: Standing, form: Form) -> Asker:
        """Such a pod, if it started now."""
        priority, length_s, key = standing
        if length_s is None and self._learns:
            length_s = self._lengths.learned_s(form)
        own = self._kept.get(key)
        return Asker(
            priority, inf if length_s is None else self._ssn.now + length_s, inf if own is None else own.number
        )

    def keep(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Refuse nodes that are kept for others."""
        self._together.refuse(
            self._asker(self.standing(ask.task), ask.form), ask.request, nodes, verdict, ask.form.namespace
        )

    def version(self, ask: Ask) -> Hashable:
        return self.standing(ask.task), self._together.changes, self._ssn.cluster.room_log.position

    def nodes_hint(self, ask: Ask, openings: Openings) -> RetryHint:
        """For how many such pods there is room beside the gangs. Who was told that some is kept asks again when that
        reason is no longer true."""
        standing, form, request = self.standing(ask.task), ask.form, ask.request
        told = self._together.outdated if openings.room() else None

        def room() -> float:
            if told is not None and told != self._together.outdated:
                return inf
            pods = openings.room()
            return pods and pods - self._together.withheld(self._ssn, self._asker(standing, form), openings, request)

        return RetryHint(room, 1.0, (self.name, openings, standing, told))

    def leaves_share(self, queue: Queue, task: Task) -> bool:
        """Whether the queue's share has room for the task beside the gangs that wait in it."""
        if self._is_asking or not self._together.has_some_in(queue):
            return True
        return self._has_room_beside(queue, task, self._asker(self.standing(task), task.form))

    def _has_room_beside(self, queue: Queue, task: Task, asker: Asker) -> bool:
        beside = self._together.beside(asker, queue, task.request)
        if beside is None:
            return True
        self._room_for[queue.name] = beside.gang
        own, task.request = task.request, beside.request
        self._is_asking = True  # the others: whether the queue may hold all of this together
        try:
            return self._ssn.allocatable(queue, task)
        finally:
            task.request, self._is_asking = own, False

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """The limits that have no room for the task beside the gangs."""
        beside = self._together.beside(self._asker(self.standing(task), task.form), queue, task.request)
        if beside is None:
            return []
        own, task.request = task.request, beside.request
        try:
            return self._ssn.reclaimable.limits(queue, task)
        finally:
            task.request = own

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """One of those who ask the same of a queue finds out for all whether a gang there still keeps them waiting."""
        if task.job is None or task.job.partially_bound or not self._ssn.allocatable.all_give_hints:
            return None
        task = copy(task)  # it may ask for something else later
        standing, gang = self.standing(task), self._room_for[queue.name]

        def room() -> float:
            """For any number of such tasks, or for none."""
            if gang not in self._kept:
                return inf
            return inf if self._has_room_beside(queue, task, self._asker(standing, task.form)) else 0.0

        return RetryHint(room, inf, (self.name, gang, queue.row, standing, task.form if self._learns else task.request))

    def why_not(self, queue: Queue, task: Task) -> str:
        """Asked when the session has closed, and other nodes may be kept."""
        gang = named(self._room_for[queue.name], task.namespace)
        return f"queue {queue.name} keeps room for {gang}, which has waited longer"


def _is_stuck(job: Job) -> bool:
    """Whether an admitted gang has all its pods, and neither room nor the promise of it."""
    return (
        not job.pending_phase
        and not job.is_pipelined()
        and job.invalid is None
        and readiness.valid(job.counts) - job.gated_count >= job.min_available
    )


def _still_waits(ssn: Session, kept: Kept) -> bool:
    job = kept.job
    is_same = job.uid == kept.uid and job.queue is kept.queue
    return is_same and ssn.jobs.get(job.key) is job and not job.is_ready() and not job.pending_phase
