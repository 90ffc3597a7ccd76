"""Finds the reasons for waiting that do not depend on resources: a job's objects, its gates and its queue's state."""

from typing import TYPE_CHECKING

from vcsched.kube.keys import GROUP_NAME
from vcsched.model import readiness
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why
from vcsched.queues.gates import waits_at_gate
from vcsched.queues.reasons import closed
from vcsched.reporting.missing_pods import incomplete

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


def obstacle_of_objects(cache: SchedulerCache, job: Job) -> Why | None:
    """Return why a job cannot be considered for scheduling at all, or None.

    The scheduler may have failed on the job, the job may depend on other jobs, or its PodGroup or queue may be missing,
    invalid or forbidden to it.
    """
    if job.fault:
        return messages.JOB_FAULT(error=job.fault)
    if cache.refused and (refused := cache.refused.get(("PodGroup", job.key))) is not None:
        return Why(codes.INVALID, refused)
    if job.obj is None and job.derived is not None:
        return Why(codes.NO_GROUP if job.derived.is_missing else codes.INVALID, job.derived.obstacle)
    if job.obj is None and not job.bare:
        if shard := cache.options.shard:
            return messages.GROUP_IN_OTHER_SHARD(group=job.key, shard=shard)
        return messages.GROUP_MISSING(group=job.key, annotation=GROUP_NAME)
    if job.denial and (job.queue is None or job.is_waiting() or readiness.holding(job.counts)):
        return Why(codes.DENIED, job.denial)
    if job.awaited is not None and job.queue_name in cache.cluster_state.queues:
        return job.awaited
    return messages.QUEUE_MISSING(queue=job.queue_name) if job.queue is None else None


def gated_or_closed(cache: SchedulerCache, job: Job, queue: Queue) -> Why | None:
    """Return a reason if a job's pods are gated or invalid, or its queue is not open; otherwise None."""
    is_closed = None if queue.is_open() else closed(queue)
    if not job.gated_count:
        return is_closed
    if cache.options.gate_removals and waits_at_gate(job):
        return is_closed or job.refusal or incomplete(cache, job) or messages.AT_QUEUE_GATE(queue=queue.name)
    gated, pods = job.gated_count, readiness.valid(job.counts)
    if gated != len(job.pending) and not pods - gated < job.min_available <= pods:
        return is_closed
    for task in job.pending.values():
        if (flaw := cache.refused.get(("Pod", task.key))) is not None:
            return Why(codes.INVALID, f"pod {task.key}: {flaw}")
    if gated == len(job.pending):
        return messages.ALL_GATED()
    return messages.SOME_GATED(gated=gated, pods=len(job.tasks), minimum=job.min_available)
