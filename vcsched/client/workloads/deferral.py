"""The commands' handling of *deferred* Jobs (`kube.workloads.deferred`).

Such a Job is created suspended, so that it has no pods while it waits for other jobs or for a ResourceQuota. The
controllers resume it.
"""

from contextlib import suppress

from vcsched.client.access.cluster import Cluster
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, PodGroup
from vcsched.kube.workloads import deferred
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, mapping
from vcsched.model.rules.quota_room import QuotaRoom, missing_pods

ADOPTION_S = 10.0
"""How long to wait for the controllers to create the PodGroup of a Job that they are to resume later."""
_JOBS = JOB.resource("v1")


def defer(cluster: Cluster, job: Obj) -> None:
    """Change a new Job's manifest to start suspended, if it must wait for other jobs or its gang exceeds a quota.

    The Job also gets the label that makes the controllers resume it later. The manifest stays unchanged if a dry run
    shows that something else would manage or suspend the Job, as Kueue can even for a Job without its label.
    """
    if deferred.after_of(job) or (missing_pods(job) > 1 and _full_quota(cluster, job)):
        with suppress(ApiError):  # its creation reports the error
            admitted = cluster.request("POST", _JOBS.path(job["metadata"]["namespace"]), job, {"dryRun": "All"})
            if deferred.is_unmanaged(admitted) and not at(admitted, "spec.suspend"):
                job["metadata"]["labels"] = mapping(job, "metadata.labels") | {keys.AUTO_RESUME: "true"}
                job["spec"]["suspend"] = True


def confirmed(cluster: Cluster, job: Obj) -> Obj:
    """Make sure that the controllers will resume a new Job that `defer` has suspended, and return the Job.

    They confirm that by creating the Job's PodGroup, or by resuming the Job. If neither happens within `ADOPTION_S`,
    warn and resume the Job here. Any other Job is returned at once.
    """
    if not deferred.resumes_itself(job):
        return job

    def adopted() -> Obj | None:
        if cluster.find(group_path(job)) is not None:
            return job
        current = cluster.request("GET", _path(job))
        return None if deferred.resumes_itself(current) else dict(current)

    with suppress(ApiError):
        if found := poll(adopted, ADOPTION_S):
            return found
    cause = "no `podgroup` controller of this version has answered"
    say(f"Warning: {cause}, so the job waits with pods, which count in a ResourceQuota")
    try:
        if deferred.resumes_itself(cluster.request("GET", _path(job))):
            return dict(cluster.request("PATCH", _path(job), deferred.RESUME))
    except ApiError as error:
        say(f"Warning: the job may stay suspended until `vcsched resume`: {error.message}")
    return job


def set_suspended(cluster: Cluster, job: Obj, query: dict[str, str], *, value: bool) -> None:
    """Suspend (`value` True) or resume a Job that was created suspended to wait for other jobs or for quota.

    Suspending keeps the controllers from resuming the Job. After a resume, the Job still gets no pods until its
    dependencies are met and it fits the quota.
    """
    patch = deferred.RESUME
    if value:
        patch = {"metadata": {"labels": {keys.AUTO_RESUME: "false"}}, "spec": {"suspend": True}}
    elif group := cluster.find(group_path(job)):
        is_free = not deferred.after_of(job) or deferred.is_released(job, group)
        awaited = _full_quota(cluster, job) if is_free else f"the jobs in its {keys.AFTER}"
        if awaited:
            say(f"job/{job['metadata']['name']} still waits{':' if is_free else ' for'} {awaited}")
        if awaited or not deferred.resumes_itself(job):  # the controller resumes it in its turn
            patch = {"metadata": {"labels": {keys.AUTO_RESUME: "true"}}}
    cluster.request("PATCH", _path(job), patch, query)


def _full_quota(cluster: Cluster, job: Obj) -> str:
    """Return a message that names the ResourceQuota into which a Job's gang does not fit now.

    Return "" if the gang fits, or if the user may not list the quotas.
    """
    home = f"/api/v1/namespaces/{job['metadata']['namespace']}"
    with suppress(ApiError):
        if quotas := items(cluster.find(f"{home}/resourcequotas"), "items"):
            return QuotaRoom(quotas, items(cluster.find(f"{home}/limitranges"), "items")).obstacle(job)
    return ""


def group_path(job: Obj) -> str:
    return KINDS[PodGroup].path(job["metadata"]["namespace"], deferred.group_name(job))


def _path(job: Obj) -> str:
    return _JOBS.path(job["metadata"]["namespace"], job["metadata"]["name"])
