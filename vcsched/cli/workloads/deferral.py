"""Handles deferred Jobs, which wait for other jobs or for quota without pods (`kube.workloads.deferred`)."""

from contextlib import suppress

from vcsched.cli.client.cluster import Cluster
from vcsched.cli.client.polling import poll
from vcsched.cli.text.notes import say
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, PodGroup
from vcsched.kube.workloads import deferred
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, mapping
from vcsched.model.rules.quota_room import QuotaRoom, missing_pods

ADOPTION_S = 10.0
"""How long to wait for the controllers to create the PodGroup of a deferred Job."""
_JOBS = JOB.resource("v1")


def defer(cluster: Cluster, job: Obj) -> None:
    """Turn a new Job's manifest into that of a deferred Job, if the Job has dependencies or its gang exceeds a quota.

    A deferred Job is suspended, and labelled to be resumed automatically. The manifest stays unchanged if a dry run
    shows that something else manages or suspends the Job. Kueue may do that without a label.
    """
    if deferred.after_of(job) or (missing_pods(job) > 1 and _full_quota(cluster, job)):
        with suppress(ApiError):  # its creation reports the error
            admitted = cluster.request("POST", _JOBS.path(job["metadata"]["namespace"]), job, {"dryRun": "All"})
            if deferred.is_unmanaged(admitted) and not at(admitted, "spec.suspend"):
                job["metadata"]["labels"] = mapping(job, "metadata.labels") | {keys.AUTO_RESUME: "true"}
                job["spec"]["suspend"] = True


def confirmed(cluster: Cluster, job: Obj) -> Obj:
    """Wait until the controllers have adopted a new deferred Job, and return the Job.

    If they do not adopt it, warn and resume the Job.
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
    """Suspend or resume a deferred Job.

    After a resume, the Job still gets no pods while it waits for other jobs or for quota.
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
    """Return which ResourceQuota cannot hold a Job's gang now.

    Return "" if all quotas can, or if the user may not list the quotas.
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
