"""The binder: turns committed placements into Bind messages, and their results into task statuses.

If a pod or its gang still lacks volumes or devices, the message waits (`held_binds`). The task has the status Binding
until the watch shows the pod on its node.

If a bind fails for good, the task gets the status that its pod shows, usually Pending. The reason is written on the pod
(spec 02 §14). Other pods of the gang may be bound already, and their resources are useless until the gang is complete.
So the gang is marked as partially bound, and is completed before other jobs start. Gangs that are found partially bound
after a restart are completed first too.
"""

import logging
import math
from typing import TYPE_CHECKING

from vcsched.cache.writes.bind_intents import BindIntents
from vcsched.cache.writes.held_binds import HeldBinds
from vcsched.cache.writes.node_locks import NodeLocks
from vcsched.cache.writes.refusing import RefusingNodes, is_refusal
from vcsched.cache.writes.stalled import StalledJobs
from vcsched.kube.generated_groups import is_generated
from vcsched.kube.keys import GROUP_NAME, REASON_SCHEDULER_ERROR
from vcsched.kube.link import Bind, Wrote
from vcsched.model.status import BINDING
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.pause import BackOff, Pause

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.cache.writes.pre_bind import PreBindFailure
    from vcsched.cache.writes.status_writer import StatusWriter
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

log = logging.getLogger(__name__)
_V4 = logging.INFO - 4

_BACK_OFF = BackOff(2.0, 60.0, at_once=1)

_NAMESPACE_ENDS = "because it is being terminated"
"""The end of the API server's error message for any creation in a namespace that is being deleted."""


class Binder:
    """Sends binds.

    - `sent`, `failed`: the numbers of binds since the scheduler started.
    - `refusing`: the nodes to which the API server refuses binds.
    - `times`: for the metrics, the duration of each successful bind and the age of its pod.
    """

    def __init__(
        self,
        outbox: Outbox,
        cluster_state: ClusterState,
        accounting: Accounting,
        status_writer: StatusWriter,
        revert: Callable[[Task], None],
        steady: Callable[[], float],
    ) -> None:
        self._outbox = outbox
        self._cluster_state = cluster_state
        self._accounting = accounting
        self._status_writer = status_writer
        self._revert = revert
        self._steady = steady
        self.sent = 0
        self.failed = 0
        self.refusing = RefusingNodes()
        self.node_locks = NodeLocks(outbox, cluster_state, steady, self._ended, self.refusing)
        self.held_binds = HeldBinds(
            outbox, cluster_state, status_writer, steady, self._pre_bind_failed, self.node_locks.send
        )
        self.stalled = StalledJobs(cluster_state, accounting)
        self.times: list[tuple[float, float]] = []
        self._gang = ""  # job whose bind was sent last
        self.intents: BindIntents | None = None

    def use_intents(self, shard: str, clock: Callable[[], float]) -> None:
        """From now on, announce every bind in an annotation of its node before it is sent.

        This keeps other schedulers from overfilling the node. `shard` is the name of this scheduler's NodeShard.
        """
        self.intents = BindIntents(
            shard,
            self._outbox,
            self._cluster_state,
            clock,
            self._send,
            self._not_announced,
            self.held_binds.longest_wait_s,
        )

    def bind(self, task: Task, node: Node, annotations: dict[str, str] | None = None) -> None:
        """Change a task's status from Allocated to Binding, and queue its bind.

        Queued binds may be sent while the session is still running, but those of one gang are always sent together. If
        a gang's first bind fails, the I/O process can thus hold back the gang's other binds.
        """
        if task.job_key != self._gang:
            self._gang = task.job_key
            self._outbox.flush_if_many()
        self._accounting.place(task, BINDING, node)
        task.node_name = node.name
        task.queue_name = task.job.queue_name if task.job is not None else ""
        task.assumed = True
        task.write = number = self._outbox.number(self._ended, task)
        for kind in task.held:
            if own := kind.annotations(task):
                annotations = {**annotations, **own} if annotations else own
        meta = task.pod.metadata
        if (group := meta.annotations.get(GROUP_NAME)) and is_generated(group, meta):
            annotations = {GROUP_NAME: group, **(annotations or {})}  # it may be assumed (`kube.watch.ungrouped`)
        message = Bind(
            no=number,
            namespace=task.namespace,
            name=task.name,
            uid=task.uid,
            node=node.name,
            annotations=annotations,
            gang=task.job_key,
        )
        if self.intents is None:
            self._send(task, node, message)
        else:
            self.intents.hold(task, node, message)
        self.sent += 1
        if log.isEnabledFor(_V4):
            log.log(_V4, "binding pod %s to node %s", task.key, node.name)

    def _send(self, task: Task, node: Node, message: Bind) -> None:
        if self.held_binds.takes(task):
            self.held_binds.hold(task, node, message)
        elif task.held:
            self.node_locks.send(task, node, message)
        else:
            self._outbox.send(message)

    def _not_announced(self, task: Task, message: Bind, wrote: Wrote) -> None:
        """Cancel a bind that could not be announced to other schedulers in its node's annotation.

        A conflict with another scheduler is not reported as a failure.
        """
        if task.status == BINDING and task.write == message.no and self._cluster_state.tasks.get(task.uid) is task:
            self._revert(task)
            if wrote.status != 409:
                self.failed += 1
                why = messages.NOT_ANNOUNCED(pod=task.key, error=wrote.reason)
                self._tell(task, why, why.sentence, is_first=True)
        self._cluster_state.changes += 1
        self._outbox.abandon(message.no)

    def _ended(self, task: Task, wrote: Wrote) -> None:
        job = task.job
        self.node_locks.bind_ended(task, wrote)
        if wrote.ok:
            if wrote.ended:
                self.times.append((wrote.seconds, wrote.ended - task.created))
            if job is not None:
                job.bind_failures = 0
            if self.refusing:
                self.refusing.took(task.node_name, task.job_key)
        if wrote.ok or task.write != wrote.no or task.status != BINDING:
            return
        self.failed += 1
        node = task.node_name
        log.warning("bind of pod %s to node %s failed: %s", task.key, node, wrote.reason)
        self._revert(task)
        if self.intents is not None and (0 < wrote.status < 500 or not wrote.ended):  # else it may have been bound
            self.intents.withdraw(task.uid, node)
        if _NAMESPACE_ENDS in wrote.reason:
            self._give_up(task)
            return
        if is_refusal(wrote.status):
            self.refusing.refused(node, task.job_key, self._steady())
        if job is not None:
            job.partially_bound = True
        why = messages.BIND_FAILED(pod=task.key, node=node, error=wrote.reason)
        is_first = wrote.status > 0  # others of the gang are held back because of it, and have no status
        self._tell(task, why, f"failed to bind to node {node}: {wrote.reason}", is_first=is_first)

    def _pre_bind_failed(self, task: Task, failure: PreBindFailure | None) -> None:
        """Make a pod pending again after its bind was cancelled while it waited for volumes or devices.

        `failure` is reported on the pod and its job. It is None if only other pods of the gang have failed.
        """
        if task.status != BINDING:
            return
        self.failed += 1
        node, job = task.node_name, task.job
        self._revert(task)
        if self.intents is not None:
            self.intents.withdraw(task.uid, node)
        if job is not None:
            job.partially_bound = job.is_partial_gang()
        if failure is None:
            return
        what, why = failure.subject, f"binding {failure.subject}: {failure.error}"
        log.warning("pod %s gets no %s on node %s: %s", task.key, what, node, why)
        if failure.is_of_node:
            self.refusing.refused(node, task.job_key, self._steady())
        text = f"execute preBind for pod {task.key} failed: {why}, resync the task"
        self._tell(
            task, messages.PRE_BIND_FAILED(pod=task.key, subject=what, node=node, error=why), text, is_first=True
        )
        if job is not None and failure.is_stalled is not None:
            self.stalled.add(job, task, failure.is_stalled, self._steady(), self.held_binds.timeout_s)

    def _tell(self, task: Task, why: Why, text: str, *, is_first: bool) -> None:
        """After a failed bind, delay the job's next attempt, and report the reason on the job and the pod.

        `why` is the job's reason, and `text` the pod's, in Volcano's wording. `is_first` means that this bind is the
        original failure, and was not just cancelled with its gang. Only then does `why` replace a reason that the job
        already has.
        """
        job = task.job
        if job is not None:
            self._back_off(job)
            if job.refusal is None or is_first:
                job.refusal = why
        self._status_writer.mark(task, REASON_SCHEDULER_ERROR, text, obstacle=why.obstacle)

    def _back_off(self, job: Job) -> None:
        """Delay a job's next attempt after a refused bind.

        The first refusal causes no delay. Further ones cause 2, 4, … seconds, and at most a minute.
        """
        now = self._steady()
        if not job.pause.lasts(now):  # the first refused bind since the last attempt
            job.bind_failures += 1
            job.pause = _BACK_OFF.pause("its binds keep failing", now, job.bind_failures)

    def _give_up(self, task: Task) -> None:
        """Pause a task's job for good, because its namespace is being deleted."""
        if task.job is not None:
            task.job.pause = Pause("its namespace is being deleted", math.inf)
            task.job.refusal = messages.NAMESPACE_ENDS(namespace=task.namespace)
