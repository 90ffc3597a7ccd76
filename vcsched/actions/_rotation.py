"""The order in which `enqueue` and `allocate` try jobs (spec 04 §4.2).

The action picks the next queue, tries that queue's first job, and repeats.

A blocked job is tried only while one of its retry conditions is met. A full cluster can have thousands of blocked jobs,
and few will succeed, so queues and jobs are sorted only as far as they are read. The loop ends as soon as no retry
condition is met and no untried job is left.

Queues that have reached their share, and jobs that would borrow, are postponed to a second round. That decision must
not depend on which other jobs are tried. Otherwise, skipping a blocked job would change the order of the other jobs.

If the configuration preempts, a postponed job that could start takes its queue's jobs of a lower priority with it to
the second round. They would otherwise start first, only for it to preempt them.
"""

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.live import LiveQueue
from vcsched.framework import orders
from vcsched.framework.blocked_jobs import RetryCandidates
from vcsched.shares.borrowing import borrows, note_borrowed

if TYPE_CHECKING:
    from vcsched.columns.live import Waiting
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


NOBODY = RetryCandidates([], [], {})


class QueueRotation:
    """Hands out the jobs that an action tries, going from queue to queue in queue order.

    Call `next_queue`, then `next_job` for that queue, and then `again` to put the queue back. The jobs are those in
    `jobs`, and the blocked jobs in `retry_candidates`. Jobs in `done` are skipped. `could_go` says
    whether the action would now succeed with a job.
    """

    def __init__(
        self,
        ssn: Session,
        could_go: Callable[[Job], bool],
        jobs: Collection[Job],
        retry_candidates: RetryCandidates = NOBODY,
        done: Collection[Job] = (),
    ) -> None:
        self._ssn, self._could_go = ssn, could_go
        self._retry_candidates = retry_candidates
        self._done = done
        self._waiting: dict[Queue, Waiting[Job]] = {}  # of queues that have had a turn
        self._fresh = dict.fromkeys(jobs)
        self._listed: dict[Queue, list[Job]] = {}  # `jobs` by queue, until the queue's first turn
        for job in jobs:
            assert job.queue is not None
            self._listed.setdefault(job.queue, []).append(job)
        self._postponed: dict[Queue, list[Job]] = {}
        self._preemptors: dict[Queue, int] = {}  # the priority of each queue's first postponed job that could go
        has_shares = ssn.queue_shares.allow_borrowing and bool(jobs or retry_candidates.met)
        self._is_shared = has_shares and bool(np.count_nonzero(ssn.queue_table.jobs) > 1)
        self._postpones = self._is_shared  # False in the second round
        self._borrows = False  # whether the job whose turn it is would borrow
        self._open = list(retry_candidates.met)
        if self._open:
            orders.revalidate_lines(ssn)
        self._queues = orders.queue_of_queues(ssn, retry_candidates.queues(self._listed))

    @property
    def compares_queues(self) -> bool:
        """Whether the queue order comes from a comparison function, and not from sort keys.

        The result of such an order can depend on the sequence in which queues are put back.
        """
        return isinstance(self._queues, LiveQueue)

    def next_queue(self) -> Queue | None:
        """Remove and return the queue whose turn it is, or None if no job is left to try."""
        queue = self._next_queue()
        if queue is None and self._postponed:
            self._begin_second_round()
            return self._next_queue()
        return queue

    def _next_queue(self) -> Queue | None:
        if not (self._queues and (self._is_some_condition_met() or self._fresh)):
            return None
        while self._queues:
            queue = self._queues.pop()
            if self._postpones and self._ssn.queue_shares.is_reached(queue):
                self._postponed.setdefault(queue, [])
                continue
            waiting = self._waiting.get(queue)
            if waiting is None:
                refused = self._retry_candidates.refused(queue) if self._open else ()
                if not refused and queue not in self._listed:
                    continue
                waiting = self._waiting[queue] = orders.job_queue(self._ssn, refused)
                for job in self._listed.pop(queue, ()):
                    waiting.push(job)
            if waiting:
                return queue
        return None

    def next_job(self, queue: Queue) -> Job | None:
        """Remove and return the queue's next job to try, or None.

        Jobs that are still blocked are skipped. Jobs that would borrow are put off until all other jobs have been
        tried.
        """
        waiting = self._waiting[queue]
        while waiting:
            job = waiting.pop()
            self._fresh.pop(job, None)
            if (job.blocked is None or not job.blocked.stands()) and job not in self._done:
                with self._ssn.isolate(job):
                    self._borrows = self._is_shared and borrows(self._ssn, job)
                if not (
                    self._postpones and (self._borrows or job.priority < self._preemptors.get(queue, job.priority))
                ):
                    return job
                self._postponed.setdefault(queue, []).append(job)
                with self._ssn.isolate(job):
                    if queue not in self._preemptors and _may_preempt(self._ssn, job) and self._could_go(job):
                        self._preemptors[queue] = job.priority
        return None

    def again(self, queue: Queue, job: Job | None = None) -> None:
        """Put a queue back into the rotation after one of its jobs was tried.

        Pass `job` if that job has more tasks to place, so that the job is tried again.
        """
        waiting = self._waiting[queue]
        if job is not None:
            self._fresh[job] = None
            waiting.push(job)
        # A queue without jobs is dropped, unless dropping it could change the order of the other queues.
        if waiting or self.compares_queues:
            self._queues.push(queue)

    def served(self, queue: Queue) -> None:
        """Record that the job which `next_job` returned last was admitted or placed.

        If that job borrows, its queue comes last from now on among queues that tie in the queue order.
        """
        if self._borrows:
            note_borrowed(self._ssn, queue)

    def _begin_second_round(self) -> None:
        postponed, self._postponed, self._postpones = self._postponed, {}, False
        for queue, jobs in postponed.items():
            for job in jobs:
                self._fresh[job] = None
                self._waiting[queue].push(job)
        self._queues = orders.queue_of_queues(self._ssn, postponed)

    def _is_some_condition_met(self) -> bool:
        """Return whether the retry condition of any blocked job is still met.

        When the last one stops being met, the queues that have only blocked jobs are dropped from the rotation.
        """
        if not self._open:
            return False
        while self._open:
            if self._open[-1].measure() >= self._open[-1].needed:
                return True
            self._open.pop()
        self._queues = orders.queue_of_queues(self._ssn, {job.queue: None for job in self._fresh if job.queue})
        return False


def _may_preempt(ssn: Session, job: Job) -> bool:
    """Return whether a job may evict jobs of a lower priority: for its minimum, or for a further replica."""
    is_above_some = ssn.configuration.lets_preempt(job) and job.priority > min(ssn.cluster_state.priorities.counts)
    return is_above_some and (job.is_service() or not job.has_started())
