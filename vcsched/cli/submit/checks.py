"""Checks a job before submission.

A job that can never run is refused. For any other job, the expected start is reported.
"""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import click

from vcsched.cli.client.asking import ask
from vcsched.cli.client.cluster import Cluster
from vcsched.cli.client.polling import poll
from vcsched.conf.duration import age
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Node, Queue
from vcsched.kube.workloads.outline import Obj, at

PODS_S = 5.0
"""How long to wait for the scheduler to see a new Job's pods, in order to estimate the Job's start."""
_BEFORE_PODS = (None, "gang incomplete", "no pods", "suspended")  # the stages of a job whose pods have yet to do so


def try_out(job: Obj, wanted: Obj, command: str = "") -> Obj:
    """Ask the scheduler what would happen to a Job if it were submitted, and return the answer of `/plan`.

    If the scheduler cannot be asked, the result has the error under the key `unchecked`. `wanted` has the options of
    the running subcommand. `command` is its name, so that the scheduler's advice can name the right options.
    """
    if wanted["array"]:  # one task decides, and thousands would exceed the limits of a plan
        job = job | {"spec": job["spec"] | {"parallelism": 1}}
    try:
        query = {"namespace": wanted["namespace"], "for": command}
        return dict(ask(wanted["daemon"], wanted["token"], "/plan", query, json.dumps(job, ensure_ascii=False))[0])
    except click.ClickException as error:
        unknown = f"there is no PriorityClass {wanted['priority_class']}"
        return {"never": unknown} if unknown in error.message else {"unchecked": error.message}


def with_remedy(never: str, wanted: Obj) -> str:
    """Return `never`, the scheduler's reason why a job can never run, with advice added in one case.

    If a Slurm script asks for more GPUs than one node has, the advice gives the value of --pods that would spread the
    GPUs over several nodes.
    """
    found = re.search(rf"{re.escape(wanted['gpu_resource'])} \d+; the largest node[^;]*? has (\d+)", never)
    if found and (totals := wanted.get("totals")) and (pods := totals.pods_with_at_most(int(found[1]))) > 1:
        return f"{never}; give --pods {pods} to divide the script's GPUs among nodes"
    return never


def obstacles(cluster: Cluster, wanted: Obj, planned: Obj) -> Iterator[str]:
    """Yield the reasons why the job with the `submit` options `wanted` can never run.

    `planned` is the result of `try_out`. Claims and Secrets are looked up in the API server with the user's own
    permissions. So are the queue and the --rack label, if the scheduler could not check the job.
    """
    for plural, kind, names in (
        ("persistentvolumeclaims", "PersistentVolumeClaim", {each.name for each in wanted["volumes"]}),
        ("secrets", "Secret", {each.name for each in wanted["secrets"]}),
    ):
        with if_permitted():
            for name in sorted(names):
                if cluster.find(f"/api/v1/namespaces/{wanted['namespace']}/{plural}/{name}") is None:
                    yield f"there is no {kind} {name} in namespace {wanted['namespace']}"
    if "never" in planned:
        yield from filter(None, [with_remedy(planned["never"] or "", wanted)])
        return
    with if_permitted():
        if queue := wanted["queue"]:
            if (found := cluster.find(KINDS[Queue].path(name=queue))) is None:
                yield f"queue {queue} does not exist"
            elif (state := at(found, "status.state")) in ("Closed", "Closing"):
                yield f"queue {queue} is {state}; open it"
    with if_permitted():
        query = {"labelSelector": wanted["rack"], "limit": "1"}
        if wanted["rack"] and not cluster.request("GET", KINDS[Node].path(), query=query).get("items"):
            yield f"no node has the label {wanted['rack']}"


def expected_start(wanted: Obj, planned: Obj) -> str:
    """Return a sentence that says when a newly created job is expected to start. `planned` is from `try_out`."""
    if planned["starts"]:
        return "expected start: " + ("as soon as other pods are evicted" if planned["evicts"] else "now")
    query = {"namespace": wanted["namespace"], "selector": f"{keys.BATCH_JOB_NAME}={wanted['name']}", "start": "own"}

    def estimate() -> Obj:
        rows = ask(wanted["daemon"], wanted["token"], "/jobs", query)["jobs"]
        judged = (each for each in rows if _starts_now(each) or at(each, "why.stage") not in _BEFORE_PODS)
        return next(judged, {})

    row = planned
    with suppress(click.ClickException):  # the job exists, so the command must not fail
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
