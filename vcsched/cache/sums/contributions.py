"""Computes each job's *contribution*: what the job adds to four sums of its queue that admission reads.

These sums (`CONTRIBUTIONS`) depend on each job's phase, its minimum and the resources that its pods hold, so they
cannot be updated task by task. The contributions of the changed jobs are recomputed before a session opens. The sums do
not change during a session. A plugin must therefore keep its own count of the jobs that are admitted in the session
(spec 05 §1.2, §11.1, docs/design.md#incremental-sums).
"""

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.amounts.algebra import is_empty

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Contribution, Job

CONTRIBUTIONS = ("inqueue", "admitted", "running_reserve", "elastic")  # columns of the queue table
INQUEUE, ADMITTED, RUNNING_RESERVE, ELASTIC = range(4)


def contribution(job: Job, cluster_state: ClusterState) -> Contribution:
    """Return what a job adds to four sums of its queue, as (sum, resource column, amount) triples. The sums are:

    - `INQUEUE`: what an Inqueue or running job lacks of its minimum resources.
    - `ADMITTED`, for overcommit: the whole minimum resources of an Inqueue job.
    - `RUNNING_RESERVE`, for overcommit: what a running job lacks of its minimum resources.
    - `ELASTIC`: what a job holds beyond its minimum resources.

    A job counts as running here if its minimum number of pods hold resources, or if it awaits replacements for lost
    pods. A job that is below its minimum because pods have succeeded, such as its driver, does not count as running.

    Some jobs add only to `ELASTIC`: an admitted job that cannot start now, a job that is denied its queue, a job that
    an internal error has stopped, and a job with a pod whose `nodeName` no node has.
    """
    holding = readiness.holding(job.counts)
    found: list[tuple[int, int, float]] = []
    cells, row = cluster_state.job_table.cells, job.row
    is_admitted = job.phase == "Inqueue" and job.key not in cluster_state.passed_over
    has_lost_pods = job in cluster_state.replacing and job.phase in ("Running", "Unknown") and job.is_partial_gang()
    is_running = (job.phase == "Running" and holding >= job.min_available) or has_lost_pods
    has_stray = bool(cluster_state.tasks_without_node) and any(task.is_stray for task in job.tasks.values())
    if job.denial or job.fault or has_stray:
        is_admitted = is_running = False
    if not (holding or is_admitted or is_running):
        return ()
    is_gated = job.gated_count > 0 and not is_empty(cluster_state.job_table.amounts_of("gated", row))
    for column in range(cluster_state.space.width):
        held, minimum = cells.alloc[column][row], cells.minimum[column][row]
        if held > minimum and held != 0.0:
            found.append((ELASTIC, column, held - minimum))
        if is_gated:
            minimum = max(0.0, minimum - cells.gated[column][row])
        if is_admitted and minimum != 0.0:
            found.append((ADMITTED, column, minimum))
        if minimum > held and (is_admitted or is_running):
            found.append((INQUEUE, column, minimum - held))
            if is_running:
                found.append((RUNNING_RESERVE, column, minimum - held))
    return tuple(found)
