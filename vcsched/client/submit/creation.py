"""Creates the objects of a job, for `submit`, `shell` and `update`."""

from contextlib import suppress

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import RefusedError
from vcsched.client.polling import poll
from vcsched.client.submit import policies
from vcsched.client.workloads import deferral
from vcsched.client.workloads.finding import Found
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.printable import printable
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at

COLLECTION_S = 15.0
"""How long the Service of a deleted job of the same name may take to disappear."""


def post(cluster: Cluster, objects: list[Obj], *, force: bool, checks_queue: bool = False) -> tuple[Found, str]:
    """Create the Job, and then the Service that the Job owns.

    Return the Job, and the reason why its pods are temporarily refused, or "".

    The Job is deleted again in three cases. The first two raise `Error`.

    - The Service is refused, so the pods could not reach each other.
    - The pods will never be created.
    - The user interrupts the command. The Service may then be missing, and the user has not been told the Job's name.
    """
    job, *services = objects
    name, namespace = job["metadata"]["name"], job["metadata"]["namespace"]
    try:
        found = Found(JOB, JOB.resource("v1"), cluster.request("POST", JOB.resource("v1").path(namespace), job))
    except ApiError as error:
        if error.reason != "AlreadyExists":
            raise
        raise RefusedError(
            f"job/{name} already exists, and keeps its name after it has ended; give another --name, or delete it and "
            f"its logs with `vcsched cancel job/{name} -n {namespace}`"
        ) from None
    try:
        for service in services:
            _post_service(cluster, service, found.obj["metadata"])
        found = found._replace(obj=deferral.confirmed(cluster, found.obj))
        refusal = policies.refusal_of_pods(cluster, found, checks_queue=checks_queue)
        if force or not policies.is_lasting(refusal):
            return found, refusal
        cause = f"its pods are refused: {refusal}" + "; give --run-as 1000" * ("PodSecurity" in refusal)
    except ApiError as error:
        cause = f"its Service is refused: {error}"
    except KeyboardInterrupt, SystemExit:
        _withdraw(cluster, found)
        raise
    _withdraw(cluster, found)
    raise RefusedError(printable(f"the job is withdrawn: {cause}"))


def _withdraw(cluster: Cluster, found: Found) -> None:
    cluster.request("DELETE", found.path, {"propagationPolicy": "Background"})


def _post_service(cluster: Cluster, service: Obj, job: Obj) -> None:
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": job["name"], "uid": job["uid"]}
    owned = service | {"metadata": service["metadata"] | {"ownerReferences": [owner]}}
    poll(
        lambda: cluster.request("POST", f"/api/v1/namespaces/{job['namespace']}/services", owned),
        COLLECTION_S,
        0.2,
        despite=lambda error: isinstance(error, ApiError) and error.reason == "AlreadyExists",
    )


def user_of(cluster: Cluster) -> str:
    """Return the caller's name, or "" if the API server does not tell it."""
    api = "authentication.k8s.io/v1"
    with suppress(ApiError):
        review = cluster.request(
            "POST", f"/apis/{api}/selfsubjectreviews", {"apiVersion": api, "kind": "SelfSubjectReview"}
        )
        return str(at(review, "status.userInfo.username") or "")
    return ""


def name_user(job: Obj, user: str) -> None:
    """Annotate a Job's pods with the submitting user, for per-user caps and the job history.

    Kubernetes does not record who created a Job.
    """
    if user:
        job["spec"]["template"]["metadata"]["annotations"][keys.USER] = user
