"""Admission on a cluster with an autoscaler. A job must be admitted to get the pods that trigger a scale-up."""

from functools import partial
from typing import TYPE_CHECKING

from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.codes import OF_RESOURCES
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import by_column, needs_of

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


def could_get_nodes(ssn: Session, job: Job) -> bool:
    """Return whether a job that admission refused should be admitted so that it can trigger a scale-up. Its queue must
    be open, and no capability may block it. A blocked job is retried when enough of the capability is unused."""
    if not ssn.part(Autoscaler).is_on or job.queue is None or not job.queue.is_open(ssn.compat.stateless_queue_closed):
        return False
    if job.refusal is not None and job.refusal.stage not in OF_RESOURCES:
        return False
    if not ssn.limits.over(job):
        return True
    wanted = by_column(ssn.space, needs_of(job).limited())
    for capability, column in ssn.limits.exceeded(job, wanted):
        unused = partial(capability.unused, column)
        ssn.retry_on_hint(job, RetryHint(unused, (wanted | capability.per_job(job))[column], (capability, column)))
        return False
    return True
