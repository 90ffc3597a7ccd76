"""Refusals: why a job or a task was held back in this session, kept with it for events, conditions and explain.

Who refuses speaks of one pod or one sum, and of the limit it happens to look at first. When a session closes, the first
obstacle of each job that was refused is found again, for the whole gang: a limit that no free room would lift, then too
few nodes, then what was said at the refusal. `reasons` has the order of all obstacles.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.framework.faults import FAULTS
from vcsched.framework.reporting.shortages import lack_of_nodes, needs_of
from vcsched.kube.keys import QUEUE_ALLOCATION_GATE
from vcsched.model.waiting.notes import LIMIT, NO_ROOM, QUOTA, SHARE, Why

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.fit_errors import FitRecord

_OF_AMOUNTS = (LIMIT, SHARE, QUOTA, NO_ROOM)


class Refusals:
    """Writes down what held back whom."""

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self.fits: dict[str, FitRecord] = {}  # by pod uid: what this session found
        self._refused: dict[str, Job] = {}
        self._whys: dict[str, Callable[[], Why | str | None]] = {}  # by job: what whoever refused it says

    def of_job(self, job: Job, stage: str, sentence: str, text: str = "") -> None:
        """A job is held back before any node is looked at; `text`: Volcano's, where it has one for this."""
        job.refusal = Why(str(stage), str(sentence), text=text)
        self._ssn.touched[job.key] = self._refused[job.key] = job

    def of_task(self, task: Task, fit: FitRecord) -> None:
        """No node takes a task."""
        job = task.job
        if job is not None:
            job.fit_errors[task.uid] = self.fits[task.uid] = fit
            self._ssn.touched[job.key] = self._refused[job.key] = job

    def of_amounts(self, job: Job, why: Callable[[], Why | str | None] | None, text: str = "") -> None:
        """The job asks for too much. `why` is called when the session closes, if neither a limit nor a lack of nodes
        says it better."""
        self.of_job(job, SHARE, f"queue {job.queue_name} has used its share", text)
        if why is not None:
            self._whys[job.key] = why

    def by_queue_gate(self, task: Task) -> None:
        """The queue would let the task in, but it carries the queue's gate, which nobody takes off yet."""
        if task.job is not None:
            self.of_job(task.job, "gated", f"pod {task.key} carries the gate {QUEUE_ALLOCATION_GATE}")

    def by_share(self, job: Job, task: Task) -> None:
        """The queue's share does not cover a task."""
        if job.refusal is None and job.queue is not None:
            ssn = self._ssn
            self.of_amounts(job, ssn.allocatable.speaker(job.queue, task) or ssn.overused.speaker(job.queue))

    def by_overuse(self, job: Job) -> None:
        """The queue has used its share, so the job is not even tried."""
        job.forget_reasons()
        self.by_share(job, next(task for task in job.pending.values() if not (task.best_effort or task.is_held)))

    def by_fault(self, job: Job, error: BaseException) -> None:
        """A plugin failed when it was asked about the job: until it is fixed, nothing else is worth knowing."""
        job.fit_errors = {}
        sentence = self._ssn.faults.caught(error, f"job {job.key} waits")
        self.of_job(job, "plugin", f"{sentence}; mend it or take it out of the configuration")

    def conclude(self) -> None:
        """Find the first obstacle of each job that was refused something."""
        for job in self._refused.values():
            try:
                self._conclude(job)
            except FAULTS as error:
                self.by_fault(job, error)

    def _conclude(self, job: Job) -> None:
        refusal = job.refusal
        if job.queue is None or (not job.pending and not job.pending_phase):
            return
        if refusal is not None and refusal.stage not in _OF_AMOUNTS:
            return
        needs = needs_of(job)
        found = self._ssn.limited(job, needs)
        if found is None and (refusal is None or refusal.stage in (SHARE, NO_ROOM)):
            found = lack_of_nodes(self._ssn.cache.holdings, job, needs)
        if found is None and (why := self._whys.get(job.key)) is not None:
            said = why()
            found = said if isinstance(said, Why) else Why(LIMIT, str(said)) if said else None
        if found is not None:
            job.refusal = Why(found.stage, found.sentence, found.cause, refusal.text if refusal is not None else "")
