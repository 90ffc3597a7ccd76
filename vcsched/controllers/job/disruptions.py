"""Decides which restarts of a vcjob follow from a disruption, and therefore do not count against `maxRetry`.

The peers of a disrupted pod may fail long after it was replaced, so the status keeps the time of the last disruption
until the whole job restarts.
"""

from __future__ import annotations

from collections.abc import Iterable

from vcsched.controllers.job import policies
from vcsched.controllers.job.spec import Job
from vcsched.controllers.objects import at
from vcsched.controllers.pod_status import REJECTED
from vcsched.controllers.pods import JobPod
from vcsched.model.gotext import parse_int

ENTRY = "disrupted"  # of status.controlledResources, in Unix seconds
_AFTER_REJECTION_S = 10.0


def latest_s(job: Job, pods: Iterable[JobPod]) -> int:
    """Return the time of the last disruption of the current run; 0 if it had none."""
    version = at(job.obj, "status", "version") or 0
    times = (int(pod.disrupted_s) for pod in pods if pod.is_blameless and pod.job_version >= version)
    return max(parse_int(at(job.obj, "status", "controlledResources", ENTRY) or "") or 0, *times, 0)


def excuses(disrupted_s: float, trigger: policies.Trigger) -> bool:
    """Whether a disruption at this time explains a trigger. It explains one restart of the job, or one of each pod."""
    pod = trigger.cause.pod
    if pod is not None and pod.cause:
        return pod.is_blameless
    if pod is None or not trigger.target:
        return bool(disrupted_s)
    is_inherited = trigger.cause.event == policies.POD_EVICTED and not pod.departed_s
    return bool(disrupted_s) and (pod.created_s <= disrupted_s or is_inherited)


def may_follow_a_lost_node(job: Job, trigger: policies.Trigger) -> bool:
    """Whether a trigger restarts a gang for an error that a dead peer would explain."""
    cause = trigger.cause
    is_error = cause.event in (policies.POD_FAILED, policies.TASK_FAILED) and not (cause.pod and cause.pod.cause)
    return is_error and trigger.action in policies.RESTARTS and job.spec.min_available > 1


def pause_s(pods: Iterable[JobPod], now: float) -> float:
    """Return how long to wait before rejected pods are replaced. A node that rejects each would cause a tight loop."""
    first_s = min((pod.created_s for pod in pods if pod.cause == REJECTED and not pod.deleting), default=0.0)
    return max(0.0, first_s + _AFTER_REJECTION_S - now)
