"""The evictor: turns committed evictions into Evict messages (spec 02 §15).

The pod gets conditions and an event, and is deleted by its UID. Afterwards the pod's PodGroup, or else its owner, gets
an event too. The task has the status Releasing from the start, before the watch shows the deletion.

An eviction uses up no retry of a Job. Unless the Job has its own rule for disruptions, the write of the conditions also
removes the finalizer by which the Job counts the pod. The Job controller does the same when it deletes pods itself.
`policies.job_tracking` puts the finalizer back if the pod survives.

If the eviction fails for good, the task gets the status that its pod shows, and the conditions are removed. The
eviction is not tried again for a while (see `evictions`).

An administrator can pause evictions (`model.eviction_pause`). For that to work, all evictions and force deletions must
go through `Evictor`. A feature that ends pods must therefore commit a statement, or call `force_delete`.
"""

import logging
from typing import TYPE_CHECKING

from vcsched.cache.writes.evictions import DELETED, Evicted, EvictionRecords
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.cache.writes.overtaken import OvertakenJobs
from vcsched.cache.writes.staggered import StaggeredEvictions
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.keys import (
    DISRUPTION_TARGET,
    EVICTED_FOR,
    POD_READY,
    REASON_EVICT,
    REASON_EVICTION_REFUSED,
    REASON_PREEMPTION,
)
from vcsched.kube.link import Condition, Event, Evict, PodStatus, Reference, Wrote
from vcsched.kube.objects.pod import DEFAULT_GRACE_S
from vcsched.kube.workloads.references import controller_ref, controller_uid
from vcsched.model.job_names import called, kind_and_name
from vcsched.model.podflags import RELEASE
from vcsched.model.status import RELEASING
from vcsched.model.waiting.condition_text import DASH
from vcsched.model.work import protection_limit_s
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.model.workloads.membership import Workloads

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.cache.writes.status_writer import StatusWriter
    from vcsched.kube.objects import PodCondition
    from vcsched.model.job import Job
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

FREED_FOR_S = 3600.0
"""For how long after an eviction the freed resources are kept for the preemptor's retries.

The six retries of a Job take eleven minutes.
"""

_V3 = logging.INFO - 3
_PURPOSES = {
    RELEASE: "releasing the nodes of a gang that is below its minimum",
    **dict.fromkeys(("preempt", "gangpreempt"), "preempting to accommodate a higher priority pod"),
    **dict.fromkeys(("reclaim", "gangreclaim"), "reclaiming resources that its queue has borrowed"),
}


class Evictor:
    """Sends evictions and force deletions.

    - `sent`, `failed`: how many were sent, and how many evictions were refused, since the scheduler started.
    - `ledger`: the records of recent and of refused evictions.
    - `pause`: the message for users while evictions are paused, and otherwise "".
    """

    def __init__(
        self,
        outbox: Outbox,
        cluster_state: ClusterState,
        status_writer: StatusWriter,
        revert: Callable[[Task], None],
        clock: Callable[[], float],
        steady: Callable[[], float],
        component: str,
    ) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._status_writer = status_writer
        self._revert = revert
        self._clock = clock
        self._steady = steady
        self._component = component
        self.sent = 0
        self.failed = 0
        self.pause = ""
        self.unanswered: dict[int, Task] = {}  # the victims of evictions that await their result, by write number
        self.ledger = EvictionRecords()
        self.overtaken = OvertakenJobs(cluster_state)
        self.staggered = StaggeredEvictions(outbox, cluster_state, steady)

    def set_pause(self, pause: str) -> None:
        """Pause evictions with this message, or resume them with "".

        Evictions that were committed earlier are completed, so that no gang is left partly evicted.
        """
        if pause != self.pause:
            log.warning("%s", pause or "evictions and force deletions are resumed")
            self.pause = pause

    def force_delete(self, message: Evict, when_done: Callable[[Wrote], None]) -> None:
        """Send the force deletion of a pod, and call `when_done` with the result. The caller has asked `EndGate`."""
        message.no = self._outbox.number(lambda _, wrote: when_done(wrote), None)
        self._outbox.send(message)
        self.sent += 1

    def evict(self, task: Task, reason: str, beneficiary: str = "", lost: str = "") -> None:
        """Send the eviction of a task. The task must already have the status Releasing.

        `beneficiary` is the key of the job for which the task is evicted. `lost` describes the work that the victim's
        job loses, such as `3.0 GPU-hours`.
        """
        assert not self.pause, "Statement.commit undoes evictions during a pause"
        winner = self._cluster_state.jobs.get(beneficiary)
        whom = _for_whom(task, winner) + (f"; the evicted job loses {lost} of work" if lost else "")
        message = f"Pod is evicted, because of {reason}{whom}"
        if (grace_s := self._limited_grace_s(task, winner)) is not None:
            message += f"; its queue's protection limit cuts its grace period to {grace_s} s"
        entry = Evicted(
            at=self._clock(),
            pod=task.key,
            job=task.job_key,
            queue=task.job.queue_name if task.job is not None else "",
            reason=reason,
            beneficiary=beneficiary,
            to_queue=winner.queue_name if winner is not None else "",
            to_name=called(winner) if winner is not None else beneficiary,
        )
        self.ledger.latest.append(entry)
        if winner is not None and task.node is not None:
            self.overtaken.freed(task.node, winner)
        task.assumed = True
        task.write = number = self._outbox.number(self._ended, (task, task.job, entry, whom, self._readiness(task)))
        self.unanswered[number] = task
        purpose = _PURPOSES.get(entry.action) or f"evicting for {entry.action}"
        conditions = (
            Condition(POD_READY, "False", REASON_EVICT, message),
            Condition(DISRUPTION_TARGET, "True", REASON_PREEMPTION, f"{self._component}: {purpose}"),
            Condition(EVICTED_FOR, "True", entry.action, _uid_of(winner)),
        )  # fmt: skip
        self.staggered.send(
            task.job,
            Evict(
                no=number,
                namespace=task.namespace,
                name=task.name,
                uid=task.uid,
                conditions=conditions,
                message=message,
                grace_s=grace_s,
                is_tracked=False if self._would_use_retry(task) else None,
            ),
        )
        self.sent += 1
        log.log(_V3, "evicting pod %s of queue %s: %s%s", task.key, entry.queue, reason, whom)

    def unaccepted_victims(self) -> list[Task]:
        """Return the pods whose eviction is still unconfirmed.

        The API server has not answered, and the watch shows no deletion.
        """
        tasks = self._cluster_state.tasks
        self.unanswered = {no: task for no, task in self.unanswered.items() if task.write == no and task.uid in tasks}
        return list(self.unanswered.values())

    def _would_use_retry(self, task: Task) -> bool:
        """Return whether a pod's Job is known to count an eviction of the pod as a failure.

        That is left so for an interactive pod, such as that of `vcsched shell`, since nobody would use a replacement.
        """
        if task.work_kind == INTERACTIVE:
            return False
        meta = task.pod.metadata
        owner = self._cluster_state.part(Workloads).owner(meta.namespace, controller_uid(meta))
        return owner is not None and owner.counts_evictions

    def _limited_grace_s(self, task: Task, winner: Job | None) -> int | None:
        """Return the shortened grace period for a pod that is evicted for a job of another queue, in seconds.

        Return None if the pod's own grace period applies.
        """
        if task.job is None or winner is None or winner.queue is task.job.queue:
            return None
        most_s = max(protection_limit_s(task.job.queue, self._cluster_state.queues), float(DEFAULT_GRACE_S))
        return int(most_s) if (task.pod.spec.termination_grace_period_seconds or 0) > most_s else None

    def _ended(self, about: tuple[Task, Job | None, Evicted, str, PodCondition | None], wrote: Wrote) -> None:
        task, loser, entry, whom, was_ready = about
        self.unanswered.pop(wrote.no, None)
        if wrote.ok:
            self._deleted(task, loser, entry, entry.reason + whom)
        else:
            self._refused(task, wrote, entry, was_ready)

    def _deleted(self, task: Task, loser: Job | None, entry: Evicted, reason: str) -> None:
        self.ledger.end(entry, DELETED)
        self.ledger.let_go(task)
        winner = self._cluster_state.jobs.get(entry.beneficiary)
        if winner is not None:
            self.ledger.won(winner, loser, entry.queue, self._steady())
            winner.freed_until, winner.has_crashed = self._steady() + FREED_FOR_S, False
        if (about := _group_or_owner(task)) is not None:
            self._outbox.send(Event(about=about, type="Normal", reason=REASON_EVICT, message=reason))

    def _refused(self, task: Task, wrote: Wrote, entry: Evicted, was_ready: PodCondition | None) -> None:
        self.ledger.end(entry, wrote.reason)
        if task.write != wrote.no or task.status != RELEASING:
            return
        self.failed += 1
        self._revert(task)
        now = self._steady()
        pause = self.ledger.refused(task, wrote.reason, now, was_ready).pause
        again = f"it is left alone for {pause.until - now:.0f} s" if pause.lasts(now) else "it is tried once more"
        said = f"pod {task.key} could not be evicted: {wrote.reason}; {again}"
        log.warning("%s (%s, for job %s)", said, entry.reason, entry.beneficiary)
        self._take_back(task, was_ready)
        winner = self._cluster_state.jobs.get(entry.beneficiary)
        if winner is not None:
            self._outbox.send(
                Event(about=reference_of(winner), type="Warning", reason=REASON_EVICTION_REFUSED, message=said)
            )
            for waiting in winner.pending.values():
                if nominated_node_name(waiting) == task.node_name:
                    self._status_writer.clear_nomination(waiting)

    def _readiness(self, task: Task) -> PodCondition | None:
        """Return a pod's Ready condition as the kubelet wrote it.

        If a refused eviction has overwritten the condition, return the saved earlier version.
        """
        shown = next((c for c in task.pod.status.conditions if c.type == POD_READY), None)
        known = self.ledger.refusals.get(task.uid)
        return known.was_ready if known is not None and shown is not None and shown.reason == REASON_EVICT else shown

    def _take_back(self, task: Task, was_ready: PodCondition | None) -> None:
        """Restore a pod's conditions after its eviction was refused.

        Ready must be restored, because Services send no traffic to a pod that is not ready.
        """
        conditions = [Condition(DISRUPTION_TARGET, "False", REASON_PREEMPTION, "the eviction was refused")]
        if was_ready is not None:
            conditions.append(Condition(POD_READY, was_ready.status, was_ready.reason, was_ready.message))
        self._outbox.send(
            PodStatus(
                no=self._outbox.number(lambda task, wrote: None, task),  # the kubelet says whether it is ready anyway
                namespace=task.namespace,
                name=task.name,
                uid=task.uid,
                conditions=tuple(conditions),
            )  # fmt: skip
        )


def _for_whom(task: Task, winner: Job | None) -> str:
    """Return the part of an eviction message that names the preemptor.

    If the preemptor is in another namespace than the victim, only the preemptor's queue is named.
    """
    if winner is None:
        return ""
    if winner.namespace == task.namespace:
        kind, name = kind_and_name(winner)
        return f"{DASH}for {'job' if kind in ('PodGroup', 'vcjob') else kind.lower()} {name}"
    return f"{DASH}for a job of queue {winner.queue_name}"


def _uid_of(winner: Job | None) -> str:
    """Return a uid that identifies `winner`, the job for which a pod is evicted; "" if there is no such job.

    The uid is written on the victim, and the history service finds the job by it. A name would reveal another tenant's
    job to the victim's owner.
    """
    if winner is None:
        return ""
    return next((task.uid for task in winner.tasks.values() if not task.is_placeholder), winner.uid)


def _group_or_owner(victim: Task) -> Reference | None:
    """Return the object that gets an eviction event besides the victim: its PodGroup, or else its controller."""
    if victim.job is not None and victim.job.obj is not None:
        return reference_of(victim.job)
    owner = controller_ref(victim.pod.metadata)
    return None if owner is None else Reference(owner.kind, victim.namespace, owner.name, owner.uid, owner.api_version)
