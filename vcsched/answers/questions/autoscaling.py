"""What answers say about a job on a cluster with a node autoscaler, and whether the job waits for new nodes."""

from typing import TYPE_CHECKING

from vcsched.autoscaling.node_pools import Obstacle, ceilings_of, obstacle_of
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.model.scale_up import Phase
from vcsched.model.status import EVICTABLE
from vcsched.policies.autoscaler.autoscaler import IGNORED, Autoscaler, removal_warning

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler

MOST_VALUES = 10


def scaling_warnings(cache: SchedulerCache, scheduler: Scheduler, job: Job) -> list[str]:
    """Return warnings for a job on an autoscaled cluster.

    They say which of the job's nodes the autoscaler is removing, and what may keep it from adding nodes for the job.
    """
    names = {task.node_name for task in job.tasks.values() if task.status in EVICTABLE and not task.is_placeholder}
    found = [removal_warning(name) for name in sorted(names.intersection(cache.part(Autoscaler).leaving))]
    if cache.part(Autoscaler).is_on and any(map(cache.part(Autoscaler).ignores, job.tasks.values())):
        found.append(IGNORED)
    state = job.scale_up
    if (obstacle := beyond_pools(cache, scheduler, job)) is not None:
        found.append(obstacle.sentence)
    elif state is not None and state.cause and not state.has_pool and (doubt := _unknown_label(cache, job)):
        found.append(doubt)
    return found


def beyond_pools(cache: SchedulerCache, scheduler: Scheduler, job: Job) -> Obstacle | None:
    """Return why no NodePool of the autoscaler could provide enough nodes for a waiting job.

    Return None if there is no such obstacle, no autoscaler, or the job has started.
    """
    if not (cache.part(Autoscaler).is_on and job.pending) or job.has_started():
        return None
    obstacle = obstacle_of(ceilings_of(cache.cluster_state, scheduler.diagnoser.supply.usable, job))
    if obstacle is not None and (doubt := _unknown_label(cache, job)):
        return obstacle._replace(sentence=f"{obstacle.sentence}; {doubt}")
    return obstacle


def pool_warning(cache: SchedulerCache, scheduler: Scheduler, job: Job) -> str:
    """Return a sentence on what may keep the autoscaler from adding nodes for a job, or ""."""
    obstacle = beyond_pools(cache, scheduler, job)
    return _unknown_label(cache, job) if obstacle is None else obstacle.sentence


def awaits_autoscaler(job: Job) -> bool:
    """Return whether a job waits for nodes that it has asked the autoscaler for.

    A simulation cannot predict when such nodes arrive.
    """
    return job.scale_up is not None and job.scale_up.awaits and job.scale_up.phase is not Phase.REFUSED


def awaits_boot(job: Job) -> bool:
    """Return whether a job waits for booting nodes that were requested for another job.

    A simulation may start the job at once, but only because simulated nodes take no time to boot.
    """
    state = job.scale_up
    return (
        state is not None and state.phase is Phase.REFUSED and not any(map(nominated_node_name, job.pending.values()))
    )


def is_short_of_nodes(cache: SchedulerCache, job: Job) -> bool:
    """Return whether a job still lacks nodes from the autoscaler.

    If the job waits for other jobs (`vcsched.io/after`), return whether any pending job of its namespace lacks nodes,
    since that may be the job it waits for.
    """
    pending = cache.cluster_state.pending_jobs().values()
    jobs = [job] if job.awaited is None else [each for each in pending if each.namespace == job.namespace]
    states = [each.scale_up for each in jobs if each.scale_up is not None]
    return any(state.cause or state.awaits or state.is_denied for state in states)


def _unknown_label(cache: SchedulerCache, job: Job) -> str:
    """Return a warning if a job selects a node label that no node or node pool is known to have, or else ""."""
    tasks = job.pending.values() if cache.part(Autoscaler).is_on else ()
    for key, value in sorted({pair for task in tasks for pair in task.pod.spec.node_selector.items()}):
        known = {node.labels[key] for node in cache.cluster_state.nodes_by_name.values() if key in node.labels}
        known.update(cache.part(Autoscaler).found.labels.get(key, ()))
        if value not in known:
            others = f"; the known values are {', '.join(sorted(known)[:MOST_VALUES])}" if known else ""
            return f"the job starts only if the autoscaler adds nodes with {key}={value}{others}"
    return ""
