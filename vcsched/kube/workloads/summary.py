"""Summarizes the state that an owner reports, for answers to users' questions and for jobs that depend on it."""

import re
from collections.abc import Mapping

from vcsched.kube import keys
from vcsched.kube.objects.workload import Summary
from vcsched.kube.workloads.arrays import tasks_in
from vcsched.kube.workloads.outline import FieldError, Obj, PodSet, at, count, mapping, number_in, text
from vcsched.kube.workloads.status import CANCELLED, FAILED, Status

_LONGEST_MESSAGE = 300


def summary_of(obj: Obj, status: Status, suspend: str, pod_sets: list[PodSet]) -> Summary:
    """Return the `Summary` of the workload `obj`, given its status and its pod sets.

    `suspend` is the path of the field that suspends the workload. `managedBy` is expected beside that field.
    """
    failure = status if status.state in (FAILED, CANCELLED) else Status()
    template = next((pods.template for pods in pod_sets if pods.count), {})
    runs_elsewhere = text(obj, suspend.removesuffix("suspend") + "managedBy").endswith("/multikueue")
    progress, later_tasks = _progress(obj)
    retries = at(obj, "spec.backoffLimitPerIndex")
    return Summary(
        state=status.state,
        message=failure.message[:_LONGEST_MESSAGE],
        scheduler="" if runs_elsewhere else text(template, "spec.schedulerName"),
        queue=str(mapping(template, "metadata.annotations").get(keys.QUEUE_NAME, "")),
        reason=failure.reason[:_LONGEST_MESSAGE],
        ended=status.ended,
        progress=progress,
        tasks=tasks_in(template, bool(progress)),
        later_tasks=later_tasks,
        retries_per_index=retries if type(retries) is int else None,
        exit_code=number_in(mapping(obj, "metadata.annotations").get(keys.EXIT_CODE)),
        cancellation=cancellation_in(mapping(obj, "metadata.annotations")),
        is_only_suspended=status.is_aborted and bool(suspend),
        is_managed_by_kueue=keys.KUEUE_QUEUE in mapping(obj, "metadata.labels"),
        user=user_in(template) or user_in(obj),
        limit_s=min(filter(None, (limit_of([obj]), limit_of([each.template for each in pod_sets]))), default=0),
        is_whole_gang=len(pod_sets) == 1 and _is_whole_gang(obj, pod_sets[0]),
        priority_class=text(template, "spec.priorityClassName"),
    )


def cancellation_in(annotations: Mapping[str, str]) -> str:
    """Return what `vcsched cancel` has noted on an object, as words that follow "it was cancelled", or "".

    An example is " by ada: wrong data".
    """
    user, reason = annotations.get(keys.CANCELLED_BY), annotations.get(keys.CANCEL_REASON)
    return ((f" by {user}" if user else "") + (f": {reason}" if reason else ""))[:_LONGEST_MESSAGE]


def limit_of(parts: list[Obj]) -> int:
    """Return the longest `spec.activeDeadlineSeconds` among some objects or pod templates.

    Return 0 if any of them has no deadline.
    """
    limits = [at(each, "spec.activeDeadlineSeconds") for each in parts]
    return max(limits, default=0) if all(type(each) is int and each > 0 for each in limits) else 0


def _is_whole_gang(obj: Obj, pods: PodSet) -> bool:
    given = mapping(obj, "metadata.annotations") | mapping(pods.template, "metadata.annotations")
    has_topology = any(key in given for key in keys.TOPOLOGY_ANNOTATIONS)
    return keys.GROUP_MIN_MEMBER not in given and (pods.least == pods.count or has_topology)


def user_in(obj: Obj) -> str:
    """Return the user that an object or a pod template names, or ""."""
    places = mapping(obj, "metadata.annotations"), mapping(obj, "metadata.labels")
    return next((str(each[keys.USER]) for each in places if each.get(keys.USER)), "")


def is_array(job: Obj) -> bool:
    """Return whether a Job is an array: its tasks do not all run at once, or they may fail independently."""
    return bool(_progress(job)[0])


def _progress(obj: Obj) -> tuple[str, int]:
    """Return a text about an array's progress, and the number of its tasks that have not started yet.

    Return ("", 0) if the Job is not an array (see `is_array`).
    """
    try:
        tasks, at_once = count(obj, "spec.completions", 0), count(obj, "spec.parallelism", 1)
        succeeded = count(obj, "status.succeeded", 0)
    except FieldError:
        return "", 0
    fail_alone = at(obj, "spec.backoffLimitPerIndex") is not None and at(obj, "spec.maxFailedIndexes") != 0
    if tasks < 2 or not (fail_alone or tasks > at_once):
        return "", 0
    ranges = re.findall(r"(\d+)(?:-(\d+))?", text(obj, "status.failedIndexes"))
    failed = sum(int(last or first) - int(first) + 1 for first, last in ranges)
    said = f"{succeeded:,} of {tasks:,} tasks succeeded" + (f", {failed:,} failed" if failed else "")
    return said, max(0, tasks - succeeded - failed - at_once)
