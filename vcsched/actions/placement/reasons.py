"""The reasons why the gang placer could not place pods.

Collecting them changes neither the job nor its tasks. The caller either calls `record` or discards them.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Attempt, Task
    from vcsched.model.waiting.blocked import RetryCondition
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.model.waiting.notes import Why


class Reasons:
    """Why the gang placer could not place a job's pods, and when to retry the job.

    - `fits`: the tasks that no node accepts.
    - `attempts`: the tasks that had a node until the placer gave up on the gang.
    - `conditions`: the job is retried when one of these is met. An entry of None is met by any change.
    """

    __slots__ = ("attempts", "conditions", "fits", "gated", "is_over_share", "replaces", "share_explainer", "topology")

    def __init__(self) -> None:
        self.fits: dict[Task, FitRecord] = {}
        self.attempts: dict[Task, Attempt] = {}
        self.conditions: list[RetryCondition | None] = []
        self.is_over_share = False
        self.share_explainer: Callable[[], str | Why] | None = None  # the explanation of the plugin that refused
        self.gated: Task | None = None  # fits its queue, but has the queue's gate
        self.topology: Why | None = None
        self.replaces = False  # the reasons of the job's earlier turns no longer hold

    @property
    def is_of_queue(self) -> bool:
        """Whether a task was refused by its queue, so that trying other nodes would not help."""
        return self.is_over_share or self.gated is not None

    def clear(self) -> None:
        """Drop all reasons except the retry conditions. Call this when the gang has been placed in another way."""
        self.fits, self.attempts, self.replaces = {}, {}, True
        self.is_over_share, self.gated, self.topology = False, None, None

    def record(self, ssn: Session, job: Job) -> None:
        """Store these reasons and retry conditions on the job, as the explanation of why it waits."""
        if self.replaces and (job.fit_errors or job.refusal is not None):
            ssn.refusals.withdraw(job)
        for condition in self.conditions:
            ssn.retry_on(job, condition)
        for task, fit in self.fits.items():
            ssn.refusals.of_task(task, fit)
        for task, attempt in self.attempts.items():
            task.attempt = attempt
        if self.gated is not None:
            ssn.refusals.by_queue_gate(self.gated)
        elif self.is_over_share and job.refusal is None:
            ssn.refusals.of_amounts(job, self.share_explainer)
        elif self.topology is not None and job.refusal is None:
            ssn.refusals.by_topology(job, self.topology)
