"""One function for each way to stop a workload so that it gets no further pods (docs/operate/rules.md#the-workload).

Each is the `stop` of some rows in `kinds`. It gets the workload and the pod condition that stops it, and returns the
write that is needed. The controller `stop` sends that write.
"""

from typing import Final, NamedTuple

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, at, items, text
from vcsched.kube.workloads.status import stop_note

EXPIRED: Final = {"activeDeadlineSeconds": 1}
"""The part of a spec that sets a deadline which has already passed."""


class Cause(NamedTuple):
    """Why and when a job was stopped: the fields of the pod condition `keys.STOPPED`."""

    reason: str
    message: str
    time: str


class Stop(NamedTuple):
    """A merge patch that stops a workload.

    - `subresource`: "status" if the patch changes the status.
    - `waits_for_pod`: the patch makes the workload's controller delete the running pods with their logs, so it is sent
      only when the stopped pod has failed. That is safe only if the controller keeps failed pods, because the stopped
      pod is the only record of the decision.
    - `suspends`: the patch suspends the workload. Kueue undoes that, unless its Workload is deactivated too.
    """

    patch: Obj
    subresource: str = ""
    waits_for_pod: bool = False
    suspends: bool = False


def job(_: Obj, __: Cause) -> Stop:
    """Fail a Job through its deadline."""
    return Stop({"spec": EXPIRED}, waits_for_pod=True)


def ray_job(_: Obj, __: Cause) -> Stop:
    """Fail a RayJob through its deadline. KubeRay does not retry that failure, whatever `backoffLimit` says."""
    return Stop({"spec": EXPIRED})


def kubeflow_job(_: Obj, __: Cause) -> Stop:
    """Fail one of Kubeflow's jobs through its deadline.

    mpi-operator only copies the deadline to a launcher that it has yet to create. An existing launcher is a Job, and is
    stopped as one.
    """
    return Stop({"spec": {"runPolicy": EXPIRED}})


def job_set(obj: Obj, cause: Cause) -> Stop | None:
    """Fail a JobSet that could restart. Return None for any other JobSet, which fails with its first failed Job.

    A JobSet has no deadline, and its `failurePolicy` is immutable, so the failure is written into its status. The
    controllers of JobSet, TrainJob and Kueue all treat that as final.
    """
    if not (at(obj, "spec.failurePolicy.maxRestarts") or at(obj, "spec.failurePolicy.rules")):
        return None
    failed = {"type": "Failed", "status": "True", "reason": cause.reason, "message": cause.message}
    others = [each for each in items(obj, "status.conditions") if each.get("type") != "Failed"]
    status = {"conditions": [*others, failed | {"lastTransitionTime": cause.time}], "terminalState": "Failed"}
    # A merge patch replaces the whole list, so it must not be based on an older version.
    return Stop({"metadata": {"resourceVersion": text(obj, "metadata.resourceVersion")}, "status": status}, "status")


def suspension(obj: Obj, cause: Cause) -> Stop:
    """Suspend a workload that has no way to fail, such as a RayCluster. A note makes vcsched show it as Failed."""
    meta = {"annotations": {keys.STOP_NOTE: stop_note(obj, cause.reason)}}
    return Stop({"metadata": meta, "spec": {"suspend": True}}, suspends=True)


def spark_application(obj: Obj, cause: Cause) -> Stop | None:
    """Suspend a SparkApplication that could restart. Return None for any other, which fails with its driver.

    Its `restartPolicy` must not be changed instead, because the operator runs an application again after such an edit.
    """
    return suspension(obj, cause) if text(obj, "spec.restartPolicy.type") in ("OnFailure", "Always") else None


def notebook(_: Obj, cause: Cause) -> Stop:
    """Stop a Notebook as its stop button does."""
    return Stop({"metadata": {"annotations": {keys.NOTEBOOK_STOPPED: cause.time}}})


def workspace(_: Obj, __: Cause) -> Stop:
    """Pause a Workspace of Kubeflow as its stop button does."""
    return Stop({"spec": {"paused": True}})


def dev_workspace(_: Obj, __: Cause) -> Stop:
    """Stop a DevWorkspace as its stop button does."""
    return Stop({"spec": {"started": False}})
