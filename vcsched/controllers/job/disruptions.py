"""Decides which restarts of a vcjob follow from a disruption, and therefore do not count against `maxRetry`.

A disruption is the loss of a pod through no fault of its own, as by an eviction or a dead node. The gang's other pods
may fail as a result, even long after the lost pod was replaced. So the vcjob's status keeps the time of the last
disruption until the whole job restarts.
"""

from collections import Counter
from collections.abc import Collection, Iterable

from vcsched.controllers.job import policies
from vcsched.controllers.job.spec import Job
from vcsched.controllers.objects import Obj, at
from vcsched.controllers.pod_status import REJECTED
from vcsched.controllers.pods import FAILED, JobPod
from vcsched.model.gotext import parse_int

ENTRY = "disrupted"  # of status.controlledResources, in Unix seconds
_AFTER_REJECTION_S = 10.0


def latest_s(job: Job, pods: Iterable[JobPod]) -> int:
    """Return the unix time at which a pod of a vcjob was last disrupted since the job's last restart, or 0."""
    version = at(job.obj, "status", "version") or 0
    times = (int(pod.disrupted_s) for pod in pods if pod.is_blameless and pod.job_version >= version)
    return max([recorded_s(job.obj.get("status") or {}), *times])


def recorded_s(status: Obj) -> int:
    return max(0, parse_int(at(status, "controlledResources", ENTRY) or "") or 0)


def excuses(disrupted_s: float, trigger: policies.Trigger) -> bool:
    """Return whether a restart was caused by the disruption at the unix time `disrupted_s`, and so uses no retry.

    `trigger` is the policy action that asks for the restart. One disruption excuses one restart of the whole job, or
    one restart of each pod.
    """
    pod = trigger.cause.pod
    if pod is not None and pod.cause:
        return pod.is_blameless
    if pod is None or not trigger.target:
        return bool(disrupted_s)
    is_inherited = trigger.cause.annotation == pod.replaces  # the event is that of the pod which this one replaces
    return bool(disrupted_s) and (pod.created_s <= disrupted_s or is_inherited)


def failed_peers(job: Job, status: Obj, pods: Collection[JobPod]) -> set[str]:
    """Return the names of a vcjob's failed pods to replace because another pod of their gang was disrupted.

    A pod qualifies if it is older than the disruption, exited with an error, and no policy handles its failure. Such
    pods are replaced only if the gang would otherwise stay below its minimum. In that case the disrupted pod's
    replacement could never be scheduled without them.
    """
    if job.spec.min_available < 2 or not (disrupted_s := recorded_s(status)):
        return set()
    failed = [pod for pod in pods if pod.phase == FAILED and not pod.cause and job.expects(pod.task, pod.index)]
    if not job.lacks_minimum(Counter(pod.task for pod in failed)):
        return set()
    return {pod.name for pod in failed if pod.created_s <= disrupted_s and not policies.covers_failure(job, pod)}


def may_follow_a_lost_node(job: Job, trigger: policies.Trigger) -> bool:
    """Return whether a policy would restart a gang for a pod failure that a dead node could explain.

    The failed pod's own node may be healthy: a pod often exits with an error when the node of one of its peers dies.
    """
    cause = trigger.cause
    is_error = cause.event in (policies.POD_FAILED, policies.TASK_FAILED) and not (cause.pod and cause.pod.cause)
    return is_error and trigger.action in policies.RESTARTS and job.spec.min_available > 1


def pause_s(pods: Iterable[JobPod], now: float) -> float:
    """Return how long to wait before replacing pods that a kubelet rejected.

    The pause avoids a tight loop if the kubelet rejects every pod.
    """
    first_s = min((pod.created_s for pod in pods if pod.cause == REJECTED and not pod.deleting), default=0.0)
    return max(0.0, first_s + _AFTER_REJECTION_S - now)
