"""enqueue: admit PodGroups that are in phase Pending (spec 04 §3).

The action repeatedly picks the next queue and handles one job of that queue. These jobs are admitted without a vote:

- A job that states no `minResources`.
- A partially bound gang. An earlier scheduler admitted the gang, and stopped before writing the phase.
- A broken gang whose nodes the scheduler has released. The gang keeps its admission.

Plugins vote on all other jobs. A rejection for lack of resources is ignored in three cases:

- `preempt` or `reclaim` could free the resources.
- An autoscaler could add the resources.
- The job is due for a reservation.

A rejected job is blocked, with the retry conditions that the voting plugins give. When a condition is met, the jobs
that wait for it are voted on in job order, until the admitted ones have used up the freed resources. The remaining jobs
are not examined, so a session's cost does not grow with the backlog.
"""

from functools import partial
from typing import TYPE_CHECKING, ClassVar

from vcsched.actions._rotation import QueueRotation
from vcsched.actions.eviction.admission.entitlements import Entitlements
from vcsched.actions.eviction.admission.obtainable import Obtainable
from vcsched.actions.eviction.admission.prospects import EvictionProspects
from vcsched.autoscaling.admission import could_get_nodes

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class Enqueue:
    """The enqueue action."""

    name: ClassVar = "enqueue"

    def __init__(self) -> None:
        self._obtainable = Obtainable()
        self._entitlements = Entitlements()

    def execute(self, ssn: Session) -> None:
        """Vote on the jobs that are new, have changed, or whose retry condition is met."""
        self._may_be_overruled = ssn.job_enqueueable.may_be_overruled
        self._obtainable.begin(ssn)
        self._prospects = EvictionProspects(ssn, self._obtainable, self._entitlements)
        self._entitlements.check(ssn, self._prospects.may_reclaim)
        candidates = ssn.blocked_jobs.retry_candidates(self.name)
        untried = [job for job in candidates.untried if job.pending_phase]
        turns = QueueRotation(ssn, partial(self._could_admit, ssn), untried, candidates)
        while (queue := turns.next_queue()) is not None:
            while (job := turns.next_job(queue)) is not None:
                if job.pending_phase:
                    with ssn.guard(job, self.name):
                        self._decide(ssn, job)
                    if not job.pending_phase:
                        turns.served(queue)
                if turns.compares_queues:  # otherwise the queue would be first again: admission changes no share
                    turns.again(queue)
                    break

    def _could_admit(self, ssn: Session, job: Job) -> bool:
        with ssn.guard(job, self.name):
            return _is_admissible(ssn, job)
        return False

    def _decide(self, ssn: Session, job: Job) -> None:
        job.refusal = None
        if _is_admissible(ssn, job):
            ssn.admit(job)
            self._prospects.admitted(job)
        elif self._could_get_room(ssn, job) and ssn.job_enqueueable.despite_shortage(job):
            ssn.refusals.withdraw(job)
            ssn.admit(job)
            self._prospects.admitted(job)
        else:
            if self._may_be_overruled:
                ssn.retry_on(job, None)
            for hint in self._prospects.hints:
                ssn.retry_on_hint(job, hint)
            ssn.block(job, self.name)

    def _could_get_room(self, ssn: Session, job: Job) -> bool:
        return (
            ssn.job_enqueueable.overrules_shortage(job)
            or self._prospects.could_make_room(job)
            or could_get_nodes(ssn, job)
        )


def _is_admissible(ssn: Session, job: Job) -> bool:
    """Return whether a job needs no vote, or the plugins admit it without counting on evictions or new nodes."""
    is_exempt = job.min_resources is None or (job.derived is not None and not job.derived.needs_admission)
    return job.partially_bound or job.keeps_place or is_exempt or ssn.job_enqueueable(job)
