"""Suspends and resumes jobs that Kueue manages.

Kueue owns the `suspend` field of such a job, and reverts any change to that field. For every kind of job, Kueue obeys
`spec.active` in the job's Workload instead.
"""

from typing import Any

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import Resource
from vcsched.kube.workloads.outline import at, items, text

_GROUP = "kueue.x-k8s.io"


def set_active(cluster: Cluster, job: Any, query: dict[str, str], *, value: bool) -> bool:
    """Activate or deactivate the Workloads of a job, and return whether it has any. Raises `Error`."""
    meta, labels = job["metadata"], job["metadata"].get("labels") or {}
    if keys.KUEUE_ORIGIN in labels:
        raise Error("it is a copy that MultiKueue made; use the --context of the manager cluster")
    if (group := cluster.find(f"/apis/{_GROUP}")) is None:
        return False
    resource = Resource(_GROUP, text(group, "preferredVersion.version"), "workloads", True, "Workload")
    selector = {"labelSelector": f"{keys.KUEUE_JOB_UID}={meta['uid']}"}
    workloads: list[Any] = []
    try:
        workloads += items(cluster.request("GET", resource.path(meta["namespace"]), query=selector), "items")
        for each in workloads:
            path = resource.path(meta["namespace"], each["metadata"]["name"])
            cluster.request("PATCH", path, {"spec": {"active": value}}, query)
    except ApiError as error:
        if error.status != 403:
            raise
        if workloads or keys.KUEUE_QUEUE in labels:
            rights = f"the rights to list and patch {resource.full_name}"
            raise Error(f"Kueue manages it, so this needs {rights}: {error.message}") from None
    is_suspended = at(job, "spec.suspend") or at(job, "spec.runPolicy.suspend")
    if not (workloads or value) and is_suspended and keys.KUEUE_QUEUE in labels:
        raise Error("Kueue has not created its Workload yet, and may start it later; try again")
    return bool(workloads)
