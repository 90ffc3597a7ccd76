"""Checks a job before submission.

A job that can never run is refused. For any other job, the expected start is reported.
"""

import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.polling import poll
from vcsched.client.submit.allocation import Counts
from vcsched.client.submit.spec import JobSpec
from vcsched.conf.duration import age
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Node, Queue
from vcsched.kube.workloads.outline import Obj, at, items, mapping, text

PODS_S = 5.0
"""How long to wait for the scheduler to see a new Job's pods, in order to estimate the Job's start."""
_BEFORE_PODS = (None, "gang incomplete", "no pods", "suspended")  # the stages of a job whose pods have yet to do so


def try_out(job: Obj, command: str, *, is_array: bool = False) -> Obj:
    """Ask the scheduler what would happen to a job if it were submitted, and return the answer of `/plan`.

    If the scheduler cannot be asked, the result has the error under the key `unchecked`. `command` is the name of the
    running command, so that the scheduler's advice can name the right options.
    """
    if is_array:  # one task decides, and thousands would exceed the limits of a plan
        job = job | {"spec": job["spec"] | {"parallelism": 1}}
    namespace = next(text(each, "metadata.namespace") for each in (*items(job, "items"), job))
    try:
        return dict(ask("/plan", {"namespace": namespace, "for": command}, json.dumps(job, ensure_ascii=False))[0])
    except Error as error:
        return {"unchecked": error.message}


def with_remedy(planned: Obj, spec: JobSpec, totals: Counts | None) -> str:
    """Return the scheduler's reason why a job can never run, or "".

    If a Slurm script asks for more GPUs than one node has, advice gives the value of --pods that would spread them.
    """
    never, largest = text(planned, "never"), mapping(planned, "largestNode").get(spec.gpu_resource)
    if largest and totals and (pods := totals.pods_with_at_most(int(largest))) > 1:
        return f"{never}; give --pods {pods} to divide the script's GPUs among nodes"
    return never


def obstacles(cluster: Cluster, spec: JobSpec, planned: Obj, totals: Counts | None) -> Iterator[str]:
    """Yield the reasons why a job can never run.

    `planned` is the result of `try_out`. Claims and Secrets are looked up in the API server with the user's own
    permissions. So are the queue and the --rack label, if the scheduler could not check the job.
    """
    for plural, kind, names in (
        ("persistentvolumeclaims", "PersistentVolumeClaim", {each.name for each in spec.volumes}),
        ("secrets", "Secret", {each.name for each in spec.secrets}),
    ):
        with if_permitted():
            for name in sorted(names):
                if cluster.find(f"/api/v1/namespaces/{spec.namespace}/{plural}/{name}") is None:
                    yield f"there is no {kind} {name} in namespace {spec.namespace}"
    if "never" in planned:
        yield from filter(None, [with_remedy(planned, spec, totals)])
        return
    with if_permitted():
        if queue := spec.queue:
            if (found := cluster.find(KINDS[Queue].path(name=queue))) is None:
                yield f"queue {queue} does not exist"
            elif (state := at(found, "status.state")) in ("Closed", "Closing"):
                yield f"queue {queue} is {state}; open it"
    with if_permitted():
        query = {"labelSelector": spec.rack, "limit": "1"}
        if spec.rack and not cluster.request("GET", KINDS[Node].path(), query=query).get("items"):
            yield f"no node has the label {spec.rack}"


def expected_start(spec: JobSpec, planned: Obj) -> str:
    """Return a sentence that says when a newly created job is expected to start. `planned` is from `try_out`."""
    if planned["starts"]:
        return "expected start: " + ("as soon as other pods are evicted" if planned["evicts"] else "now")
    query = {"namespace": spec.namespace, "selector": f"{keys.BATCH_JOB_NAME}={spec.name}", "start": "own"}

    def estimate() -> Obj:
        rows = ask("/jobs", query)["jobs"]
        judged = (each for each in rows if _starts_now(each) or at(each, "why.stage") not in _BEFORE_PODS)
        return next(judged, {})

    row = planned
    with suppress(Error):  # the job exists, so the command must not fail
        row = poll(estimate, PODS_S, 0.3) or planned
    if row is not planned and _starts_now(row):
        return "expected start: now"
    when = f"in about {age(row['startsInSeconds'])}" if row.get("startsInSeconds") else "unknown"
    if row.get("startsInSeconds") and row.get("startIsGuessed"):
        when += " (a guess from the run times of earlier jobs)"
    if row.get("startsInSeconds") and row.get("needsAutoscaler"):
        when += ", plus the time that the autoscaler takes to add nodes"
    return f"expected start: {when}" + (f"; {row['why']['sentence']}" if row["why"] else "")


def _starts_now(row: Obj) -> bool:
    return bool(row["placed"] or (row["startsInSeconds"] == 0 and not row.get("needsAutoscaler")))


@contextmanager
def if_permitted() -> Iterator[None]:
    """Ignore a 403 Forbidden error in the `with` block, to skip a check that the user has no right to make."""
    try:
        yield
    except ApiError as error:
        if error.status != 403:
            raise
