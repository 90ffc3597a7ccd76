"""Recognises *deferred* Jobs: Jobs that stay suspended until their dependencies are met and they fit their
ResourceQuotas.

A deferred Job has the label `vcsched.io/auto-resume` and no pods. It starts as follows:

- The controllers create the Job's PodGroup from the pod template.
- The scheduler treats that PodGroup like any other job, and records on it when the dependencies are met.
- The controllers resume the Job, and remove the label in the same write. Under a ResourceQuota, they instead set the
  label to `resumed` until the pods exist.
"""

import copy

from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.workloads.after import Progress
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.outline import Obj, at, mapping, text

HAND_OVER_S = 60.0
"""How long the controllers normally need at most to react once a suspended Job's dependencies are met.

They react by resuming the Job, or by recording which ResourceQuota it waits for.
"""
BEING_RESUMED = "its pods are created next, if its dependencies and quotas allow that"
RESUMED = "resumed"
RESUME: Obj = {
    "metadata": {"labels": {keys.AUTO_RESUME: None}, "annotations": {keys.AWAITED_QUOTA: None}},
    "spec": {"suspend": False},
}
"""The merge patch that resumes a deferred Job, and removes the label and annotation that mark its wait."""


def is_deferred(job: Obj) -> bool:
    """Return whether a Job is suspended and has the label `vcsched.io/auto-resume`, with any value.

    That includes a Job that its user has suspended too. A Job that Kueue or another manager controls does not count.
    """
    return bool(at(job, "spec.suspend")) and keys.AUTO_RESUME in mapping(job, "metadata.labels") and is_unmanaged(job)


def resumes_itself(job: Obj) -> bool:
    """Return whether vcsched will resume a suspended Job once the Job's dependencies and ResourceQuotas allow."""
    return is_deferred(job) and job["metadata"]["labels"][keys.AUTO_RESUME] == "true"


def is_unmanaged(job: Obj) -> bool:
    """Return whether vcsched may change a Job's `spec.suspend`, because neither Kueue nor another manager controls the
    Job.
    """
    is_of_kueue = keys.KUEUE_QUEUE in mapping(job, "metadata.labels")
    return not is_of_kueue and text(job, "spec.managedBy") in ("", keys.JOB_CONTROLLER)


def after_of(job: Obj) -> str:
    """Return a Job's `vcsched.io/after`. Its own annotation overrides that of its template."""
    annotations = mapping(job, "spec.template.metadata.annotations") | mapping(job, "metadata.annotations")
    return str(annotations.get(keys.AFTER, "")).strip()


def awaited_quota(job: Obj) -> str:
    """Return the controllers' message about the ResourceQuota that keeps a Job suspended, or ""."""
    return str(mapping(job, "metadata.annotations").get(keys.AWAITED_QUOTA, ""))[:1000]


def is_released(job: Obj, group: Obj) -> bool:
    """Return whether the scheduler has recorded on the PodGroup `group` that the Job no longer waits for other jobs."""
    progress = Progress(job["metadata"]["uid"])
    progress.read([mapping(group, "metadata.annotations").get(keys.AFTER_PROGRESS, "")])
    return bool(progress.released or progress.started)


def group_name(job: Obj) -> str:
    return generated_name(job["metadata"]["uid"])


def expected_pod(template: Obj, namespace: str, name: str, uid: str) -> Obj:
    """Return the pod that a Job would create from `template`, with API defaults filled in.

    `name` and `uid` are the Job's. They are used for the owner reference, and for the pod itself.
    """
    pod = copy.deepcopy({"metadata": mapping(template, "metadata"), "spec": template["spec"]})
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": uid, "controller": True}
    pod["metadata"] |= {"namespace": namespace, "name": name, "uid": uid, "ownerReferences": [owner]}
    default_pod(pod)
    return pod
