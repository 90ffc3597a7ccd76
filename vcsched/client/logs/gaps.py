"""Builds the warnings of `vcsched logs` about logs that it could not print, with hints on where they may be."""

import math
from collections.abc import Collection, Iterator
from datetime import datetime

from vcsched.client.explain.words import listed
from vcsched.client.logs.progress import Progress
from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, at, items, mapping, text
from vcsched.kube.workloads.retries import follows_failure

_SYNC_S = 10
"""The longest delay between the first pods of a resumed Job and the condition that records its resumption."""


def gaps(job: Progress, seen: Collection[Obj]) -> Iterator[str]:
    """Yield sentences about the logs of a job that are missing, given the pods whose logs were `seen`."""
    if not job.is_indexed:
        yield from _gaps_by_name(job, {pod["metadata"]["name"] for pod in seen})
        return
    first = {job.rank(pod): pod for pod in sorted(seen, key=_created, reverse=True)}
    ranks = job.ranks[: 1 if job.runs_in_first_pod else None] if job.only_rank is None else [job.only_rank]
    lost = []
    if absent := [rank for rank in ranks if rank not in first]:
        lost.append(f"there is no log of {job.named(absent)}: not started, or deleted with the pod")
    present, resumed = {pod["metadata"]["uid"] for pod in job.pods}, _resumed(job)
    if late := [
        rank
        for rank in ranks
        if (pod := first.get(rank))
        and (follows_failure(pod) or (pod["metadata"]["uid"] in present and _created(pod) >= resumed - _SYNC_S))
    ]:
        lost.append(f"the log of {job.named(late)} begins with a later pod; any earlier ones were deleted with theirs")
    counted = sum(at(job.obj, f"status.{each}") or 0 for each in ("active", "succeeded", "failed"))
    if (
        not (lost or job.runs_in_first_pod)
        and job.only_rank is None
        and counted > len(present | {pod["metadata"]["uid"] for pod in seen})
    ):
        lost.append("some of its pods were deleted with their logs")
    if lost:
        yield "; ".join(filter(None, (*lost, job.kept_output())))


def has_lost_logs(job: Progress) -> bool:
    """Return whether a Job has had pods on nodes whose logs are gone."""
    with_log = [pod for pod in job.pods if at(pod, "spec.nodeName") and not at(pod, "metadata.deletionTimestamp")]
    was_suspended = at(job.obj, "spec.suspend") and (at(job.obj, "metadata.generation") or 1) > 1
    had_pods = (
        any(at(pod, "spec.nodeName") or follows_failure(pod) for pod in job.pods)
        or at(job.obj, "status.failed")
        or _resumed(job) < math.inf
        or (was_suspended and keys.AUTO_RESUME not in mapping(job.obj, "metadata.labels"))
    )
    is_array_under_way = job.is_array and not job.end and not any(map(follows_failure, job.pods)) and not was_suspended
    return bool(had_pods) and not is_array_under_way and any(gaps(job, with_log))


def _gaps_by_name(job: Progress, seen: set[str]) -> Iterator[str]:
    present = {pod["metadata"]["name"] for pod in job.pods}
    if present - seen:
        yield f"these pods have no log: {listed(sorted(present - seen), 5)}"
    if absent := [name for name in job.stated_pods() if name not in present and name not in seen]:
        yield f"there is no log of {listed(absent, 5)}: not started, or deleted with the pod"


def _resumed(job: Progress) -> float:
    """Return the unix time at which a suspended Job was resumed, if the suspension deleted its pods and their logs.

    Otherwise return infinity.
    """
    # Suspending and resuming change the spec twice. A Job that was created suspended, for Kueue or `--after`, has had
    # only one change, and has lost no pods.
    if (at(job.obj, "metadata.generation") or 1) > 2 and at(job.obj, "spec.parallelism") == len(job.ranks):
        for each in items(job.obj, "status.conditions"):
            if (each["type"], each["status"]) == ("Suspended", "False") and each.get("lastTransitionTime"):
                return datetime.fromisoformat(each["lastTransitionTime"]).timestamp()
    return math.inf


def _created(obj: Obj) -> float:
    return datetime.fromisoformat(text(obj, "metadata.creationTimestamp")).timestamp()
