"""Estimates when a waiting job will start, by simulating the future in a forked process.

The simulated clock jumps from one pod's end to the next. A pod's end is *known* if it follows from the pod's stated run
time, the deadline of its Job, or the time that identical pods regularly took. Other run times are *assumed* (see
`run_times`). Scaling the assumed run times down and up by the factors in `PACES` gives the earliest and the latest
start. Jobs that are submitted later are not simulated, but those factors are wide enough to allow for them.
"""

import heapq
import math
import time
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from vcsched.actions.eviction.release.partial_gangs import recovers_in_s
from vcsched.answers.questions.autoscaling import (
    awaits_autoscaler,
    awaits_boot,
    beyond_pools,
    is_short_of_nodes,
)
from vcsched.answers.questions.deadlines import job_deadline
from vcsched.answers.questions.domains import domain_of
from vcsched.answers.questions.names import owned_by
from vcsched.answers.questions.podless import podless_job
from vcsched.answers.questions.schema import Estimate, Ground, Reason
from vcsched.answers.questions.states import STOPPED, state_of, trouble_of
from vcsched.answers.questions.waiting import is_under_way, reason
from vcsched.answers.trials.ahead import ahead_of
from vcsched.answers.trials.arrays import Arrays
from vcsched.answers.trials.branch import Branch, TookTooLongError, report
from vcsched.answers.trials.deferred import add_deferred_pods, awaits_quota, vcjob_pods
from vcsched.answers.trials.run_times import RunTimes, age_s
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.kube.objects import Pod
from vcsched.model import readiness
from vcsched.model.job_names import called
from vcsched.model.lengths import never_ends
from vcsched.model.status import ALLOCATED, BINDING, BOUND, PENDING, RELEASING, RUNNING, TERMINATED
from vcsched.model.waiting import codes, dependencies, messages
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.policies.node_health.stranded import StrandedPods
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.reporting.missing_pods import incomplete

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.scheduler import Scheduler

PACES = (0.07, 1.0, 5.0)
"""The factors by which assumed run times are multiplied to get the earliest, the expected and the latest start.

`benchmarks/replay/estimates.py` measures how many real starts fall within that range.
"""
NEVER = math.inf
"""The factor on assumed run times at which only pods with a known end finish.

If a job's start is the same with this factor, the estimate depends on no assumed run time.
"""
COURSE_S, RANGE_S = 25.0, 15.0
"""`COURSE_S` is the real time that one simulation may take.

All simulations for one estimate may take `COURSE_S + RANGE_S` together.
"""
HORIZON_S = 30 * 86400.0
GRACE_S = 30.0
"""The seconds after which terminating pods are assumed to be gone."""
STEP_S, STEP = 15.0, 0.1
"""One step of the simulated clock is `STEP_S` seconds, or the fraction `STEP` of the elapsed time if that is more.

A session runs after each step even if no pod has ended, because plugins also act on time alone, as when a gang has
waited long enough for a reservation.
"""
MANY_PODS = 1_000
"""With at least this many pods on nodes, all pods that end within one clock step end together, to save sessions.

The following session runs at the mean of their end times. Running it at the latest end time would delay each job by
half a step on average, and those delays would add up for jobs that follow each other on a node.
"""
ENOUGH_JOBS = 5
"""How many jobs must have ended before an estimate may rely on assumed run times."""
EVICTING_SESSIONS = 10
"""The most sessions that run before the simulated clock advances. A session is repeated if it has evicted pods."""
GRAIN = 0.05
"""With fewer than `MANY_PODS` pods, the pods whose ends differ by at most this fraction of the elapsed time end
together.
"""
ON_NODES = frozenset((ALLOCATED, BINDING, BOUND, RUNNING, RELEASING))
_UNKNOWN: dict[str, Any] = {"seconds": None, "why": None, "ended": 0, "known": 0, "ahead": 0, "domain": ""}
_UNKNOWN |= {"assumes": False, "states": False, "stopped_at": None, "timer": False, "too_early": False}
_UNKNOWN |= {"needs_autoscaler": False}


def when(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Estimate | None:
    """Estimate when the PodGroup or job `args["key"]` starts; None if it is unknown. Call this only in a `Branch`.

    Two arguments are optional:

    - `args["deadlines"]`: the unix time at which each batch/v1 Job is stopped, by `scoped_uid`.
    - `args["vcjob_manifests"]`: the JSON of each vcjob that has no pods yet, by the key of the vcjob's PodGroup.
    """
    job = cache.cluster_state.jobs.get(args["key"]) or owned_by(cache.cluster_state, args["key"])
    job = job or podless_job(cache, args)
    if job is None:
        return None
    key, name = job.key, called(job)
    add_deferred_pods(cache, scheduler, job.namespace)
    if news := vcjob_pods(cache, args, key):
        SimulatedCluster(cache, scheduler).apply_events(news)
    if job.awaited is not None and key not in cache.cluster_state.jobs:  # its new pods form a derived gang
        job = owned_by(cache.cluster_state, name, "job") or job
    return replace(_estimate(cache, scheduler, job, args), pod_group=key)


def _estimate(cache: SchedulerCache, scheduler: Scheduler, job: Job, args: Mapping[str, Any]) -> Estimate:
    is_on_no_node = bool(job.tasks) and all(task.is_stray for task in job.tasks.values())
    has_started = is_under_way(job) and not is_on_no_node
    if has_started and state_of(cache, job) not in STOPPED:
        return Estimate(called(job), started=True, why=_of_replicas(scheduler, job), domain=domain_of(scheduler, job))
    if (trouble := trouble_of(cache, job)) is not None:
        return Estimate(called(job), started=has_started, why=Reason(trouble.stage, trouble.sentence))
    has_failed_dependency = job.awaited is not None and job.awaited.message is not dependencies.WAITS
    is_stuck = bool(job.fault) or scheduler.diagnoser.outage is not None
    if is_stuck or has_failed_dependency or (not job.tasks and awaits_quota(job)):
        return Estimate(called(job), started=False, why=reason(scheduler.diagnoser.diagnose(job)))
    if not job.tasks:
        awaited = f"{job.awaited.sentence}; " if job.awaited is not None else ""
        why = Reason("no pods", f"{awaited}it has no pods yet, so its requests are unknown")
        return Estimate(called(job), started=False, why=why)
    present = Estimate(called(job), started=False, why=reason(scheduler.diagnoser.diagnose(job)))
    obstacle, awaits = beyond_pools(cache, scheduler, job), awaits_autoscaler(job)
    if obstacle is not None and (obstacle.is_certain or not awaits):
        return replace(present, why=Reason(codes.UNFIT, obstacle.sentence), needs_autoscaler=not obstacle.is_certain)
    if awaits:
        return replace(present, needs_autoscaler=True)
    if incomplete(cache, job) is not None:  # a simulation creates no pods
        return present
    cluster, until = SimulatedCluster(cache, scheduler), time.monotonic() + COURSE_S + RANGE_S

    def simulated(pace: float, horizon_s: float = math.inf) -> dict[str, Any]:
        future = partial(Future, cluster, pace, args.get("deadlines", {}))
        quick = course_of(partial(future, merges_tasks=True), horizon_s)
        if quick["too_early"] and (exact := course_of(future, horizon_s))["stopped_at"] is None:
            return exact
        return quick

    def course_of(future: Callable[[], Future], horizon_s: float) -> dict[str, Any]:
        course, reached = Branch(lambda: _course(cluster, job.key, future(), horizon_s)), [0]
        try:
            return dict(course.answer(min(COURSE_S, until - time.monotonic()), reached.append))
        except TookTooLongError:
            return _UNKNOWN | {"stopped_at": reached[-1]}

    expected = simulated(PACES[1])
    if expected["why"] is not None and expected["needs_autoscaler"]:  # it may get nodes after all
        return replace(present, needs_autoscaler=True)
    if expected["seconds"] == 0 and awaits_boot(job):
        why = Reason(codes.NEW_NODES, messages.GETS_SPARE_NODES().sentence)
        return replace(present, why=why, needs_autoscaler=True)
    learned_from, within_s = cache.cluster_state.lengths.seen, None
    needs_bound = not has_sound_basis(_ground(expected), learned_from)
    may_be_certain = expected["states"] and expected["known"] < expected["ended"]
    if expected["seconds"] is not None and (needs_bound or may_be_certain):
        certain = simulated(NEVER, math.inf if needs_bound else _step_after(expected["seconds"]))
        if may_be_certain and is_same_start(certain["seconds"], expected["seconds"]):
            expected = certain
        elif needs_bound:
            within_s = _latest(certain)
    times = [expected["seconds"], _latest(expected)]
    if expected["assumes"] and expected["states"]:
        earliest, latest = simulated(PACES[0]), simulated(PACES[2])
        times += [earliest["seconds" if earliest["stopped_at"] is None else "stopped_at"], _latest(latest)]
    elif expected["assumes"] and expected["seconds"] is not None:  # all ends are assumed, so the start scales with them
        times += [round(pace * expected["seconds"]) for pace in (PACES[0], PACES[2])]
    found = [seconds for seconds in times if seconds is not None]
    boot_s = round(cache.options.node_wait_s) if expected["needs_autoscaler"] else 0
    return Estimate(
        called(job),
        started=False,
        seconds=expected["seconds"],
        between=(min(found, default=None), None if None in times else max(found) + boot_s),
        why=Reason(**expected["why"]) if expected["why"] is not None else None,
        ground=_ground(expected),
        learned_from=learned_from,
        stopped_at_seconds=expected["stopped_at"],
        domain=expected["domain"],
        within_seconds=within_s,
        ahead=ahead_of(cluster, job),
        needs_autoscaler=expected["needs_autoscaler"],
    )


def _of_replicas(scheduler: Scheduler, job: Job) -> Reason | None:
    """Return why some replicas of a running service wait, or None."""
    if not (job.is_service() and job.pending) or (why := reason(scheduler.diagnoser.diagnose(job))) is None:
        return None
    return Reason(why.stage, f"it has started, but {len(job.pending):,} of its pods have no node: {why.sentence}")


def _ground(course: Mapping[str, Any]) -> Ground:
    return Ground(*(course[key] for key in ("ahead", "ended", "known", "timer")))


def has_sound_basis(ground: Ground, learned_from: int) -> bool:
    """Return whether an estimate has a sound basis.

    That is so if all pods that end before the job starts have a known end. It is also so if at least `ENOUGH_JOBS` jobs
    have ended (`learned_from`), from which the unknown run times can be assumed.
    """
    return ground.known == ground.ended or learned_from >= ENOUGH_JOBS


def _deferral_ends_in_s(cache: SchedulerCache) -> float:
    """Return the seconds until the next pending job that has postponed its evictions tries again, or infinity."""
    ends = [job.deferral.until for job in cache.cluster_state.pending_jobs().values() if job.deferral is not None]
    return min([end - cache.clock() for end in ends if end > cache.clock()], default=math.inf)


def _latest(course: Mapping[str, Any]) -> int | None:
    """Return the seconds until the job's start in the simulation result `course`, as an upper bound for the estimate.

    Return None if the simulation gives no upper bound: the job did not start, or may have started too early because
    several tasks of an array ended together.
    """
    seconds: int | None = None if course["too_early"] else course["seconds"]
    return seconds


def is_same_start(certain_s: float | None, expected_s: float) -> bool:
    """Return whether two simulated waits are equal within one step of the simulated clock.

    `certain_s` comes from the simulation with only known run times, and is None if the job did not start there.
    """
    return certain_s is not None and math.isclose(certain_s, expected_s, rel_tol=STEP, abs_tol=STEP_S)


def _step_after(passed_s: float) -> float:
    return passed_s + max(STEP_S, STEP * passed_s)


def _course(cluster: SimulatedCluster, key: str, future: Future, horizon_s: float) -> dict[str, Any]:
    """Simulate until the job `key` starts or `horizon_s` simulated seconds have passed.

    Return a dict with the keys of `_UNKNOWN`, in which `seconds` is the job's wait or None. Meanwhile, `report` the
    simulated time to the parent process.
    """
    job = cluster.cache.cluster_state.jobs[key]
    in_queue = job.queue.jobs.values() if job.queue is not None else ()
    before = {each: readiness.ready(each.counts) for each in in_queue if each is not job and not is_under_way(each)}
    why = None
    for passed in future.sessions():
        if job in future.expired:
            why = Reason("deadline", "the activeDeadlineSeconds of its Job pass before it starts; raise them")
        elif is_under_way(job):
            grown = [each for each, ready in before.items() if readiness.ready(each.counts) > ready]
            ahead = sum(each.has_started() and each not in future.expired for each in grown)
            found = {"seconds": round(passed), "ahead": ahead, "domain": domain_of(cluster.scheduler, job)}
            if cluster.has_bought_nodes():  # their domains are unknown
                found |= {"needs_autoscaler": True, "domain": ""}
            return _UNKNOWN | future.basis() | found | {"timer": future.is_at_timer, "too_early": future.has_merged}
        if why is not None or passed > horizon_s:
            break
        report(round(passed))
    found = {"needs_autoscaler": why is None and is_short_of_nodes(cluster.cache, job)}
    return _UNKNOWN | future.basis() | found | {"why": why or reason(cluster.scheduler.diagnoser.diagnose(job))}


class Future:
    """One simulation of the cluster's future, in which pods end and sessions run on a simulated clock.

    Arguments:

    - `pace`: the factor on the run times that are assumed for pods without a known end.
    - `uses_learned`: a pod may end after the time that identical pods regularly took.
    - `merges_tasks`: with at least `MANY_PODS` pods, several tasks of arrays may end in one step. That is faster, but
      can start a gang too early: it finds many nodes free at once, which the array's next tasks would really have taken
      one by one.

    Attributes:

    - `ended`: the number of pods that have ended.
    - `known`: how many of those pods ended at a time that was not assumed.
    - `has_guessed`: whether some pod ended at an assumed time, or at a time learned from identical pods.
    - `expired`: the jobs that reached their deadline while they waited.
    - `has_merged`: whether several tasks of arrays ended in the current step.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        pace: float,
        deadlines: Mapping[str, float],
        *,
        uses_learned: bool = True,
        merges_tasks: bool = False,
    ) -> None:
        cache = cluster.cache
        self.ended = self.known = 0
        self.has_guessed = self.is_at_timer = self.has_merged = False
        self.expired: set[Job] = set()
        self._cluster, self._pace, self._deadlines, self._uses_learned = cluster, pace, deadlines, uses_learned
        self._began, steady = cache.clock(), cache.steady()
        self._passed = 0.0
        self._is_large = sum(task.status in ON_NODES for task in cache.cluster_state.tasks.values()) >= MANY_PODS
        self._merges_tasks = merges_tasks and self._is_large
        self._assumes = self._states = False  # whether some pod has an assumed end, and some a stated one
        self._arrays = Arrays(cache)
        self._run_times = RunTimes.of(cache.cluster_state, self._began)
        self._ends: list[tuple[float, str, bool]] = []  # seconds from now, uid of the pod, whether that is known
        self._learned: set[str] = set()  # uids of the pods that end when equal ones regularly did
        self._stalled: dict[str, list[Task]] = {}  # by job: pods that do not end while their gang is incomplete
        ends = [hold.until for hold in cache.withheld.table().holds if not hold.rows and hold.until < math.inf]
        self._hold_ends_s = sorted(end - self._began for end in ends)  # of the admitted jobs that lack pods now
        cache.clock, cache.steady = lambda: self._began + self._passed, lambda: steady + self._passed
        cluster.simulate_autoscaler()

    def basis(self) -> dict[str, Any]:
        """Return what the simulation's result is based on.

        - `ended`: the number of pods that have ended.
        - `known`: how many of those pods ended at a known time.
        - `assumes`: whether some pod has an assumed end.
        - `states`: whether some pod has a stated end.
        """
        return {"ended": self.ended, "known": self.known, "assumes": self._assumes, "states": self._states}

    def has_stated_ends(self) -> bool:
        """Return whether anything in the cluster will happen at a known time.

        That may be a timed event such as the end of a maintenance, the end of a terminating pod, or the end of a pod's
        stated run time or deadline.
        """
        state = self._cluster.cache.cluster_state
        return self._next_timer() < math.inf or any(
            task.status == RELEASING or state.lengths.declared_s(task) or self._deadline(task)
            for task in state.tasks.values()
        )

    def sessions(self) -> Iterator[float]:
        """Run the simulation: end pods and run sessions, until no pod is left to end.

        After each session, yield the simulated seconds so far.
        """
        cluster, tasks = self._cluster, self._cluster.cache.cluster_state.tasks
        for task in tasks.values():
            if task.status in ON_NODES:
                self._plan_end(task)
            elif task.status == PENDING and (deadline := self._deadline(task)) is not None:
                heapq.heappush(self._ends, (deadline - self._began, task.uid, True))
        yield from self._decide()
        while ((timer := self._next_timer()) < math.inf or self._ends) and self._passed <= HORIZON_S:
            next_tasks: list[Pod] = []
            self._states |= timer < math.inf
            if not self._ends:
                self._passed = timer
            elif (later := min(timer, _step_after(self._passed))) < self._ends[0][0]:
                self._passed = later
            else:
                next_tasks = self._end_pods()
            self.is_at_timer, self.has_merged = self._passed == timer, len(next_tasks) > 1
            yield from self._decide()
            if next_tasks:  # the Job controller takes a second, in which a session sees what has become free
                cluster.apply_events(upserts(next_tasks))
                yield from self._decide()

    def _next_timer(self) -> float:
        """Return the simulated time in seconds of the next timed event other than a pod's end, or infinity if there is
        none.

        Such an event is a node that reopens, a broken gang's time to recover running out, or the end of a hold or of a
        postponed eviction.
        """
        cache = self._cluster.cache
        reopens_s = cache.part(NodeHealth).reopens_in_s(cache.clock(), cache.steady())
        # A hold ends with one session, and the next one admits.
        held_s = next((end - self._passed for end in self._hold_ends_s if end - self._passed > -1), math.inf)
        # While pods are left to end, the clock moves in steps that are fine enough for deferred evictions.
        deferred_s = math.inf if self._ends else _deferral_ends_in_s(cache)
        return self._passed + max(
            1.0,
            min(
                reopens_s,
                recovers_in_s(cache.part(StrandedPods), cache.plugin_state, cache.steady()),
                held_s,
                deferred_s,
            ),
        )

    def _end_pods(self) -> list[Pod]:
        """End the pods that are due next. Return the new pods that arrays create in place of the ended pods."""
        ended, next_tasks = [], []
        for pod in self._next_to_end():
            ended.append(pod)
            if (following := self._arrays.next_task(pod)) is not None:
                next_tasks.append(following)
                if not self._merges_tasks:
                    break
        self._cluster.apply_events(upserts(ended))
        if self._cluster.cache.part(Dependencies).waiting:
            self._complete_workloads(ended, next_tasks)
        return next_tasks

    def _complete_workloads(self, ended: list[Pod], next_tasks: list[Pod]) -> None:
        """Complete each workload whose last pod is among `ended`, so that the jobs that depend on the workload stop
        waiting.
        """
        cache, going_on = self._cluster.cache, {pod.metadata.owner_references for pod in next_tasks}
        last = [pod for pod in ended if pod.metadata.owner_references not in going_on]
        for job in {cache.cluster_state.tasks[pod.metadata.uid].job for pod in last}:
            if job is not None and job.has_started() and all(each.status in TERMINATED for each in job.tasks.values()):
                cache.part(Dependencies).outcomes.assume_success(job)

    def _decide(self) -> Iterator[float]:
        """Run a session, and repeat as long as the last session evicted pods.

        After each session, yield the simulated seconds so far.
        """
        cluster = self._cluster
        for _ in range(EVICTING_SESSIONS):
            evicted = cluster.evicted.total()
            cluster.session()
            yield self._passed
            for task in cluster.start_bound_pods():
                for each in [task, *self._stalled.pop(task.job_key, ())]:
                    self._plan_end(each)
            is_unsettled = (
                cluster.cache.part(Autoscaler).is_on and not self._ends and cluster.cache.cluster_state.untried
            )
            if cluster.evicted.total() == evicted and not is_unsettled:  # a capability may just have changed hands
                return

    def _next_to_end(self) -> Iterator[Pod]:
        """Yield the pods that end before the next session, and advance the simulated clock to the time of that
        session.
        """
        self._passed = max(self._passed, self._ends[0][0])
        last = _step_after(self._passed) if self._is_large else self._passed * (1 + GRAIN)
        before, seen = self.ended, set()
        while self._ends and self._ends[0][0] <= last:
            at, uid, is_known = heapq.heappop(self._ends)
            task = self._cluster.cache.cluster_state.tasks.get(uid)
            if task is None or uid in seen:
                continue
            seen.add(uid)
            if task.status in ON_NODES:
                self.ended += 1
                if self._is_large:
                    self._passed += (max(at, self._passed) - self._passed) / (self.ended - before)  # a running mean
                self.known += is_known
                self.has_guessed |= not is_known or uid in self._learned
                phase = "Failed" if task.status == RELEASING or _awaits_its_gang(task) else "Succeeded"
                yield replace(task.pod, status=replace(task.pod.status, phase=phase))
            elif task.status == PENDING and task.job is not None and at > self._passed:
                heapq.heappush(self._ends, (at, uid, is_known))  # it may still start in the next session
                return
            elif task.status == PENDING and task.job is not None:
                self.expired.add(task.job)
                yield replace(task.pod, status=replace(task.pod.status, phase="Failed"))

    def _plan_end(self, task: Task) -> None:
        now, lengths = self._began + self._passed, self._cluster.cache.cluster_state.lengths
        if task.status == RELEASING:
            heapq.heappush(self._ends, (self._passed + GRACE_S, task.uid, True))
            return
        has_limit = task.pod.spec.active_deadline_seconds or task.limit_s or self._deadline(task) is not None
        if _awaits_its_gang(task) and not has_limit:
            self._stalled.setdefault(task.job_key, []).append(task)
            return
        ran_s, declared_s = age_s(task, now), lengths.declared_s(task)
        if (guess_s := self._guess_before_limit(task, ran_s)) is not None:
            heapq.heappush(self._ends, (self._passed + guess_s, task.uid, False))
            self._assumes = self._states = True
            return
        length_s = declared_s or (lengths.regular_s(task.form) if self._uses_learned else None)
        stated = [length_s - ran_s] if length_s is not None and length_s > ran_s else []
        if (deadline := self._deadline(task)) is not None:
            stated.append(max(0.0, deadline - now))
        if stated:
            heapq.heappush(self._ends, (self._passed + min(stated), task.uid, True))
            self._states = True
            if not declared_s and (deadline is None or min(stated) < deadline - now):
                self._learned.add(task.uid)
        elif not never_ends(task):  # every node has pods of DaemonSets
            self._assumes = True
            if self._pace != NEVER:
                left_s = self._run_times.left_s(task.job_key or task.uid, ran_s)
                heapq.heappush(self._ends, (self._passed + self._pace * left_s, task.uid, False))

    def _guess_before_limit(self, task: Task, ran_s: float) -> float | None:
        """Return the assumed remaining run time of a pod whose only known end is its queue's time limit.

        Most jobs end long before a limit that their users have not chosen, so an assumed run time is more realistic.
        Return None if the pod has no such limit, states its own run time, or is assumed to reach the limit.
        """
        lengths = self._cluster.cache.cluster_state.lengths
        if not task.limit_s or self._pace == NEVER or lengths.seen < ENOUGH_JOBS or task.work_kind == INTERACTIVE:
            return None
        if task.pod.spec.active_deadline_seconds or lengths.estimate_s(task) or self._deadline(task) is not None:
            return None
        left_s = self._pace * self._run_times.left_s(task.job_key, ran_s)
        return left_s if ran_s + left_s < task.limit_s else None

    def _deadline(self, task: Task) -> float | None:
        """Return the unix time at which the Job of a pod is stopped, if it has a deadline."""
        return job_deadline(self._cluster.cache, task, self._deadlines)


def _awaits_its_gang(task: Task) -> bool:
    """Return whether a pod on a node is unable to work because its gang is still below its minimum, with pods
    pending.
    """
    return task.job is not None and bool(task.job.pending) and not task.job.has_started()
