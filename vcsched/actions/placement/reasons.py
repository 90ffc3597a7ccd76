"""What the placer found against a gang. It changes neither job nor tasks; the caller may `record` it, or drop it."""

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
    """`fits` has the tasks that no node takes, and `attempts` those that had a node until the gang was given up. The
    job is worth another try when one of the `conditions` is met; None among them means any change."""

    __slots__ = ("attempts", "conditions", "fits", "gated", "is_over_share", "replaces", "share_speaker", "topology")

    def __init__(self) -> None:
        self.fits: dict[Task, FitRecord] = {}
        self.attempts: dict[Task, Attempt] = {}
        self.conditions: list[RetryCondition | None] = []
        self.is_over_share = False
        self.share_speaker: Callable[[], str | Why] | None = None  # the explanation of the plugin that refused
        self.gated: Task | None = None  # fits its queue, but has the queue's gate
        self.topology: Why | None = None
        self.replaces = False  # the reasons of the job's earlier turns no longer hold

    @property
    def is_of_queue(self) -> bool:
        """Whether the queue has refused a task, which no other node would change."""
        return self.is_over_share or self.gated is not None

    def clear(self) -> None:
        """Drop all but the retry conditions, because the gang has been placed in another way."""
        self.fits, self.attempts, self.replaces = {}, {}, True
        self.is_over_share, self.gated, self.topology = False, None, None

    def record(self, ssn: Session, job: Job) -> None:
        """Make these the reasons for which the job waits."""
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
            ssn.refusals.of_amounts(job, self.share_speaker)
        elif self.topology is not None and job.refusal is None:
            ssn.refusals.by_topology(job, self.topology)
