"""Applies the time limits of queues to jobs before each session.

A job that nears its limit is warned. At the limit its pods are stopped, and no further pod of it starts. A session sees
only `Task.limit_s`, which counts as a declared run time. In a simulation, this module only computes `Task.limit_s`, and
the simulation ends the pods. While no Queue has a time limit, nothing is counted or written.
"""

from math import inf
from typing import TYPE_CHECKING, Any, Final, override

from vcsched.cache.handlers import pods
from vcsched.cache.policy import Policy
from vcsched.kube.link import Deleted
from vcsched.kube.objects import Pod, VolcanoJob, Workload
from vcsched.kube.workloads.references import controller_uid
from vcsched.model import time_limit_texts as texts
from vcsched.model.podflags import stop_reason
from vcsched.model.queue import with_named_parents
from vcsched.model.queue_times import KEYS, QueueTimes, queue_times
from vcsched.model.run_records import NO_LIMIT
from vcsched.model.status import RELEASING, SUCCEEDED, TERMINATED
from vcsched.policies.time_limits import ledger
from vcsched.policies.time_limits.clocks import Clock, Now, record_on
from vcsched.policies.time_limits.enforcer import Enforcer
from vcsched.policies.time_limits.terms import (
    Terms,
    clock_key,
    is_in_array,
    lasting_owner,
    longest,
    owner_uids,
    terms_of,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_OFF: Final = QueueTimes()


class _Timed:
    """The clocks of one job.

    - `owners`: the uids of the workloads above its pods that have not ended.
    - `clock_of`: each of its pods, with None for a pod that has no time limit.
    """

    def __init__(self, terms: Terms, owners: set[str]) -> None:
        self.terms = terms
        self.owners = owners
        self.clocks: dict[str, Clock] = {}
        self.clock_of: dict[Task, Clock | None] = {}


class TimeLimits(Policy):
    """Enforces the default and maximum run times of queues on their jobs.

    `times` caches the settings of each queue that has some, until `ClusterState.global_version` changes.

    An array may have many thousands of clocks. So a session updates only those whose pods have changed or that are due,
    unless something has changed for the whole job.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self.times: dict[str, QueueTimes] = {}
        self._has_limits = False
        self._ledger = ledger.Ledger(cache, self._ledger_was_read)
        self._enforcer = Enforcer(cache, self._ledger)
        self._version = -1
        self._queues: set[str] = set()  # those of that version
        self._jobs: dict[Job, _Timed] = {}
        self._of_owner: dict[str, dict[Job, None]] = {}  # by uid
        self._changed: dict[Job, dict[Task, None]] = {}  # since the last session, with the pods that have changed

    @override
    def arrived(self, obj: Any) -> None:
        if not (self.times or self._jobs):
            return
        if type(obj) is Pod:
            if (task := self._state.tasks.get(obj.metadata.uid)) is not None and task.job is not None:
                self._pod_changed(task.job, task)
        elif type(obj) is Workload or type(obj) is VolcanoJob:
            for job in self._of_owner.get(obj.metadata.uid, ()):
                self._changed.setdefault(job, {})

    @override
    def leaves(self, message: Deleted) -> None:
        task = self._state.tasks.get(message.uid) if self._jobs and message.kind is Pod else None
        if task is not None and task.job in self._jobs:
            self._changed.setdefault(task.job, {})[task] = None

    @override
    def hold_reason(self, pod: Pod) -> str:
        """Return a message if a pending pod may not start because its job or task has no time left; otherwise ""."""
        task = self._state.tasks.get(pod.metadata.uid) if self._jobs else None
        if task is None or task.limit_s != 0 or pod.spec.node_name:
            return ""
        is_array = task.job is not None and is_in_array(self._state, task.job, task)
        return texts.TASK_USED_UP if is_array else texts.USED_UP

    def clocks_of(self, job: Job) -> list[Clock]:
        """Return the clocks of a job's pods that have a limit."""
        clocks = self._jobs[job].clocks.values() if job in self._jobs else ()
        return [clock for clock in clocks if clock.allowed_s < inf and clock.live_tasks()]

    def parked_clocks_of(self, job: Job) -> list[Clock]:
        """Return copies of the clocks that a job without pods, such as a suspended one, will continue.

        They include the time that the job has asked for since. A lower limit applies only when it has pods again.
        """
        state, times = self._state, self.times.get(job.queue_name, _OFF)
        if job.obj is None or times.default_s == inf:
            return []
        terms = terms_of(state, job, times, owner_uids(state, job.obj.metadata))
        leaving = self._entries(self._changed)  # only the next session parks a clock that has lost its pods
        clocks = []
        for entry in [*self._ledger.parked.values(), *leaving] if terms.owner else []:
            if entry.owner == terms.owner and not entry.clock.is_stopped:
                clocks.append(clock := Clock(entry.key))
                clock.restore(entry.clock, self._cache.steady())
                limit_s = terms.limit_s(max(clock.asked_s, longest(terms.requests)), has_deadline=terms.has_deadline)
                clock.allowed_s = round(max(clock.allowed_s, limit_s), 0)
        return [clock for clock in clocks if clock.allowed_s < inf]

    @override
    def begin_session(self) -> None:
        """Apply time limits to the jobs that have changed or are due, or whose queue's settings have changed."""
        state, cache = self._state, self._cache
        if self._version != state.global_version:
            self._read_queues()
        if self._enforcer.stops.due:
            self._enforcer.stops.advance()
        if self.times or self._jobs or self._changed:
            now = Now(cache.steady(), cache.clock(), cache.end_gate.server_time())
            for job, tasks in self._take_changes(now.steady).items():
                with state.object_faults.isolate(job):
                    self._update(job, tasks, now)
        if cache.options.is_live:
            self._ledger.advance(has_limits=self._has_limits, running=lambda: self._entries(self._jobs))

    @override
    def finish(self) -> None:
        if self._cache.options.is_live:
            self._ledger.save(self._entries(self._jobs))

    # ------------------------------------------------------------------ what has changed

    def _read_queues(self) -> None:
        """Read the settings of all queues, and note the jobs for which they have changed."""
        state, before = self._state, self.times
        has_new_queues = self._version < 0 or not self._queues.issuperset(state.queues)
        self._version, self._queues, self.times = state.global_version, set(state.queues), {}
        if any(key in queue.obj.metadata.annotations for queue in state.queues.values() for key in KEYS):
            for name, queue in state.queues.items():
                times = before.get(name, _OFF)  # an error must not reset the clocks of running jobs
                with state.object_faults.isolate(queue):
                    lineage = with_named_parents(queue, state.queues)
                    times = queue_times([each.obj.metadata.annotations for each in lineage])
                if times != _OFF:
                    self.times[name] = times
        unlimited = {name for name in state.queues if self.times.get(name, _OFF).default_s == inf}
        self._has_limits = len(unlimited) < len(state.queues)
        if unlimited != self._ledger.unlimited:
            self._ledger.drop_queues(unlimited)
        for name, queue in state.queues.items() if self.times != before else ():
            for job in queue.jobs.values() if self.times.get(name) != before.get(name) else ():
                self._changed.setdefault(job, {})
        # An earlier scheduler may have left a record of a limit that is gone, or a pod that is being stopped. The
        # record can be judged only once the job's queue is known, which may be long after the start.
        for task in list(state.tasks.values()) if has_new_queues or (self.times and not before) else ():
            if task.job is not None and task.pod.status.conditions:
                with state.object_faults.isolate_pod(task):
                    if record_on(task) or stop_reason(task.pod):
                        self._pod_changed(task.job, task)

    def _pod_changed(self, job: Job, task: Task) -> None:
        self._changed.setdefault(job, {})[task] = None
        if not self._cache.options.is_live or not stop_reason(task.pod):
            return
        self._enforcer.stops.seen(task)
        # The pod may be gone before the next session.
        if job in self._jobs and (clock := self._jobs[job].clock_of.get(task)) is not None:
            self._enforcer.note_stop(job, clock, task)

    def _ledger_was_read(self) -> None:
        for job, timed in self._jobs.items():
            with self._state.object_faults.isolate(job):
                for clock in timed.clocks.values():
                    self._restore(clock)
                    self._enforcer.look_again(job, clock, 0.0)

    def _take_changes(self, steady: float) -> dict[Job, dict[Task, None]]:
        """Return the jobs to update, each with the pods whose clocks have changed or are due."""
        changed, self._changed = self._changed, {}
        for job in *self._state.touched.values(), *self._state.departed.values():
            changed.setdefault(job, {})
        for job, clock in self._enforcer.take_due(steady):
            changed.setdefault(job, {}).update(clock.tasks)
        return changed

    # ------------------------------------------------------------------ which clocks a job has

    def _update(self, job: Job, tasks: dict[Task, None], now: Now) -> None:
        """Update the clocks of `tasks`, which are changed pods of a job, or all its clocks if that is needed."""
        times, timed = self.times.get(job.queue_name, _OFF), self._jobs.get(job)
        if timed is None and not (job.attached and (times.default_s < inf or _shows_limit(tasks))):
            return
        is_part = timed is not None and self._may_update_part(job, timed, times, tasks)
        changed = self._assign(job, timed, tasks) if timed is not None and is_part else {}
        if timed is None or not is_part or len(timed.clock_of) != len(job.tasks):
            timed = self._read_job(job, timed, times)
            changed |= self._assign(job, timed, timed.clock_of | dict.fromkeys(job.tasks.values()))
        for clock in changed:
            self._advance(job, timed, clock, now)
        if not (timed.clocks or (job.tasks and job.attached and times.default_s < inf)):
            self._forget(job)
            self._state.lengths.set_request(job, 0.0)

    def _may_update_part(self, job: Job, timed: _Timed, times: QueueTimes, tasks: Iterable[Task]) -> bool:
        """Return whether only the clocks of `tasks` need an update.

        A gang or a single pod has only one clock. In a simulation, pods change without events.
        """
        if timed.terms.is_gang or len(job.tasks) == 1 or not (self._cache.options.is_live and job.attached):
            return False
        has_new_owner = any((uid := controller_uid(task.pod.metadata)) and uid not in timed.owners for task in tasks)
        return not has_new_owner and timed.terms == terms_of(self._state, job, times, timed.owners)

    def _read_job(self, job: Job, timed: _Timed | None, times: QueueTimes) -> _Timed:
        """Read a job's owners and terms again."""
        self._forget(job)
        live = [task.pod.metadata for task in job.tasks.values() if task.status not in TERMINATED]
        metas = {controller_uid(meta): meta for meta in live}
        owners = {uid for meta in metas.values() for uid in owner_uids(self._state, meta)}
        terms = terms_of(self._state, job, times, owners)
        self._jobs[job] = timed = timed or _Timed(terms, owners)
        if job.attached:  # otherwise its clocks are parked in the queue that it had
            timed.terms = terms
        timed.owners = owners
        for uid in owners:
            self._of_owner.setdefault(uid, {})[job] = None
        self._state.lengths.set_request(job, longest(terms.requests) if times.default_s < inf else 0.0)
        return timed

    def _forget(self, job: Job) -> None:
        if (timed := self._jobs.pop(job, None)) is None:
            return
        for uid in timed.owners:
            del self._of_owner[uid][job]
            if not self._of_owner[uid]:
                del self._of_owner[uid]

    def _assign(self, job: Job, timed: _Timed, tasks: Iterable[Task]) -> dict[Clock, None]:
        """Move each pod to its clock, or take it out if it has left the job. Return the clocks that are concerned."""
        changed: dict[Clock, None] = {}
        for task in sorted(tasks, key=lambda each: each.status in TERMINATED):  # one that has ended begins no clock
            if (old := timed.clock_of.pop(task, None)) is not None:
                del old.tasks[task]
                changed[old] = None
            if task.job is not job or self._state.tasks.get(task.uid) is not task:
                continue
            timed.clock_of[task] = clock = None
            key = clock_key(self._state, timed.terms, task)
            owner = lasting_owner(self._state, timed.terms, task, key)
            if key and task.status not in TERMINATED:
                clock = timed.clocks[key] = timed.clocks.get(key) or Clock(key)
            elif owner is not None:  # otherwise a later pod with that key is a new job
                clock = timed.clocks.get(key)
            if clock is None:
                self._show(job, task, None)
                continue
            timed.clock_of[task], clock.tasks[task], changed[clock] = clock, None, None
            clock.owner = clock.owner or owner
        return changed

    # ------------------------------------------------------------------ one clock

    def _advance(self, job: Job, timed: _Timed, clock: Clock, now: Now) -> None:
        """Update a clock and `Task.limit_s` of its pods. Outside simulations, also enforce its limit.

        While a job is in no queue, as when its PodGroup is made again, its clock waits in the ledger.
        """
        self._enforcer.forget(clock)
        if clock.requests is None:
            clock.recover(now)
            self._restore(clock)
        allowed_s, live = clock.allowed_s, clock.live_tasks() if job.attached else []
        clock.count(live, now.steady)
        if live:
            self._enforcer.set_limit(job, timed.terms, clock, live, now)
        if self._cache.options.is_live and (real := [task for task in live if not task.is_placeholder]):
            self._enforcer.enforce(job, clock, real, now)
        if clock.is_running and clock.allowed_s != allowed_s:
            self._state.lengths.estimate_changes += 1
        for task, limit_s in (clock.tasks | {task: clock.limit_of(task, now) for task in live}).items():
            self._show(job, task, limit_s)
        if not live or not (timed.terms.times.default_s < inf or clock.is_stopped or _shows_limit(live)):
            self._retire(timed, clock)

    def _restore(self, clock: Clock) -> None:
        if (entry := self._ledger.parked.pop(clock.key, None)) is not None:
            clock.restore(entry.clock, self._cache.steady())

    def _retire(self, timed: _Timed, clock: Clock) -> None:
        """Take out a clock that has no live pod or no limit. Park it if its job may get further pods."""
        has_succeeded = bool(clock.tasks) and all(task.status == SUCCEEDED for task in clock.tasks)
        if not has_succeeded and (entry := self._entry(timed, clock)) is not None:
            self._ledger.park(entry)
        timed.clock_of.update(clock.tasks)
        clock.tasks = {}
        del timed.clocks[clock.key]
        self._enforcer.forget(clock)

    def _entry(self, timed: _Timed, clock: Clock) -> ledger.Entry | None:
        queue = timed.terms.queue
        if clock.owner is None or not clock.has_started or clock.allowed_s == inf or queue in self._ledger.unlimited:
            return None
        return ledger.Entry(clock.key, queue, clock.owner, clock.saved(self._cache.steady()))

    def _entries(self, jobs: Iterable[Job]) -> Iterator[ledger.Entry]:
        for timed in [self._jobs[job] for job in jobs if job in self._jobs]:
            yield from filter(None, (self._entry(timed, clock) for clock in timed.clocks.values()))

    def _show(self, job: Job, task: Task, limit_s: float | None) -> None:
        """Set a pod's `Task.limit_s`. With the limit 0 it may not start, so it is reread at a change to or from 0."""
        before, task.limit_s = task.limit_s, limit_s
        if (before is None) != (limit_s is None):
            task.match_version = -1  # its shape says whether it ends
            if limit_s is None and task.node is not None and task.status != RELEASING:
                self._state.lengths.estimate_changes += 1
        if (before == 0) != (limit_s == 0) and not (task.is_placeholder or task.status in TERMINATED):
            pods.read_again(self._cache, [task])
        elif before != limit_s and not task.node_name:
            self._cache.accounting.touch(job)  # it may now fit before a reservation or a maintenance


def _shows_limit(tasks: Iterable[Task]) -> bool:
    return any(record_on(task) not in (None, NO_LIMIT) for task in tasks)
