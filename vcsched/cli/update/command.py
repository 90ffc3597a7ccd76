"""The command `vcsched update`: checks a change as `submit` would, and then patches the job or replaces it."""

from functools import partial
from typing import Any

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.changing import WORKLOADS, change_all
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import DAEMON
from vcsched.cli.update import changes, more_time, replacement
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error, UsageError
from vcsched.client.logs.progress import Progress
from vcsched.client.names import checked_name, name_after
from vcsched.client.notes import say
from vcsched.client.submit import checks, policies
from vcsched.client.workloads.finding import Found, controller_of
from vcsched.kube import keys
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at

_MOST_PODS = 100  # of a PodGroup, in a check
_UNCHECKED = "it is unchanged, as the scheduler cannot check it"


@click.command(cls=Command, epilog="Example: vcsched update job/train --queue research --time 4h")
@click.option("-q", "--queue", default="", shell_complete=suggestions.queues, help="The new queue.")
@click.option("--priority-class", default="", help="The name of the new PriorityClass.")
@click.option(
    "--time",
    default="",
    callback=changes.time_change,
    help="The new time limit, such as 4h, or a change of it: +30m, -1h.",
)
@click.option(
    "--replace", is_flag=True, help="Delete the job and create it again, if needed. Implied for jobs of `submit`."
)
@WORKLOADS
@DAEMON
def update(**given: Any) -> None:
    """Change the queue, priority or time limit of waiting Jobs, vcjobs and PodGroups.

    A running or suspended job can get more time, up to its queue's maximum. A waiting job keeps its
    waiting time. If the change would keep it from running, it stays as it is.
    """
    if not (given["queue"] or given["priority_class"] or given["time"]):
        raise UsageError("give what is to change: --queue, --priority-class or --time")
    if given["queue"]:
        checked_name(given["queue"], "queue name")
    change_all(partial(_update, given), "updated", **given)


def _update(given: Obj, cluster: Cluster, found: Found, dry_run: dict[str, str]) -> None:
    job = _unfinished(cluster, found)
    found = found._replace(obj=job.obj)
    old = replacement.as_submitted(found)
    if given["queue"] or given["priority_class"] or found.source is changes.POD_GROUP:
        _check_waiting(job)
    elif not changes.has_own_deadline(old) and (_has_started(job) or _has_used_time(job, old, given)):
        _extend(cluster, job, old, given, dry_run)
        return
    replacement.drop_met_dependencies(cluster, job, old)
    if (new := changes.changed(found, old, given)) == old:
        return
    if (patch := changes.patch_for(found, old, new)) is None:
        replacement.check_replaceable(job, is_allowed=given["replace"])
    _check(cluster, job, old, new, given, is_replaced=patch is None)
    has_run = patch is None and _has_used_time(job, old, given)
    if patch is not None:
        cluster.request("PATCH", found.path, patch, dry_run)
    elif not dry_run:
        _check_waiting(job := _unfinished(cluster, found))  # it may have started during the checks
        replacement.check_replaceable(job, is_allowed=True)
        replacement.replace(cluster, job, old, new)
    if summary := changes.summary(found, old, new):
        say(f"{found}: {summary}")
    if patch is None:
        restarts = "; the time that it has run no longer counts" if has_run else ""
        say(f"{found} {'would be' if dry_run else 'was'} deleted and created again with the change{restarts}")


def _extend(cluster: Cluster, job: Progress, old: Obj, given: Obj, dry_run: dict[str, str]) -> None:
    """Give a job that has started more time, if its queue would accept a new job with that limit."""
    seconds = more_time.wanted_s(cluster, job, given, _how_to_restart(job))
    new = changes.changed(job.found, old, given | {"time": changes.TimeChange("", seconds)})
    _check(cluster, job, old, new, given, is_replaced=False)
    more_time.ask(cluster, job, given, seconds, dry_run)


def _unfinished(cluster: Cluster, found: Found) -> Progress:
    """Fetch and return a job's current state.

    Raises `Error` if the job has ended, or if `update` does not support its kind.
    """
    if (owner := controller_of(found.obj)) and owner[0] not in ("cronjob", "jobflow"):
        raise Error(f"it is a part of {'/'.join(owner)}; change that")
    if found.source not in changes.SOURCES:
        raise Error(
            "only Jobs, vcjobs and Volcano's PodGroups can be updated; "
            "change its manifest, and run `kubectl replace --force`"
        )
    job = Progress(cluster.client, found)
    cluster.run(job.fetch())
    if job.end:
        raise Error(f"it {job.end}; submit a new job")
    return job


def _has_started(job: Progress) -> bool:
    return any(at(pod, "spec.nodeName") for pod in job.pods)


def _has_used_time(job: Progress, submitted: Obj, given: Obj) -> bool:
    """Return whether a job without a time limit on its pods has run under its queue's, as before a suspension."""
    try:
        return not changes.has_pod_deadline(submitted) and bool(more_time.limit_s(job, given))
    except Error as error:
        raise Error(f"{_UNCHECKED}: {error.message}") from None


def _check_waiting(job: Progress) -> None:
    if _has_started(job):
        raise Error(f"it has started; {_how_to_restart(job)}")


def _how_to_restart(job: Progress) -> str:
    how = "suspend it and let its pods end" if job.found.source is JOB else "cancel it and submit it again"
    if at(job.obj, "status.succeeded") or at(job.obj, "status.failed"):
        how = "cancel it and submit what has not ended"
    return f"to restart it with the change, {how}"


def _check(cluster: Cluster, job: Progress, old: Obj, new: Obj, given: Obj, *, is_replaced: bool) -> None:
    """Check that a job could still run with the manifest `new` instead of `old`, and raise an error if not.

    The scheduler and the API server check a dry run of the job under an unused name. A problem that the job already had
    gives only a warning. The exception is a job that is to be recreated (`is_replaced`) and would then get no pods, as
    when its PriorityClass is gone.
    """
    refusals = []
    if job.is_submitted and is_replaced:
        refusals = policies.fit(cluster, new, is_update=True)
    elif is_replaced or given["priority_class"]:
        chosen = {"priorityClassName": given["priority_class"]} if given["priority_class"] else {}
        pods = changes.templates(new) or job.pods[:1]
        refusals = [policies.quota_refusal(cluster, job.namespace, each["spec"] | chosen) for each in pods]
    name = name_after(new["metadata"]["name"])
    before, trial = (each | {"metadata": each["metadata"] | {"name": name}} for each in (old, new))
    is_array = job.is_submitted and at(new, "spec.maxFailedIndexes") != 0
    planned = checks.try_out(_runnable(job, trial), "update", is_array=is_array)
    if "unchecked" in planned:
        raise Error(f"{_UNCHECKED}: {planned['unchecked']}")
    if obstacle := planned.get("never"):
        loses_pods = is_replaced and not planned["job"]  # there is no plan if its PriorityClass is gone
        if loses_pods or obstacle != checks.try_out(_runnable(job, before), "update", is_array=is_array).get("never"):
            refusals.append(obstacle)
    if never := "; ".join(dict.fromkeys(filter(None, refusals))):
        raise Error(f"it is unchanged, as it could not run: {never}")
    if is_replaced:
        cluster.request("POST", job.found.resource.path(job.namespace), trial, {"dryRun": "All"})
    if obstacle:
        say(f"Warning: {job.found} still cannot run: {obstacle}")


def _runnable(job: Progress, trial: Obj) -> Obj:
    """Return a version of the job manifest `trial` from which the scheduler's dry run can derive pods.

    Without pods, the scheduler could not check requests and priority class. So a Job is unsuspended, and a PodGroup is
    put in a List with copies of its pods.
    """
    if job.found.source is JOB:
        return trial | {"spec": trial["spec"] | {"suspend": False}}
    if job.found.source is not changes.POD_GROUP:
        return trial
    name, chosen = trial["metadata"]["name"], {"priorityClassName": at(trial, "spec.priorityClassName")}
    pods = [
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"{name}-{number}"}, "spec": pod["spec"] | chosen}
        for number, pod in enumerate(job.pods[:_MOST_PODS])
    ]
    for pod in pods:
        changes.annotate(pod, keys.GROUP_NAME, name)
    return {"apiVersion": "v1", "kind": "List", "items": [trial, *pods]}
