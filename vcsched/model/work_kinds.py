"""Classifies a pod's work as batch, service or interactive.

The kind decides whether other jobs can expect the pod to end, and what is lost if the pod is evicted.

| kind | the pod | example |
|---|---|---|
| `BATCH` | ends | a Job, or a pod without a controller |
| `SERVICE` | serves, and is replaced | a Deployment |
| `INTERACTIVE` | has a user's session, which nothing restores | a notebook |

A pod whose controller vcsched does not know has the kind `UNKNOWN`. It could be part of a training job or of a
database, so each rule assumes whichever is safer.
"""

from typing import TYPE_CHECKING, Final

from vcsched.kube import keys
from vcsched.kube.workloads import kinds

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from vcsched.kube.objects import ObjectMeta, Workload
    from vcsched.model.task import Task

BATCH: Final = "batch"
SERVICE: Final = "service"
INTERACTIVE: Final = "interactive"
UNKNOWN: Final = ""

_STATED: Final = {each: each for each in (BATCH, SERVICE, INTERACTIVE)}  # so that all pods share these strings
_SERVICE_OWNERS: Final = frozenset(
    {"DaemonSet", "ReplicaSet", "ReplicationController", "StatefulSet", "Node", "LeaderWorkerSet"}
)
"""The kinds of owners whose pods count as services. A Node owns the mirror pods of its static pods, and a
LeaderWorkerSet the placeholders of its workers.
"""
_SESSION_LABELS: Final = frozenset({keys.HUB_USER, keys.NOTEBOOK_NAME, keys.DEV_WORKSPACE_NAME})


def work_kind_of(meta: ObjectMeta, owners: Sequence[Workload] = ()) -> str:
    """Return a pod's kind of work, as its annotation states it, or else as its labels and its controller imply.
    `owners` are the watched workloads above the pod.
    """
    if stated := _STATED.get(meta.annotations.get(keys.WORK_KIND, "")):
        return stated
    labels = meta.labels
    if is_session(labels):
        return INTERACTIVE
    if keys.RAY_SERVE in labels or (owners and owners[-1].source == "rayservice"):
        return SERVICE
    kind = BATCH
    for owner in meta.owner_references:
        if owner.kind in _SERVICE_OWNERS:
            return SERVICE
        if owner.controller and not (_runs_jobs(owner.api_version, owner.kind) or keys.SPARK_ROLE in labels):
            kind = UNKNOWN
    return kind


def is_session(labels: Mapping[str, str]) -> bool:
    """Return whether a pod's labels mark it as a user's interactive server: JupyterHub, a Notebook or a
    DevWorkspace.
    """
    return not _SESSION_LABELS.isdisjoint(labels) or labels.get(keys.COMPONENT) == "singleuser-server"


def is_spare_pod(task: Task) -> bool:
    """Return whether a pod only holds spare capacity for other pods: it belongs to a service and has a negative
    priority.
    """
    return task.work_kind == SERVICE and (task.pod.spec.priority or 0) < 0


def _runs_jobs(api_version: str, kind: str) -> bool:
    """Return whether a controller of this kind is known to run jobs."""
    if (source := kinds.BY_KIND.get((api_version, kind))) is not None:
        return source.reader is not None
    return api_version.startswith(f"{kinds.VCJOB.group}/")


def work_kind_flaw(annotations: Mapping[str, str]) -> str:
    """Return why the work kind annotation is invalid, or "" if it is valid or absent."""
    if (text := annotations.get(keys.WORK_KIND)) is None or text in _STATED:
        return ""
    return f"annotation {keys.WORK_KIND} is {text[:80]!r} and is ignored; use {BATCH}, {SERVICE} or {INTERACTIVE}"
