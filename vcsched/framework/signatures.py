"""Signatures: hashable keys that are equal for tasks, or jobs, that the scheduler treats alike.

What failed for one member of such an equivalence class fails for the others as long as the cluster state is unchanged.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING

from vcsched.framework.orders import waiting_tasks

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def task_signature(ssn: Session, task: Task) -> Hashable:
    """Return a key that is equal for tasks of one job which fit the same nodes and may evict the same victims. The
    nominated node is left out, because a node that fits without an eviction is found for any equal task."""
    by_plugins = tuple([alike(task) for alike in ssn.allocatable.alike.values()])
    return ssn.search.shapes.of(task), task.priority, task.pod.spec.priority, task.never_preempts, by_plugins


def job_signature(ssn: Session, job: Job) -> Hashable:
    """Return a key that is equal for jobs that have the same `standing`, the same minimum and equal tasks.

    A job with volumes or devices gets a unique key. A change of the claims can change the shapes of such a job's tasks,
    without any change of the job itself.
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
    """Return the part of a job's signature that decides which victims it may evict, such as its queue and priority.

    The key is unique to the job if the job holds resources, or has gates, roles, sub-groups or anti-affinity to other
    groups.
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
