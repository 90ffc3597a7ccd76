"""Groups pods into units. A unit counts as idle only if all its GPUs are idle.

A unit is a whole job, or one task of an array that is not a gang.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from vcsched.history.collect.objects import DetailedPod
from vcsched.history.collect.tracker import Tracker
from vcsched.history.records import JobRecord, RunRecord


class Unit(NamedTuple):
    """A group of running pods that is judged idle or busy as a whole: a job, or one task of an array.

    - `pods`: all pods, including those without GPUs.
    - `task`: the task number in an array, or None.
    """

    job: JobRecord
    task: int | None
    pods: list[DetailedPod]
    gpu_runs: list[RunRecord]


def units_with_gpus(tracker: Tracker) -> Iterator[Unit]:
    """Yield a `Unit` for each job that holds GPUs now, or for each such task of an array that is not a gang."""
    for job, members in tracker.jobs_and_pods():
        by_task: dict[int | None, list[tuple[DetailedPod, RunRecord]]] = defaultdict(list)
        for pod in members:
            if pod.is_running and pod.run is not None and pod.latest is not None:
                by_task[pod.run.task if job.min_member == 1 else None].append((pod.latest, pod.run))
        for task, pods in by_task.items():
            if gpu_runs := [run for _, run in pods if run.gpus]:
                yield Unit(job, task, [pod for pod, _ in pods], gpu_runs)
