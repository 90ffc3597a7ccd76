"""The possible victims of `preempt`: the pods of less important jobs in the preemptor's queue."""

import sys
from typing import TYPE_CHECKING, override

from vcsched.actions.eviction.search.index import VictimIndex, VictimJobChanges, rows_of
from vcsched.model.status import BOUND, EVICTABLE, RUNNING

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterable

    from vcsched.actions.eviction.search.index import Victim
    from vcsched.framework.rule_points import Victims
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class JobVictims(VictimIndex):
    """A victim index of the pods of the `jobs` that have a priority below `priority`."""

    def __init__(self, ssn: Session, jobs: dict[Job, None], priority: int = sys.maxsize) -> None:
        super().__init__(ssn, kinds=1)
        self._jobs, self._priority = jobs, priority
        self._covered: set[int] = set()
        self.jobs_changed(jobs)

    def jobs_changed(self, jobs: Iterable[Job]) -> None:
        """Mark the nodes of these jobs as outdated, because the jobs may have joined or left the indexed set."""
        for job in jobs:
            rows = rows_of((job,))
            if job in self._jobs and job.priority < self._priority:
                self._covered |= rows
            self.invalidate(rows & self._covered)

    @override
    def covered(self, rows: Collection[int]) -> Collection[int]:
        return self._covered.intersection(rows)

    @override
    def victims_on(self, node: Node) -> list[Victim]:
        jobs, priority = self._jobs, self._priority
        return [
            (task, 0)
            for task in node.tasks.values()
            if (job := task.job) is not None and job in jobs and job.priority < priority
            if task.status in EVICTABLE and task.preemptable
        ]

    def jobs(self) -> list[Job]:
        return [job for job in self._jobs if job.priority < self._priority]


class _OwnPods(JobVictims):
    @override
    def gang_size(self, task: Task) -> int:
        """Return 0: a job that exchanges one of its pods for another keeps its minimum."""
        return 0


class LowerJobs:
    """Tracks the jobs that `preempt` could take pods from, and keeps the victim indexes of these pods across sessions.

    There is one index for each queue and preemptor priority. Its entries are invalidated when jobs or nodes change. An
    index that was not used in the previous session is dropped.
    """

    def __init__(self) -> None:
        self._changes = VictimJobChanges()
        self._losers: dict[Queue, dict[Job, None]] = {}
        self._queue_of: dict[Job, Queue] = {}  # where each of the losers is listed
        self._indexes: dict[Queue, dict[int, JobVictims]] = {}
        self._used: dict[tuple[Queue, int], JobVictims] = {}
        self._own: tuple[Job, JobVictims] | None = None
        self.version: Hashable = None
        self._nodes_at = 0

    def begin(self, ssn: Session, voters: Victims) -> None:
        """Bring the victim indexes up to date with the changes since `preempt` last ran.

        `voters` is the extension point at which plugins vote on its victims.
        """
        state, self._voters = ssn.cluster_state, voters
        self._indexes = {}
        for (queue, priority), index in self._used.items():
            self._indexes.setdefault(queue, {})[priority] = index
        # Under `victimRestart` a veto against one job can be overruled, so every job is listed. A veto against all
        # holds.
        self._vote = self._voters if ssn.compat.victim_restart else None
        self._is_vetoed: dict[Queue, bool] = {}
        self._used, self._own, self._empty = {}, None, JobVictims(ssn, {})
        changed, nodes = self._changes.at_start(ssn), state.node_log.since(self._nodes_at, state.nodes.n)
        version = state.epoch, tuple([entry.plugin for entry in self._voters.registered])
        self._nodes_at = state.node_log.position
        if changed is None or nodes is None or version != self.version:
            self.version, self._losers, self._queue_of, self._indexes = version, {}, {}, {}
            self._note(ssn, self._voters.losers(state.attached.values()))
            return
        self._note(ssn, changed)
        if self._indexes:  # a node that arrives after its pods does not change their jobs
            pods = [task for row in nodes if (node := state.node_at[row]) is not None for task in node.tasks.values()]
            for job in {task.job: None for task in pods if task.job in self._queue_of}:
                assert job is not None
                self._reindex(self._queue_of[job], job)

    def keep_indexes(self) -> None:
        """Keep all indexes for the next session. Call this when the action skips its run, and so uses none of them."""
        for queue, indexes in self._indexes.items():
            self._used.update({(queue, priority): index for priority, index in indexes.items()})

    def index(self, ssn: Session, queue: Queue, priority: int) -> JobVictims:
        """Return the up-to-date index for a preemptor of this queue and priority."""
        if not self.has_losers(queue):
            return self._empty
        for job in self._changes.meanwhile(ssn):
            if job in self._queue_of:
                self._reindex(self._queue_of[job], job)
        if not ssn.eviction_policy.protects:
            priority = sys.maxsize  # only the plugins decide
        index = self._used.get((queue, priority))
        if index is None:
            of_queue = self._indexes.setdefault(queue, {})
            if priority not in of_queue:
                of_queue[priority] = JobVictims(ssn, self._losers.setdefault(queue, {}), priority)
            index = self._used[queue, priority] = of_queue[priority]
        index.read_all()
        return index

    def index_of_own_pods(self, ssn: Session, job: Job) -> JobVictims:
        """Return an up-to-date index of one job's pods, for preemption within the job."""
        if job not in self._queue_of or not self._voters.who_could_lose([job]):
            return self._empty
        if self._own is None or self._own[0] is not job:
            self._own = job, _OwnPods(ssn, {job: None})
        self._own[1].read_all()
        return self._own[1]

    def has_losers(self, queue: Queue) -> bool:
        """Return whether the plugins could let any pod of the queue be preempted."""
        losers = self._losers.get(queue)
        if not losers or self._vote is None:
            return bool(losers)
        if queue not in self._is_vetoed:
            self._is_vetoed[queue] = not self._vote.who_could_lose(losers)
        return not self._is_vetoed[queue]

    def possible_preemptors(self, queue: Queue, jobs: Iterable[Job]) -> list[Job]:
        """Return the `jobs` that may preempt.

        A job may preempt in two cases:

        - The job has a higher priority than some running, preemptable job of the queue.
        - The job is preemptable itself, so it may replace one of its own pods.
        """
        losers = self._losers.get(queue)
        if not losers:
            return []
        lowest = min([job.priority for job in losers if job.counts[RUNNING] or job.counts[BOUND]], default=sys.maxsize)
        return [job for job in jobs if lowest < job.priority or job in losers]

    def _note(self, ssn: Session, jobs: Iterable[Job]) -> None:
        could_lose = self._voters.could_lose
        for job in jobs:
            with ssn.isolate(job):
                before = self._queue_of.get(job)
                queue = job.queue if not job.is_all_pending() and could_lose(job) else None
                if before is not None and before is not queue:
                    del self._queue_of[job], self._losers[before][job]
                    self._reindex(before, job)
                if queue is not None:
                    self._queue_of[job] = queue
                    self._losers.setdefault(queue, {})[job] = None
                    self._reindex(queue, job)

    def _reindex(self, queue: Queue, job: Job) -> None:
        for index in self._indexes.get(queue, {}).values():
            index.jobs_changed((job,))
