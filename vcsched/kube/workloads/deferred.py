"""Deferred Jobs. Such a Job stays suspended, without pods, until its dependencies are met and it fits its
ResourceQuotas.

The controllers create the Job's PodGroup from the pod template. The scheduler treats that PodGroup like any other job,
and records on the PodGroup when the wait is over. The controllers then resume the Job, and remove the Job's label
`vcsched.io/auto-resume` in the same write. Under a ResourceQuota, the label instead has the value `resumed` until the
pods exist.
"""

import copy

from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.workloads.after import Progress
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.outline import Obj, at, mapping, text

HAND_OVER_S = 60.0
"""How long a deferred Job without unmet dependencies may normally stay suspended before it is resumed or the quota it
waits for is recorded.
"""
BEING_RESUMED = "its pods are created next, if its dependencies and quotas allow that"
RESUMED = "resumed"
RESUME: Obj = {
    "metadata": {"labels": {keys.AUTO_RESUME: None}, "annotations": {keys.AWAITED_QUOTA: None}},
    "spec": {"suspend": False},
}
"""The merge patch that ends a deferral."""


def is_deferred(job: Obj) -> bool:
    """Return whether a Job is deferred, even if its user has also suspended it."""
    return bool(at(job, "spec.suspend")) and keys.AUTO_RESUME in mapping(job, "metadata.labels") and is_unmanaged(job)


def resumes_itself(job: Obj) -> bool:
    """Return whether a Job is suspended only for its dependencies or its quotas."""
    return is_deferred(job) and job["metadata"]["labels"][keys.AUTO_RESUME] == "true"


def is_unmanaged(job: Obj) -> bool:
    """Return whether a Job names neither a Kueue queue nor another manager.

    Kueue or such a manager would control `spec.suspend`.
    """
    is_of_kueue = keys.KUEUE_QUEUE in mapping(job, "metadata.labels")
    return not is_of_kueue and text(job, "spec.managedBy") in ("", keys.JOB_CONTROLLER)


def after_of(job: Obj) -> str:
    """Return a Job's `vcsched.io/after`. Its own annotation overrides that of its template."""
    annotations = mapping(job, "spec.template.metadata.annotations") | mapping(job, "metadata.annotations")
    return str(annotations.get(keys.AFTER, "")).strip()


def awaited_quota(job: Obj) -> str:
    """Return what the controllers have recorded about the quota for which a Job waits, or ""."""
    return str(mapping(job, "metadata.annotations").get(keys.AWAITED_QUOTA, ""))[:1000]


def is_released(job: Obj, group: Obj) -> bool:
    """Return whether the scheduler has recorded on a Job's PodGroup that the Job waits for no other job."""
    progress = Progress(job["metadata"]["uid"])
    progress.read([mapping(group, "metadata.annotations").get(keys.AFTER_PROGRESS, "")])
    return bool(progress.released or progress.started)


def group_name(job: Obj) -> str:
    return generated_name(job["metadata"]["uid"])


def expected_pod(template: Obj, namespace: str, name: str, uid: str) -> Obj:
    """Return a pod of the Job with this name and uid, as far as its template tells."""
    pod = copy.deepcopy({"metadata": mapping(template, "metadata"), "spec": template["spec"]})
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": uid, "controller": True}
    pod["metadata"] |= {"namespace": namespace, "name": name, "uid": uid, "ownerReferences": [owner]}
    default_pod(pod)
    return pod
