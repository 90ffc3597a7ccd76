"""Notices: when those who wait are told why, so that neither the API server nor the reader is flooded.

A job is told its first obstacle at once, and another one when it has held for some seconds. Beside short jobs the room
of a cluster changes all the time, and with it every number in what can be said; new numbers alone are told rarely, and
on the PodGroup only. What counts as the same obstacle is decided by `Why.obstacle`. Design-notes §7 row 2.
"""

from __future__ import annotations

from heapq import heappop, heappush
from itertools import count
from typing import TYPE_CHECKING

from vcsched.cache.writes.status_writer import DASH
from vcsched.kube.keys import REASON_SCHEDULABLE
from vcsched.kube.printable import printable
from vcsched.model.waiting.notes import INCOMPLETE, Mark, Said, Why

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

REPEAT_S = 600.0
"""After this time what was said about a waiting job is said again, with the numbers of then."""

HOLDS_S = 5.0
"""So long another obstacle must hold before it is told."""

INCOMPLETE_S = 60.0
"""So long a gang may lack pods before that is told: controllers make them one by one, some only after admission."""


def joined(text: str, sentence: str) -> str:
    """Volcano's text, then our sentence."""
    return f"{text}{DASH}{printable(sentence)}" if sentence else text


def closed(queue: Queue) -> str:
    """The sentence about a queue that is not open."""
    if queue.fault:
        return f"queue {queue.name} is not ready: {queue.fault}"
    return f"queue {queue.name} is {queue.obj.status.state or 'without a state'}; open it"


class Reminders:
    """Waiting jobs that are to be looked at again though nothing changes: there may be something to tell by then."""

    def __init__(self) -> None:
        self._due: list[tuple[float, int, str, Said]] = []
        self._numbers = count()

    def add(self, when: float, job: Job, said: Said) -> None:
        heappush(self._due, (when, next(self._numbers), job.key, said))

    def collect(self, ssn: Session) -> None:
        """Touch the jobs whose time has come, unless they have been told something else since. They are tried again
        even if nothing has loosened, so that the numbers told are those of now."""
        while self._due and self._due[0][0] <= ssn.steady:
            _, _, key, said = heappop(self._due)
            job = ssn.cluster_state.jobs.get(key)
            if job is not None and job.verdict is said:
                ssn.touched[key] = job
                ssn.cluster_state.untried[job] = None


def is_due(ssn: Session, job: Job, why: Why, *, is_setback: bool = False) -> bool:
    """Whether the job is to be told why it waits; if so, it counts as told. `is_setback`: its PodGroup still says that
    it is scheduled, so the obstacle is news even if it was told before."""
    said, now, obstacle = job.verdict, ssn.steady, why.obstacle
    if said is None:
        said = job.verdict = Said("", now)
    if said.obstacle == obstacle and not is_setback:
        said.other = ""
        if now - said.at < REPEAT_S:
            return False
    else:
        holds_s = INCOMPLETE_S if why.stage == INCOMPLETE else HOLDS_S if said.obstacle else 0.0
        if is_setback:
            holds_s = min(holds_s, HOLDS_S)
        if said.other != obstacle:
            said.other, said.since = obstacle, now
            if holds_s:
                ssn.reminders.add(now + holds_s, job, said)
        if now - said.since < holds_s:
            return False
    job.verdict = Said(obstacle, now)
    ssn.reminders.add(now + REPEAT_S, job, job.verdict)
    return True


def is_doubtful(ssn: Session, task: Task, reason: str) -> bool:
    """Whether a pod that was told that it fits does not fit now, and has not for long enough to be told. Autoscalers
    read that reason. A pod that fits now hears nothing new: it waits for its gang as before."""
    marked: Mark | None = task.marked
    said = task.job.verdict if task.job is not None else None
    if said is None or marked is None or marked.reason == reason:
        if said is not None and said.doubts:
            said.doubts.pop(task.uid, None)
        return False
    if marked.reason != REASON_SCHEDULABLE:
        return reason == REASON_SCHEDULABLE
    since = said.doubts.setdefault(task.uid, ssn.steady)
    if ssn.steady - since >= HOLDS_S:
        del said.doubts[task.uid]
        return False
    if since == ssn.steady:
        ssn.reminders.add(since + HOLDS_S, task.job, said)  # type: ignore[arg-type]
    return True
