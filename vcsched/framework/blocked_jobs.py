"""The table of blocked jobs, indexed by retry condition.

A session checks each condition once, instead of trying each pending job. Jobs that wait for the same thing, such as a
node with 8 free GPUs, share a condition. When it is met, they are tried in order until placements make it unmet again.
`model.waiting.blocked` defines conditions and hints.
"""

import math
from collections.abc import Collection, Hashable, Iterable
from typing import TYPE_CHECKING, Any
from weakref import WeakValueDictionary

from vcsched.columns.live import Line
from vcsched.model.queue import Queues, rows_of
from vcsched.model.waiting.blocked import RETRY_S, Blocked, RetryCondition, RetryHint
from vcsched.search.size_classes import size_class_hint

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue

MANY_CONDITIONS = 32
"""Once an action has this many retry conditions, further blocked jobs are indexed by size class where possible."""


class Lines:
    """The jobs that are blocked on one retry condition, grouped by queue.

    `of` maps each queue to a `Line`, which keeps the queue's blocked jobs in job order. `rows` has one bit set for the
    table row of each of these queues.
    """

    def __init__(self) -> None:
        self.of: dict[Queue, Line[Job]] = {}
        self.rows = 0

    def add(self, queue: Queue, job: Job) -> None:
        line = self.of.get(queue)
        if line is None:
            line = self.of[queue] = Line()
            self.rows |= 1 << queue.row
        line.add(job)

    def discard(self, queue: Queue, job: Job) -> None:
        line = self.of.get(queue)
        if line is not None:
            line.discard(job)
            if not line:
                del self.of[queue]
                self.rows ^= 1 << queue.row


class RetryCandidates:
    """The jobs that an action should try in this session.

    - `untried`: the pending jobs that are not blocked.
    - `met`: the blocked jobs of each retry condition that is met. There can be thousands, so read them queue by queue
      with `refused`.
    - `partial_gangs`: the partially bound gangs among these blocked jobs.
    """

    def __init__(self, untried: list[Job], partial_gangs: list[Job], met: dict[RetryCondition, Lines]) -> None:
        self.untried = untried
        self.partial_gangs = partial_gangs
        self.met = met
        self._of_several: list[tuple[RetryCondition, Lines]] = []
        # Conditions with jobs of one queue are indexed by it, because each of hundreds of queues may have its own.
        self._of_one: dict[Queue, list[tuple[RetryCondition, Lines]]] = {}
        for condition, lines in met.items():
            listed = self._of_one.setdefault(next(iter(lines.of)), []) if len(lines.of) == 1 else self._of_several
            listed.append((condition, lines))

    def queues(self, others: dict[Queue, Any]) -> Queues:
        """Return the queues that are in `others` or have a blocked job whose retry condition is met."""
        parts: list[Collection[Queue]] = [others]
        rows = rows_of(others)
        for lines in self.met.values():
            parts.append(lines.of)
            rows |= lines.rows
        return Queues(parts, rows)

    def refused(self, queue: Queue) -> list[tuple[RetryCondition, Line[Job]]]:
        """Return (retry condition, the queue's jobs that are blocked on it) for each condition that is still met.

        A job with several conditions can appear more than once.
        """
        own = self._of_one.get(queue)
        return [
            (condition, line)
            for condition, lines in (self._of_several + own if own else self._of_several)
            if (line := lines.of.get(queue)) is not None and condition.measure() >= condition.needed
        ]

    def jobs(self) -> list[Job]:
        """Return all candidates, each once. This takes time linear in their number."""
        found = dict.fromkeys(self.untried)
        for lines in self.met.values():
            for jobs in lines.of.values():
                found.update(dict.fromkeys(jobs))
        return list(found)


class BlockedJobs:
    """Remembers refused jobs across sessions, so that a job is not tried again until something relevant has changed.

    For each blocked job it stores the action that refused the job, and the job's retry conditions. That action skips
    the job while none of the conditions is met. An entry is dropped when its job changes. All entries are dropped when
    the configuration or `ClusterState.global_version` changes. Pending jobs without an entry are in
    `ClusterState.untried`.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._now = 0.0
        self._sessions = 0
        self._world: tuple[object, int] = (None, 0)
        self._waiting: dict[str, dict[RetryCondition, Lines]] = {}  # by action
        self._partial_gangs: dict[Job, None] = {}
        self._shared: WeakValueDictionary[Hashable, RetryCondition] = WeakValueDictionary()
        self._in_size_class: set[RetryCondition] = set()  # one of whose jobs is filed under a size class
        self._sorted_by: object = None  # None: no line has been put in order yet

    def begin(self, configuration: object, now: float) -> None:
        """Start a session: unblock changed jobs, or all jobs if the configuration or `global_version` changed."""
        self._now = now
        self._sessions += 1
        untried = self._cluster_state.untried
        for job in untried:
            self.lift(job)
        world = (configuration, self._cluster_state.global_version)
        if world != self._world:
            self._world = world
            for conditions in self._waiting.values():
                for job in [job for lines in conditions.values() for jobs in lines.of.values() for job in jobs]:
                    untried[job] = None
                    job.blocked = None
            self._waiting.clear()
            self._partial_gangs.clear()
            self._shared.clear()
            self._in_size_class.clear()
            self._sorted_by = None
        self.changed(self._cluster_state.earlier.values())
        waiting = [job for job in untried if job.queue is not None and (job.placeable or job.pending_phase)]
        untried.clear()  # a dict that is emptied one by one is walked as if it were full
        untried.update(dict.fromkeys(waiting))

    def retry_candidates(self, action: str) -> RetryCandidates:
        """Return the jobs that an action should try now. Evaluates each of the action's conditions once."""
        conditions = self._waiting.get(action, {})
        met = {condition: lines for condition, lines in conditions.items() if condition.measure() >= condition.needed}
        partial_gangs = [job for job in self._partial_gangs if job.blocked is not None and not job.blocked.stands()]
        return RetryCandidates(list(self._cluster_state.untried), partial_gangs, met)

    def block(self, job: Job, action: str, conditions: list[RetryCondition], *, may_be_bad_luck: bool = False) -> None:
        """Make an action skip a job until one of the `conditions` is met. This replaces an earlier entry of the job.

        `may_be_bad_luck` means that another choice among equally good nodes might have let the job start.
        """
        self.lift(job)
        queue = job.queue
        assert queue is not None, "only attached jobs are tried"
        known = self._waiting.setdefault(action, {})
        filed_under = self._size_class(conditions) if len(known) >= MANY_CONDITIONS else conditions
        for condition in filed_under:
            condition.refused()
            if condition not in known:
                known[condition] = Lines()
            known[condition].add(queue, job)
        if job.partially_bound:
            self._partial_gangs[job] = None
        job.blocked = Blocked(action, queue, tuple(conditions), may_be_bad_luck, tuple(filed_under))
        self._cluster_state.untried.pop(job, None)

    def _size_class(self, conditions: list[RetryCondition]) -> list[RetryCondition]:
        """Return the retry conditions under which to index a blocked job, given the job's own `conditions`.

        Each session evaluates every indexed condition, so their number should stay small. A job that waits only for one
        node to fit its request is therefore indexed under a *size class*: a rounded-down request that similar jobs
        share. Any other job keeps its own conditions.
        """
        # While some node fits a size class, the jobs of the class are checked one by one. To keep that cheap, a class
        # takes only one job per original condition, and takes no job while a node already fits the class.
        if len(conditions) != 1 or (request := conditions[0].request) is None or conditions[0] in self._in_size_class:
            return conditions
        size_class = self.shared(size_class_hint(self._cluster_state, request))
        if size_class.measure() >= size_class.needed:
            return conditions
        self._in_size_class.add(conditions[0])
        return [size_class]

    def lift(self, job: Job) -> None:
        """Unblock a job, so that it is tried again. Does nothing if it is not blocked."""
        if job.blocked is None:
            return
        self._partial_gangs.pop(job, None)
        known, queue = self._waiting.get(job.blocked.action, {}), job.blocked.queue
        if job.blocked.filed_under != job.blocked.conditions:
            self._in_size_class.discard(job.blocked.conditions[0])
        for condition in job.blocked.filed_under:
            if (lines := known.get(condition)) is not None:
                lines.discard(queue, job)
                if not lines.of:
                    del known[condition]
        job.blocked = None
        self._cluster_state.untried[job] = None

    def lines(self) -> list[tuple[Queue, Line[Job]]]:
        """Return all blocked jobs as (queue, jobs) pairs, with one pair for each action, retry condition and queue."""
        return [each for known in self._waiting.values() for lines in known.values() for each in lines.of.items()]

    def sorted_by(self, basis: object) -> None:
        """Drop the cached order of the blocked jobs if `basis` differs from that of the last call.

        `basis` has what the jobs' sort keys depend on besides the jobs, such as the cluster's total resources.
        """
        if self._sorted_by not in (None, basis):
            for conditions in self._waiting.values():
                for lines in conditions.values():
                    for line in lines.of.values():
                        line.forget_order()
        self._sorted_by = basis

    def changed(self, jobs: Iterable[Job]) -> None:
        """Invalidate the cached sort key of each blocked job in `jobs`."""
        if self._sorted_by is None:
            return
        for job in jobs:
            if job.blocked is not None:
                known = self._waiting.get(job.blocked.action, {})
                for condition in job.blocked.filed_under:
                    if condition in known and (line := known[condition].of.get(job.blocked.queue)) is not None:
                        line.renew(job)

    # ------------------------------------------------------------- conditions

    def shared(self, hint: RetryHint, times: int = 1) -> RetryCondition:
        """Return a retry condition that is met when `hint.measure()` reaches `times * hint.needed`.

        `times` is the number of pods that the job waits to place. Calls with the same hint name and the same threshold
        get the same instance, so that a session evaluates it once for all their jobs.
        """
        needed = hint.needed * times
        condition = self._shared.get((hint.name, needed))
        if condition is None:
            condition = self._shared[hint.name, needed] = RetryCondition(hint.measure, needed)
        return condition

    def anything(self) -> RetryCondition:
        """Return a condition that is met after the next event or committed decision."""
        return self.shared(RetryHint(self._changes, self._cluster_state.changes + 1, "changes"))

    def after_change(self, hint: RetryHint) -> RetryHint:
        """Return a hint that is met when `hint` is, but not before the cluster state has changed again."""
        changes = self._cluster_state.changes

        def measure() -> float:
            return hint.measure() if self._cluster_state.changes != changes else 0.0

        return RetryHint(measure, hint.needed, (hint.name, "after", changes))

    def other_nodes(self) -> RetryCondition:
        """Return a condition that is met when any node is added or changed."""
        return self.shared(RetryHint(self._node_changes, self._cluster_state.node_log.position + 1, "nodes"))

    def anything_freed(self) -> RetryCondition:
        """Return a condition that is met when a pod leaves any node, or a node is added or changed."""
        return self.shared(RetryHint(self._freed, self._cluster_state.freed_log.position + 1, "freed"))

    def later(self) -> RetryCondition:
        """Return a condition that is met after `RETRY_S` seconds."""
        return self.shared(self._later())

    def later_if_changed(self) -> RetryHint:
        """Return a hint that is met after `RETRY_S` seconds, but not before the cluster state has changed."""
        return self.after_change(self._later())

    def next_session(self) -> RetryHint:
        """Return a hint that is met in the next session."""
        return RetryHint(lambda: float(self._sessions), self._sessions + 1, "session")

    def _later(self) -> RetryHint:
        return RetryHint(self._time, math.ceil(self._now + RETRY_S), "time")

    def _changes(self) -> float:
        return self._cluster_state.changes

    def _node_changes(self) -> float:
        return self._cluster_state.node_log.position

    def _freed(self) -> float:
        return self._cluster_state.freed_log.position

    def _time(self) -> float:
        return self._now
