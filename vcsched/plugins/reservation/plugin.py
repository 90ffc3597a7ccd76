"""reservation: reserves the nodes that will be free soonest for a gang that has waited too long.

Where small jobs take every gap, a large gang never finds its nodes free at the same time. So the first gang of a queue
that has waited longer than `after` gets a reservation, provided that it would start once the nodes are drained. Other
pods may still use these nodes if they are known to end in time, fit beside the gang, or have a higher priority. Nothing
is evicted. Further gangs get reservations within a budget of nodes, which goes to higher priorities first. A partially
bound gang does not wait for `after`, because the resources that it holds are wasted until it is complete.

A reservation ends when its gang starts or is deleted. It is planned again when its expected time has passed, or when a
new trial shows that the gang would no longer start on its nodes. If the nodes were free and the gang has not started,
its queue's share is what holds it back: the nodes are then released, and only the share stays reserved for a while.
Reservations are not stored. After a restart or reload they are planned before the first action runs.
"""

from __future__ import annotations

from collections import Counter
from copy import copy
from itertools import count
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.framework.faults import FAULTS
from vcsched.framework.orders import by_queue, first_pending
from vcsched.framework.plugin import ABSTAIN, PERMIT, Plugin
from vcsched.kube.objects import VolcanoJob
from vcsched.model import readiness
from vcsched.model.job import Reserved
from vcsched.model.waiting.blocked import RetryHint
from vcsched.placement.eligibility import may_be_placed
from vcsched.plugins.reservation.kept import Kept
from vcsched.plugins.reservation.plan import Plan, make_plan, needed_by
from vcsched.plugins.reservation.together import Asker, Together, named
from vcsched.plugins.reservation.trial import queue_would_allow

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
"""The interval between searches for gangs that have waited too long."""
AGAIN_S = 600.0
"""The longest back-off after a failed plan, and the duration of a reservation of queue share without nodes."""
BACK_OFF_S = 30.0
"""The back-off after a gang's first failed plan. It doubles with each further one."""
TRIES = 8
"""The number of gangs of one queue that a search tries while their plans fail."""
CHECK_S, CHECKS = 60.0, 8
"""The age at which a reservation's trial is repeated without a known cause, and the most such trials in a session."""
MOST, FEW = 0.5, 0.02
"""The budget: the fraction of all nodes that may be reserved after adding a queue's first reservation, and after adding
a further one. Only reservations of at least the same priority count, and the first of those may have any size."""


class Standing(NamedTuple):
    """What decides how reservations treat a pod, apart from its form: the lowest priority of reservations that it must
    respect, its declared run time, and the key of its job if that has a reservation."""

    priority: float
    length_s: float | None
    key: str


class BackOff(NamedTuple):
    """The monotonic time before which a gang whose plan failed is not planned again, and the length of that pause."""

    until: float
    length_s: float


class Reservation(Plugin):
    """The reservation plugin. `after` is how long a gang waits for a reservation; with `learn`, the run times of
    similar pods count as known."""

    name = "reservation"
    kinds = (VolcanoJob,)

    _ssn: Session
    _lengths: Lengths
    _unplanned: list[Job]  # gangs that `prepare` reserves for

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._after_s = args.duration_s("after", "10m", about="How long a job waits before nodes are reserved for it.")
        self._learns = args.bool("learn", False, about="Estimate run times from similar pods that have ended.")
        self._together = Together()
        self._kept = self._together.all
        self._numbers = count()
        self._room_for: dict[str, str] = {}  # by queue name, the job key that `why_not` names
        self._let_in: set[str] = set()  # keys of jobs that are admitted whatever the cluster holds
        self._look_at = 0.0
        self._back_offs: dict[str, BackOff] = {}  # by job uid
        self._is_new = True  # no session has run since the restart or reload
        self._restored: list[Kept] = []  # made before the first action of this session
        self._changes_seen = -1
        self._no_nodes: set[Hashable] = set()  # signatures of gangs without a plan, valid until anything changes
        self._no_nodes_at = -1  # `ClusterView.changes` at that time
        self._queue_versions: dict[Queue, object] = {}  # as of the last trials

    def open(self, ssn: Session) -> None:
        """End the reservations that are no longer needed, and register the filter and the queue limit if any remain."""
        self._ssn = ssn
        self._lengths = ssn.cluster.lengths
        self._is_asking = False
        self._restored = []
        self._no_nodes.clear()
        for key in [key for key, kept in self._kept.items() if not _still_waits(ssn, kept)]:
            self._end(key)
        lost = [self._kept[key].job for key in self._together.begin(ssn)]
        for job in lost:
            self._end(job.key)
        self._unplanned = self._find_unplanned() if self._is_new else lost
        if self._let_in:
            ssn.job_enqueueable.add(self, self.vote, unblocks=True)
        if self._kept or self._unplanned:
            ssn.reserved_nodes.add(self, self.prepare)
            ssn.predicate.add(self, vector=self.keep, reads="job", version=self.version, hint=self.nodes_hint)
            ssn.allocatable.add(
                self, self.leaves_share, why=self.why_not, hint=self.hint, alike=self.standing, under=self.under
            )
            if (regained := self._lengths.next_credit_at()) is not None:
                ssn.wake_at(regained)

    def prepare(self) -> None:
        """Before the first action, replace the reservations that no longer hold, and make those that a restart, a
        reload or the loss of a node has ended."""
        for kept in self._due_for_check():
            if self._kept.get(kept.job.key) is kept and not self._holds(kept):
                self._end(kept.job.key)
                self._reserve(kept.job)
        if self._unplanned:
            self._restore(self._unplanned)
            self._unplanned = []

    def close(self, ssn: Session) -> None:
        """Plan the reservations again whose expected time has passed, and reserve for gangs that have waited too
        long."""
        self._restored = []
        for kept in [kept for kept in self._kept.values() if kept.plan.at <= ssn.now]:
            if self._kept.get(kept.job.key) is kept and _still_waits(ssn, kept):
                self._note_overruns(kept, strict=True)
                self._end(kept.job.key)
                self._reserve(kept.job, share_only=kept.was_free)
        if ssn.steady >= self._look_at:
            self._look_at = ssn.steady + LOOK_S
            self._look()

    def vote(self, job: Job) -> int:
        """Permit the admission of a gang that is next for a reservation, which a full cluster would never admit."""
        return PERMIT if job.key in self._let_in else ABSTAIN

    # ------------------------------------------------------------------ choosing gangs

    def _look(self) -> None:
        """Reserve for the next overdue gang of each queue, or have it admitted first. Where its plan fails, try the
        gang after it."""
        ssn = self._ssn
        self._let_in.clear()
        self._back_offs = {uid: each for uid, each in self._back_offs.items() if each.until + AGAIN_S > ssn.steady}
        queues = set(ssn.queues.values())
        for _ in range(TRIES):
            first = first_pending(ssn, self._is_overdue, queues.__contains__)
            queues = set()
            for job in sorted(first.values(), key=_precedence):
                if not job.pending_phase:
                    self._reserve(job)
                    if job.queue is not None and self._backs_off(job):
                        queues.add(job.queue)
                elif self._may_keep(job, 1):
                    self._let_in.add(job.key)
                    ssn.blocked_jobs.lift(job)
            if not queues:
                break

    def _find_unplanned(self) -> list[Job]:
        """Return the admitted gangs that may have had a reservation before the restart or reload."""
        self._is_new = False
        jobs = self._ssn.cluster.placeable.values()
        for job in jobs:
            job.reserved = None
        return [job for job in jobs if not job.pending_phase and self._is_overdue(job)]

    def _restore(self, jobs: list[Job]) -> None:
        """Reserve for as many of these gangs as the budget allows, taking one from each queue in every round."""
        _, by_name = by_queue(self._ssn, jobs)
        failures = dict.fromkeys(by_name, 0)
        while failures:
            heads = [by_name[name].pop() for name in failures if by_name[name]]
            going_on: dict[str, int] = {}
            for job in sorted(heads, key=_precedence):
                assert job.queue is not None
                name = job.queue.name
                self._reserve(job)
                if job.key in self._kept:
                    self._restored.append(self._kept[job.key])
                    going_on[name] = failures[name]
                elif self._backs_off(job) and failures[name] + 1 < TRIES:
                    going_on[name] = failures[name] + 1
            failures = going_on

    def _end_started(self) -> None:
        """End the restored reservations whose gangs have started in this session. Such a gang may have fitted all
        along, and must then not delay other jobs until the next session."""
        if self._changes_seen == self._ssn.cluster.changes:
            return
        for kept in self._restored:
            if kept.job.is_ready() and self._kept.get(kept.job.key) is kept:
                self._end(kept.job.key)
        self._changes_seen = self._ssn.cluster.changes

    def _is_overdue(self, job: Job) -> bool:
        """Return whether a job has waited long enough for a reservation, has none, and is not backing off."""
        if job.queue is None or not (job.partially_bound or job.created <= self._ssn.now - self._after_s):
            return False
        if job.key in self._kept or self._backs_off(job):
            return False
        return self._may_enter(job, job.queue) if job.pending_phase else _is_stuck(job)

    def _backs_off(self, job: Job) -> bool:
        """Return whether a job's last plan failed too recently for another attempt."""
        back_off = self._back_offs.get(job.uid)
        return back_off is not None and back_off.until > self._ssn.steady

    def _may_enter(self, job: Job, queue: Queue) -> bool:
        """Return whether the queue is open and its capability covers the job's `minResources`."""
        index, capability = self._ssn.space.index, self._ssn.queue_table.cells.capability
        return queue.is_open(self._ssn.compat.stateless_queue_closed) and not any(
            name not in index or amount > capability[index[name]][queue.row]
            for name, amount in (job.min_resources or {}).items()
        )

    # ------------------------------------------------------------------ the budget

    def _may_keep(self, job: Job, more: int) -> bool:
        """Return whether the budget allows a job this many nodes. Reservations of a lower priority do not count."""
        nodes, is_first = 0, True
        for kept in self._kept.values():
            if kept.priority >= job.priority:
                nodes += len(kept.rows)
                is_first = is_first and kept.queue is not job.queue
        return self._is_within_budget(nodes, more, is_first)

    def _is_within_budget(self, nodes: int, more: int, is_first: bool) -> bool:
        """Return whether `more` nodes may be reserved on top of `nodes`, for a queue's first reservation or another."""
        return not nodes or nodes + more <= (MOST if is_first else FEW) * len(self._ssn.nodes)

    def _displace(self, job: Job, plan: Plan) -> None:
        """End the reservations of a lower priority that share a node with a job's new plan, or that exceed the budget
        once it is added."""
        nodes, queues = len(plan.parts), {job.queue}
        for kept in sorted(self._kept.values(), key=lambda kept: -kept.priority):
            if kept.priority < job.priority and (
                any(name in plan.parts for name in kept.plan.parts)
                or not self._is_within_budget(nodes, len(kept.rows), kept.queue not in queues)
            ):
                self._end(kept.job.key)
            else:
                nodes += len(kept.rows)
                queues.add(kept.queue)

    # ------------------------------------------------------------------ planning and checking

    def _reserve(self, job: Job, *, share_only: bool = False) -> None:
        """Give a gang a reservation if it would start on drained nodes and the budget allows it; with `share_only`, one
        of its queue's share without nodes. A gang that would not start backs off."""
        ssn = self._ssn
        if not share_only and not self._may_keep(job, 1):
            return
        tasks = needed_by(job)
        taken = {name for kept in self._kept.values() if kept.priority >= job.priority for name in kept.plan.parts}
        plan = self._plan(job, tasks, () if share_only else taken, None)
        if plan is None:
            last = self._back_offs.get(job.uid)
            length_s = BACK_OFF_S if last is None else min(AGAIN_S, 2 * last.length_s)
            self._back_offs[job.uid] = BackOff(ssn.steady + length_s, length_s)
        elif share_only:
            self._begin(job, tasks, Plan(ssn.now + AGAIN_S, {}))
        elif self._may_keep(job, len(plan.parts)):
            self._displace(job, plan)
            self._begin(job, tasks, plan)
            job.reserved = Reserved(tuple(plan.parts), plan.at)

    def _plan(self, job: Job, tasks: list[Task], taken: Collection[str], among: list[int] | None) -> Plan | None:
        """Return a plan as `make_plan` does, or None if the job may not be placed or its queue's limits rule it out. A
        plugin's error counts as a failed plan of this job only."""
        ssn, queue = self._ssn, job.queue
        if not tasks or queue is None or readiness.counted(job.counts) + len(tasks) < job.min_available:
            return None
        self._is_asking = True
        try:
            if not may_be_placed(ssn, job) or not queue_would_allow(ssn, queue, tasks):
                return None
            if among is not None:
                return make_plan(ssn, tasks, taken, self._expected_ends, among)
            return self._plan_anywhere(job, tasks, taken)
        except FAULTS as error:
            ssn.faults.caught(error, "the job that it fails for gets no reservation")
        finally:
            self._is_asking = False
        return None

    def _plan_anywhere(self, job: Job, tasks: list[Task], taken: Collection[str]) -> Plan | None:
        """Return a plan on any nodes but `taken`. A failure can take a pass over all pods, and a backlog has many equal
        gangs, so it is cached by priority and pod shapes until the cluster changes or the session ends."""
        ssn = self._ssn
        if self._no_nodes_at != ssn.cluster.changes:
            self._no_nodes_at = ssn.cluster.changes
            self._no_nodes.clear()
        shapes = Counter([ssn.search.ask(task).shape for task in tasks])
        signature = job.priority, len(taken), frozenset(shapes.items())
        plan = None if signature in self._no_nodes else make_plan(ssn, tasks, taken, self._expected_ends)
        if plan is None:
            self._no_nodes.add(signature)
        return plan

    def _due_for_check(self) -> list[Kept]:
        """Return the reservations whose trial must be repeated: all whose nodes or queue have changed, and the oldest
        of the others."""
        before = self._ssn.steady - CHECK_S
        versions = {queue: _version_of(queue) for kept in self._kept.values() if (queue := kept.queue) is not None}
        changed = {queue for queue, version in versions.items() if self._queue_versions.get(queue, version) != version}
        self._queue_versions = versions
        due, old = [], []
        for kept in self._kept.values():
            if kept.is_suspect or kept.queue in changed:
                due.append(kept)
            elif kept.checked_at <= before:
                old.append(kept)
        return due + sorted(old, key=lambda kept: kept.checked_at)[:CHECKS]

    def _holds(self, kept: Kept) -> bool:
        """Repeat a reservation's trial, and return whether its gang would still start on the reserved nodes."""
        kept.checked_at, kept.is_suspect = self._ssn.steady, False
        self._note_overruns(kept, strict=False)
        return self._plan(kept.job, needed_by(kept.job), (), kept.rows or None) is not None

    def _note_overruns(self, kept: Kept, *, strict: bool) -> None:
        """Withdraw the credit of namespaces whose pods on the reserved nodes have outrun their estimates. With
        `strict`, for a gang that should have started by now, there is no tolerance."""
        ssn = self._ssn
        for name in kept.plan.parts:
            for task in ssn.nodes[name].tasks.values():
                self._lengths.note_overrun(task, ssn.now, strict=strict)

    def _known_end(self, task: Task, now: float) -> float | None:
        return self._lengths.known_end(task, now, learned=self._learns)

    def _expected_ends(self, tasks: Collection[Task]) -> list[float]:
        return self._lengths.expected_ends(tasks, self._ssn.now, learned=self._learns)

    def _begin(self, job: Job, tasks: Sequence[Task], plan: Plan) -> None:
        """Start a job's reservation."""
        kept = Kept(self._ssn, job, tasks, plan, self._known_end, next(self._numbers))
        self._together.add(kept)
        self._note_overruns(kept, strict=False)
        self._back_offs.pop(job.uid, None)
        if job.queue is not None:
            self._queue_versions.setdefault(job.queue, _version_of(job.queue))
        self._ssn.reconsider(job)  # later reservations no longer apply to it

    def _end(self, key: str) -> None:
        """End the reservation of the job with this key, and have the jobs that it blocked retried."""
        job = self._together.remove(key).job
        job.reserved = None
        if job.placeable:
            self._ssn.reconsider(job)
        self._ssn.committed()

    # ------------------------------------------------------------------ filter and queue limit

    def standing(self, task: Task) -> Standing:
        """Return a pod's `Standing`. A partially bound gang ignores reservations of its own priority, and a pod without
        requests ignores all."""
        job = task.job
        if job is None:
            return Standing(-inf, self._lengths.said_s(task), "")
        priority = inf if task.best_effort else job.priority + job.partially_bound
        return Standing(priority, self._lengths.said_s(task), job.key if job.key in self._kept else "")

    def _asker(self, standing: Standing, form: Form) -> Asker:
        """Return the `Asker` for a pod of this standing and form that starts now."""
        priority, length_s, key = standing
        if length_s is None and self._learns:
            length_s = self._lengths.learned_s(form)
        own = self._kept.get(key)
        return Asker(
            priority, inf if length_s is None else self._ssn.now + length_s, inf if own is None else own.number
        )

    def keep(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter: refuse the nodes on which the pod would take resources that are reserved for another gang."""
        self._together.refuse(
            self._asker(self.standing(ask.task), ask.form), ask.request, nodes, verdict, ask.form.namespace
        )

    def version(self, ask: Ask) -> Hashable:
        """Return the version of the filter's answer for a pod."""
        if self._restored and not self._is_asking:
            self._end_started()
        return self.standing(ask.task), self._together.changes, self._ssn.cluster.room_log.position

    def nodes_hint(self, ask: Ask, openings: Openings) -> RetryHint:
        """Return a retry hint that counts the free slots outside of reservations. It is also met when a reservation
        ends that the job's reason may name."""
        standing, form, request = self.standing(ask.task), ask.form, ask.request
        told = self._together.outdated if openings.room() else None

        def room() -> float:
            if told is not None and told != self._together.outdated:
                return inf
            pods = openings.room()
            return pods and pods - self._together.withheld(self._ssn, self._asker(standing, form), openings, request)

        return RetryHint(room, 1.0, (self.name, openings, standing, told))

    def leaves_share(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue's share covers the task in addition to the reservations that it must respect."""
        if self._restored and not self._is_asking:
            self._end_started()
        if self._is_asking or not self._together.has_some_in(queue):
            return True
        return self._has_room_beside(queue, task, self._asker(self.standing(task), task.form))

    def _has_room_beside(self, queue: Queue, task: Task, asker: Asker) -> bool:
        """Ask the other plugins whether the queue could hold the task together with the reservations before it."""
        beside = self._together.beside(asker, queue, task.request)
        if beside is None:
            return True
        self._room_for[queue.name] = beside.gang
        own, task.request = task.request, beside.request
        self._is_asking = True
        try:
            return self._ssn.allocatable(queue, task)
        finally:
            task.request, self._is_asking = own, False

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the queue limits that refuse the task when the reservations that it must respect are added."""
        beside = self._together.beside(self._asker(self.standing(task), task.form), queue, task.request)
        if beside is None:
            return []
        own, task.request = task.request, beside.request
        try:
            return self._ssn.reclaimable.limits(queue, task)
        finally:
            task.request = own

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint that is met when the queue's share covers the task and the reservations. Tasks with the
        same queue, standing and request share the hint, so it is evaluated once for all of them."""
        if task.job is None or task.job.partially_bound or not self._ssn.allocatable.all_give_hints:
            return None
        task = copy(task)  # the pod's request can change while the hint lasts
        standing, gang = self.standing(task), self._room_for[queue.name]

        def room() -> float:
            """Return infinity if such a task may start, otherwise 0."""
            if gang not in self._kept:
                return inf
            return inf if self._has_room_beside(queue, task, self._asker(standing, task.form)) else 0.0

        return RetryHint(room, inf, (self.name, gang, queue.row, standing, task.form if self._learns else task.request))

    def why_not(self, queue: Queue, task: Task) -> str:
        """Return the reason for a refusal by `leaves_share`. It names the gang of that time, whose reservation may
        have ended since."""
        gang = named(self._room_for[queue.name], task.namespace)
        return f"queue {queue.name} keeps room for {gang}, which has waited longer"


def _precedence(job: Job) -> tuple[int, float, str]:
    """Return the sort key by which gangs of different queues get the budget: priority, then age."""
    return -job.priority, job.created, job.key


def _version_of(queue: Queue) -> object:
    """Return a value that changes with a queue's limits and state."""
    return queue.obj.spec, queue.obj.status.state


def _is_stuck(job: Job) -> bool:
    """Return whether an admitted, valid gang has enough pods but is neither placed nor pipelined."""
    return (
        not job.pending_phase
        and not job.is_pipelined()
        and job.invalid is None
        and readiness.valid(job.counts) - job.gated_count >= job.min_available
    )


def _still_waits(ssn: Session, kept: Kept) -> bool:
    """Return whether the gang of a reservation still exists in the same queue, is admitted, and has not started."""
    job = kept.job
    is_same = job.uid == kept.uid and job.queue is kept.queue
    return is_same and ssn.jobs.get(job.key) is job and not job.is_ready() and not job.pending_phase
