"""Checks whether a job would exceed a queue's capability, and whether raising the capability would start the job."""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.algebra import add_into
from vcsched.model.amounts.limits import Excess
from vcsched.queues.demand import by_column, needs_of
from vcsched.topology.topology import asks_for_topology

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.demand import Needs
    from vcsched.queues.limits import Capability
    from vcsched.reporting.supply import JobDemand


def over_capabilities(cache: SchedulerCache, job: Job, needs: Needs | None) -> list[Why]:
    """Return a reason for each capability that a job would exceed with `needs`, by default its current needs.

    Resources that are only held for the unbound pods of other jobs do not count as used.
    """
    state = cache.cluster_state
    if not state.limits.over(job):
        return []
    needs = needs or needs_of(job)
    wanted = by_column(state.space, needs.limited())
    found: dict[Capability, list[Excess]] = {}
    for capability, column in state.limits.exceeded(job, wanted):
        name, most = state.space.names[column], capability.most[column]
        amount = (wanted | capability.per_job(job))[column]
        if (bound := capability.used(column) - _withheld(cache, job, capability, name)) + amount > most:
            found.setdefault(capability, []).append(Excess(name, bound, most, amount))
    return [capability.reason(job.queue_name, excesses, needs) for capability, excesses in found.items()]


def _withheld(cache: SchedulerCache, job: Job, capability: Capability, name: str) -> float:
    others = [task for task in cache.withheld.unbound if task.node is not None and task.job is not job]
    return sum([task.request.get(name) for task in others if capability.covers(task.job)], 0.0)


def would_get_a_raise(cache: SchedulerCache, demand: JobDemand, capability: Capability) -> bool:
    """Return whether raising a capability is sure to start a job that fits the free resources.

    All of these must hold:

    - No other job waits under the capability.
    - Only resource amounts decide where the job's pods fit.
    - The amounts that the job needs are neither guaranteed to other queues nor held for admitted jobs.
    """
    state, job = cache.cluster_state, demand.job
    for name in capability.members:
        if any(other is not job and other.is_waiting() for other in reversed(state.queues[name].jobs.values())):
            return False
    if asks_for_topology(job) or not all(_needs_only_amounts(kind.task) for kind in demand.kinds):
        return False
    table = state.queue_table
    unused = np.maximum(table.guarantee[:, : table.n] - table.charged[:, : table.n], 0.0)
    unused[:, capability.members[job.queue_name]] = 0.0
    promised: dict[str, float] = dict(zip(state.space.names, unused.sum(axis=1).tolist(), strict=True))
    for hold in cache.withheld.table().holds:
        if not hold.rows and hold.job is not None and hold.job is not job:
            add_into(promised, hold.job.min_resources or {})
    return all(
        asked + promised[name] <= cache.usage.free(name) for name, asked in demand.needs.limited().items() if asked
    )


def _needs_only_amounts(task: Task) -> bool:
    spec = task.pod.spec
    has_pod_terms = spec.affinity is not None and bool(spec.affinity.pod_affinity or spec.affinity.pod_anti_affinity)
    return not (task.held or spec.topology_spread_constraints or has_pod_terms)
