"""Delays the end of a failed vcjob until the kubelets have reported the pods that failed with it.

Kubelets report at different times, so the first reported failure may be only a consequence of another pod's failure.
Ending the job deletes all pods that still seem to run. Without the delay, the pod that really failed first could be
deleted, with its log.
"""

from collections.abc import Collection

from vcsched.controllers.job import policies
from vcsched.controllers.job.spec import Job
from vcsched.controllers.objects import at
from vcsched.controllers.pods import JobPod

_CONTAINER_S = 3.0  # a kubelet looks at its containers once a second
_PHASE_S = 15.0  # it reports the pod's phase only after it has stopped the sandbox


def are_needed(job: Job, trigger: policies.Trigger) -> bool:
    """Return whether to delay a policy's action until the kubelets have reported the vcjob's other pods.

    That is so if the action ends the job right after a pod's failure, which includes a restart with no retry left.
    Other restarts do not wait, since they delete the pods and their logs anyway.
    """
    is_last_run = (at(job.obj, "status", "retryCount") or 0) + 1 >= job.spec.max_retry
    is_failure = trigger.cause.event in (policies.POD_FAILED, policies.TASK_FAILED)
    return is_failure and not trigger.timeout and (is_last_run or trigger.action not in policies.RESTARTS)


def patience_s(pods: Collection[JobPod]) -> float:
    """Return for how many seconds after a vcjob's first failure to wait for the kubelets to report its other pods."""
    running = [pod for pod in pods if pod.node and not (pod.finished or pod.deleting or pod.departed_s)]
    if any(crash.is_fatal for pod in running for crash in pod.crashes):
        return _PHASE_S
    return _CONTAINER_S if running else 0.0
