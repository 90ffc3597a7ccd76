"""Simulates one replay: jobs arrive, are placed by real sessions, run for their time and leave.

The simulated clock jumps from one event to the next, by at least `period_s`, and a session follows each jump. Sessions
that cannot change anything are skipped: when no job waits, or when no job has arrived or left and the last session
changed nothing. The reasons why jobs wait are computed only at the end.

Some decisions depend on time alone, such as reserving nodes for a job that has waited long, and request no wake-up with
`Session.wake_in`. So while jobs wait, extra sessions run between distant events, at intervals that grow with the time
since the last event.
"""

import dataclasses
import heapq
from collections.abc import Iterator
from datetime import UTC, datetime
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from vcsched.answers.trials.simulated_cluster import made_anew, running
from vcsched.cache.options import CacheOptions
from vcsched.daemon.gcpolicy import GcPolicy
from vcsched.features import new_cache
from vcsched.kube.link import Bind, Deleted, Evict, Upsert, Wrote
from vcsched.kube.objects import Pod, PodGroup, key_of
from vcsched.model.waiting.diagnosis import Diagnosis
from vcsched.scheduler import Scheduler

if TYPE_CHECKING:
    from vcsched.cli.replay.workload import Arrival, Workload
    from vcsched.conf.configuration import Configuration
    from vcsched.framework.registry import Registry

PATIENCE = 1000
"""A replay stops after this many consecutive sessions without a decision while no job runs.

Without the limit it might never end, because some plugins keep asking for another session.
"""
STEP_S, STEP = 60.0, 0.1
"""While jobs wait between two events, an extra session runs every `STEP_S` seconds.

That interval grows to the fraction `STEP` of the time since the last event, once this is longer.
"""
KEPT_S = 60.0
"""How long the pods of an ended job remain before they are deleted."""
MANY = 50_000
"""For a workload with more jobs than this, the default session period is its duration divided by this number."""


class Moved(NamedTuple):
    """An event of a replay: some pods of a job took (`sign` 1) or released (`sign` -1) their resources."""

    at_s: float
    job: int
    pods: tuple[Pod, ...]
    sign: int
    is_eviction: bool = False


class _Job:
    """The state of one job during a replay.

    `begun` goes up whenever the job starts or loses a pod, which invalidates the end that was scheduled for it before.
    """

    __slots__ = ("arrival", "begun", "limit_at_s", "number", "placed", "unbound", "waiting")

    def __init__(self, number: int, arrival: Arrival) -> None:
        self.number = number
        self.arrival = arrival
        self.waiting = {pod.metadata.uid: pod for pod in arrival.pods}
        self.unbound = dict(self.waiting)  # all pods, without what their binds added
        self.placed: dict[str, Pod] = {}
        self.begun = 0
        self.limit_at_s = inf  # when the time limit of its queue ends it


class Course:
    """One replay of a workload under one configuration.

    These dicts are indexed by a job's position in `workload.arrivals`:

    - `started_s`, `ended_s`: when the job started and ended.
    - `cut_s`: by how much the job's run was cut short by its queue's time limit.
    """

    def __init__(
        self,
        workload: Workload,
        configuration: Configuration,
        *,
        seed: int = 0,
        period_s: float = 0,
        registry: Registry | None = None,
    ) -> None:
        self.workload = workload
        self.now_s = 0.0
        self.started_s: dict[int, float] = {}
        self.ended_s: dict[int, float] = {}
        self.cut_s: dict[int, float] = {}
        self.evicted = 0
        start = workload.start
        self.cache = new_cache(
            options=CacheOptions(scheduler_names=workload.schedulers, is_silent=True, is_live=False),
            clock=lambda: start + self.now_s,
            steady=lambda: self.now_s,
        )
        self.scheduler = Scheduler(self.cache, configuration, seed=seed, registry=registry)
        arrivals = workload.arrivals
        self.period_s = period_s or (max(1.0, round(arrivals[-1].at_s / MANY)) if len(arrivals) > MANY else 1.0)
        self._jobs: dict[str, _Job] = {}  # by uid of their pods
        self._ends: list[tuple[float, int, int, bool]] = []  # (when, number, its run, whether its pods go)
        self._of: dict[int, _Job] = {}
        self._came = self._changed = 0
        self._is_owed = False  # a session, since some job has ended
        self._put = self.cache.link.put
        for obj in workload.cluster:
            self._put(Upsert(obj))

    def run(self, until_s: float = float("inf")) -> Iterator[Moved]:
        """Run the replay until every job has ended or the time `until_s` is reached.

        Yield each start and end of pods.
        """
        gc = GcPolicy()
        gc.start()
        try:
            yield from self._run(until_s)
        finally:
            gc.stop()

    def _run(self, until_s: float) -> Iterator[Moved]:
        arrivals, changes = self.workload.arrivals, self.workload.changes
        is_busy, is_step, busy_at_s, failed = True, False, 0.0, 0
        while self.now_s <= until_s and failed < PATIENCE:
            while self._changed < len(changes) and changes[self._changed].at_s <= self.now_s:
                self._put(changes[self._changed].news)
                self._changed += 1
                is_busy = True
            while self._came < len(arrivals) and arrivals[self._came].at_s <= self.now_s:
                yield from self._arrive(self._came)
                is_busy, failed = True, 0
            while self._ends and self._ends[0][0] <= self.now_s:
                yield from self._end(*heapq.heappop(self._ends))
                is_busy = True
            wake = self.scheduler.wake
            is_due = wake is not None and wake <= self.now_s
            busy_at_s = self.now_s if is_busy else busy_at_s
            if is_busy or is_due or is_step:
                self.cache.drain()
                before = self.cache.cluster_state.changes
                decided = self._session() if is_due or self._is_worth_it() else []
                failed = 0 if decided or self._ends else failed + (not is_step)
                is_busy = bool(decided) or (self._waits() and self._has_changed(before))
                yield from self._answer(decided)
            events = [self.now_s] if is_busy else []
            events += [self._ends[0][0]] if self._ends else []
            events += [arrivals[self._came].at_s] if self._came < len(arrivals) else []
            events += [changes[self._changed].at_s] if self._changed < len(changes) else []
            events += [self.scheduler.wake] if self.scheduler.wake is not None and self._of else []
            if not events or not (self._of or self._came < len(arrivals)):
                return
            step_to_s = self.now_s + max(self.period_s, STEP_S, round(STEP * (self.now_s - busy_at_s)))
            is_step = self._waits() and step_to_s + self.period_s <= min(events)  # it delays no event
            self.now_s = step_to_s if is_step else max(self.now_s + self.period_s, min(events))

    def delays_s(self) -> dict[int, float]:
        """Return the delay of each job that has ended.

        The delay is the time from submission to completion, minus the job's run time.
        """
        jobs = self.workload.arrivals
        runs_s = {n: jobs[n].runs_s - self.cut_s.get(n, 0.0) for n in self.ended_s}
        return {n: max(0.0, end_s - jobs[n].at_s - runs_s[n]) for n, end_s in self.ended_s.items()}

    def never_started(self) -> Iterator[tuple[int, Diagnosis]]:
        """Yield the number of each job that has arrived but not started, with the reason why the job still waits.

        The replay cannot continue afterwards.
        """
        left = [job for number, job in self._of.items() if number not in self.started_s]
        if left:
            self._reporting_session()
        tasks = self.cache.cluster_state.tasks
        for job in left:
            known = next((tasks[uid].job for uid in job.waiting if uid in tasks), None)
            yield job.number, Diagnosis([]) if known is None else self.scheduler.diagnoser.diagnose(known)

    # ------------------------------------------------------------------ parts

    def _reporting_session(self) -> None:
        """Try all pending jobs once more with reporting turned on, because plugins explain their refusals only then."""
        self.cache.drain()
        self.cache.options = dataclasses.replace(self.cache.options, is_silent=False)
        for job in list(self.cache.cluster_state.pending_jobs().values()):
            self.scheduler.blocked_jobs.lift(job)
        self.scheduler.run_once()

    def _is_worth_it(self) -> bool:
        """Return whether to run a session, which the replay skips if it cannot have any effect.

        A session is needed while a job waits. One is also needed after a job has ended, to learn the job's run time and
        free its reservation. If the configuration can evict, the result is always True, because evictions depend on the
        queues' demand as the sessions of the last minutes saw it.
        """
        return self._is_owed or self._waits() or self.scheduler.configuration.may_evict

    def _waits(self) -> bool:
        """Return whether any job waits for admission or for a node."""
        cluster_state = self.cache.cluster_state
        return bool(cluster_state.placeable or cluster_state.best_effort or cluster_state.waiting_admission)

    def _has_changed(self, before: int) -> bool:
        """Return whether another session may decide differently without a new event.

        `before` is the change counter before the last session.
        """
        cluster_state = self.cache.cluster_state
        is_unfinished = bool(cluster_state.stale_contributions) or self.scheduler.search_budget.has_skipped
        return cluster_state.changes != before or is_unfinished

    def _session(self) -> list[Bind | Evict]:
        """Run one session, acknowledge its writes, and return its binds and evictions."""
        self._is_owed = False
        self.scheduler.run_once()
        self.cache.apply_in_simulation()
        written = self.cache.link.take()
        for message in written:
            if number := getattr(message, "no", 0):
                self._put(Wrote(number, True, 201))
        return [message for message in written if isinstance(message, Bind | Evict)]

    def _arrive(self, number: int) -> Iterator[Moved]:
        self._came += 1
        job = self._of[number] = _Job(number, self.workload.arrivals[number])
        if job.arrival.group is not None:
            self._put(Upsert(job.arrival.group))
        for pod in job.arrival.pods:
            self._jobs[pod.metadata.uid] = job
            self._put(Upsert(pod))
        if job.arrival.placed:
            yield from self._answer([Bind(0, "", "", uid, node) for uid, node in job.arrival.placed])

    def _answer(self, decided: list[Bind | Evict]) -> Iterator[Moved]:
        """Apply a session's binds and evictions at once, as the cluster would, and yield a `Moved` for each change."""
        began: dict[int, list[Pod]] = {}
        for message in decided:
            if type(message) is Bind:
                job = self._jobs[message.uid]
                pod = job.placed[message.uid] = running(job.waiting.pop(message.uid), message, self._time())
                self._put(Upsert(pod))
                began.setdefault(job.number, []).append(pod)
            else:
                yield from self._evict(message.uid)
        for number, pods in began.items():
            job = self._of[number]
            task = self.cache.cluster_state.tasks.get(pods[0].metadata.uid)
            if task is not None and len(job.placed) == len(pods):
                job.limit_at_s = self.now_s + (task.limit_s or inf)
            if task is not None and task.job is not None and task.job.has_started():
                self.cache.accounting.set_phase(task.job, "Running")  # it may end before the next session
            if not job.waiting or len(job.placed) == len(pods):
                job.begun += 1
                self._plan_end(job)
            self.started_s.setdefault(number, self.now_s)
            yield Moved(self.now_s, number, tuple(pods), 1)

    def _evict(self, uid: str) -> Iterator[Moved]:
        """Delete an evicted pod and create its pending replacement. The job must then run for its whole time again."""
        job = self._jobs.pop(uid)
        pod = job.placed.pop(uid)
        self.evicted += 1
        self._put(Deleted(Pod, key_of(pod), uid))
        yield Moved(self.now_s, job.number, (pod,), -1, is_eviction=True)
        again = made_anew(job.unbound.pop(uid))
        job.waiting[again.metadata.uid] = job.unbound[again.metadata.uid] = again
        self._jobs[again.metadata.uid] = job
        job.begun += 1  # the end that was planned does not come
        if job.placed:
            self._plan_end(job)
        self._put(Upsert(again))

    def _plan_end(self, job: _Job) -> None:
        done_s = self.now_s + job.arrival.runs_s
        self.cut_s.pop(job.number, None)
        if done_s > job.limit_at_s:
            self.cut_s[job.number] = done_s - job.limit_at_s
        heapq.heappush(self._ends, (min(done_s, job.limit_at_s), job.number, job.begun, False))

    def _end(self, when_s: float, number: int, run: int, goes: bool) -> Iterator[Moved]:
        job = self._of[number]
        if run != job.begun:  # it was evicted, or got further pods since
            return
        if goes:
            del self._of[number]
            for uid, pod in job.placed.items():
                del self._jobs[uid]
                self._put(Deleted(Pod, key_of(pod), uid))
            if job.arrival.group is not None:
                self._put(Deleted(PodGroup, key_of(job.arrival.group), job.arrival.group.metadata.uid))
        else:
            self.ended_s[number] = self.now_s
            self._is_owed = True
            for uid, pod in job.waiting.items():  # it is done without them
                del self._jobs[uid]
                self._put(Deleted(Pod, key_of(pod), uid))
            job.waiting.clear()
            for pod in job.placed.values():
                self._put(Upsert(replace(pod, status=replace(pod.status, phase="Succeeded"))))
            heapq.heappush(self._ends, (when_s + KEPT_S, number, run, True))
            yield Moved(self.now_s, number, tuple(job.placed.values()), -1)

    def _time(self) -> datetime:
        return datetime.fromtimestamp(int(self.workload.start + self.now_s), UTC)
