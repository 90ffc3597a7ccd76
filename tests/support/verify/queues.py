"""Queues: limits from their objects, sums and reservations from the jobs attached to them
(docs/design.md#invariants)."""

import math
from typing import TYPE_CHECKING

from tests.support.verify.differences import Recomputed, same, same_objects
from vcsched.cache.handlers.queues import limits_of
from vcsched.cache.sums.contributions import CONTRIBUTIONS
from vcsched.model.amounts.resources import CPU, MEMORY

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


def verify_queues(cluster_state: ClusterState) -> None:
    """Every column of the queue table. Columns of jobs must have been found right before."""
    table = cluster_state.queue_table
    names = {queue.row: name for name, queue in cluster_state.queues.items()}
    same("queue table", "rows in use", table.in_use, len(names))
    same("queue table", "one row a queue", len(names), len(cluster_state.queues))

    attached: dict[str, dict[str, Job]] = {name: {} for name in cluster_state.queues}
    for key, job in cluster_state.jobs.items():
        if job.queue is not None:
            attached[job.queue.name][key] = job
    fresh = Recomputed(table, lambda row: f"queue {names.get(row, f'of row {row}, which is gone')}")
    for name, queue in cluster_state.queues.items():
        same_objects(f"queue {name}", "jobs", queue.jobs, attached[name])
        _recompute(cluster_state, queue, fresh)
    fresh.compare()
    for name, queue in cluster_state.touched_queues.items():
        same("touched queues", name, cluster_state.queues.get(name), queue)


def _recompute(cluster_state: ClusterState, queue: Queue, fresh: Recomputed) -> None:
    row, jobs = queue.row, cluster_state.job_table
    for job in queue.jobs.values():
        for name in ("alloc", "charged", "requested"):
            fresh[name][:, row] += getattr(jobs, name)[:, job.row]
        for kind, column, amount in job.contribution or ():
            fresh[CONTRIBUTIONS[kind]][column, row] += amount
    fresh["jobs"][row] = len(queue.jobs)
    fresh["alive"][row] = True
    fresh["weight"][row] = queue.obj.spec.weight
    fresh["capability"][:, row] = math.inf
    for field, (amounts, _) in limits_of(queue.obj, cluster_state.space).items():
        for name, amount in amounts.items():
            if amount > 0 or field != "capability" or name not in (CPU, MEMORY):  # 0 of these is no limit
                fresh[field][cluster_state.space.index[name], row] = amount
