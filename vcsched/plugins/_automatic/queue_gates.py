"""Admission by scheduling gate: a pod keeps its gate until the pod fits its queue (spec 02 §16.6, 05 §10.5).

Autoscalers ignore gated pods, so no node is bought for a pod that waits only for its queue. The gate is removed without
checking the nodes. From then until the pod is placed, the pod's request is reserved in its queue. Otherwise other pods
could fill the queue while a node is bought for the pod, and the new node would stay unused.

The pods of a gang's minimum are ungated together or not at all.
"""

import math
from collections.abc import Iterable
from functools import cmp_to_key, partial
from typing import TYPE_CHECKING, Any, override

from vcsched.cache.writes.gate_removals import GateRemovals
from vcsched.columns.change_log import Cursor
from vcsched.framework import orders
from vcsched.framework.plugin import EVICT, Ledger, Op, Plugin
from vcsched.model import readiness
from vcsched.model.amounts.algebra import add_into
from vcsched.model.status import PENDING
from vcsched.model.task import Request
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why
from vcsched.plugins._automatic.gate_relief import could_evict_for
from vcsched.queues.demand import by_column, stand_in, total_by_name
from vcsched.queues.gates import has_opted_in, waits_at_gate
from vcsched.queues.limits import ENFORCING_PLUGINS

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class _Reservations(Ledger):
    """The requests of pending pods whose gate is gone or being removed, by queue."""

    def __init__(self) -> None:
        self.tasks: dict[str, Task] = {}
        self.amounts: dict[Queue, dict[str, float]] = {}
        self._requests: dict[str, Request] = {}  # as they were added; the choice of devices may change them

    def add(self, task: Task) -> None:
        self.tasks[task.uid], self._requests[task.uid] = task, task.request
        self._count(task, 1.0)

    @override
    def apply(self, op: Op, again: Any = None) -> Any:
        if op.kind != EVICT and op.task.uid in self.tasks:
            self._count(op.task, -1.0)

    @override
    def undo(self, op: Op, token: Any) -> None:
        if op.kind != EVICT and op.task.uid in self.tasks:
            self._count(op.task, 1.0)

    @override
    def reset(self) -> None:
        self.tasks, self.amounts, self._requests = {}, {}, {}

    def _count(self, task: Task, sign: float) -> None:
        if task.job is not None and task.job.queue is not None:
            amounts = self.amounts.setdefault(task.job.queue, {})
            for name, amount in self._requests[task.uid].with_type_names().items():
                amounts[name] = amounts.get(name, 0.0) + sign * amount


class QueueGates(Plugin):
    """Removes the queue allocation gate from the pods that fit their queues.

    This plugin runs after the configured plugins, if the feature gate `SchedulingGatesQueueAdmission` is on.
    """

    name = "queue-gates"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._cursor: Cursor[Job] = Cursor()
        self._gated: dict[Job, list[Task]] = {}  # opted-in pods that only this gate holds back
        self._ungated: dict[Job, list[Task]] = {}  # opted-in pending pods without gates
        self._reservations = _Reservations()
        self._judged_at = -1  # `ClusterState.changes` when all gated jobs were last judged
        self._retry_at = math.inf
        self._beyond_help: set[object] = set()  # queue, priority and requests that no eviction helps in this round

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._follow(ssn)
        requested = ssn.part(GateRemovals).requested
        for tasks in self._ungated.values():
            for task in tasks:
                self._reservations.add(task)
        leaving = [ssn.cluster_state.tasks[uid] for uid in requested]
        jobs = dict.fromkeys([task.job for task in leaving if task.job is not None])
        for task in leaving + [task for job in jobs for task in job.pending.values() if task.is_placeholder]:
            self._reservations.add(task)
        ssn.ledgers.add(self, self._reservations)
        ssn.allocatable.add(self, self.fits, why=self.why_not, alike=self.is_reserved)
        ssn.reserved_nodes.add(self, self.admit_first)

    @override
    def close(self, ssn: Session) -> None:
        """Remove the gates of the jobs that fit their queues' limits now that the session's actions have run."""
        if self._is_due():
            self._judged_at, self._retry_at = ssn.cluster.changes, math.inf
            self._admit(list(self._gated))

    def admit_first(self) -> None:
        """Before the actions run, ungate the jobs that are ahead of all ungated pending jobs of their queue.

        As always, a job is ungated only if it fits the queue's limits.
        """
        if not self._is_due():
            return
        ssn, queues = self._ssn, {job.queue for job in self._gated}
        first = orders.first_pending(ssn, lambda job: job.placeable > 0, lambda queue: queue in queues)
        self._admit([job for job in self._gated if job.queue not in first or ssn.job_less(job, first[job.queue])])

    def _is_due(self) -> bool:
        ssn = self._ssn
        return bool(self._gated) and (self._judged_at != ssn.cluster.changes or self._retry_at <= ssn.steady)

    def _follow(self, ssn: Session) -> None:
        changed = self._cursor.take(ssn.cluster.job_log)
        for job in [*self._gated, *self._ungated, *ssn.jobs.values()] if changed is None else changed:
            with ssn.isolate(job):
                pending = job.pending.values() if job.queue is not None else ()
                tasks = [task for task in pending if has_opted_in(task) and not task.has_foreign_gate]
                gated = {task.uid: task for task in tasks if task.gated}
                for task in self._gated.pop(job, []):
                    if task.uid not in gated:
                        ssn.part(GateRemovals).forget(task.uid)
                self._ungated.pop(job, None)
                if gated:
                    self._gated[job] = list(gated.values())
                if ungated := [task for task in tasks if not (task.gated or (gated and task.is_placeholder))]:
                    self._ungated[job] = ungated

    # ------------------------------------------------------------------ reservations

    def is_reserved(self, task: Task) -> bool:
        return task.uid in self._reservations.tasks

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether a pod fits its queue's limit together with the requests reserved for ungated pods.

        A pod whose own request is reserved always fits. Otherwise, after a limit was lowered below the sum of the
        reserved requests, the ungated pods would all block each other.
        """
        reserved = self._reservations.amounts.get(queue)
        return not reserved or self.is_reserved(task) or self._is_within_limit(queue, [task])

    def why_not(self, queue: Queue, task: Task) -> Why:
        purpose = "which have lost their gates and wait for nodes"
        return messages.QUEUE_HELD(queue=queue.name, holder="other pods", purpose=purpose, until="", size="")

    def _is_within_limit(self, queue: Queue, tasks: list[Task]) -> bool:
        shares = self._ssn.queue_shares
        is_within = shares.is_within_capability if shares.allow_borrowing else shares.is_within_limit
        return is_within(queue, self._as_one(tasks, self._reservations.amounts.get(queue, {})))

    def _as_one(self, tasks: list[Task], more: dict[str, float]) -> Task:
        """Return one stand-in pod that requests the sum of `tasks`, for a check of queue limits.

        The amounts in `more` are added, but only for the resources that the tasks request.
        """
        own = total_by_name([task.request for task in tasks])
        total = {name: amount + more.get(name, 0.0) for name, amount in own.items() if amount > 0}
        return stand_in(tasks[0], Request(tuple(by_column(self._ssn.space, total).items()), total, False, 0.0, 0.0))

    # ------------------------------------------------------------------ removing gates

    def _admit(self, jobs: Iterable[Job]) -> None:
        ssn = self._ssn
        # A pod that fits no node counts against its queue's limit, but is not part of its share.
        starting: dict[Queue, dict[str, float]] = {}
        self._beyond_help.clear()
        for task in self._reservations.tasks.values():
            job = task.job
            if task.status == PENDING and job is not None and job.queue is not None and not job.fit_errors:
                add_into(starting.setdefault(job.queue, {}), task.request.with_type_names())
        for job in sorted(jobs, key=cmp_to_key(self._compare)):
            if job.queue is not None and not job.pending_phase:
                with ssn.guard(job):
                    if ssn.valid(job):
                        self._admit_job(job, job.queue, starting.setdefault(job.queue, {}))

    def _compare(self, a: Job, b: Job) -> int:
        return -1 if self._ssn.job_less(a, b) else 1

    def _admit_job(self, job: Job, queue: Queue, starting: dict[str, float]) -> None:
        """Ungate as many pods of a job as fit its queue: first the gang's minimum together, then the others one by one.

        `starting` has the requests of the queue's pods that are ungated but not yet placed. The job's pods are added to
        it.
        """
        ssn, removals = self._ssn, self._ssn.part(GateRemovals)
        tasks = orders.placement_order(
            ssn, job, [task for task in self._gated[job] if task.uid not in removals.requested]
        )
        for task in tasks:
            retry_at, error = removals.failed.get(task.uid, (0.0, ""))
            if retry_at > ssn.steady:
                self._retry_at = min(self._retry_at, retry_at)
                self._refuse(job, f"the gate of pod {task.key} could not be removed: {error}")
                return
        free = sum(1 for task in job.pending.values() if not task.has_foreign_gate) - len(tasks)
        missing = job.min_available - readiness.ready(job.counts) - readiness.waiting(job.counts) - free
        size, start = max(missing, 1), 0
        while start + size <= len(tasks):
            unit = tasks[start : start + size]
            if not start:  # later stages pass the gate with the first
                unit += [task for task in job.pending.values() if task.is_placeholder and not self.is_reserved(task)]
            fits = job.awaits_stage or self._can_hold(queue, unit, starting)  # what is held is charged already
            if not (fits or self._could_evict(job, queue, unit, starting)):
                pods = "its next pod" if len(unit) == 1 else f"the {len(unit)} pods that it needs"
                way_out = "wait for other jobs to end, or raise the queue's limits"
                self._refuse(job, f"queue {queue.name} cannot hold {pods} yet, so the gate stays; {way_out}")
                return
            for task in unit:
                if not task.is_placeholder:
                    removals.request(task)
                self._reservations.add(task)
                add_into(starting, task.request.with_type_names())
            size, start = 1, start + size
        if start and waits_at_gate(job):
            job.refusal = None

    def _can_hold(self, queue: Queue, tasks: list[Task], starting: dict[str, float]) -> bool:
        """Return whether `tasks` fit the queue's limits, on top of `starting`, the requests of ungated pods.

        The cluster's size is ignored, because an autoscaler adds nodes only after the gates are removed.
        """
        ssn, together = self._ssn, self._as_one(tasks, starting)
        skipped = {self.name, *(ENFORCING_PLUGINS if ssn.queue_shares.allow_borrowing else ())}
        others = [entry.function for entry in ssn.allocatable.registered if entry.plugin not in skipped]
        return all(function(queue, together) for function in others) and self._is_within_limit(queue, tasks)

    def _could_evict(self, job: Job, queue: Queue, tasks: list[Task], starting: dict[str, float]) -> bool:
        signature = queue, tuple(self._ssn.limits.narrow(job)), job.priority, tuple([task.request for task in tasks])
        if signature in self._beyond_help:
            return False
        can_hold = partial(self._can_hold, queue, tasks, starting)
        if could_evict_for(self._ssn, tasks, self._as_one(tasks, starting), can_hold):
            return True
        self._beyond_help.add(signature)
        return False

    def _refuse(self, job: Job, sentence: str) -> None:
        """Record `sentence` as the reason why a job stays gated.

        Do nothing if the job also has ungated pending pods, because the reasons of those pods are reported instead.
        """
        if waits_at_gate(job) and (job.refusal is None or job.refusal.sentence != sentence):
            self._ssn.refusals.of_job(job, codes.GATED, sentence)
