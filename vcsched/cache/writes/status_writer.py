"""The status writer, which sends phases and conditions to the API server when they have changed.

What was written is remembered until the API shows it, so a session with the same result writes nothing (spec 02 §16,
docs/design.md#writes).
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube.keys import (
    CHARGED_TO,
    JOB_ALLOCATED_HYPERNODE,
    POD_SCHEDULED,
    REASON_FAILED_SCHEDULING,
    SCHEDULING_API,
)
from vcsched.kube.link import (
    Condition,
    Event,
    GroupConditions,
    PodGroupStatus,
    PodStatus,
    QueueStatus,
    Reference,
    SetStatus,
    Wrote,
)
from vcsched.kube.printable import printable
from vcsched.kube.workloads.groups import scheduled_condition
from vcsched.model import podflags
from vcsched.model.waiting.condition_text import DASH, is_news
from vcsched.model.waiting.notes import WrittenCondition

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.kube.objects import Queue as QueueObject
    from vcsched.kube.objects import scheduling
    from vcsched.kube.objects.scheduling import PodGroupCondition
    from vcsched.model.derived import Derived
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


def joined(text: str, sentence: str) -> str:
    """Return the message of a condition or event: Volcano's wording `text`, then vcsched's own `sentence`, if any."""
    return printable(f"{text}{DASH}{sentence}" if sentence else text)


def _said_by(task: Task) -> WrittenCondition:
    """Return the condition PodScheduled=False and the nominated node as the pod object shows them."""
    status = task.pod.status
    condition = next((c for c in status.conditions if c.type == POD_SCHEDULED and c.status == "False"), None)
    if condition is None:
        return WrittenCondition("", "", None, status.nominated_node_name)
    return WrittenCondition(condition.reason, condition.message, None, status.nominated_node_name)


class StatusWriter:
    """Sends the statuses of pods, PodGroups and queues to the API server.

    A new status is compared with the last one sent, even if that write is still in flight, so the same status is not
    sent twice.
    """

    def __init__(self, outbox: Outbox, cluster_state: ClusterState, accounting: Accounting) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._accounting = accounting
        self._clearing: set[str] = set()  # uids of pods whose nomination is being cleared

    def mark(
        self,
        task: Task,
        reason: str,
        text: str,
        nominated: str = "",
        sentence: str = "",
        obstacle: str = "",
        event: str = "",
    ) -> bool:
        """Write on a pod why it is pending, as the condition PodScheduled=False and an event.

        Return False if nothing was written, because the pod already has this reason.

        - `text`, `sentence`: Volcano's text and our own sentence, which together form the message.
        - `event`: a longer text that replaces `sentence` in the event, if given.
        - `nominated`: the nominated node. "" leaves an existing nomination in place.
        - `obstacle`: a key that identifies the cause. If it is given, a changed message alone causes no write:
          `reason`, `obstacle` or the nominated node must have changed.
        """
        said = task.marked or _said_by(task)
        stands = said.reason == reason and (not nominated or nominated == said.nominated)
        if stands and obstacle and said.obstacle == obstacle:
            return False
        message = joined(text, sentence)
        is_by_text = stands and (not obstacle or said.obstacle is None)
        if is_by_text and said.text.endswith(printable(sentence)) and not is_news(said.text, message):
            return False
        task.marked = WrittenCondition(reason, message, obstacle, nominated or said.nominated)
        if task.is_placeholder:
            return True
        number = self._outbox.number(self._marked, task)
        self._outbox.send(
            PodStatus(
                no=number,
                namespace=task.namespace,
                name=task.name,
                uid=task.uid,
                conditions=(Condition(POD_SCHEDULED, "False", reason, message),),
                nominated=nominated or None,
            )  # fmt: skip
        )
        about = Reference("Pod", task.namespace, task.name, task.uid)
        message = joined(text, event or sentence)
        self._outbox.send(Event(about=about, type="Warning", reason=REASON_FAILED_SCHEDULING, message=message))
        return True

    def nominate(self, task: Task, node: str) -> None:
        """Write a pod's `status.nominatedNodeName`. The pod's conditions stay as they are."""
        said = task.marked or _said_by(task)
        task.marked = WrittenCondition(said.reason, said.text, said.obstacle, node)
        self._clearing.discard(task.uid)
        number = self._outbox.number(self._marked, task)
        self._outbox.send(
            PodStatus(
                no=number, namespace=task.namespace, name=task.name, uid=task.uid, conditions=(), nominated=node
            )  # fmt: skip
        )

    def clear_nomination(self, task: Task) -> None:
        """Clear a pod's nominated node, so that other pods can use the resources there."""
        if task.uid in self._clearing:
            return
        if (said := task.marked) is not None:
            task.marked = WrittenCondition(said.reason, said.text, said.obstacle, "")
        if task.is_placeholder:
            return
        self._clearing.add(task.uid)
        number = self._outbox.number(self._cleared, task)
        self._outbox.send(
            PodStatus(
                no=number, namespace=task.namespace, name=task.name, uid=task.uid, conditions=(), nominated=""
            )  # fmt: skip
        )

    def _cleared(self, task: Task, wrote: Wrote) -> None:
        self._clearing.discard(task.uid)
        self._marked(task, wrote)

    def _marked(self, task: Task, wrote: Wrote) -> None:
        if not wrote.ok and wrote.status != 404:
            task.marked = None  # the next session writes it again
            if task.job is not None and task.uid in self._cluster_state.tasks:
                self._accounting.touch(task.job)

    def charged_queue(self, task: Task) -> None:
        """Write the pod condition that names the queue which the pod counts against, unless the pod already has it."""
        said = podflags.charged_queue(task.pod) if task.queue_sent is None else task.queue_sent
        if said != task.queue_name:
            task.queue_sent = task.queue_name
            number = self._outbox.number(self._charge_written, task)
            conditions = (Condition(CHARGED_TO, "True", "Queue", task.queue_name),)
            self._outbox.send(
                PodStatus(no=number, namespace=task.namespace, name=task.name, uid=task.uid, conditions=conditions)
            )

    def _charge_written(self, task: Task, wrote: Wrote) -> None:
        """Handle the result of writing the pod condition that names the pod's queue.

        After a transient failure, the next session sends the condition again. After a permanent failure it is not
        retried.
        """
        # Without `queue_sent`, `charged_queue` looks at the pod itself again. It thus restores the condition if a node
        # agent replaces the pod's whole status.
        if wrote.status not in (403, 404, 422):
            task.queue_sent = None
            if not wrote.ok and task.job is not None and self._cluster_state.tasks.get(task.uid) is task:
                self._accounting.touch(task.job)

    def job_status(self, job: Job, status: scheduling.PodGroupStatus, said: tuple[PodGroupCondition, ...]) -> None:
        """Write the whole status of a PodGroup.

        `said` has the conditions that we have set and the PodGroup does not show yet. The I/O process sends binds
        first, and a newer status replaces one that it has not sent yet. So at most one status per job waits there.
        """
        assert job.obj is not None
        annotations = None
        hypernode = job.allocated_hypernode
        said_before = job.status_write and hypernode  # the write in flight may name another HyperNode
        if said_before or hypernode != job.obj.metadata.annotations.get(JOB_ALLOCATED_HYPERNODE, ""):
            annotations = {JOB_ALLOCATED_HYPERNODE: hypernode}
        version = job.obj.metadata.resource_version
        job.status_write = number = self._outbox.number(self._job_written, (job, version))
        job.status_sent, job.conditions_sent = status, said
        self._outbox.send(
            PodGroupStatus(
                no=number,
                namespace=job.namespace,
                name=job.name,
                uid=job.uid,
                resource_version=version,
                status=status,
                annotations=annotations,
                said=tuple([each.type for each in said]),
            )  # fmt: skip
        )

    def _job_written(self, about: tuple[Job, str], wrote: Wrote) -> None:
        """Handle the result of a PodGroup status write.

        The job is marked as changed, so that the next session checks its status again. That is skipped if the PodGroup
        already shows the written status, or if the watch has yet to deliver the write.
        """
        job, version = about
        if job.status_write != wrote.no:
            return
        sent = job.status_sent
        job.forget_sent()
        if job.obj is None:
            return
        is_shown = job.obj.status == sent and job.phase == job.obj.status.phase
        if not wrote.ok:
            job.verdict = None  # it is written again when the job is next examined
        elif is_shown or (wrote.obj is None and job.obj.metadata.resource_version == version):
            return
        self._accounting.set_phase(job, job.obj.status.phase)
        self._accounting.touch(job)

    def group_condition(self, derived: Derived, condition: Condition) -> None:
        """Write a condition on the native Kubernetes PodGroups from which a job is derived, unless they have it
        already.

        A condition that is True is never replaced. If `condition.type` is empty, use the type that means "scheduled" in
        the PodGroup's API version.
        """
        for group in derived.groups:
            meta = group.metadata
            new = condition if condition.type else replace(condition, type=scheduled_condition(group.api_version))
            shown = [Condition(c.type, c.status, c.reason, c.message) for c in group.conditions if c.type == new.type]
            last = derived.sent.get((meta.uid, new.type)) or (shown[0] if shown else None)
            if last is None or (last != new and last.status != "True"):
                derived.sent[meta.uid, new.type] = new
                number = self._outbox.number(self._group_written, (derived, meta.uid, new.type))
                self._outbox.send(
                    GroupConditions(number, meta.namespace, meta.name, meta.uid, group.api_version, (new,))
                )

    def _group_written(self, about: tuple[Derived, str, str], wrote: Wrote) -> None:
        """Handle the result of `group_condition`. After a transient failure, the condition is resent when the job
        changes.
        """
        derived, uid, kind = about
        if not wrote.ok and wrote.status not in (403, 404):
            derived.sent.pop((uid, kind), None)

    def queue_status(self, queue: Queue, allocated: dict[str, str]) -> None:
        """Write `status.allocated` of a Queue or NamespaceQueue."""
        queue.status_sent = allocated
        number = self._outbox.number(self._queue_written, (queue, queue.obj, allocated))
        namespace, _, name = queue.name.rpartition("/")
        if namespace:
            self._outbox.send(SetStatus(number, "NamespaceQueue", namespace, name, queue.uid, {"allocated": allocated}))
        else:
            self._outbox.send(QueueStatus(no=number, name=name, allocated=allocated))

    def _queue_written(self, about: tuple[Queue, QueueObject, dict[str, str]], wrote: Wrote) -> None:
        """Handle the result of a queue status write.

        If the write failed or was overwritten, the queue is marked as changed, so that the next session checks its
        status again.
        """
        queue, before, allocated = about
        if queue.status_sent is allocated:
            queue.status_sent = None
        if wrote.ok and (queue.obj is before or queue.obj.status.allocated == allocated):
            return
        if self._cluster_state.queues.get(queue.name) is queue:
            self._cluster_state.touched_queues[queue.name] = queue


def reference_of(job: Job) -> Reference:
    """Return the object that gets a job's events: its PodGroup or, if the API has none, its workload or a pod."""
    if job.derived is not None and job.derived.about is not None:
        return job.derived.about
    if (job.obj is None or job.derived is not None) and job.tasks:
        task = next(iter(job.tasks.values()))
        return Reference("Pod", task.namespace, task.name, task.uid)
    return Reference("PodGroup", job.namespace, job.name, job.uid, SCHEDULING_API)
