"""Evaluates a vcjob's `policies` against the state of its pods, to find the actions that are due (spec 09 §2).

Events such as PodFailed are not queued, but derived from the pods each time, and timeouts count from the pods'
timestamps. A restart of the controller therefore loses neither. No action fires twice for one event, because the action
deletes the pod or raises the job's version, after which the old pods are ignored.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from itertools import islice
from typing import NamedTuple

from vcsched.conf.duration import parse_duration
from vcsched.controllers.job.spec import Job, Policy, Task
from vcsched.controllers.objects import Obj, at
from vcsched.controllers.pods import FAILED, PENDING, RUNNING, SUCCEEDED, UNKNOWN, JobPod
from vcsched.model.gotext import parse_int

ANY = "*"
POD_FAILED, POD_EVICTED, POD_PENDING = "PodFailed", "PodEvicted", "PodPending"
TASK_COMPLETED, TASK_FAILED = "TaskCompleted", "TaskFailed"
EVENTS = (ANY, POD_FAILED, POD_EVICTED, POD_PENDING, TASK_COMPLETED, TASK_FAILED, UNKNOWN, "JobUpdated")

ABORT, TERMINATE, COMPLETE, RESUME = "AbortJob", "TerminateJob", "CompleteJob", "ResumeJob"
RESTART_JOB, RESTART_TASK, RESTART_POD = "RestartJob", "RestartTask", "RestartPod"
RESTART_PARTITION = "RestartPartition"
JOB_ACTIONS = (ABORT, TERMINATE, COMPLETE, RESUME, RESTART_JOB)
ACTIONS = (*JOB_ACTIONS, RESTART_TASK, RESTART_POD, RESTART_PARTITION)
RESTARTS = (RESTART_JOB, RESTART_TASK, RESTART_POD, RESTART_PARTITION)

_ROUNDING_S = 1.0  # timestamps are cut to seconds, and a timeout must not end early
_CRASH_GRACE = "1m"  # for other containers to save logs, and for a kubelet to report that it is evicting the pod


class Cause(NamedTuple):
    """An event in a job to which a policy can react, such as PodFailed (spec 09 §1.3).

    - `since_s`: the unix time at which the event began, or 0 if there is no timestamp for it.
    - `grace`: the minimum time to wait before acting on the event.
    """

    event: str
    pod: JobPod | None = None
    since_s: float = 0.0
    exit_code: int = 0
    grace: str = ""

    @property
    def text(self) -> str:
        if self.pod is None:
            return "the PodGroup is in phase Unknown"
        subject = f"task {self.pod.task}" if self.event in (TASK_COMPLETED, TASK_FAILED) else f"pod {self.pod.name}"
        return f"{self.event}: {subject}" + (f", exit code {self.exit_code}" if self.exit_code else "")

    @property
    def annotation(self) -> str:
        """This event, encoded for the annotation `keys.REPLACES`.

        If a pod is replaced while a policy's timeout for it is running, the new pod gets this annotation. The timeout
        then keeps running for as long as the new pod is pending.
        """
        return f"{self.event},{self.exit_code},{int(self.since_s)}"


class Trigger(NamedTuple):
    """An action that a job's policy asks for.

    - `due_s`: the time from which the action is due.
    - `target`: for a restart of only some pods, the name of those pods, such as "task/worker".
    """

    action: str
    cause: Cause
    target: str = ""
    timeout: str = ""
    due_s: float = 0.0


def triggers(
    job: Job, pods: Collection[JobPod], group_phase: str, now: float, noticed: dict[tuple[str, str], float]
) -> list[Trigger]:
    """Return the actions that a vcjob's policies ask for, now or after a timeout, in the order in which they are due.

    `pods` includes pods that have been deleted. Some events have no timestamp from which a timeout could count.
    `noticed` records when each of those was first seen; pass the same dict in every call for a job.
    """
    if not job.spec.policies and not any(task.policies for task in job.spec.tasks):
        return []
    found = []
    matches: dict[tuple[str, str, int], Policy | None] = {}  # thousands of pods share a few cases
    earlier = dict(noticed)
    noticed.clear()
    for cause in _causes(job, pods, group_phase):
        case = cause.pod.task if cause.pod else "", cause.event, cause.exit_code
        if case not in matches:
            matches[case] = _first_match(job, cause)
        policy = matches[case]
        if policy is None or policy.action == RESUME:
            continue
        target = target_of(job, policy.action, cause.pod)
        if policy.action not in JOB_ACTIONS and not target:
            continue
        if not cause.since_s:
            key = cause.event, cause.pod.task if cause.pod and cause.event == TASK_FAILED else _uid(cause.pod)
            noticed[key] = earlier.get(key, now)
            cause = cause._replace(since_s=noticed[key])
        timeout = max(cause.grace, policy.timeout or "0", key=parse_duration) if cause.grace else policy.timeout
        due_s = cause.since_s + parse_duration(timeout) + _ROUNDING_S if timeout else 0.0
        found.append(Trigger(policy.action, cause, target, timeout, due_s))
    return sorted(found, key=lambda trigger: (trigger.due_s, trigger.cause.since_s))


def target_of(job: Job, action: str, pod: JobPod | None) -> str:
    """Return a name for the pods that the restart `action` replaces because of `pod`, such as "task/worker".

    Return "" if `action` is not a restart of only some pods.
    """
    if pod is None or pod.task not in job.tasks:
        return ""
    if action == RESTART_PARTITION:
        partition = job.tasks[pod.task].partition_of(pod.index)
        return "" if partition is None else f"partition/{pod.task}/{partition}"
    return {RESTART_TASK: f"task/{pod.task}", RESTART_POD: f"pod/{pod.task}/{pod.index}"}.get(action, "")


def is_targeted(job: Job, targets: Collection[str], pod: JobPod) -> bool:
    return any(target_of(job, action, pod) in targets for action in (RESTART_TASK, RESTART_POD, RESTART_PARTITION))


def is_simply_replaced(job: Job, pod: JobPod) -> bool:
    """Return whether a failed pod is deleted and created again, without any action of the vcjob's policies.

    That is the default for a pod that failed because of a disruption. It does not apply if a policy handles PodEvicted,
    or restarts the pod for PodFailed.
    """
    if pod.phase != FAILED or not pod.is_blameless or _first_match(job, Cause(POD_EVICTED, pod)):
        return False
    policy = _first_match(job, _failure(job, pod))
    return policy is None or policy.action not in RESTARTS


def covers_failure(job: Job, pod: JobPod) -> bool:
    """Whether a policy acts on the failure or the eviction of a pod."""
    return any(_first_match(job, cause) for cause in (_failure(job, pod), Cause(POD_EVICTED, pod)))


def completing_tasks(job: Job) -> list[str]:
    """Return the names of the tasks for which a policy answers TaskCompleted with CompleteJob."""
    found = {task.name: _policy_for(job, task, TASK_COMPLETED) for task in job.spec.tasks if task.replicas}
    return [name for name, policy in found.items() if policy is not None and policy.action == COMPLETE]


def follows_group(job: Job) -> bool:
    """Return whether a vcjob has a policy that acts when the vcjob's PodGroup enters the phase Unknown."""
    return _first_match(job, Cause(UNKNOWN)) is not None


def lost_pods(job: Job, pods: Collection[JobPod], now: float) -> list[JobPod]:
    """Return stand-ins for a vcjob's pods that were deleted while no controller was running.

    These are the pods that the vcjob's status still counts, but that no longer exist.
    """
    present = {(pod.task, pod.index) for pod in pods if job.expects(pod.task, pod.index)}
    counts = Counter(task for task, _ in present)
    lost = []
    for task in job.spec.tasks:
        counted = sum((at(job.obj, "status", "taskStatusCount", task.name, "phase") or {}).values())
        missing = (index for index in range(task.replicas) if (task.name, index) not in present)
        lost += [
            JobPod(job.pod_name(task.name, index), task.name, index, job_version=_version(job), departed_s=now)
            for index in islice(missing, max(counted - counts[task.name], 0))
        ]
    return lost


def _causes(job: Job, pods: Collection[JobPod], group_phase: str) -> Iterator[Cause]:
    version = _version(job)
    by_task: dict[str, list[JobPod]] = defaultdict(list)
    for pod in pods:
        if pod.marked or not job.expects(pod.task, pod.index) or (pod.departed_s and pod.is_done):
            continue
        if not pod.deleting and not pod.departed_s:
            by_task[pod.task].append(pod)
        if pod.job_version >= version and not is_simply_replaced(job, pod):
            yield from _pod_causes(job, pod)
    for name, members in by_task.items():
        task = job.tasks[name]
        current = [pod for pod in members if pod.job_version >= version]
        if current and sum(pod.phase == SUCCEEDED for pod in members) >= task.replicas:
            last = max(current, key=lambda pod: pod.finished_s)
            yield Cause(TASK_COMPLETED, last, last.finished_s)
        elif failed := [pod for pod in current if pod.phase == FAILED]:
            yield from _verdict(job, task, members, failed)
        alive = [pod for pod in current if pod.phase in (PENDING, RUNNING)]
        if task.max_retry > 0 and sum(pod.restarts for pod in alive) >= task.max_retry:
            yield Cause(TASK_FAILED, max(alive, key=lambda pod: pod.restarts))
    if group_phase == UNKNOWN:
        yield Cause(UNKNOWN)


def _verdict(job: Job, task: Task, members: list[JobPod], failed: list[JobPod]) -> Iterator[Cause]:
    """Yield TaskCompleted or TaskFailed if a task with failed pods has come to an end.

    Yield nothing if a failed pod will be replaced, or if a policy acts on it.
    """
    if any(pod.is_blameless or any(_first_match(job, cause) for cause in _pod_causes(job, pod)) for pod in failed):
        return
    left, has_ended = task.replicas - len(failed), sum(pod.finished for pod in members) >= task.replicas
    if left >= max(task.min_available, 1):
        if has_ended:
            last = max(members, key=lambda pod: pod.finished_s)
            yield Cause(TASK_COMPLETED, last, last.finished_s)
    elif task.max_retry > 0 and (job.has_task_minima or not left or (has_ended and task.name in completing_tasks(job))):
        first = min(failed, key=lambda pod: pod.finished_s)
        yield Cause(TASK_FAILED, first, first.finished_s)


def _pod_causes(job: Job, pod: JobPod) -> Iterator[Cause]:
    if pod.phase == PENDING and pod.replaces.count(",") == 2:
        event, exit_code, since = pod.replaces.split(",")
        if event in (POD_FAILED, POD_EVICTED):
            yield Cause(event, pod, parse_int(since, 40) or 0, parse_int(exit_code) or 0)
    if pod.phase == FAILED and not pod.interrupted:  # the kubelet fails every pod that it stops for a deletion
        evicted = Cause(POD_EVICTED, pod, pod.finished_s)
        if not (pod.disrupted and _first_match(job, evicted)):
            yield _failure(job, pod)
        elif not pod.departed_s:
            yield evicted
    elif not (pod.finished or pod.deleting or pod.departed_s or pod.disrupted):
        for crash in pod.crashes:  # another container, or the restart policy, may keep the pod from ever failing
            policy = _policy_for(job, job.tasks[pod.task], POD_FAILED, crash.exit_code)
            if crash.is_fatal or (policy is not None and policy.exit_code):
                yield Cause(POD_FAILED, pod, crash.at_s, crash.exit_code, _CRASH_GRACE)
    if pod.departed_s:
        yield Cause(POD_EVICTED, pod, pod.departed_s)
    elif pod.phase == PENDING and not pod.deleting:
        yield Cause(POD_PENDING, pod, pod.created_s)


def _failure(job: Job, pod: JobPod) -> Cause:
    """Return the PodFailed event for a failed pod.

    If several containers have failed, the event gets an exit code that one of the vcjob's policies names, if there is
    one.
    """
    task, codes = job.tasks[pod.task], {crash.exit_code for crash in pod.crashes}
    named = (each.exit_code for each in (*task.policies, *job.spec.policies) if each.exit_code in codes)
    code = next(named, None) or pod.exit_code
    if pod.is_blameless and (policy := _policy_for(job, task, POD_FAILED, code)) and policy.action not in RESTARTS:
        code = 0  # the code of a disrupted pod must not prevent a restart for `PodFailed`
    return Cause(POD_FAILED, pod, pod.finished_s, code)


def _first_match(job: Job, cause: Cause) -> Policy | None:
    return _policy_for(job, job.tasks[cause.pod.task] if cause.pod else None, cause.event, cause.exit_code)


def _policy_for(job: Job, task: Task | None, event: str, exit_code: int = 0) -> Policy | None:
    """Return the policy for an event: the task's, or else the job's.

    In each list, a match by exit code takes precedence.
    """
    for listed in (task.policies if task else (), job.spec.policies):
        for policy in listed if exit_code else ():
            if policy.exit_code == exit_code:
                return policy
        for policy in listed:
            if (event in policy.all_events or ANY in policy.all_events) and (event != POD_PENDING or policy.timeout):
                return policy
    return None


def _uid(pod: JobPod | None) -> str:
    return pod.uid if pod else ""


def _version(job: Job) -> int:
    status: Obj = job.obj.get("status") or {}
    return int(status.get("version", 0))
