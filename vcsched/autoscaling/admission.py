"""Admission where nodes can be bought. A job must be admitted to get the pods that ask for them."""

from __future__ import annotations

from functools import partial
from math import inf
from typing import TYPE_CHECKING

from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.codes import OF_RESOURCES
from vcsched.queues.demand import needs_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.queues.limits import Capability


def could_get_nodes(ssn: Session, job: Job) -> bool:
    """Return whether a job that admission has refused might ask an autoscaler: its queue is open, and no capability is
    in the way. If one is, the job is retried when that has room."""
    if not ssn.cache.autoscaler.is_on or job.queue is None or not job.queue.is_open(ssn.compat.stateless_queue_closed):
        return False
    if job.refusal is not None and job.refusal.stage not in OF_RESOURCES:
        return False
    for capability in ssn.diagnoser.capabilities.by_queue().get(job.queue_name, []):
        for name, asked in needs_of(job).limited().items():
            column = ssn.space.index.get(name)
            if column is not None and asked > 0 and capability.most[column] < inf:
                left = partial(_left, ssn.cluster_state, capability, column)
                if asked > left():
                    ssn.retry_on_hint(job, RetryHint(left, asked, ("capability", capability.queue, column)))
                    return False
    return True


def _left(state: ClusterState, capability: Capability, column: int) -> float:
    return capability.left(state.queue_table.cells.charged, column)
