"""Limits how many pods ask an autoscaler for nodes, according to their queue's capability.

An autoscaler knows nothing of queues, and adds nodes for all pods whose reason is `Unschedulable`. So pods get that
reason only while their requests together fit the unused capability of their queue. The other pods get the reason
`QueueLimit` until more of the capability is unused.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.table import FloatArray
from vcsched.model import readiness
from vcsched.model.amounts.resources import human
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import total_of
from vcsched.queues.limits import Capability

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task


class Cap:
    """Tracks the requests for new nodes under one queue capability.

    - `granted`: by job key, the resources that the job's `Unschedulable` pods request.
    - `asked`: the sum of `granted`.
    - `denied`: the keys of the jobs that have pods beyond the capability.
    """

    def __init__(self, capability: Capability) -> None:
        self.limit, self.most = capability, capability.most
        self.granted: dict[str, FloatArray] = {}
        self.asked: FloatArray = np.zeros(len(self.most))
        self.denied: dict[str, None] = {}

    def left(self) -> FloatArray:
        """Return, by resource, the part of the capability that is neither used nor granted to requests for nodes."""
        unused = [self.limit.unused(column) if most < np.inf else most for column, most in enumerate(self.most)]
        left: FloatArray = np.array(unused) - self.asked
        return left

    def promised(self, ssn: Session, task: Task) -> FloatArray:
        """Return, by resource, how much of the capability is held for other gangs, so that `task` cannot use it.

        Capability is held for gangs with a reservation, and for gangs that have just lost pods.
        """
        amounts = np.zeros(len(self.most))
        for column, amount in ssn.reservations.reserved_in(self.limit, task)[0].items():
            amounts[column] += amount
        for column, amount in lost_in(ssn, self.limit).items():
            amounts[column] += amount
        return amounts


def lost_in(ssn: Session, capability: Capability) -> dict[int, float]:
    """Return how much of a capability to hold for gangs that have just lost pods: the requests of the lost pods, by
    resource column.

    A gang counts only until it asks an autoscaler for replacement nodes. Gangs for which no autoscaler adds nodes do
    not count.
    """
    lost: list[Request] = []
    for job in ssn.cluster_state.replacing:
        if job.partially_bound and capability.covers(job) and (job.scale_up is None or job.scale_up.has_started):
            rank = next(reversed(job.tasks.values()), None)
            if rank is not None and ssn.part(Autoscaler).adds_nodes_for(rank):
                lost += [rank.request] * job.missing_pods()
    return total_of(lost)


class Denied(NamedTuple):
    """The UIDs of a job's pods that must not ask an autoscaler for nodes, and the reason to report on those pods."""

    pods: set[str]
    why: Why


class NodeRequests:
    """Tracks which pending pods may ask an autoscaler for nodes under each queue capability. The records last across
    the sessions of one configuration, and are rebuilt when a capability or the queue tree changes."""

    def __init__(self) -> None:
        self._capabilities: dict[str, list[Capability]] | None = None
        self._caps: dict[Capability, Cap] = {}
        self._of_job: dict[str, list[Cap]] = {}  # by job key: where it is granted or denied

    def begin(self, ssn: Session) -> None:
        """Take back the capability that was granted to the node requests of changed or deleted jobs. Call this before
        `ask`.

        A changed job that is still waiting for its nodes gets its grant again at once. Otherwise the next jobs in line
        would get that capability too, and nodes would be bought twice.
        """
        state = ssn.cluster_state
        if (capabilities := ssn.limits.by_queue()) is not self._capabilities:
            self._start_again(ssn, capabilities)
        if ssn.limits.narrow_columns():
            self._caps = {each: cap for each, cap in self._caps.items() if not each.is_obsolete()}
        if self._of_job:
            for key in (*state.departed, *ssn.touched):
                self.withdraw(key)
        for job in ssn.touched.values() if ssn.scale_ups.is_on else ():
            if job.scale_up is not None and job.scale_up.granted and ssn.limits.over(job):
                with ssn.isolate(job):
                    self.ask(ssn, job, [task for task in job.scale_up.granted if task.uid in job.pending])

    def ask(self, ssn: Session, job: Job, only: list[Task] | None = None) -> Denied | None:
        """Let a job's pending pods ask for new nodes, as far as the queue capabilities allow.

        Return the pods that are denied, or None if no pod is. `only` restricts the call to some pods. The pods that a
        gang needs to reach its minimum are all allowed or all denied.
        """
        if not (caps := self._over(ssn, job)):
            return None
        self.withdraw(job.key)
        tasks = [task for task in (job.pending.values() if only is None else only) if not task.gated]
        lefts = [cap.left() for cap in caps]
        if tasks and ssn.scale_ups.is_on and not job.partially_bound:
            lefts = [each - cap.promised(ssn, tasks[0]) for cap, each in zip(caps, lefts, strict=True)]
        left: list[float] = np.min(lefts, axis=0).tolist()
        asked, count, short = [0.0] * len(left), 0, -1
        for column, amount in [each for cap in caps for each in cap.limit.per_job(job).items()] if tasks else []:
            asked[column], short = amount, column if amount > left[column] else short
        for task in tasks if short < 0 else []:
            if (short := _short_of(task, asked, left)) >= 0:
                break
            count += 1
            for column, amount in task.request.items:
                asked[column] += amount
        if short >= 0 and count < job.min_available - readiness.ready(job.counts) - readiness.waiting(job.counts):
            count = 0
        for column, amount in job.scale_up.by_type.items() if job.scale_up is not None else ():
            asked[column] += amount
        self._of_job[job.key] = caps
        for cap in caps if count else []:
            cap.granted[job.key] = np.array(asked)
            cap.asked = cap.asked + cap.granted[job.key]
        if short < 0:
            return None
        full = caps[int(np.argmin([each[short] for each in lefts]))]
        full.denied[job.key] = None
        name, owner = ssn.space.names[short], full.limit.title(full.limit.queue)
        why = messages.NO_NEW_NODES(queue=owner, resource=name, limit=human(name, full.most[short]))
        if ssn.scale_ups.is_on and ssn.reservations.exist and not job.partially_bound:
            reserved, gang = ssn.reservations.reserved_in(full.limit, tasks[0])
            why.holder = gang if reserved.get(short) else ""
        return Denied({task.uid for task in tasks[count:]}, why)

    def left(self, ssn: Session, job: Job, column: int) -> float:
        """Return how much of the resource `column` a job may ask an autoscaler for: its unused capability, minus what
        other jobs have asked for.

        Return infinity if no capability limits the resource.
        """
        caps = [cap for cap in self._over(ssn, job) if cap.most[column] < np.inf]
        return min([float((cap.left() + cap.granted.get(job.key, 0.0))[column]) for cap in caps], default=np.inf)

    def unasked(self, ssn: Session, queue: Job | str) -> list[float]:
        """Return, by resource column, how much capability is neither used nor granted to requests for new nodes.

        `queue` is a queue name or a job. Return zeros if no capability applies, or if the capabilities have changed
        since `begin`.
        """
        caps = self._over(ssn, queue) if ssn.limits.by_queue() is self._capabilities else []
        left: list[float] = np.min([cap.left() for cap in caps], axis=0).tolist() if caps else []
        return left or [0.0] * ssn.space.width

    def withdraw(self, key: str) -> None:
        """Release a job's node requests, so that other jobs can use that part of the capability."""
        for cap in self._of_job.pop(key, []):
            cap.denied.pop(key, None)
            if (amounts := cap.granted.pop(key, None)) is not None:
                cap.asked = cap.asked - amounts

    def caps_that_changed(self, ssn: Session) -> list[Cap]:
        """Return the `Cap` of each capability whose usage may have changed in this session, because one of its queues
        changed.

        Capabilities under which no job has been granted or denied a request for nodes are left out.
        """
        names = ssn.cluster_state.touched_queues if self._of_job else ()
        caps = [cap for cap in self._caps.values() if cap.granted or cap.denied] if names else []
        caps.sort(key=lambda cap: len(cap.limit.members))  # a queue's own comes before its parent's
        return list({cap: None for name in names for cap in caps if name in cap.limit.members})

    def _over(self, ssn: Session, job: Job | str) -> list[Cap]:
        return [self._caps.get(each) or self._caps.setdefault(each, Cap(each)) for each in ssn.limits.over(job)]

    def _start_again(self, ssn: Session, capabilities: dict[str, list[Capability]]) -> None:
        """Forget all node requests after capabilities change, and mark the affected pending jobs for another check."""
        for job in [] if self._capabilities is None else list(ssn.cluster_state.pending_jobs().values()):
            if job.queue is not None and (job.key in self._of_job or ssn.limits.over(job)):
                ssn.touched.setdefault(job.key, job)
        self._capabilities, self._caps, self._of_job = capabilities, {}, {}


def _short_of(task: Task, asked: list[float], left: list[float]) -> int:
    """Return the column of a resource in which a pod's request does not fit the capability, or -1 if the request fits.

    `left` is what the capability has left, and `asked` is what the job's earlier pods already take of that.
    """
    for column, amount in task.request.items:
        if amount > 0 and asked[column] + amount > left[column]:
            return column
    return -1
