"""The world by names: what two caches must agree on, whatever rows and columns their objects have got."""

from typing import Any

from vcsched.cache.cache import SchedulerCache
from vcsched.cache.cluster_state import ClusterState
from vcsched.columns.table import Table
from vcsched.model.job import Job
from vcsched.model.task import Task


def portrait(cache: SchedulerCache) -> dict[str, Any]:
    """Everything that decisions depend on. Orders among equals and what is assumed are left out."""
    cluster_state = cache.cluster_state
    for job in list(cluster_state.passed_over.jobs.values()):  # that was found out by trying
        cluster_state.stale_contributions[job.key] = job
        cluster_state.passed_over.discard(job)
    cluster_state.stale_contributions.update({job.key: job for job in cluster_state.replacing if job.attached})
    cluster_state.replacing.clear()  # as `successors` below
    cache.begin_session()
    cache.successors.remove_placeholders()  # whom to expect knows only who saw the loss
    return {
        "nodes": {name: _row(cluster_state.nodes, node.row) for name, node in cluster_state.nodes_by_name.items()},
        "queues": {name: _row(cluster_state.queue_table, queue.row) for name, queue in cluster_state.queues.items()},
        "jobs": {key: _job(cluster_state, job) for key, job in cluster_state.jobs.items()},
        "tasks": {uid: _task(task) for uid, task in cluster_state.tasks.items()},
        "sets": {name: set(getattr(cluster_state, name)) for name in ("attached", "placeable", "best_effort")},
        # the phase of a group that is kept in the cache only is nowhere else
        "waiting": {key for key, job in cluster_state.waiting_admission.items() if not job.bare},
        "without node": {name: set(tasks) for name, tasks in cluster_state.tasks_without_node.items()},
        "without queue": {name: set(jobs) for name, jobs in cluster_state.jobs_without_queue.items()},
        "refused": cache.refused,
    }


def _row(table: Table, row: int) -> dict[str, Any]:
    amounts = {name: table.amounts_of(name, row) for name in table.AMOUNTS}
    numbers = {name: getattr(table, name)[row].item() for name in table.NUMBERS}
    limits = {  # a resource that only one of two caches has heard of is unlimited in both
        name: {resource: amount for resource, amount in amounts[name].items() if amount != float("inf")}
        for name in amounts
    }
    return {**amounts, **limits, **numbers}


def _job(cluster_state: ClusterState, job: Job) -> dict[str, Any]:
    return {
        "sums": _row(cluster_state.job_table, job.row),
        "counts": job.counts,
        "roles": {role: counts for role, counts in job.role_counts.items() if any(counts)},
        "sub-jobs": {key: (sub.counts, sub.min_available) for key, sub in job.subjobs.items() if sub.tasks},
        "tasks": set(job.tasks),
        "queue": job.queue.name if job.queue is not None else None,
        "minimum": (job.min_available, job.min_resources, job.role_minimum),
        "priority": job.priority if job.attached else None,
        "bare": job.bare,
        "phase": job.phase if job.obj is not None else None,
    }


def _task(task: Task) -> dict[str, Any]:
    return {
        "status": task.status,
        "node": task.node.name if task.node is not None else None,
        "node name": task.node_name,
        "request": task.request.by_name,
        "job": task.job_key,
        "sub-job": task.subjob.key if task.subjob is not None else None,
        "flags": (task.role, task.priority, task.preemptable, task.gates, task.flaw, task.best_effort),
    }
