"""Finds the waiting jobs that a change of a Queue would make too large for their limits. `queue set` asks first."""

from typing import TYPE_CHECKING

import msgspec

from vcsched.answers.questions.names import shown
from vcsched.answers.questions.schema import TooLarge
from vcsched.answers.trials.branch import UnusableError
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.kube.objects import Queue
from vcsched.kube.objects.kinds import decode
from vcsched.model.job_names import called
from vcsched.queues.demand import by_column, needs_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job


def too_large(cluster: SimulatedCluster, queue_json: str) -> TooLarge:
    """Return the waiting jobs that fit their capabilities and user caps now, but not with this version of a Queue."""
    try:
        queue = decode(Queue, queue_json.encode())
    except msgspec.DecodeError as error:
        raise UnusableError(f"this is no Queue in JSON: {error}") from None
    state = cluster.cache.cluster_state
    fitting = [job for job in state.attached.values() if job.is_waiting() and _fits(state, job)]
    cluster.apply_events(upserts([queue]))
    return TooLarge(jobs=sorted(shown(called(job), cluster.hidden) for job in fitting if not _fits(state, job)))


def _fits(state: ClusterState, job: Job) -> bool:
    needs = by_column(state.space, needs_of(job).limited()) | state.limits.narrow_needs(job)
    return state.limits.could_ever_hold(job, needs)
