"""Decides when a pending job's reason is reported, so that neither the API server nor the user is flooded.

- The first reason why a job waits is reported at once.
- A different reason is reported after it has lasted some seconds. `Diagnosis.key` decides what is different.
- The numbers in a reason change all the time. Such changes are reported rarely, and only on the PodGroup.
- A change in whether pods ask an autoscaler for nodes is reported at once, because autoscalers act in seconds.
"""

from heapq import heappop, heappush
from itertools import count
from typing import TYPE_CHECKING

from vcsched.kube.keys import REASON_SCHEDULABLE
from vcsched.model.waiting import codes, messages, recovery
from vcsched.model.waiting.diagnosis import Diagnosis
from vcsched.model.waiting.notes import LastReport, WrittenCondition

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

REPEAT_S = 600.0
"""The reason of a pending job is repeated after this time, with current numbers."""

NEW_REASON_DELAY_S = 5.0
"""How long a job must have waited for a new reason before that reason replaces the reported one."""

INCOMPLETE_S = 60.0
"""How long a gang may lack pods before that is reported. Controllers create pods one by one, some after admission."""

_CERTAIN = (messages.PODS_OVER_QUOTA, recovery.RELEASED)
"""The reasons for missing pods that are reported without waiting for `INCOMPLETE_S`.

That wait allows for a controller that is still creating the pods, which cannot be the cause in these cases.
"""


class Reminders:
    """Timers that make a session look at an unchanged pending job again, when the job's next report may be due."""

    def __init__(self) -> None:
        self._due: list[tuple[float, int, str, LastReport]] = []
        self._numbers = count()

    def add(self, when: float, job: Job, last: LastReport) -> None:
        heappush(self._due, (when, next(self._numbers), job.key, last))

    def collect(self, ssn: Session) -> None:
        """Mark the jobs whose reminders are due as changed, so that this session checks their reasons again.

        These jobs are also tried again, so that the reported numbers are current. A reminder is ignored if its job's
        reason has been reported again since the reminder was set.
        """
        while self._due and self._due[0][0] <= ssn.steady:
            _, _, key, last = heappop(self._due)
            job = ssn.cluster_state.jobs.get(key)
            if job is not None and job.verdict is last:
                ssn.touched[key] = job
                ssn.cluster_state.untried[job] = None


def is_due(ssn: Session, job: Job, found: Diagnosis, *, is_setback: bool = False) -> bool:
    """Return whether to report a job's diagnosis `found` now. If so, record the diagnosis as reported.

    `is_setback` means that the job waits again while its PodGroup still shows `Scheduled`. The diagnosis is then
    reported even if it repeats the last report.
    """
    last, now = job.verdict, ssn.steady
    asks = job.scale_up is not None and found.nodes_help
    if last is None:
        last = job.verdict = LastReport("", now)
    if found.repeats(last) and not is_setback:
        last.other = ""
        if now - last.at < REPEAT_S:
            return False
    elif not (last.asks != asks or has_lasted(ssn, job, last, found, is_setback=is_setback)):
        return False
    job.verdict = LastReport(found.key, now, found.code, found.sentence, found.context)
    job.verdict.asks = asks
    ssn.reminders.add(now + REPEAT_S, job, job.verdict)
    return True


def has_lasted(ssn: Session, job: Job, last: LastReport, found: Diagnosis, *, is_setback: bool = False) -> bool:
    """Return whether a job's new reason `found` has lasted long enough to replace the reported one, `last`. When the
    reason first appears, set a reminder for the end of that delay."""
    holds_s = INCOMPLETE_S if found.code == codes.INCOMPLETE else NEW_REASON_DELAY_S if last.obstacle else 0.0
    if is_setback or (found.causes and found.causes[0].message in _CERTAIN):
        holds_s = min(holds_s, NEW_REASON_DELAY_S)
    if last.other != (key := found.key):
        last.other, last.since = key, ssn.steady
        if holds_s:
            ssn.reminders.add(ssn.steady + holds_s, job, last)
    return ssn.steady - last.since >= holds_s


def is_doubtful(ssn: Session, task: Task, reason: str) -> bool:
    """Return whether a pending pod's `PodScheduled` condition must keep its old reason for now, instead of changing to
    `reason`.

    Autoscalers read the reason, so it must not flap. Volcano's reason `Schedulable`, which says that the pod itself
    would fit, is kept until the pod has fitted no node for `NEW_REASON_DELAY_S` seconds. A pod with any other reason
    never changes to `Schedulable`.
    """
    marked: WrittenCondition | None = task.marked
    last = task.job.verdict if task.job is not None else None
    if last is None or marked is None or marked.reason == reason:
        if last is not None and last.doubts:
            last.doubts.pop(task.uid, None)
        return False
    if marked.reason != REASON_SCHEDULABLE:
        return reason == REASON_SCHEDULABLE
    since = last.doubts.setdefault(task.uid, ssn.steady)
    if ssn.steady - since >= NEW_REASON_DELAY_S:
        del last.doubts[task.uid]
        return False
    if since == ssn.steady:
        ssn.reminders.add(since + NEW_REASON_DELAY_S, task.job, last)  # type: ignore[arg-type]
    return True
