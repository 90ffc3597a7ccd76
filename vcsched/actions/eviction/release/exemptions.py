"""Decides which broken gangs must not be released, because evicting their surviving pods would do lasting harm."""

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.cache.gangs.pod_owners import source_of, stated
from vcsched.kube import keys
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.owners import RAY_HEAD
from vcsched.kube.workloads.references import controller_ref
from vcsched.kube.workloads.status import is_driver
from vcsched.model import podflags, readiness
from vcsched.model.status import RELEASING, SUCCEEDED
from vcsched.model.waiting.recovery import OVERRIDE
from vcsched.model.work import min_runtime_s
from vcsched.model.work_kinds import BATCH
from vcsched.model.workloads.membership import Workloads
from vcsched.policies.node_health.stranded import StrandedPods

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_COUNT_EVICTIONS: Final = {
    "batch/v1": "whose podFailurePolicy does not ignore DisruptionTarget",
    "kubeflow.org/v1": "whose operator may not restart an evicted pod",
}
"""The API versions of the pod owners that may count an evicted pod as a failure of the job.

Each value is a clause for a message, which says why the owner does so.
"""


def exemption(ssn: Session, job: Job, survivors: list[Task]) -> str:
    """Return a clause that says why a broken gang's surviving pods must not be evicted, or "" if they may be."""
    opt_outs = [stated(ssn.cluster_state, task, keys.KEEP_BROKEN_GANG, if_invalid=True) for task in survivors]
    if any(opt_outs):
        return f"it has the annotation {keys.KEEP_BROKEN_GANG}"
    if unique := [task for task in survivors if not _is_replaceable(task)]:
        return f"no controller would replace pod {unique[0].name}"
    if len(ssn.victim_tasks.unprotected(survivors)) < len(survivors):
        return "they are system pods, or a PodDisruptionBudget protects them"
    stranded = ssn.part(StrandedPods)
    if staying := [task for task in stranded.running(job) if stranded.spared_s(task) == inf]:
        return f"pod {staying[0].name} tolerates the outage without a limit, and an eviction would force-delete it"
    doubt = _doubt(ssn, job, survivors) if None in opt_outs else ""
    return doubt and doubt + OVERRIDE


def _doubt(ssn: Session, job: Job, survivors: list[Task]) -> str:
    """Return a clause that says why a broken gang's surviving pods should not be evicted, or "".

    These are only the reasons that a user can overrule, by setting the annotation `KEEP_BROKEN_GANG` to false.
    """
    if not (podflags.is_gang_victim(job.obj) and all(task.preemptable for task in survivors)):
        return "they are not preemptable"
    if any(_is_too_young(ssn, task) for task in survivors):
        return "they have not had their minimum run time"
    if any(_serves(task) for task in survivors):
        return "they are ready, and may still serve"
    if any(job.role_counts[task.role][SUCCEEDED] for task in survivors):
        return "its pods finish one by one"
    if readiness.valid(job.counts) + job.counts[RELEASING] < job.min_available:  # expected pods count as pending
        return "nothing has replaced the pods that it lacks"
    return _fatal_to_job(ssn, survivors)


def _is_replaceable(task: Task) -> bool:
    meta = task.pod.metadata
    return controller_ref(meta) is not None and not is_driver(meta.labels) and source_of(task) not in kinds.STEPS


def _is_too_young(ssn: Session, task: Task) -> bool:
    least_s, started = min_runtime_s(task, ssn.queues), task.pod.status.start_time
    return least_s > 0 and started is not None and ssn.now < started.timestamp() + least_s


def _serves(task: Task) -> bool:
    """Return whether a pod may be serving requests. In a Ray cluster or a LeaderWorkerSet, only the head pod serves."""
    labels = task.pod.metadata.labels
    if keys.RAY_GROUP in labels:
        is_front = labels[keys.RAY_GROUP] == RAY_HEAD
    else:
        is_front = task.work_kind != BATCH and labels.get(keys.LWS_WORKER_INDEX, "0") == "0"
    return is_front and podflags.is_ready(task.pod)


def _fatal_to_job(ssn: Session, survivors: list[Task]) -> str:
    """Check whether evicting these pods could make the Job that controls them fail.

    Return a clause for a message, such as "evictions could fail Job train, ...". Return "" if there is no such risk.
    """
    evicted: dict[str, int] = {}
    for task in survivors:
        ref = controller_ref(task.pod.metadata)
        if ref is None or ref.api_version not in _COUNT_EVICTIONS:
            continue
        risk = f"evictions could fail {ref.kind} {ref.name}"
        if (owner := ssn.part(Workloads).owner(task.namespace, ref.uid)) is None:
            return f"{risk}, which the scheduler reads only with --gangs-from=owners"
        evicted[ref.uid] = evicted.get(ref.uid, 0) + 1
        if owner.spare_failures is not None and evicted[ref.uid] > owner.spare_failures:
            return f"{risk}, {_COUNT_EVICTIONS[ref.api_version]}"
    return ""
