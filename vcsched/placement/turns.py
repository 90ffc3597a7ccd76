"""Turns: queues take turns, and the queue whose turn it is gives its first job (spec 04 §4.2).

Jobs that were refused before wait on their old grounds, and take part while one of these has given way. In a full
cluster that may be thousands, and few of them get something: so queues are only put in order as far as turns come, and
the jobs of a queue when it has its first one. When nobody is left who could be given anything, the turns end.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from vcsched.columns.live import LiveQueue
from vcsched.framework import orders
from vcsched.framework.blocked_jobs import RetryCandidates

if TYPE_CHECKING:
    from vcsched.columns.live import Waiting
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


NOBODY = RetryCandidates([], [], {})


class Turns:
    """Take a queue, take its next job, and put the queue back unless it has none. To these `jobs` come those that were
    refused and have a chance now, but for those that are `done`."""

    def __init__(
        self,
        ssn: Session,
        jobs: Collection[Job],
        retry_candidates: RetryCandidates = NOBODY,
        done: Collection[Job] = (),
    ) -> None:
        self._ssn = ssn
        self._retry_candidates = retry_candidates
        self._done = done
        self._waiting: dict[Queue, Waiting[Job]] = {}  # of queues that have had a turn
        self._fresh = dict.fromkeys(jobs)
        self._listed: dict[Queue, list[Job]] = {}  # the same, as long as their queue has not had a turn
        for job in jobs:
            assert job.queue is not None
            self._listed.setdefault(job.queue, []).append(job)
        self._open = list(retry_candidates.met)
        if self._open:
            orders.revalidate_lines(ssn)
        self._queues = orders.queue_of_queues(ssn, retry_candidates.queues(self._listed))

    @property
    def compares_queues(self) -> bool:
        """Whether queues are ordered by pairwise comparison, where the result can depend on the order of pushes."""
        return isinstance(self._queues, LiveQueue)

    def next_queue(self) -> Queue | None:
        """The queue with jobs whose turn it is; None when nobody is left who could be given something."""
        while self._queues and (self._is_some_condition_met() or self._fresh):
            queue = self._queues.pop()
            waiting = self._waiting.get(queue)
            if waiting is None:
                refused = self._retry_candidates.refused(queue) if self._open else ()
                waiting = self._waiting[queue] = orders.job_queue(self._ssn, refused)
                for job in self._listed.pop(queue, ()):
                    waiting.push(job)
            if waiting:
                return queue
        return None

    def next_job(self, queue: Queue) -> Job | None:
        """The next job of this queue that is worth trying, or None."""
        waiting = self._waiting[queue]
        while waiting:
            job = waiting.pop()
            self._fresh.pop(job, None)
            if (job.blocked is None or not job.blocked.stands()) and job not in self._done:
                return job
        return None

    def again(self, queue: Queue, job: Job | None = None) -> None:
        """The queue takes part in the next turns, if it still has jobs; `job`, too, if it is not done. Where the order
        depends on who was there, the queue is there without jobs, too."""
        waiting = self._waiting[queue]
        if job is not None:
            self._fresh[job] = None
            waiting.push(job)
        if waiting or self.compares_queues:
            self._queues.push(queue)

    def _is_some_condition_met(self) -> bool:
        """False once all have closed; then only queues with jobs of which nothing is known go on taking turns."""
        if not self._open:
            return False
        while self._open:
            if self._open[-1].measure() >= self._open[-1].needed:
                return True
            self._open.pop()
        self._queues = orders.queue_of_queues(self._ssn, {job.queue: None for job in self._fresh if job.queue})
        return False
