"""Computes how many pods of a job `tdm` may evict at once (spec 05 §14, §15).

An annotation of the PodGroup says how many pods must stay (`jdb-min-available`), or else how many may be missing
(`jdb-max-unavailable`). The value is a number, or a percentage of the job's pods, rounded up. Without either
annotation, one pod is evicted at a time.
"""

import math
from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.kube.keys import JDB_MAX_UNAVAILABLE, JDB_MIN_AVAILABLE
from vcsched.model.gotext import parse_int
from vcsched.model.status import FAILED, RUNNING, SUCCEEDED

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def most_evictions(job: Job) -> int:
    """Return how many pods of the job its disruption budget annotations allow to be evicted now."""
    said = job.obj.metadata.annotations if job.obj is not None else {}
    pods, running = len(job.tasks), job.counts[RUNNING]
    if JDB_MIN_AVAILABLE in said:
        must_stay = count_of(said[JDB_MIN_AVAILABLE], pods)
        return running - must_stay if running >= must_stay else 1
    if JDB_MAX_UNAVAILABLE in said:
        missing = pods - job.counts[SUCCEEDED] - job.counts[FAILED] - running
        return max(0, count_of(said[JDB_MAX_UNAVAILABLE], pods) - missing)
    return 1


def count_of(text: str, whole: int) -> int:
    """Parse a count such as `3`, or a percentage of `whole` such as `30%`, rounded up. Return 0 for invalid text."""
    share = text.endswith("%")
    number = parse_int(text.removesuffix("%"))
    if number is None:
        return 0
    return math.ceil(whole * number / 100) if share else number


def within_budgets(tasks: Iterable[Task]) -> list[Task]:
    """Return the tasks in their order, but of each job only as many as its disruption budget allows to be evicted."""
    left: dict[str, int] = {}
    chosen = []
    for task in tasks:
        job = task.job
        if job is None or not job.attached:
            continue
        if job.key not in left:
            left[job.key] = most_evictions(job)
        if left[job.key] > 0:
            left[job.key] -= 1
            chosen.append(task)
    return chosen
