"""Records why a job or task was refused in this session, for events, conditions and `vcsched explain`.

Plugins can explain a refusal only while the session is open, so they are asked when it closes. `reporting.reasons`
decides which reason is reported.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import QUEUE_ALLOCATION_GATE
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import Fit
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.fit_errors import FitRecord, everywhere
from vcsched.model.waiting.notes import Why
from vcsched.queues.demand import needs_of
from vcsched.search.nodes import Nodes
from vcsched.search.rules import Ask, Verdict

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Refusals:
    """Records why jobs and tasks were refused in one session.

    Recording a refusal also marks the job as changed, so that its status is written when the session closes.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self.fits: dict[str, FitRecord] = {}  # by pod uid: what this session found
        self.node_limits: list[Callable[[Ask, Nodes, Verdict], None]] = []  # the job filters that enforce queue limits
        self._unmet: dict[str, Why] = {}  # by Volcano's text
        self._refused: dict[str, Job] = {}
        self._explainers: dict[str, Callable[[], Why | str | None]] = {}  # by job key, from the refusing plugin

    def of_job(self, job: Job, stage: str, sentence: str, text: str = "") -> None:
        """Record that a job was refused before any node was examined.

        `stage` is the reason code from `model.waiting.codes`, and `sentence` the explanation for users. `text` is
        Volcano's message for this case, if it has one.
        """
        self.record(job, Why(str(stage), str(sentence), text=text))

    def record(self, job: Job, why: Why) -> None:
        """Record why a job was refused, in place of any earlier refusal."""
        job.refusal = why
        self._ssn.touched[job.key] = self._refused[job.key] = job

    def of_task(self, task: Task, fit: FitRecord) -> None:
        """Record that a task fits no node, with each node's reason."""
        job = task.job
        if job is not None:
            job.fit_errors[task.uid] = self.fits[task.uid] = fit
            self._ssn.touched[job.key] = self._refused[job.key] = job

    def unmet(self, why: Why) -> Fit:
        """Return the `Fit` with which a `pre_predicate` function refuses a pod, and remember the reason `why`.

        The `Fit` carries only `why.text`. `before_nodes` finds the explanation again by that text.
        """
        self._unmet[why.text] = why
        return Fit.error(why.text)

    def before_nodes(self, refused: Fit) -> FitRecord:
        """Return the `FitRecord` of a pod that a `pre_predicate` function has refused.

        It has the same reason for every node.
        """
        fit = everywhere(refused.reason, len(self._ssn.nodes))
        fit.unmet = self._unmet.get(refused.reason)
        return fit

    def of_amounts(self, job: Job, why: Callable[[], Why | str | None] | None, text: str = "") -> None:
        """Record that a share or limit refuses a job. `why` is called for the explanation when the session closes."""
        refusal = messages.SHARE_USED(queue=job.queue_name)
        refusal.text = text
        self.record(job, refusal)
        if why is not None:
            self._explainers[job.key] = why

    def by_queue_gate(self, task: Task) -> None:
        """Record that a task fits its queue but carries the queue allocation gate."""
        if task.job is not None:
            self.of_job(task.job, codes.GATED, f"pod {task.key} carries the gate {QUEUE_ALLOCATION_GATE}")

    def by_share(self, job: Job, task: Task) -> None:
        """Record that the queue's share does not cover a task, unless the job has a refusal already."""
        if job.refusal is None and job.queue is not None:
            ssn = self._ssn
            self.of_amounts(job, ssn.allocatable.explainer(job.queue, task) or ssn.overused.explainer(job.queue))

    def by_topology(self, job: Job, why: Why) -> None:
        """Record that no topology domain takes a job."""
        self.record(job, why)

    def by_overuse(self, job: Job) -> None:
        """Record that a job was not tried because its queue is overused."""
        job.forget_reasons()
        self.by_share(
            job, next(task for task in job.pending.values() if not (task.best_effort or task.has_foreign_gate))
        )

    def by_fault(self, job: Job, error: BaseException) -> None:
        """Record that an exception ended the work on a job. If a plugin raised it, the error becomes the job's reason.

        If it came from the scheduler's own code, the job is recorded in `object_faults` and retried later.
        """
        job.fit_errors = {}
        if not self._ssn.faults.culprit(error):
            self._ssn.cluster.object_faults.add(job, error)
            self._ssn.touched[job.key] = job
            return
        sentence = self._ssn.faults.caught(error, f"job {job.key} waits")
        self.of_job(job, codes.PLUGIN, f"{sentence}; fix it or take it out of the configuration")

    def withdraw(self, job: Job) -> None:
        """Drop the recorded refusals of a job, because another attempt for it has succeeded."""
        for uid in job.fit_errors:
            self.fits.pop(uid, None)
        job.fit_errors, job.refusal = {}, None
        self._refused.pop(job.key, None)
        self._explainers.pop(job.key, None)

    def conclude(self) -> None:
        """Ask the plugins to explain each refusal, and store their answer in `Job.refusal`."""
        for job in self._refused.values():
            try:
                self._conclude(job)
            except FAULTS as error:
                self.by_fault(job, error)

    def _conclude(self, job: Job) -> None:
        refusal = job.refusal
        if job.queue is None or (not job.pending and not job.pending_phase):
            return
        if refusal is not None and refusal.stage not in codes.OF_RESOURCES:
            return
        if self.node_limits:
            self._find_limited_nodes(job)
        answer: Why | str | None = self._ssn.limited.of_plugins(job, needs_of(job)) if self._ssn.limited else None
        if answer is None and refusal is not None and (why := self._explainers.get(job.key)) is not None:
            answer = why()
        if answer:
            job.refusal = answer if isinstance(answer, Why) else Why(codes.LIMIT, str(answer))
            job.refusal.text = refusal.text if refusal is not None else ""

    def _find_limited_nodes(self, job: Job) -> None:
        """Correct the per-node reasons of a job's pods: where a queue limit forbids a node, name that limit.

        The node search records only the first filter that refuses a node, such as a reservation, which can hide the
        limit. Pods that end on other nodes can make room under the limit. So if a reason is corrected, the job is also
        retried whenever resources are freed.
        """
        ssn, revised = self._ssn, {}
        for fit, uid in {fit: uid for uid, fit in job.fit_errors.items() if uid in job.pending}.items():
            if rows := sorted(fit.closed_to_job):
                ask, verdict = ssn.search.ask(job.pending[uid]), Verdict(len(rows), [])
                for refuse in self.node_limits:
                    refuse(ask, Nodes(ssn.cluster_state, np.array(rows), len(rows)), verdict)
                if verdict.texts:
                    numbers = zip(rows, verdict.reasons.tolist(), strict=True)
                    revised[fit] = fit.with_limits({row: verdict.texts[n - 1] for row, n in numbers if n})
        if revised:
            job.fit_errors = {uid: revised.get(fit, fit) for uid, fit in job.fit_errors.items()}
            if (blocked := job.blocked) is not None:
                conditions = list(dict.fromkeys([*blocked.conditions, ssn.blocked_jobs.anything_freed()]))
                ssn.blocked_jobs.block(job, blocked.action, conditions, may_be_bad_luck=blocked.may_be_bad_luck)
