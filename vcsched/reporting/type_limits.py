"""Builds notes about the queue limits that keep a job from using some GPU types. The notes give the numbers."""

from typing import TYPE_CHECKING

from vcsched.model.amounts.gpu_types import split_name
from vcsched.model.amounts.resources import human
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import units
from vcsched.shares.type_filter import OVER_NARROW_LIMIT, OVER_TYPE_LIMIT

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import JobDemand


def type_limits(state: ClusterState, demand: JobDemand, fit: FitRecord) -> list[Why]:
    """Return a note for each GPU type that a queue limit keeps a job from using. `fit` has the job's filter results."""
    names = state.space.names
    texts, typed = (OVER_TYPE_LIMIT, OVER_NARROW_LIMIT), state.gpu_types.columns.typed
    refused = [c for c in typed if any(text.format(name=names[c]) in fit.decisive for text in texts)]
    found = [_capability(state, demand, column) or _guarantee(state, demand.job, column) for column in refused]
    return [why for why in found if why is not None]


def _capability(state: ClusterState, demand: JobDemand, column: int) -> Why | None:
    """Return a note if a job's GPUs would exceed a capability for the GPU type in `column`; otherwise None.

    The note names the nearest such capability.
    """
    name = state.space.names[column]
    amount = demand.needs.amounts.get(split_name(name)[0], 0.0)
    for capability in [each for each, c in state.limits.exceeded(demand.job, {column: amount}) if c == column]:
        return messages.TYPE_CAPABILITY(
            queue=capability.title(demand.job.queue_name),
            limit=human(name, capability.most[column]),
            units=units(name),
            used=human(name, capability.used(column)),
            who=demand.needs.who,
            needs=human(name, amount),
        )
    return None


def _guarantee(state: ClusterState, job: Job, column: int) -> Why | None:
    """Name the other queue that has the largest unused guarantee of a GPU type, if any has one."""
    guarantee, charged = state.queue_table.cells.guarantee[column], state.queue_table.cells.charged[column]
    used = {queue: 0.0 for queue in state.queues.values() if guarantee[queue.row] > 0}
    for queue in state.queues.values() if used else ():
        for above in state.limits.lineage(queue):
            if above in used:
                used[above] += charged[queue.row]
    own = [] if job.queue is None else state.limits.lineage(job.queue)
    others = [queue for queue in used if queue not in own and used[queue] < guarantee[queue.row]]
    if not others:
        return None
    owner, name = max(others, key=lambda queue: guarantee[queue.row] - used[queue]), state.space.names[column]
    amounts = {"guarantee": human(name, guarantee[owner.row]), "used": human(name, used[owner])}
    return messages.TYPE_GUARANTEED(queue=owner.name, units=units(name), **amounts)
