"""Admits jobs that do not fit the present nodes, if an autoscaler could add nodes for them.

A job creates its pods only after admission, and only pending pods trigger a scale-up.
"""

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
    """Return whether a job that admission refused should be admitted anyway, so that its pods can trigger a scale-up.

    That requires an autoscaler, an open queue, and a refusal that is only about resources. The job must also stay
    within all capabilities. If it would exceed one, it is registered for a retry when enough of that capability is
    unused.
    """
    if not ssn.part(Autoscaler).is_on or job.queue is None or not job.queue.is_open():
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
