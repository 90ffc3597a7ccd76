"""The state of a job as its user sees it, and what is wrong with it apart from scheduling.

Both are computed for an answer, from the job's pods and its workload. `containers` adds what the kubelet reports.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.daemon.questions.schema import Trouble
from vcsched.kube.keys import POD_READY
from vcsched.kube.objects.workload import Summary
from vcsched.model import podflags, readiness, status
from vcsched.model.job_names import kind_and_name

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task

PENDING, STARTING, RUNNING, FAILING = "Pending", "Starting", "Running", "Failing"
SUSPENDED, FAILED, COMPLETED = "Suspended", "Failed", "Completed"
ENDED = (FAILED, COMPLETED)
STOPPED = (SUSPENDED, *ENDED)

_UNKNOWN = Summary()


def state_of(cache: SchedulerCache, job: Job) -> str:
    """Return the state of a job. What its workload says comes before what its pods show."""
    summary, counts = _summary(cache, job), job.counts
    if summary.state:
        return summary.state
    if job.phase == SUSPENDED:  # only `podless` gives this phase
        return SUSPENDED
    holding = readiness.holding(counts)
    if holding and job.has_started():
        is_short = counts[status.RUNNING] + counts[status.SUCCEEDED] < job.min_available or not counts[status.RUNNING]
        return STARTING if is_short and _unstarted(job) else RUNNING
    is_over = bool(job.tasks) and len(job.tasks) == counts[status.FAILED] + counts[status.SUCCEEDED]
    if (is_over or readiness.valid(counts) < job.min_available) and _failed(job):
        if summary.scheduler or not is_over:
            return FAILING
        return COMPLETED if job.has_started() else FAILED
    if summary.progress:  # an array goes on between two tasks, until its Job says otherwise
        return RUNNING if is_over and job.has_started() else PENDING
    return COMPLETED if job.phase == "Completed" or (is_over and job.has_started()) else PENDING


def is_stopped(cache: SchedulerCache, job: Job) -> bool:
    """Return whether a job is suspended or has ended, and has no pod left that waits."""
    return not job.pending and state_of(cache, job) in STOPPED


def count_live(cache: SchedulerCache, jobs: Iterable[Job]) -> int:
    """Count the jobs that have not ended, or still have pods that wait or run."""
    return sum(1 for job in jobs if job.pending or readiness.holding(job.counts) or state_of(cache, job) not in ENDED)


def progress_of(cache: SchedulerCache, job: Job) -> str:
    """Return how many tasks of an array have ended; "" for any other job."""
    return _summary(cache, job).progress


def trouble_of(cache: SchedulerCache, job: Job) -> Trouble | None:
    """Return why a job does not do its work, if the cause is not the scheduler's."""
    state, summary = state_of(cache, job), _summary(cache, job)
    name = "/".join(kind_and_name(job)).lower()
    if state == SUSPENDED:
        return Trouble("suspended", f"it is suspended until `vcsched resume {name}`, or until Kueue admits it")
    if state == COMPLETED:
        return Trouble("completed", "it has completed")
    if state in (FAILED, FAILING):
        failed = _failed(job)
        last = max(failed, key=lambda task: (task.created, task.name)).name if failed else ""
        if state == FAILED:
            return Trouble("failed", "it has failed" + (f": {summary.message}" if summary.message else ""), last)
        return Trouble("pod failed", f"{_pods(failed)} failed, and {_after_failure(name, failed)}", last)
    if state == PENDING:
        if summary.scheduler and job.key not in cache.cluster_state.jobs:
            advice = f"if the API server refuses them, `kubectl describe {name} -n {job.namespace}` shows why"
            return Trouble("no pods", f"its controller has created no pods; {advice}")
        return None
    if bound := [task for task in _unstarted(job) if task.status == status.BOUND]:
        return Trouble("not started", f"scheduled, but {_pods(bound)} not started by the kubelet yet", bound[0].name)
    if unready := [task for task in job.tasks.values() if task.status == status.RUNNING and _is_unready(task)]:
        return Trouble("not ready", f"{_pods(unready)} started, but not ready", unready[0].name)
    return None


def _after_failure(name: str, failed: list[Task]) -> str:
    """Return whether failed pods are replaced, and otherwise what to do. The policies of a vcjob are not known here."""
    if name.startswith("vcjob/"):
        return (
            "a vcjob replaces failed pods only by a policy; without one, cancel it and submit it again with "
            "`policies: [{event: PodFailed, action: RestartJob}]`"
        )
    if any(owner.controller for task in failed for owner in task.pod.metadata.owner_references):
        return "it waits for a replacement"
    return "nothing replaces a pod that has no controller; create it again, or cancel the job"


def _summary(cache: SchedulerCache, job: Job) -> Summary:
    """Return what a job's workload says about itself, if that is watched."""
    source = next((task.pod for task in job.tasks.values()), None) if job.bare else job.obj
    for owner in source.metadata.owner_references if source is not None else ():
        if owner.controller and (workload := cache.derived.workloads.by_uid.get(owner.uid)) is not None:
            return workload.summary or _UNKNOWN
    return _UNKNOWN


def _unstarted(job: Job) -> list[Task]:
    statuses = status.ALLOCATED, status.BINDING, status.BOUND
    return [task for task in job.tasks.values() if task.status in statuses and not task.is_placeholder]


def _failed(job: Job) -> list[Task]:
    """Return the pods that failed by themselves, and not because they were deleted or evicted."""
    return [task for task in job.tasks.values() if task.status == status.FAILED and not podflags.was_stopped(task.pod)]


def _is_unready(task: Task) -> bool:
    return any(each.type == POD_READY and each.status == "False" for each in task.pod.status.conditions)


def _pods(tasks: list[Task]) -> str:
    return "1 pod" if len(tasks) == 1 else f"{len(tasks):,} pods"
