"""The last document of the cache dump. It has the state that Volcano's six documents omit, such as queues and why jobs
wait.
"""

from typing import TYPE_CHECKING, Any

from vcsched.formats import DUMP
from vcsched.model.status import NAMES
from vcsched.reporting.dump.jobs import job_document
from vcsched.reporting.dump.nodes import task_document
from vcsched.reporting.dump.values import Resources, as_set, wire
from vcsched.resources.devices.objects import device_objects

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue

_SUMS = ("alloc", "requested", "inqueue", "admitted", "running_reserve", "elastic")


def beyond(cache: SchedulerCache, resources: Resources) -> dict[str, Any]:
    """Return the dump's seventh document, with the state that Volcano's format has no place for.

    It lists queues, the objects that are not scheduled and why, writes in flight, evictions, and why each waiting job
    waits.
    """
    cluster_state = cache.cluster_state
    refused: dict[str, dict[str, str]] = {}
    steady = cache.steady()
    for (kind, key), reason in cache.refused.items():
        refused.setdefault(kind, {})[key] = reason
    devices: dict[str, list[Any]] = {}
    for obj in device_objects(cluster_state):
        devices.setdefault(type(obj).__name__, []).append(wire(obj))
    return {
        "formatVersion": DUMP,
        "Devices": devices,
        "DerivedGangs": {
            key: {task.uid: task.role for task in job.tasks.values()}
            for key, job in cluster_state.jobs.items()
            if (job.derived or job.stages) and (job.attached or job.denial or job.awaited)
        },
        "Queues": {name: _queue(cluster_state, queue, resources) for name, queue in cluster_state.queues.items()},
        "JobsWithoutQueueOrPodGroup": {
            key: job_document(cluster_state, job, resources)
            for key, job in cluster_state.jobs.items()
            if not (job.attached or job.denial or job.awaited)
        },
        "ForeignTasksWithoutNode": {
            name: {task.key: task_document(task, resources) for task in tasks.values() if not task.job_key}
            for name, tasks in cluster_state.tasks_without_node.items()
        },
        "NodesNotSeen": {
            name: as_set(task.key for task in tasks.values())
            for name, tasks in cluster_state.tasks_without_node.items()
        },
        "Refused": refused,
        "WaitingJobs": {
            key: _waiting(job, steady) for key, job in cluster_state.attached.items() if not job.is_ready()
        },
        "Evictions": [
            {
                "At": e.at,
                "Pod": e.pod,
                "Job": e.job,
                "Queue": e.queue,
                "Reason": e.reason,
                "For": e.beneficiary,
                "ForQueue": e.to_queue,
                "Outcome": e.outcome,
            }
            for e in cache.evictor.ledger.latest
        ],
        "EvictionsRefused": {
            r.pod: {"Times": r.pause.times, "ForSeconds": max(0.0, r.pause.until - steady), "Reason": r.pause.cause}
            for uid, r in cache.evictor.ledger.refusals.items()
            if uid in cluster_state.tasks
        },
        "WritesInFlight": {
            "Count": cache.outbox.in_flight,
            "Tasks": {
                task.key: {"Number": task.write, "Status": NAMES[task.status], "NodeName": task.node_name}
                for task in cluster_state.tasks.values()
                if task.assumed
            },
            "PodGroups": {key: job.status_write for key, job in cluster_state.jobs.items() if job.status_write},
        },
        "Synced": sorted(kind.__name__ for kind in cache.synced),
        "Changes": cluster_state.changes,
        "Upheavals": cluster_state.global_version,
    }


def _queue(cluster_state: ClusterState, queue: Queue, resources: Resources) -> dict[str, Any]:
    table = cluster_state.queue_table
    sums = {name.title().replace("_", ""): resources.row(getattr(table, name), queue.row) for name in _SUMS}
    return {"Name": queue.name, "Queue": wire(queue.obj), "Jobs": as_set(queue.jobs), **sums}


def _waiting(job: Job, steady: float) -> dict[str, Any]:
    """Return the dump's entry for a job that is not ready: what refused it, and its retry conditions."""
    blocked, said = job.blocked, job.verdict
    return {
        "Phase": job.phase,
        "Counts": {name: count for name, count in zip(NAMES, job.counts, strict=False) if count},
        "Refusal": {"Stage": said.code, "Reason": said.sentence} if said is not None and said.code else None,
        "Invalid": job.invalid.message if job.invalid is not None else "",
        "Blocked": {
            "Action": blocked.action,
            "Needed": [condition.needed for condition in blocked.conditions],  # plugins measure in sessions only
        }
        if blocked is not None
        else None,
    }
