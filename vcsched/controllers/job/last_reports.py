"""Delays the end of a failed vcjob until the kubelets have reported the pods that failed with it.

Kubelets report at different times, so the first reported failure may be only a consequence of another pod's failure.
The end of the job deletes all pods that still seem to run. Without the delay, the pod that really failed first could be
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
    """Return whether to wait for the kubelets to report the other pods before acting on a trigger.

    The wait is needed if the trigger ends the job right after a failure. A restart does not wait, since a restart
    deletes all pods and their logs anyway.
    """
    is_last_run = (at(job.obj, "status", "retryCount") or 0) + 1 >= job.spec.max_retry
    is_failure = trigger.cause.event in (policies.POD_FAILED, policies.TASK_FAILED)
    return is_failure and not trigger.timeout and (is_last_run or trigger.action not in policies.RESTARTS)


def patience_s(pods: Collection[JobPod]) -> float:
    """Return how long to wait for the kubelets to report a job's other pods, counted from the first failure that was
    seen.
    """
    running = [pod for pod in pods if pod.node and not (pod.finished or pod.deleting or pod.departed_s)]
    if any(crash.is_fatal for pod in running for crash in pod.crashes):
        return _PHASE_S
    return _CONTAINER_S if running else 0.0
