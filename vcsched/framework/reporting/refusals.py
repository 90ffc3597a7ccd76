"""Records why a job or task was refused in this session, for events, conditions and `vcsched explain`.

A refusal concerns one pod or one sum, and names whichever limit was checked first. So when the session closes, the main
obstacle of each refused job is determined again for the whole gang: first a limit that free resources would not lift,
then a lack of nodes, then the reason given at the refusal. `framework.reasons` has the order of all obstacles.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.framework.faults import FAULTS
from vcsched.framework.queues.admitted import lacks_pods
from vcsched.framework.reporting.borrowers import with_borrowers
from vcsched.framework.reporting.shortages import lack_of_nodes, named, needs_of, only_unusable
from vcsched.kube.keys import QUEUE_ALLOCATION_GATE
from vcsched.model.waiting.notes import LIMIT, NO_ROOM, QUOTA, SHARE, TOPOLOGY, Why

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.fit_errors import FitRecord

_OF_AMOUNTS = (LIMIT, SHARE, QUOTA, NO_ROOM, TOPOLOGY)


class Refusals:
    """The refusals of one session. Recording one marks the job as touched, so that its status is reported."""

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self.fits: dict[str, FitRecord] = {}  # by pod uid: what this session found
        self._refused: dict[str, Job] = {}
        self._holders: dict[str, Job] = {}  # as of `conclude`; see `AdmittedJobs.first_by_queue`
        self._queue_names: dict[int, str] = {}
        self._whys: dict[str, Callable[[], Why | str | None]] = {}  # by job key: the refusing plugin's explanation

    def of_job(self, job: Job, stage: str, sentence: str, text: str = "") -> None:
        """Record that a job was refused before any node was examined. `text` is Volcano's message for this case, if it
        has one."""
        job.refusal = Why(str(stage), str(sentence), text=text)
        self._ssn.touched[job.key] = self._refused[job.key] = job

    def of_task(self, task: Task, fit: FitRecord) -> None:
        """Record that no node takes a task, with the reasons of the nodes."""
        job = task.job
        if job is not None:
            job.fit_errors[task.uid] = self.fits[task.uid] = fit
            self._ssn.touched[job.key] = self._refused[job.key] = job

    def of_amounts(self, job: Job, why: Callable[[], Why | str | None] | None, text: str = "") -> None:
        """Record that a job asks for more than it may have. `why` is called when the session closes, unless a queue
        limit or a lack of nodes explains the refusal."""
        self.of_job(job, SHARE, f"queue {job.queue_name} has used its share", text)
        if why is not None:
            self._whys[job.key] = why

    def by_queue_gate(self, task: Task) -> None:
        """Record that a task fits its queue but carries the queue allocation gate."""
        if task.job is not None:
            self.of_job(task.job, "gated", f"pod {task.key} carries the gate {QUEUE_ALLOCATION_GATE}")

    def by_share(self, job: Job, task: Task) -> None:
        """Record that the queue's share does not cover a task, unless the job has a refusal already."""
        if job.refusal is None and job.queue is not None:
            ssn = self._ssn
            self.of_amounts(job, ssn.allocatable.speaker(job.queue, task) or ssn.overused.speaker(job.queue))

    def by_topology(self, job: Job, why: Why) -> None:
        """Record that no domain takes a job. Only a limit of its queue is reported in place of this."""
        self.of_job(job, why.stage, why.sentence)
        job.refusal = why

    def by_overuse(self, job: Job) -> None:
        """Record that a job was not tried because its queue is overused."""
        job.forget_reasons()
        self.by_share(job, next(task for task in job.pending.values() if not (task.best_effort or task.is_held)))

    def by_fault(self, job: Job, error: BaseException) -> None:
        """Record that a plugin raised an error about a job. This replaces the job's other reasons."""
        job.fit_errors = {}
        sentence = self._ssn.faults.caught(error, f"job {job.key} waits")
        self.of_job(job, "plugin", f"{sentence}; mend it or take it out of the configuration")

    def withdraw(self, job: Job) -> None:
        """Drop the refusals of a job that has succeeded in another way."""
        for uid in job.fit_errors:
            self.fits.pop(uid, None)
        job.fit_errors, job.refusal = {}, None
        self._refused.pop(job.key, None)
        self._whys.pop(job.key, None)

    def conclude(self) -> None:
        """Determine the main obstacle of each refused job, and store it in `Job.refusal`."""
        if self._whys:
            self._holders = self._ssn.admitted_jobs.first_by_queue()
        for job in self._refused.values():
            try:
                self._conclude(job)
            except FAULTS as error:
                self.by_fault(job, error)

    def _with_holder(self, job: Job, why: Why) -> Why:
        """Add to the reason for a refused admission an admitted job whose minimum is kept from this one."""
        holder = self._holders.get(job.queue_name) or (self._holders.get("") if why.stage == NO_ROOM else None)
        if holder is None:
            return why
        state = "lacks pods" if lacks_pods(holder) else "waits to start"
        kept = f"a part is kept for {named(holder, job)}, which is admitted and {state}"
        return Why(why.stage, f"{why.sentence}; {kept}", why.cause or why.obstacle, why.text)

    def _unusable(self) -> dict[str, float]:
        """Return the idle amounts on tainted nodes that no pending pod can use, by resource."""
        return dict(zip(self._ssn.space.names, self._ssn.usable.unusable.tolist(), strict=False))

    def _conclude(self, job: Job) -> None:
        refusal = job.refusal
        if job.queue is None or (not job.pending and not job.pending_phase):
            return
        if refusal is not None and refusal.stage not in _OF_AMOUNTS:
            return
        needs = needs_of(job)
        found = self._ssn.limited(job, needs)
        if found is None and refusal is not None and refusal.cause == TOPOLOGY:
            return
        if found is None and (refusal is None or refusal.stage in (SHARE, NO_ROOM)):
            found = lack_of_nodes(self._ssn.cache.holdings, job, needs)
            if found is not None and found.stage == NO_ROOM:
                found = with_borrowers(self._ssn, job, needs, found, self._queue_names)
        if found is None and refusal is not None and refusal.stage == SHARE and not job.pending_phase:
            found = only_unusable(self._ssn.cache.holdings, needs, self._unusable())
        if found is None and (why := self._whys.get(job.key)) is not None:
            said = why()
            found = said if isinstance(said, Why) else Why(LIMIT, str(said)) if said else None
            if found is not None and job.pending_phase:
                found = self._with_holder(job, found)
        if found is not None:
            text = refusal.text if refusal is not None else ""
            job.refusal = Why(found.stage, found.sentence, found.cause, text, remark=found.remark)
