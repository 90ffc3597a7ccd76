"""Keeps victims counted against the limits of queues until the API server has accepted their deletion.

A victim leaves its queue's sums when its eviction is committed, so that nothing more is evicted for the same purpose.
But the deletion may fail, or the scheduler may crash before it is sent. The victim then goes on running, and a pod that
was bound in its place would put the queue over its limit. So such a pod is only pipelined until the deletion is
accepted.
"""

from typing import TYPE_CHECKING

from vcsched.cache.writes.evictor import Evictor

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.queues.limits import Capability


class UnacceptedVictims:
    """Checks that a queue would stay within its limits even if the evictions in flight failed.

    These are the evictions that the API server has not accepted yet. What their victims hold under each capability is
    cached until the next eviction.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._evictions = -1
        self._by_job: dict[Job, list[Task]] = {}
        self._held: dict[Capability, dict[int, float]] = {}

    def delay(self, task: Task, node: Node) -> bool:
        """Return whether a task's bind to `node` must wait until the API server has accepted the evictions in flight.

        It must if the task would exceed a queue limit should those victims go on running.
        """
        self._update()
        job = task.job
        if job is None or not self._by_job:
            return False
        return self._fill_a_capability(job, task, node) or self._fill_a_node_limit(job, task)

    def _fill_a_capability(self, job: Job, task: Task, node: Node) -> bool:
        request = task.request
        if request.types is not None:
            request = self._ssn.cluster_state.gpu_types.on_node(task, request, node)
        for capability in self._ssn.limits.over(job):
            if (held := self._held.get(capability)) is None:
                held = self._held[capability] = self._held_under(capability)
            for column, amount in [*request.items, *capability.per_job(job).items()]:
                if amount > 0 and column in held and amount + held[column] > capability.unused(column):
                    return True
        return False

    def _fill_a_node_limit(self, job: Job, task: Task) -> bool:
        """Return whether a limit of the job's queue on certain nodes, such as a node group, refuses the task.

        For this check, the queue's victims whose deletion is not accepted yet count as still running.
        """
        ssn = self._ssn
        if not ssn.limited_by_node:
            return False
        victims = [each for other, tasks in self._by_job.items() if other.queue is job.queue for each in tasks]
        self._count(victims, 1.0)
        try:
            return bool(victims) and ssn.limited_by_node(task)
        finally:
            self._count(victims, -1.0)

    def _count(self, victims: list[Task], sign: float) -> None:
        for ledger in self._ssn.ledgers.active:
            for victim in victims:
                ledger.count(victim, sign)

    def _update(self) -> None:
        evictor = self._ssn.part(Evictor)
        if self._evictions != evictor.sent:
            self._evictions, self._by_job, self._held = evictor.sent, {}, {}
            for victim in evictor.unaccepted_victims():
                if victim.job is not None:
                    self._by_job.setdefault(victim.job, []).append(victim)

    def _held_under(self, capability: Capability) -> dict[int, float]:
        held: dict[int, float] = {}
        for job, victims in self._by_job.items():
            if capability.covers(job):
                amounts = [item for victim in victims for item in victim.request.items]
                for column, amount in [*amounts, *capability.per_job(job).items()]:
                    held[column] = held.get(column, 0.0) + amount
        return held
