"""Lends reserved nodes to *guests*: single pods that fit nowhere else, and that may be evicted.

Guests are evicted once nothing else keeps the reserving gang from starting. A job that was evicted as a guest is not
lent a node again.

A guest is bound with the annotation `volcano.sh/guest-of`, whose value is the uid of the gang. So guests are still
known after a restart. A guest becomes an ordinary pod if the gang starts without evicting the guest, or if the guest
turns out to be protected from eviction.
"""

from typing import TYPE_CHECKING, Final

from vcsched.actions.eviction.victims.candidates import is_critical, is_refused
from vcsched.framework.plugin import ABSTAIN
from vcsched.kube.keys import GUEST_OF
from vcsched.model.lengths import never_ends
from vcsched.model.status import EVICTABLE, RELEASING
from vcsched.model.work import min_runtime_s
from vcsched.queues.demand import tasks_to_start

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan

REASON: Final = "reservation"
PROTECTING: Final = ("pdb", "cdp", "conformance")
"""The plugins whose votes protect a guest. The others weigh priorities and shares, which do not apply to a loan."""


class Guests:
    """Tracks guests: the pods that run on reserved nodes, and are evicted when the reserving gang can start.

    `are_allowed` says whether nodes are lent to guests in this session.
    """

    _ssn: Session

    def __init__(self, is_wanted: bool) -> None:
        self._is_wanted = is_wanted
        self.are_allowed = False
        self._hosts: dict[str, str] = {}  # pod uid -> uid of the gang
        self._evicted: set[str] = set()  # keys of jobs

    def begin(self, ssn: Session) -> None:
        """Start a session. In the first session, find the existing guests by their annotation."""
        self._ssn = ssn
        if not self._is_wanted:
            return
        tasks = ssn.cluster.tasks
        if not self.are_allowed:
            self.are_allowed = True
            self._hosts = {uid: host for uid, task in tasks.items() if task.node is not None and (host := _host(task))}
        self._hosts = {uid: host for uid, host in self._hosts.items() if uid in tasks}
        self._evicted.difference_update(ssn.cluster.departed)

    def may_be_guest(self, task: Task) -> bool:
        """Return whether a pod may run on a reserved node as a guest, to be evicted when the reserving gang can start.

        The pod must be the only pod of its job, be evictable, and have a controller that replaces it.
        """
        job = task.job
        return (
            self.are_allowed
            and job is not None
            and len(job.tasks) == 1
            and job.key not in self._evicted
            and task.preemptable
            and not is_critical(task)
            and not never_ends(task)
            and not min_runtime_s(task, self._ssn.queues)
            and any(owner.controller for owner in task.pod.metadata.owner_references)
        )

    def note_bind(self, task: Task, host: Job | None) -> dict[str, str] | None:
        """Record whether a pod that is being bound is a guest. Return the annotation that marks a guest, or None.

        `host` is the gang on whose reserved node the pod runs as a guest. It is None if the pod is not a guest.
        """
        if host is None:
            self._hosts.pop(task.uid, None)  # an earlier bind may have failed
            return None
        self._hosts[task.uid] = host.uid
        return {GUEST_OF: host.uid}

    def is_guest_of(self, job: Job, task: Task) -> bool:
        """Return whether a pod runs on this gang's reserved nodes as a guest, which the gang may evict."""
        return self._hosts.get(task.uid) == job.uid and task.status != RELEASING

    def has_any(self, job: Job) -> bool:
        """Return whether any pod runs on this gang's reserved nodes as a guest, which the gang may evict."""
        return job.uid in self._hosts.values()

    def keep_for_good(self, uid: str) -> None:
        """Turn the guests of the gang with this uid into ordinary pods, which the gang can no longer evict."""
        self._hosts = {pod: host for pod, host in self._hosts.items() if host != uid}

    def end_of(self, guest: Task) -> float:
        """Return the end time that the planner assumes for a guest, which can be evicted at any moment.

        The time is a tiny moment after now, so that the planner prefers nodes without guests. A guest that has run
        longer gets a slightly later time, so that the planner prefers to evict the guests that lose the least work.
        """
        now, started = self._ssn.now, guest.pod.status.start_time
        ran_s = 0.0 if started is None else max(0.0, now - started.timestamp())
        return now + 1e-6 * (1 + ran_s)

    def recall(self, job: Job, plan: Plan) -> bool:
        """Evict the guests (evictable pods on a gang's reserved nodes) if nothing else keeps the gang from starting.

        Return whether the plan is now outdated, because guests were evicted or have become ordinary pods.
        """
        ssn, tasks = self._ssn, tasks_to_start(job)
        victims = [task for task in plan.awaited() if task.status != RELEASING]
        if not all(self.is_guest_of(job, task) for task in victims):
            return False
        if not victims or any(task.status not in EVICTABLE for task in victims):  # a bind is still on its way
            return False
        if protected := self._protected(tasks[0], victims):
            for task in protected:
                del self._hosts[task.uid]
            return True
        statement = ssn.statement()
        statement.beneficiary = job.key
        for task in victims:
            statement.evict(task, REASON)
            self._evicted.add(task.job_key)
        statement.commit()
        return True

    def _protected(self, preemptor: Task, guests: list[Task]) -> list[Task]:
        """Return those of `guests` that must not be evicted, such as for a disruption budget or a cooldown time.

        The guests are judged together, so a budget may allow some of them and protect the rest.
        """
        ssn = self._ssn
        allowed = [task for task in guests if task.preemptable and not is_critical(task) and not is_refused(ssn, task)]
        for entry in ssn.preemptable.registered:
            if entry.plugin in PROTECTING and allowed:
                victims, vote = entry.function(preemptor, allowed)
                if vote != ABSTAIN:
                    allowed = list(victims)
        return [task for task in guests if task not in allowed]


def _host(task: Task) -> str:
    """Return the uid of the gang named by a pod's `guest-of` annotation, or "" if it has none or cannot be a guest."""
    is_single = task.job is not None and len(task.job.tasks) == 1
    return task.pod.metadata.annotations.get(GUEST_OF, "") if is_single else ""
