"""The names by which people know jobs. Pods without a PodGroup have a group in the cache only, whose name nobody has
given: it is known by what owns them."""

from __future__ import annotations

from collections.abc import Container
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job


ANOTHER_JOB = "another job"


def shown(key: str, hidden: Container[str]) -> str:
    """Return "namespace/name" of a job or pod, or `ANOTHER_JOB` if the caller may not see its namespace. Every name
    in an answer that is not about the caller's own object goes through here."""
    return ANOTHER_JOB if key.partition("/")[0] in hidden else key


def called(job: Job) -> str:
    """ "namespace/name" of the PodGroup, or of the owner of its pods, or of the one pod that has none."""
    if job.derived is not None:
        return f"{job.namespace}/{job.derived.name}"
    if not job.bare or not job.tasks:
        return job.key
    return f"{job.namespace}/{job.owner or next(iter(job.tasks.values())).name}"


def owned_by(cluster_state: ClusterState, key: str) -> Job | None:
    """The group of the owner "namespace/name", whichever kind it is, or of the pod of that name that nobody owns; None
    if the scheduler knows none."""
    namespace, _, name = key.partition("/")
    derived = [
        job
        for job in cluster_state.jobs.values()
        if job.derived is not None and job.namespace == namespace and name in job.derived.names
    ]
    if derived:  # of the replicas of one object, one that waits is what the question is about
        return min(derived, key=lambda job: (not job.is_waiting(), job.key))
    # groups are named after their owner, or after its uid: so few have to be looked at
    starts = key, f"{namespace}/podgroup-"
    likely = (group for known, group in cluster_state.jobs.items() if known.startswith(starts))
    return next((group for group in likely if _owns(name, group)), None)


def _owns(name: str, group: Job) -> bool:
    task = next(iter(group.tasks.values()), None)
    if group.bare and task is not None and not task.pod.metadata.owner_references:
        return task.pod.metadata.name == name
    owned = [each.metadata for each in (group.obj, task.pod if task is not None else None) if each is not None]
    return any(
        name in (owner.name, owner.name.rpartition("-")[0] if owner.kind == "ReplicaSet" else "")  # of a Deployment
        for meta in owned
        for owner in meta.owner_references
    )
