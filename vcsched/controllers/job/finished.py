"""Keeps a vcjob's succeeded pods counted after they are deleted, as when their node is removed.

For that, the vcjob's status lists the indexes of the succeeded pods by task, such as `master:0 worker:0-2,5`.
"""

import re
from collections.abc import Collection, Iterable, Iterator
from itertools import groupby, islice

from msgspec.structs import replace

from vcsched.controllers.job.spec import MOST_PODS, Job
from vcsched.controllers.objects import at
from vcsched.controllers.pods import SUCCEEDED, JobPod

ENTRY = "succeeded"  # of status.controlledResources


def record(pods: Iterable[JobPod]) -> str:
    """Return the status entry that lists the succeeded ones among `pods`, such as `master:0 worker:0-2,5`."""
    done = sorted((pod.task, pod.index) for pod in pods if pod.is_done and not pod.deleting)
    return " ".join(
        f"{task}:{_ranges(index for _, index in places)}" for task, places in groupby(done, lambda place: place[0])
    )


def with_removed(job: Job, pods: Collection[JobPod], departed: Iterable[JobPod]) -> list[JobPod]:
    """Return a vcjob's `pods`, plus a stand-in for each succeeded pod that was deleted or is being deleted.

    The stand-ins keep such pods from being run again. Pods that the controller itself deletes, as in a restart, get
    none. `departed` has the pods that have recently disappeared.
    """
    version = at(job.obj, "status", "version") or 0
    by_name = {pod.name: pod for pod in pods}
    for task, index in islice(_places(at(job.obj, "status", "controlledResources", ENTRY) or ""), MOST_PODS):
        name = job.pod_name(task, index)
        if name not in by_name or (by_name[name].deleting and by_name[name].is_done):
            by_name[name] = JobPod(name, task, index, job_version=version, phase=SUCCEEDED, removed=True)
    for pod in (*pods, *departed):  # the status may not have them yet
        is_leaving = (pod.deleting or pod.departed_s) and by_name.get(pod.name, pod) is pod
        if is_leaving and pod.is_done and not pod.marked and pod.job_version >= version:
            by_name[pod.name] = replace(pod, deleting=False, departed_s=0.0, removed=True)
    return list(by_name.values())


def _ranges(indexes: Iterable[int]) -> str:
    runs = ([index for _, index in run] for _, run in groupby(enumerate(indexes), lambda pair: pair[1] - pair[0]))
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


def _places(entry: str) -> Iterator[tuple[str, int]]:
    for part in entry.split():
        task, _, ranges = part.partition(":")
        for first, last in re.findall(r"(\d{1,9})(?:-(\d{1,9}))?", ranges):
            yield from ((task, index) for index in range(int(first), int(last or first) + 1))
