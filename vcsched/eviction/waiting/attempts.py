"""Failed attempts of an action, remembered while the cluster state does not change, so that equal tasks are not tried
again.

Every commit and every event from outside changes the cluster state and clears this memory.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import TYPE_CHECKING

from vcsched.framework.orders import waiting_tasks
from vcsched.model import readiness
from vcsched.model.waiting.blocked import RETRY_S

if TYPE_CHECKING:
    from vcsched.framework.rule_points import Victims
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Memory:
    """Keys of failed attempts of one action, over sessions. The `NodeSearch` stands for the configuration."""

    def __init__(self) -> None:
        self._changes = -1
        self._search: object = None
        self._until = 0.0
        self._failed: set[Hashable] = set()

    def begin(self, ssn: Session) -> None:
        """Forget outdated attempts, and sometimes all of them, since a random choice among equals may help."""
        if self._changes != ssn.cluster_state.changes or self._search is not ssn.search or self._until <= ssn.steady:
            self._changes, self._search, self._until = ssn.cluster_state.changes, ssn.search, ssn.steady + RETRY_S
            self._failed.clear()

    def has(self, ssn: Session, key: Hashable) -> bool:
        """Whether such an attempt failed in this cluster state."""
        self.begin(ssn)
        return key in self._failed

    def add(self, ssn: Session, key: Hashable) -> None:
        """Remember a failed attempt, whose operations were all undone."""
        self.begin(ssn)
        self._failed.add(key)


def claim(ssn: Session, job: Job, voters: Victims) -> Hashable:
    """What gives a job the right to victims: jobs that agree in it may take the same ones.

    A job that has started, that has roles or sub-groups, or that a plugin of others votes about, agrees with itself
    only.
    """
    counts = job.counts
    fresh = not readiness.ready(counts) and not readiness.waiting(counts)
    plain = not job.role_minimum and not job.policies
    if not fresh or not plain or not voters.judges_alike:
        return job.key, len(job.pending)
    return job.queue_name, job.priority, job.preemptable


def stage(right: Hashable, job: Job, statement: Statement) -> Hashable:
    """What a task of the job may take by now: at first what all with the same right may. Once something was done for
    the job only its other tasks may take the same, until more is done: of a large gang one looks for them all."""
    return (job.key, len(statement.ops)) if statement else right


class Signatures:
    """Keys that determine whether an action can help a job: jobs with equal keys fail alike. What their pods ask for is
    kept, since thousands may wait unchanged."""

    def __init__(self) -> None:
        self._asked: dict[Job, tuple[int, Hashable]] = {}  # with the version of the shapes

    def clear(self) -> None:
        """Any job may have changed."""
        self._asked.clear()

    def changed(self, job: Job) -> None:
        """The job may ask for something else now."""
        self._asked.pop(job, None)

    def of(self, ssn: Session, job: Job, voters: Victims) -> Hashable:
        """The key of a job as it is now."""
        version, asked = self._asked.get(job, (-1, ()))
        if version != ssn.cluster_state.counters.version:
            asked = tuple([task_signature(ssn, task) for task in waiting_tasks(ssn, job)])
            self._asked[job] = ssn.cluster_state.counters.version, asked
        return claim(ssn, job, voters), job.min_available, asked


def task_signature(ssn: Session, task: Task) -> Hashable:
    """What of a task decides the same, beside the claim of its job. Where it was nominated does not: a node that
    takes it without an eviction is found whoever asks."""
    return ssn.search.shapes.of(task), task.priority, task.pod.spec.priority, task.never_preempts
