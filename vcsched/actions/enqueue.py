"""enqueue: PodGroups in phase Pending are admitted, one job per queue turn (spec 04 §3).

A job without `minResources` is admitted without a vote. So is a gang that was only partly bound when an earlier
scheduler stopped: that scheduler had admitted it, but had not written the phase yet. Plugins vote on all other jobs.
A refused job is not tried again until something has changed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from vcsched.columns.live import LiveQueue
from vcsched.framework import orders

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class Enqueue:
    name: ClassVar = "enqueue"

    def execute(self, ssn: Session) -> None:
        # voters of an earlier tier who abstain now could permit later what is refused by one of the next
        self._others_may_permit = len({voter.tier for voter in ssn.job_enqueueable.registered}) > 1
        queues, jobs_of = orders.by_queue(
            ssn, [j for j in ssn.blocked_jobs.retry_candidates(self.name).jobs() if j.pending_phase]
        )
        stands_still = not isinstance(queues, LiveQueue)  # admission changes no shares
        while queues:
            queue = queues.pop()
            jobs = jobs_of[queue.name]
            if not jobs:
                continue
            while jobs:
                job = jobs.pop()
                with ssn.guard(job, self.name):
                    self._decide(ssn, job)
                if not stands_still:  # else the queue would come next again
                    queues.push(queue)
                    break

    def _decide(self, ssn: Session, job: Job) -> None:
        job.refusal = None
        if job.partially_bound or job.min_resources is None or ssn.job_enqueueable(job):
            ssn.admit(job)
        else:
            if self._others_may_permit:
                ssn.retry_on(job, None)
            ssn.block(job, self.name)
