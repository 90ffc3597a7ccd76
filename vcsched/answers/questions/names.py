"""Finds a job by a name that users know, and hides the names that a caller may not see."""

from collections.abc import Container, Iterator
from typing import TYPE_CHECKING

from vcsched.model.job_names import ANOTHER_JOB, kind_and_name, kind_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job


def shown(key: str, hidden: Container[str]) -> str:
    """Return `key`, the "namespace/name" of a job or pod, or `ANOTHER_JOB` if its namespace is in `hidden`.

    `hidden` has the namespaces that the caller may not see. Use this function whenever an answer names a job or pod
    other than the one that was asked about.
    """
    return ANOTHER_JOB if key.partition("/")[0] in hidden else key


def owned_by(cluster_state: ClusterState, key: str, kind: str = "") -> Job | None:
    """Return the job of the workload or standalone pod that `key` ("namespace/name") names, or None.

    Workloads may share a name, as a RayJob and its submitter Job do. Prefer the workload of `kind` (in lower case),
    then a job that waits, then the job with the largest minimum.
    """
    namespace, _, name = key.partition("/")
    found = [
        ((each.lower() != kind, not job.is_waiting(), -job.min_available, job.key), job)
        for job in cluster_state.jobs.values()
        if job.namespace == namespace and _may_have_owner(job, name)
        for each in _kinds_of_owners(job, name)
    ]
    return min(found, key=lambda pair: pair[0])[1] if found else None


def _may_have_owner(job: Job, name: str) -> bool:
    """Return False if a job certainly does not belong to a workload or pod called `name`.

    This is a cheap filter for `owned_by`, which examines all jobs in the session thread and so delays the next session.
    """
    if job.derived is not None and name in job.derived.names:
        return True
    owners = job.obj.metadata.owner_references if job.obj is not None else ()
    for task in job.tasks.values():
        if task.name == name:
            return True
        owners += task.pod.metadata.owner_references
        break
    return bool(owners) and any(owner.name.startswith(name) for owner in owners)


def _kinds_of_owners(job: Job, name: str) -> Iterator[str]:
    """Yield the kind of each of a job's owners that is called `name`, or "" for such an owner of unknown kind."""
    kind, own = kind_and_name(job)
    if name == own and (kind != "PodGroup" or job.derived is not None):
        yield kind
    elif job.derived is not None and name in job.derived.names:
        yield ""
    pod = next((task.pod for task in job.tasks.values()), None)
    for owner in [owner for each in (job.obj, pod) if each is not None for owner in each.metadata.owner_references]:
        if owner.name == name:
            yield kind_of(owner)
        elif owner.kind == "ReplicaSet" and owner.name.rpartition("-")[0] == name:
            yield "Deployment"
