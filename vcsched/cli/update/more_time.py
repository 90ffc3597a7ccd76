"""Gives a started job more time than its queue's default, through the annotation that the scheduler reads."""

from math import inf

from vcsched.cli.update.changes import TimeChange, has_pod_deadline
from vcsched.client.access import asking
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error, NotFoundError
from vcsched.client.logs.progress import Progress
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.client.workloads.finding import VCJOB
from vcsched.conf.duration import short_duration
from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, at, items, text
from vcsched.model.run_records import record_in

RECORD_S = 3.0
"""How long `update` waits for the scheduler to show the limit of a job that has just started."""
CONFIRMATION_S = 15.0
"""How long `update` waits for the scheduler to show the new limit."""


def limit_s(job: Progress, given: Obj) -> int:
    """Return the time limit from its queue under which a job has started, or 0. `given` has the command's options.

    A running job's pods show it, and for an array the longest counts. For a suspended job, the scheduler is asked.
    """
    conditions = [each for pod in _going_on(job) for each in _conditions(pod, keys.RUN_TIME)]
    records = [record_in(text(each, "reason"), text(each, "message")) for each in conditions]
    limits = [int(each.allowed_s) for each in records if each is not None and each.allowed_s < inf]
    return max(limits) if limits else _explained_limit_s(job, given)


def wanted_s(cluster: Cluster, job: Progress, given: Obj, how_to_restart: str) -> int:
    """Return the limit that `--time` asks for. Raises `Error` if a started job cannot get it."""
    if has_pod_deadline(job.obj) or any(at(pod, "spec.activeDeadlineSeconds") for pod in _going_on(job)):
        raise Error(
            f"its pods have their own time limit, which Kubernetes cannot extend once they run; {how_to_restart}"
        )
    if not (present_s := poll(lambda: _fetched_limit_s(cluster, job, given), RECORD_S, 0.2)):
        raise Error(f"it has started without a time limit; {how_to_restart}")
    change: TimeChange = given["time"]
    if (new_s := change.applied_to(present_s)) < present_s:
        raise Error(f"it has started, so its time limit of {_shown(present_s)} can only be raised")
    return new_s


def ask(cluster: Cluster, job: Progress, given: Obj, seconds: int, dry_run: dict[str, str]) -> None:
    """Ask for a longer limit, and wait until the scheduler has granted it. Raises `Error` if not."""
    before_s = limit_s(job, given)
    meta = {"uid": job.obj["metadata"]["uid"], "annotations": {keys.RUNNING_ESTIMATE: f"{seconds}s"}}
    cluster.request("PATCH", job.found.path, {"metadata": meta}, dry_run)
    if not dry_run and not poll(lambda: _fetched_limit_s(cluster, job, given) >= seconds, CONFIRMATION_S, 0.2):
        raise Error(
            f"it now asks for {_shown(seconds)}, but the scheduler has not confirmed that; see `vcsched explain "
            f"{job.found}`"
        )
    say(f"{job.found}: time limit {_shown(before_s)} -> {_shown(seconds)}")


def _fetched_limit_s(cluster: Cluster, job: Progress, given: Obj) -> int:
    cluster.run(job.fetch())
    return limit_s(job, given)


def _explained_limit_s(job: Progress, given: Obj) -> int:
    kind = "vcjob" if job.found.source is VCJOB else "job"
    query = {"kind": "job", "key": f"{job.namespace}/{job.obj['metadata']['name']}", "owner": kind}
    try:
        answer = asking.ask("/explain", query)
    except NotFoundError:
        return 0
    return (at(answer, "startedLimitSeconds") or 0) if text(answer, "kind").lower() == kind else 0


def _going_on(job: Progress) -> list[Obj]:
    """Return the pods that have not ended, and are neither deleted nor stopped, which gives a pod a deadline."""
    pods = [pod for pod in job.pods if text(pod, "status.phase") not in ("Succeeded", "Failed")]
    return [pod for pod in pods if not (at(pod, "metadata.deletionTimestamp") or _conditions(pod, keys.STOPPED))]


def _conditions(pod: Obj, kind: str) -> list[Obj]:
    return [each for each in items(pod, "status.conditions") if each["type"] == kind]


def _shown(seconds: int) -> str:
    return short_duration(seconds, with_days=True)
