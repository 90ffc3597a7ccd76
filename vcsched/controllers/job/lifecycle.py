"""The state machine of a vcjob (spec 09 §3, §5), as pure functions from the current state to the next step.

An action such as RestartJob only changes the status: the phase, version and retry count, and which pods to replace.
`next_step` later derives the deletions from that status. If the controller dies midway, its successor can thus finish
the action without counting the retry twice.
"""

import copy
from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, field
from itertools import islice

from vcsched.conf.duration import format_duration
from vcsched.controllers.job import disruptions, finished, policies
from vcsched.controllers.job.spec import MOST_PODS, Job, Task
from vcsched.controllers.objects import INVALID_SPEC, Note, Obj, at, created_s, timestamp, without_empty
from vcsched.controllers.pods import FAILED, PENDING, RUNNING, SUCCEEDED, JobPod
from vcsched.kube.workloads.status import BY_CLIENT, BY_POLICY, has_unseen_abort

RESTARTING, ABORTING, ABORTED = "Restarting", "Aborting", "Aborted"
COMPLETING, COMPLETED, TERMINATING, TERMINATED = "Completing", "Completed", "Terminating", "Terminated"
ACTIVE = ("", PENDING, RUNNING)
FINISHED = (COMPLETED, FAILED, TERMINATED)

_PODS_PER_STEP = 512  # then a large job looks at its commands again
_STOPS = {policies.ABORT: ABORTING, policies.COMPLETE: COMPLETING, policies.TERMINATE: TERMINATING}
_STOPPED = {ABORTING: ABORTED, COMPLETING: COMPLETED, TERMINATING: TERMINATED}

# Entries of status.controlledResources. Volcano's controller keeps entries that it does not know.
RESTART = "restart"  # the targets of the restart in progress, separated by commas
LAST_COMMAND = "last-command"  # UID of the Command that was applied last
PLUGIN = "plugin-"
_WHOLE_JOB, _ALL_PODS, _FAILED_PODS = "job", "pods", "failed"

QUEUE_ERROR, CLAIM_ERROR, PLUGIN_ERROR = "QueueError", "PVCError", "PluginError"
GROUP_ERROR, FAILED_CREATE = "PodGroupError", "FailedCreate"
_OBSTACLES = (INVALID_SPEC, QUEUE_ERROR, CLAIM_ERROR, PLUGIN_ERROR, GROUP_ERROR, FAILED_CREATE)


@dataclass(slots=True)
class Step:
    """The next actions for a vcjob. The controller first writes `status`, and then creates and deletes objects."""

    status: Obj
    create: list[tuple[Task, int]] = field(default_factory=list)
    delete: list[JobPod] = field(default_factory=list)
    delete_group: bool = False
    delete_plugin_objects: bool = False


def phase_of(obj: Obj) -> str:
    """Return the phase of a vcjob or JobFlow."""
    return at(obj, "status", "state", "phase") or ""


def restart_targets(status: Obj) -> set[str]:
    return set(filter(None, (at(status, "controlledResources", RESTART) or "").split(",")))


def apply_action(
    job: Job, action: str, why: str, now: float, targets: Collection[str] = (), *, disrupted_s: int = 0
) -> Obj | None:
    """Return a vcjob's status after an action such as RestartJob, or None if the action has no effect in this phase.

    `targets` names the pods to replace in a partial restart, as `policies.target_of` does.

    If a disruption has caused the restart, `disrupted_s` is the time of the disruption. Such a restart uses no retry,
    and keeps the PodGroup and with it the job's position in the queue. The PodGroup is recreated only if the job has a
    policy for the PodGroup's phase Unknown, which could otherwise trigger another restart.
    """
    phase = phase_of(job.obj)
    status = copy.deepcopy(job.obj.get("status") or {})
    replaced = restart_targets(status)
    if action == policies.RESUME:
        if phase not in (ABORTING, ABORTED):
            return None
        replaced, new_phase = {_FAILED_PODS}, RESTARTING
    elif phase in (ABORTING, ABORTED) and action in (policies.COMPLETE, policies.TERMINATE):
        new_phase = _STOPS[action]
    elif phase not in (*ACTIVE, RESTARTING):
        return None
    elif action in _STOPS:
        replaced, new_phase = set(), _STOPS[action]
        _count_up(status, "version")
    else:
        if phase != RESTARTING and not disrupted_s:  # what fails during a restart is part of that restart
            _count_up(status, "retryCount")
        if action == policies.RESTART_JOB:
            _count_up(status, "version")
        everything = _ALL_PODS if disrupted_s and not policies.follows_group(job) else _WHOLE_JOB
        replaced, new_phase = replaced | set(targets or [everything]), RESTARTING
    if not targets:
        set_resource(status, disruptions.ENTRY, "")
    elif disrupted_s:
        set_resource(status, disruptions.ENTRY, str(disrupted_s))
    set_resource(status, BY_POLICY, "")
    set_resource(status, BY_CLIENT, "")
    set_resource(status, RESTART, ",".join(sorted(replaced)))
    _enter(job, status, new_phase, now, action, why)
    return status


def failed(job: Job, why: str, now: float) -> Obj:
    """Return the status of a job that fails before all its pods have ended."""
    status: Obj = copy.deepcopy(job.obj.get("status") or {})
    _finish(job, status, FAILED, now, "PodsFailed", why)
    return status


def next_step(job: Job, status: Obj, pods: Collection[JobPod], group: Obj | None, now: float, valid: bool) -> Step:
    """Return what to do next for a vcjob: its new status, and the objects to create and delete.

    `status` is changed in place, and becomes the status of the returned step. If the spec is not `valid`, existing pods
    are still counted, but no pod is created, and none is deleted to match the spec.
    """
    phase = at(status, "state", "phase") or ""
    step = Step(status)
    if has_unseen_abort({"status": status}):
        set_resource(status, BY_POLICY, "")
        set_resource(status, BY_CLIENT, "true")
        _finish(job, status, ABORTED, now, "Cancelled", "a client has set its phase to Aborted")
    if phase in ACTIVE:
        peers = disruptions.failed_peers(job, status, pods)
        step.delete = [pod for pod in pods if pod.marked or (valid and (pod.name in peers or _is_unwanted(job, pod)))]
    elif phase == RESTARTING:
        step.delete = _replaced(job, status, pods)
        step.delete_group = group is not None and _WHOLE_JOB in restart_targets(status)
    else:
        step.delete = [pod for pod in pods if not pod.finished]
        step.delete_group = group is not None
        step.delete_plugin_objects = any(name.startswith(PLUGIN) for name in status.get("controlledResources", ()))
    leaving = {pod.name for pod in step.delete}
    _count(job, status, pods, leaving)
    set_resource(status, finished.ENTRY, finished.record(pod for pod in pods if pod.name not in leaving))
    step.delete = [pod for pod in step.delete if not pod.removed and (not pod.deleting or needs_mark(pod, status))]
    busy = step.delete or step.delete_group or step.delete_plugin_objects

    if not phase:
        _enter(job, status, PENDING, now)
    elif phase in ACTIVE and valid and 0 < (job.spec.min_success or 0) <= status.get("succeeded", 0):
        _finish(job, status, COMPLETED, now)
    elif phase == PENDING and valid:
        if sum(status.get(name, 0) for name in ("running", "succeeded", "failed")) >= job.spec.min_available:
            _enter(job, status, RUNNING, now)
    elif phase == RUNNING and valid:
        _judge_running(job, status, now)
    elif phase == RESTARTING and not busy:
        _end_restart(job, status, now, valid)
    elif phase in _STOPPED and not busy and not status.get("terminating"):
        _enter(job, status, _STOPPED[phase], now, at(status, "state", "reason"), at(status, "state", "message"))

    admitted = at(group, "status", "phase") not in (None, "", PENDING)
    if valid and admitted and phase in ACTIVE and status["state"]["phase"] in ACTIVE:
        step.create = _missing(job, pods)
    return step


def needs_mark(pod: JobPod, status: Obj) -> bool:
    """Return whether the controller must annotate a pod before deleting it.

    The annotation keeps the deletion from being mistaken for an eviction, which could trigger a policy. A pod from
    before the job's last restart triggers no policy, and needs no annotation.
    """
    return not pod.marked and pod.job_version >= status.get("version", 0)


def has_minimum(job: Job, pods: Collection[JobPod]) -> bool:
    """Return whether a vcjob has enough pods to run, even if its remaining pods cannot be created.

    It must have `minAvailable` pods in all, and at least one pod of each task whose `minAvailable` is not 0.
    """
    present = Counter(pod.task for pod in pods if not pod.deleting)
    needed = (task.name for task in job.spec.tasks if task.min_available)
    return present.total() >= max(job.spec.min_available, 1) and all(name in present for name in needed)


def set_obstacle(status: Obj, obstacle: Note | None) -> None:
    """Show in a vcjob's status what keeps its pods from being created. None removes an earlier such note.

    The reason and message go into `status.state` and the current condition. Only a vcjob that is new, Pending or
    Running is changed.
    """
    state = status["state"]
    if state["phase"] not in ACTIVE or (obstacle is None and state.get("reason") not in _OBSTACLES):
        return
    if obstacle is not None and (state.get("reason"), state.get("message")) == obstacle[:2]:
        return
    conditions = [condition for condition in status.get("conditions", ()) if condition["status"] == state["phase"]]
    for place in (state, *conditions):
        place.pop("reason", None)
        place.pop("message", None)
        if obstacle is not None:
            place.update(reason=obstacle.reason, message=obstacle.message)


def set_resource(status: Obj, name: str, value: str) -> None:
    """Set an entry of `status.controlledResources`; "" removes it."""
    _set(status, "controlledResources", without_empty(status.get("controlledResources", {}) | {name: value}))


def _is_unwanted(job: Job, pod: JobPod) -> bool:
    return not job.expects(pod.task, pod.index) or policies.is_simply_replaced(job, pod)


def _replaced(job: Job, status: Obj, pods: Collection[JobPod]) -> list[JobPod]:
    targets = restart_targets(status)
    keep_finished = status.get("retryCount", 0) >= job.spec.max_retry  # no run follows; their logs tell why

    def is_replaced(pod: JobPod) -> bool:
        if pod.finished and keep_finished:
            return False
        if pod.marked or targets & {_WHOLE_JOB, _ALL_PODS}:
            return True
        if _FAILED_PODS in targets and (pod.phase == FAILED or pod.removed):  # the new PodGroup cannot count the latter
            return True
        return (not pod.finished and pod.job_version < status.get("version", 0)) or policies.is_targeted(
            job, targets, pod
        )

    return list(filter(is_replaced, pods))


def _end_restart(job: Job, status: Obj, now: float, valid: bool) -> None:
    set_resource(status, RESTART, "")
    if status.get("retryCount", 0) >= job.spec.max_retry:
        last = at(status, "state", "message")
        _finish(job, status, FAILED, now, "RetryLimitReached", f"all {job.spec.max_retry} runs are used up; {last}")
    elif not valid or job.replicas - status.get("terminating", 0) >= job.spec.min_available:
        _enter(job, status, PENDING, now)


def _judge_running(job: Job, status: Obj, now: float) -> None:
    spec, succeeded = job.spec, status.get("succeeded", 0)
    if not job.replicas:
        return
    if succeeded + status.get("failed", 0) >= job.replicas:
        needs = [("the job", succeeded, spec.min_success or spec.min_available)]
        if job.has_task_minima:
            needs += [
                (f"task {task.name}", at(status, "taskStatusCount", task.name, "phase", SUCCEEDED), task.min_available)
                for task in spec.tasks
            ]
        unmet = [
            f"{who} needs {need} succeeded pods and has {has or 0}" for who, has, need in needs if (has or 0) < need
        ]
        _finish(job, status, FAILED if unmet else COMPLETED, now, "PodsFailed" if unmet else "", "; ".join(unmet))
    elif status.get("pending", 0) > job.replicas - spec.min_available:
        _enter(job, status, PENDING, now)


def _missing(job: Job, pods: Collection[JobPod]) -> list[tuple[Task, int]]:
    """Return the pods to create next.

    The pods of the gang's minimum come first, so that other pods do not use up a quota that the gang needs.
    """
    taken = {(pod.task, pod.index) for pod in pods}
    ready = Counter(
        pod.task
        for pod in pods
        if not pod.deleting and (pod.phase == SUCCEEDED or (pod.phase == RUNNING and pod.ready))
    )
    is_ready = {task.name: ready[task.name] >= task.min_available for task in job.spec.tasks}

    def first_of(sizes: list[int]) -> list[tuple[Task, int]]:
        startable = ((task, size) for task, size in zip(job.spec.tasks, sizes, strict=True) if task.may_start(is_ready))
        places = ((task, index) for task, size in startable for index in range(size))
        return list(
            islice(((task, index) for task, index in places if (task.name, index) not in taken), _PODS_PER_STEP)
        )

    return first_of(job.gang_sizes(job.spec.tasks)) or first_of([task.replicas for task in job.spec.tasks])


def _count(job: Job, status: Obj, pods: Collection[JobPod], leaving: Collection[str]) -> None:
    staying = Counter((pod.task, pod.phase) for pod in pods if not pod.deleting and pod.name not in leaving)
    totals = dict.fromkeys(("pending", "running", "succeeded", "failed", "unknown"), 0)
    by_task: Obj = {}
    for (task, phase), count in staying.items():
        totals[phase.lower() if phase.lower() in totals else "unknown"] += count
        by_task.setdefault(task, {"phase": {}})["phase"][phase] = count
    others = {"terminating": len(pods) - staying.total(), "minAvailable": min(job.spec.min_available, MOST_PODS)}
    for name, value in {**totals, **others, "taskStatusCount": by_task}.items():
        _set(status, name, value)


def _finish(job: Job, status: Obj, phase: str, now: float, reason: str = "", message: str = "") -> None:
    _count_up(status, "version")
    _enter(job, status, phase, now, reason, message)


def _enter(job: Job, status: Obj, phase: str, now: float, reason: str = "", message: str = "") -> None:
    details = without_empty({"reason": reason, "message": message, "lastTransitionTime": timestamp(now)})
    status["state"] = {"phase": phase, **details}
    others = [condition for condition in status.get("conditions", ()) if condition["status"] != phase]
    status["conditions"] = [*others, {"status": phase, **details}]
    status["runningDuration"] = format_duration(max(0, int(now - created_s(job.obj))))


def _count_up(status: Obj, name: str) -> None:
    status[name] = status.get(name, 0) + 1


def _set(status: Obj, name: str, value: object) -> None:
    """Set a status field, or remove it if the value is zero or empty.

    Volcano's controller omits such values too, so a status that it wrote compares equal and is not written again.
    """
    if value:
        status[name] = value
    else:
        status.pop(name, None)
