"""Signatures: hashable keys that are equal for tasks, or jobs, that the scheduler treats alike.

If an attempt fails for one task or job, it need not be repeated for others with the same signature until the cluster
state changes.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING

from vcsched.framework.orders import waiting_tasks

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def task_signature(ssn: Session, task: Task) -> Hashable:
    """Return a key that is equal for the tasks of one job that fit the same nodes and may evict the same victims."""
    # The nominated node is left out, because a node that fits without an eviction is found for any equal task.
    by_plugins = tuple([alike(task) for alike in ssn.allocatable.alike.values()])
    return ssn.search.shapes.of(task), task.priority, task.pod.spec.priority, task.never_preempts, by_plugins


def job_signature(ssn: Session, job: Job) -> Hashable:
    """Return a key that is equal for jobs that have the same minimum and equal tasks, and may evict the same victims.

    A job that is hard to compare gets a key of its own, for example one with roles or with pods on nodes (see
    `standing`). So does a job with volumes or devices: a change of its claims can change where its pods fit, without
    marking the job as changed.
    """
    rights = standing(job)
    tasks = [] if rights is job else waiting_tasks(ssn, job)
    if rights is job or any(task.held and ssn.search.shapes.of(task).needs for task in tasks):
        return job
    if (layout := ssn.topology.request(job)) is not None:
        constraint = layout.gang.constraint
        if constraint is None or layout.gang.parts or layout.gang.beside or layout.flaw:
            return job
        rights = rights, constraint.signature
    return rights, job.min_available, tuple([task_signature(ssn, task) for task in tasks])


def standing(job: Job) -> Hashable:
    """Return a key that is equal for jobs that may evict the same victims.

    It has the job's queue and priority, among others. A job gets a key of its own if it holds resources, or has gates,
    roles, sub-groups or anti-affinity to other PodGroups.
    """
    is_plain = not (job.role_minimum or job.policies or job.gated_count or job.partially_bound)
    is_plain = is_plain and (job.obj is None or job.obj.spec.topology_affinity is None)
    scale_up = None if job.scale_up is None else (job.scale_up.may_evict, job.scale_up.is_denied)
    return (job.queue, job.priority, job.preemptable, scale_up) if is_plain and job.is_all_pending() else job


def signature_version(ssn: Session) -> Hashable:
    """Return a version that changes whenever the signature of an unchanged task may have changed."""
    state = ssn.cluster_state
    tree = state.domains.version if ssn.topology.has_domains else 0
    return state.counters.version, tuple(ssn.allocatable.alike), tree, state.health.version()
