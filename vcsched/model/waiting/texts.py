"""Volcano's messages about pending jobs and pods (spec 01 §3.9, 03 §15).

Tools match on these texts, so their wording is exactly Volcano's. With `whole=True`, a function returns Volcano's
entire message, and otherwise only a short part of it. In a condition, vcsched's own sentence from `messages` follows
after a dash.
"""

from dataclasses import dataclass
from functools import lru_cache
from typing import TYPE_CHECKING

from vcsched.kube.keys import REASON_SCHEDULABLE, REASON_UNSCHEDULABLE
from vcsched.model.status import ALLOCATED, NAMES, PENDING, PIPELINED, STATUSES
from vcsched.model.waiting.fit_errors import histogram

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task


@dataclass(slots=True)
class TaskReason:
    """Why one task waits; if `message` is empty, the job's message is used."""

    reason: str
    message: str
    nominated: str


def task_reason(task: Task, job: Job, *, whole: bool = True) -> TaskReason:
    """Return the reason, message and nominated node for a task's pod condition. If a placement of the task was undone,
    they describe that attempt."""
    if task.attempt is not None:
        status, node, after_eviction = task.attempt
    else:
        status, node, after_eviction = task.status, task.node, task.after_eviction
    if status == PENDING:
        fit = job.fit_errors.get(task.uid)
        return TaskReason(REASON_UNSCHEDULABLE, "" if fit is None else fit.text if whole else fit.clause, "")
    name = node.name if node is not None else ""
    fits = f"Pod {task.key} can possibly be assigned to {name}"
    if status == ALLOCATED:
        return TaskReason(REASON_SCHEDULABLE, f"{fits}, once minAvailable is satisfied" if whole else fits, "")
    if status == PIPELINED:
        message = f"{fits}, once resource is released and minAvailable is satisfied" if whole else fits
        # a pipelining that was undone gives no nominated node
        return TaskReason(REASON_UNSCHEDULABLE, message, name if after_eviction and task.attempt is None else "")
    return TaskReason(NAMES[status], "", "")


def first_unfit(job: Job) -> Task | None:
    """Return the task to report for a job: of the tasks that fitted no node, the first by key. None if there is
    none.
    """
    first: Task | None = None
    for uid in job.fit_errors:
        task = job.tasks.get(uid)
        if task is not None and (first is None or (task.key, task.uid) < (first.key, first.uid)):
            first = task
    return first


def job_message(job: Job, *, whole: bool) -> str:
    """Return Volcano's message for a job: `pod group is not ready, 3 Pending, 3 minAvailable; Pending: 3 Unschedulable
    …`."""
    has_group = job.obj is not None or job.bare
    text = "pod group is ready" if has_group and job.is_ready() else "pod group is not ready"
    if not whole:
        return text
    unfit = sum(task.attempt is None or task.attempt.status != ALLOCATED for task in job.pending.values())
    text += _tallies(job.min_available, unfit, tuple(job.counts))
    if (first := first_unfit(job)) is not None:
        text += f". Origin reason is {first.name}: {job.fit_errors[first.uid].text}"
    return text


@lru_cache(maxsize=1024)  # thousands of jobs have the same numbers
def _tallies(minimum: int, unfit: int, counts: tuple[int, ...]) -> str:
    """Format the counts in a job's message: pods by status, and pending pods by reason."""
    statuses = {NAMES[status]: counts[status] for status in range(STATUSES) if counts[status]}
    text = f", {histogram({**statuses, 'minAvailable': minimum})}"
    reasons = {REASON_UNSCHEDULABLE: unfit, REASON_SCHEDULABLE: counts[PENDING] - unfit}
    pending = histogram({reason: count for reason, count in reasons.items() if count})
    return f"{text}; Pending: {pending}" if pending else text


def gang_message(unready: int, job: Job, *, whole: bool) -> str:
    """Return Volcano's message for PodGroup events and the `Unschedulable` condition.

    `unready` is the number of tasks to report as unschedulable. With `whole`, the text of `job_message` is appended.
    """
    text = f"{unready}/{len(job.tasks)} tasks in gang unschedulable"
    return f"{text}: {job_message(job, whole=True)}" if whole else text
