"""The pods that are idle only together: those of a job, or of one task of an array that is no gang."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from vcsched.history.collect.objects import DetailedPod
from vcsched.history.collect.tracker import Tracker
from vcsched.history.records import JobRecord, RunRecord


class Unit(NamedTuple):
    """The running pods that count as idle only together: those of a job, or of one task of an array.

    `pods` includes those without GPUs. `task` is the number in an array, or None.
    """

    job: JobRecord
    task: int | None
    pods: list[DetailedPod]
    gpu_runs: list[RunRecord]


def units_with_gpus(tracker: Tracker) -> Iterator[Unit]:
    """Yield the units that hold GPUs now."""
    for job, members in tracker.jobs_and_pods():
        by_task: dict[int | None, list[tuple[DetailedPod, RunRecord]]] = defaultdict(list)
        for pod in members:
            if pod.is_running and pod.run is not None and pod.latest is not None:
                by_task[pod.run.task if job.min_member == 1 else None].append((pod.latest, pod.run))
        for task, pods in by_task.items():
            if gpu_runs := [run for _, run in pods if run.gpus]:
                yield Unit(job, task, [pod for pod, _ in pods], gpu_runs)
