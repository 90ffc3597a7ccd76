"""Finds the waiting jobs that a change of a Queue would make too large for their limits. `queue set` asks first."""

from collections.abc import Container
from typing import TYPE_CHECKING

import msgspec

from vcsched.answers.questions.names import shown
from vcsched.answers.questions.queue import queue_warnings
from vcsched.answers.questions.schema import TooLarge
from vcsched.answers.trials.branch import UnusableError
from vcsched.answers.trials.deferred import add_deferred_pods
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.kube.objects import Queue
from vcsched.kube.objects.kinds import decode
from vcsched.model.job_names import called
from vcsched.queues.demand import by_column, needs_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler


def too_large(cache: SchedulerCache, scheduler: Scheduler, queue_json: str, hidden: Container[str]) -> TooLarge:
    """Return the waiting jobs that fit their capabilities and user caps now, but not with this version of a Queue."""
    try:
        queue = decode(Queue, queue_json.encode())
    except msgspec.DecodeError as error:
        raise UnusableError(f"this is no Queue in JSON: {error}") from None
    add_deferred_pods(cache, scheduler, "")
    cluster, state = SimulatedCluster(cache, scheduler), cache.cluster_state
    for job in [job for job in state.jobs.values() if job.awaited is not None and not job.denial]:
        job.awaited = None  # only a job in a queue is under the caps on its user
        cache.groups.place_in_queue(job, job.named_queue)
    waiting = [job for job in state.attached.values() if job.is_waiting()]
    fitting, known = [job for job in waiting if _fits(state, job)], queue_warnings(state, state.queues.values())
    cluster.apply_events(upserts([queue]))
    return TooLarge(
        jobs=sorted(shown(called(job), hidden) for job in fitting if not _fits(state, job)),
        warnings=[each for each in queue_warnings(state, state.queues.values()) if each not in known],
    )


def _fits(state: ClusterState, job: Job) -> bool:
    needs = by_column(state.space, needs_of(job).limited()) | state.limits.narrow_needs(job)
    return state.limits.could_ever_hold(job, needs)
