"""Twins: waiting jobs of a queue that hold nothing, are equally important and have pods of one and the same kind.

Thousands of jobs may have a claim while there is room to be made for hardly any. What is hopeless for one of the twins
is so for all, so they are neither looked at nor put in order until there is hope for one of their pods.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from vcsched.eviction.shares import limits_go_by_amounts
from vcsched.framework import orders
from vcsched.framework.faults import FAULTS

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


Membership = tuple[Hashable, "Task | None"]
"""What a job has in common with its twins, and the pod that stands for it."""


@dataclass(slots=True)
class EquivalenceClass:
    """`task` stands for all pods of the jobs; None: they have nothing in common."""

    jobs: list[Job]
    task: Task | None = None


def equivalence_classes(ssn: Session, jobs: dict[Job, Membership | None]) -> list[EquivalenceClass]:
    """These jobs of one queue, each with its twins or alone. What is not known of one is filled in."""
    found: dict[Hashable, EquivalenceClass] = {}
    for job, membership in jobs.items():
        if membership is None:
            task = _sample(ssn, job)
            membership = jobs[job] = job if task is None else (job.priority, _kind(ssn, task)), task
        like, task = membership
        if (equals := found.get(like)) is None:
            found[like] = EquivalenceClass([job], task)
        else:
            equals.jobs.append(job)
    return list(found.values())


def _sample(ssn: Session, job: Job) -> Task | None:
    """One of its pods, if all of them wait and are alike."""
    if job.partially_bound or job.gated_count or not job.is_all_pending():
        return None
    first: Task | None = None
    for task in job.pending.values():
        if task.volume_claims or task.disks:
            return None  # its shape changes with them, though the job does not
        if first is None:
            first = task
        elif _kind(ssn, task) != _kind(ssn, first):
            return None
    return first


def _kind(ssn: Session, task: Task) -> Hashable:
    return task.priority, ssn.search.shapes.of(task), *[alike(task) for alike in ssn.allocatable.alike.values()]


def kinds_version(ssn: Session) -> Hashable:
    """Another one when pods that have not changed may be of other kinds."""
    return ssn.cluster_state.counters.version, *ssn.allocatable.alike


class PreemptorQueue:
    """The jobs of one queue in their order, but for twins of a pod for which nothing can be done. `listed` has those
    that were not left aside at first."""

    def __init__(
        self, ssn: Session, takes_part: Callable[[Job], bool], has_hope: Callable[[Task], bool] | None
    ) -> None:
        self._takes_part, self._has_hope = takes_part, has_hope
        self._waiting = orders.job_queue(ssn)
        self._key = ssn.job_order.sort_key()
        self._last: tuple[Any, ...] = ()  # the place of the job that was popped last
        self.listed: list[Job] = []
        self._unseen: list[Job] = []  # those of them that are looked at when the queue's turn begins
        self.aside: list[EquivalenceClass] = []

    def __len__(self) -> int:
        return len(self._waiting)

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, job: Job) -> None:
        """One that may take part. Nothing changes for a job that holds nothing until its queue's turn, if it comes."""
        if self._key is not None and job.is_all_pending():
            self._unseen.append(job)
            self.listed.append(job)
        elif self._takes_part(job):
            self._waiting.push(job)
            self.listed.append(job)

    def pop(self) -> Job:
        job = self._waiting.pop()
        if self.aside:
            self._last = self._place(job)
        return job

    def review(self) -> None:
        """The queue's turn begins, or room has changed hands: who has hope now takes part, unless his turn is over."""
        if self._unseen:
            self._look_at_unseen()
        aside, self.aside = self.aside, []
        for equals in aside:
            if self._is_hopeless(equals):
                self.aside.append(equals)
                continue
            for job in equals.jobs:
                if (not self._last or self._place(job) > self._last) and self._takes_part(job):
                    self._waiting.push(job)

    def _look_at_unseen(self) -> None:
        out: set[Job] = set()
        for job in self._unseen:
            if self._takes_part(job):
                self._waiting.push(job)
            else:
                out.add(job)
        self._unseen = []
        self.listed = [job for job in self.listed if job not in out]

    def _is_hopeless(self, equals: EquivalenceClass) -> bool:
        try:
            return equals.task is not None and self._has_hope is not None and not self._has_hope(equals.task)
        except FAULTS:
            return False  # it comes up again in the turn of each job, which is told

    def _place(self, job: Job) -> tuple[Any, ...]:
        assert self._key is not None, "nobody is left aside where jobs can only be compared"
        return self._key(job), job.created, job.key


def preemptors_by_queue(
    ssn: Session,
    eligible: Iterable[EquivalenceClass],
    takes_part: Callable[[Job], bool],
    has_hope: Callable[[Task], bool] | None,
) -> dict[Queue, PreemptorQueue]:
    """Of the queues with a job that `takes_part`. Twins are left aside unless a plugin may tell them apart."""
    are_alike = has_hope is not None and ssn.job_order.sort_key() is not None and limits_go_by_amounts(ssn)
    found: dict[Queue, PreemptorQueue] = {}
    for equals in eligible:
        is_aside = are_alike and equals.task is not None
        for job in equals.jobs:
            assert job.queue is not None
            preemptors = found.get(job.queue)
            if preemptors is None:
                if not takes_part(job):
                    continue
                preemptors = found[job.queue] = PreemptorQueue(ssn, takes_part, has_hope)
            if is_aside:
                preemptors.aside.append(equals)
                break
            preemptors.push(job)
    return found
