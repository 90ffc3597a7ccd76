"""Applies the time limits of queues to jobs before each session.

A job that nears its limit is warned. At the limit its pods are stopped, and no further pod of it starts. In an array,
each index has its own limit (see `Run`). A session sees only `Task.limit_s`, which counts as a declared run time. In a
simulation, this module only computes `Task.limit_s`, and the simulation ends the pods. While no Queue has a time limit,
nothing is counted or written.
"""

from math import inf
from typing import TYPE_CHECKING, Any, Final, override

from vcsched.cache.handlers import pods
from vcsched.cache.policy import Policy
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube import keys
from vcsched.kube.link import Event, PodStatus, Reference, Wrote
from vcsched.kube.objects import Pod
from vcsched.kube.workloads.references import controller_ref
from vcsched.model import time_limit_texts as texts
from vcsched.model.queue import with_named_parents
from vcsched.model.queue_times import KEYS, QueueTimes, queue_times
from vcsched.model.status import RELEASING, SUCCEEDED, TERMINATED
from vcsched.model.work_kinds import BATCH, INTERACTIVE, UNKNOWN
from vcsched.policies.time_limits.runs import Run
from vcsched.policies.time_limits.stops import AGAIN_S, Stops

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects.workload import Summary
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_MOST_PARKED: Final = 10_000
_OFF: Final = QueueTimes()


class TimeLimits(Policy):
    """Enforces the default and maximum run times of queues on their jobs.

    `times` caches the settings of each queue that has some, until `ClusterState.global_version` changes.

    A `Run` counts the time that one job has run. If the job has no pods left, as when it is suspended, its `Run` is
    kept so that counting continues when it resumes. Only the latest `_MOST_PARKED` such runs are kept.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self.times: dict[str, QueueTimes] = {}
        self.stops = Stops(cache)
        self.next_due = inf  # a unix time, at most the earliest of `_due`
        self._version = -1
        self._unreadable: set[str] = set()  # the queues whose entry in `times` may be out of date
        self._runs: dict[Job, dict[str, Run]] = {}
        self._parked: dict[str, Run] = {}
        self._due: dict[Job, float] = {}

    @override
    def arrived(self, obj: Any) -> None:
        """If a changed pod has the condition `STOPPED`, start the timer after which the scheduler deletes that pod."""
        task = self._state.tasks.get(obj.metadata.uid) if self.times and type(obj) is Pod else None
        if task is not None and task.job is not None and self._cache.options.is_live:
            self.stops.seen(task)

    @override
    def hold_reason(self, pod: Pod) -> str:
        """Return a message if a pending pod may not start because its job has used up its time limit; otherwise ""."""
        task = self._state.tasks.get(pod.metadata.uid) if self.times else None
        return texts.USED_UP if task is not None and task.limit_s == 0 and not pod.spec.node_name else ""

    def runs_of(self, job: Job) -> list[Run]:
        return list(self._runs.get(job, {}).values())

    @override
    def begin_session(self) -> None:
        """Apply time limits to the jobs that have changed or are due, or whose queue's settings have changed."""
        state = self._state
        jobs = self._read_queues() if self._version != state.global_version else {}
        if self.stops.pods:
            self.stops.advance()
        if not (self.times or self._runs):
            return
        now = self._cache.clock()
        jobs.update(dict.fromkeys([*state.touched.values(), *state.departed.values()]))
        if self.next_due <= now:
            jobs.update({job: None for job, due in self._due.items() if due <= now})
            self.next_due = min([due for due in self._due.values() if due > now], default=inf)
        for job in jobs:
            with state.object_faults.isolate(job):
                self._update(job, now)

    def _read_queues(self) -> dict[Job, None]:
        """Read the settings of all queues, and return the jobs for which they have changed."""
        self._version, queues, before = self._state.global_version, self._state.queues, self.times
        self.times, self._unreadable = {}, set()
        if any(key in queue.obj.metadata.annotations for queue in queues.values() for key in KEYS):
            for name, queue in queues.items():
                times = before.get(name, _OFF)  # an error must not reset the clocks of running jobs
                self._unreadable.add(name)
                with self._state.object_faults.isolate(queue):
                    times = queue_times([each.obj.metadata.annotations for each in with_named_parents(queue, queues)])
                    self._unreadable.remove(name)
                if times != _OFF:
                    self.times[name] = times
        if not self.times:
            self._parked = {}
        elif not before:
            for task in list(self._state.tasks.values()):
                with self._state.object_faults.isolate_pod(task):
                    self.arrived(task.pod)
        changed = [name for name in queues if self.times.get(name) != before.get(name)]
        return {job: None for name in changed for job in queues[name].jobs.values()}

    def _update(self, job: Job, now: float) -> None:
        """Update the time that a job has run, and set `Task.limit_s` of its pods.

        Also warn the job if it nears its time limit, and stop it at the limit. Simulations skip these two steps.
        """
        times = self.times.get(job.queue_name, _OFF) if job.attached else _OFF
        old = self._runs.pop(job, {})
        if times.default_s == inf and not old:
            return
        self._due.pop(job, None)
        runs: dict[str, Run] = {}
        limits: dict[Task, float] = {}
        for key, tasks in self._divide(job).items():
            live = [task for task in tasks if task.status not in TERMINATED and task.status != RELEASING]
            if live and times.default_s < inf:
                run = old.pop(key, None) or self._parked.pop(key, None) or _recovered(tasks, now)
                if (limit_s := self._limit_s(live, times)) < inf or run.is_stopped:  # its pods then have a deadline
                    if run.is_stopped and run.allowed_s == inf:  # the pod that recorded its limit is gone
                        run.allowed_s = times.default_s if limit_s == inf else limit_s
                    runs[key] = run
                    self._advance(job, run, live, limit_s, now)
                    limits.update({task: run.limit_of(task, now) for task in live})
            elif all(task.status == SUCCEEDED for task in tasks):
                old.pop(key, None)
        for key, run in old.items():
            self._park(key, run, now)
        if runs:
            self._runs[job] = runs
        self._show(job, limits)

    def _divide(self, job: Job) -> dict[str, list[Task]]:
        """Group a job's pods so that the pods of one group share one time limit. Return the groups by the key of their
        `Run`.

        A gang is one group. Each index of an array and each notebook is a group of its own. Pods that are or may be
        services have no time limit, and are left out.
        """
        owner = controller_ref(job.obj.metadata) if job.obj is not None else None
        uid = job.uid if owner is None else owner.uid  # a controller may make its PodGroup again
        whole = job.key if uid in job.key else f"{job.key} {uid}"  # a generated PodGroup may come after the binds
        found: dict[str, list[Task]] = {}
        for task in job.tasks.values():
            if task.work_kind == INTERACTIVE:
                found[task.uid] = [task]
            elif task.work_kind == BATCH or (task.work_kind == UNKNOWN and _is_owned_by_group(task)):
                found.setdefault(whole if job.min_available > 1 else whole + self._array_task(task), []).append(task)
        return found

    def _array_task(self, task: Task) -> str:
        """Return the suffix that gives each index of an array job its own run key; "" if the pod is in no array."""
        if (index := task.pod.metadata.annotations.get(keys.COMPLETION_INDEX)) is not None:
            return f" {index}"
        summary = self._summary(task)
        return f" {task.uid}" if summary is not None and summary.progress else ""

    def _summary(self, task: Task) -> Summary | None:
        ref = controller_ref(task.pod.metadata)
        owner = None if ref is None else self._cache.derived.workloads.owner(task.namespace, ref.uid)
        return None if owner is None else owner.summary

    def _limit_s(self, tasks: list[Task], times: QueueTimes) -> float:
        """Return the time limit in seconds for the pods of one `Run`. `times` has the queue's settings.

        If the pods or their workload have a deadline, the limit is the queue's maximum. Otherwise the limit is the
        queue's default or the pods' run time estimate, whichever is longer. It never exceeds the maximum.
        """
        summary = self._summary(tasks[0])
        if (summary is not None and summary.limit_s) or any(task.pod.spec.active_deadline_seconds for task in tasks):
            return times.max_s
        return min(times.max_s, max(times.default_s, self._state.lengths.estimate_s(tasks[0]) or 0.0))

    def _advance(self, job: Job, run: Run, tasks: list[Task], limit_s: float, now: float) -> None:
        allowed_s = run.allowed_s
        run.count(tasks, now)
        is_cut = not run.is_stopped and run.apply(limit_s, now)
        if self._cache.options.is_live:
            real = [task for task in tasks if not task.is_placeholder]
            if is_cut and real:
                self._tell(job, real[0], keys.REASON_TIME_LIMIT_SET, texts.new_limit(job, limit_s, run.left_s(now)))
            if real:
                self._enforce(job, run, real, now)
        if run.is_running and run.allowed_s != allowed_s:
            self._state.lengths.estimate_changes += 1

    def _enforce(self, job: Job, run: Run, tasks: list[Task], now: float) -> None:
        if run.is_running and not run.is_stopped:
            if not run.is_warned and run.left_s(now) <= run.warning_s():
                run.warn(now)
                self._tell(job, tasks[0], keys.REASON_TIME_LIMIT_NEAR, texts.near(job, run.allowed_s, run.left_s(now)))
            if (left_s := run.left_s(now)) > 0:
                self._look_again(job, now + left_s - (0.0 if run.is_warned else run.warning_s()))
            elif self._cache.evictor.pause or job.queue_name in self._unreadable:
                self._look_again(job, now + AGAIN_S)
            else:
                run.is_stopped = True
                self._tell(job, tasks[0], keys.REASON_TIME_LIMIT_REACHED, texts.reached(job, run.allowed_s))
        for task in tasks if run.is_stopped else []:
            self.stops.stop(task, texts.reached(job, run.allowed_s))
        if (unwritten := run.unwritten(tasks, now)) is not None:
            task, record = unwritten
            run.sent = task.uid, record
            number = self._cache.outbox.number(self._recorded, (job, run))
            self._cache.outbox.send(PodStatus(number, task.namespace, task.name, task.uid, (record.condition(),)))

    def _recorded(self, about: tuple[Job, Run], wrote: Wrote) -> None:
        job, run = about
        if not wrote.ok and job in self._runs:
            run.sent = None
            self._look_again(job, self._cache.clock() + AGAIN_S)

    def _look_again(self, job: Job, at: float) -> None:
        self._due[job] = min(at, self._due.get(job, inf))
        self.next_due = min(self.next_due, at)

    def _park(self, key: str, run: Run, now: float) -> None:
        run.count([], now)
        if run.has_started and self.times:
            self._parked[key] = run
            if len(self._parked) > _MOST_PARKED:
                del self._parked[next(iter(self._parked))]

    def _show(self, job: Job, limits: dict[Task, float]) -> None:
        """Set `Task.limit_s` of a job's pods from `limits`.

        A pod with the limit 0 may not start, so a pod is reread when its limit changes to or from 0.
        """
        for task in list(job.tasks.values()):
            before, task.limit_s = task.limit_s, limits.get(task)
            if (before is None) != (task.limit_s is None):
                task.match_version = -1  # its shape says whether it ends
                if task.limit_s is None and task.node is not None and task.status != RELEASING:
                    self._state.lengths.estimate_changes += 1
            if (before == 0) != (task.limit_s == 0) and not (task.is_placeholder or task.status in TERMINATED):
                pods.read_again(self._cache, [task])
            elif before != task.limit_s and not task.node_name:
                self._cache.accounting.touch(job)  # it may now fit before a reservation or a maintenance

    def _tell(self, job: Job, task: Task, reason: str, message: str) -> None:
        """Send a warning event about a time limit to the job's workload, or else to the controller of `task` or its
        pod.
        """
        owner = controller_ref(task.pod.metadata)
        if job.derived is not None or (owner is None and len(job.tasks) > 1):
            about = reference_of(job)
        elif owner is not None:
            about = Reference(owner.kind, task.namespace, owner.name, owner.uid, owner.api_version)
        else:
            about = Reference("Pod", task.namespace, task.name, task.uid)
        which = f"pod {task.name}: " if len(job.tasks) > 1 >= job.min_available and self._array_task(task) else ""
        self._cache.outbox.send(Event(about, "Warning", reason, which + message))


def _is_owned_by_group(task: Task) -> bool:
    """Return whether a pod's controller is a PodGroup, as in `replay`. Such a pod is not replaced when it ends."""
    return any(owner.controller and owner.kind == "PodGroup" for owner in task.pod.metadata.owner_references)


def _recovered(tasks: list[Task], now: float) -> Run:
    run = Run()
    run.recover(tasks, now)
    return run
