"""The state of a job as its user sees it, derived from its workload and pods, for answers, metrics and dependencies."""

from typing import TYPE_CHECKING

from vcsched.kube.generated_groups import generated_name
from vcsched.kube.keys import AUTO_RESUME
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.interruptions import was_interrupted
from vcsched.kube.workloads.references import controller_uid
from vcsched.kube.workloads.status import CANCELLED, COMPLETED, FAILED, SUSPENDED, is_driver
from vcsched.model import podflags, readiness, status
from vcsched.model.job_names import kind_and_name
from vcsched.model.work_kinds import INTERACTIVE, SERVICE
from vcsched.model.workloads.membership import Workloads

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import ObjectMeta, Workload
    from vcsched.kube.objects.workload import Summary
    from vcsched.model.job import Job
    from vcsched.model.task import Task

PENDING, STARTING, RUNNING, FAILING, TERMINATING = "Pending", "Starting", "Running", "Failing", "Terminating"
ENDED = (FAILED, COMPLETED, CANCELLED, TERMINATING)
STOPPED = (SUSPENDED, *ENDED)


def state_of(cluster_state: ClusterState, job: Job) -> str:
    """Return the state of a job. The status of its workload takes precedence over that of its pods."""
    owner, counts = owner_of(cluster_state, job), job.counts
    summary = summary_for(cluster_state, owner)
    if summary is not None and summary.state:
        return summary.state
    if job.phase in (SUSPENDED, FAILED, CANCELLED):  # only `podless` gives these phases
        return job.phase
    if readiness.holding(counts) and job.has_started():
        is_short = counts[status.RUNNING] + counts[status.SUCCEEDED] < job.min_available or not counts[status.RUNNING]
        return STARTING if is_short and unstarted_pods(job) else RUNNING
    has_live_pods = readiness.valid(counts) > counts[status.SUCCEEDED]
    if not has_live_pods and _is_terminating(cluster_state, job, owner):
        return TERMINATING
    is_over = bool(job.tasks) and not (has_live_pods or counts[status.RELEASING] or counts[status.UNKNOWN])
    if is_over and summary is None and _lacks_finished_pods(job):
        return FAILED
    if (is_over or readiness.valid(counts) < job.min_available) and failed_pods(job):
        return _end_after_failure(job) if is_over and summary is None else FAILING
    if owner is not None and summary is not None and (summary.progress or kinds.BY_NAME[owner.source] in kinds.STEPS):
        return RUNNING if is_over and job.has_started() else PENDING  # it goes on between two tasks or steps
    return COMPLETED if job.phase == "Completed" or (is_over and job.has_started()) else PENDING


def counts_as_waiting(cluster_state: ClusterState, job: Job) -> bool:
    """Return whether a job appears in the lists, counts and metrics of waiting jobs.

    A job with pending pods does, unless its state is Failing. A job without pending pods does if its state is Pending.
    """
    if job.pending:
        return not job.counts[status.FAILED] or state_of(cluster_state, job) != FAILING
    return state_of(cluster_state, job) == PENDING


def counts_as_running(cluster_state: ClusterState, job: Job) -> bool:
    """Return whether a job is listed as running. An ended job is listed while it has pods on nodes."""
    state = state_of(cluster_state, job)
    return readiness.holding(job.counts) > 0 if state in ENDED else state not in (PENDING, SUSPENDED)


def needed_pods(cluster_state: ClusterState, job: Job) -> int:
    """Return how many pods a job needs to start. That is normally its minimum.

    The exception is a Kubernetes Job that has created no pods yet, since its generated PodGroup does not show the
    minimum until then. If all pods of that Job will form one gang, return their number.
    """
    owner = None if job.tasks else owner_of(cluster_state, job)
    if owner is None or owner.source != kinds.JOB.name or job.name != generated_name(owner.metadata.uid):
        return job.min_available
    return owner.size if owner.summary is not None and owner.summary.is_whole_gang else job.min_available


def owner_of(cluster_state: ClusterState, job: Job) -> Workload | None:
    """Return the controller of a job's PodGroup. For a job without a PodGroup, return the controller of its pods.

    Return None if the scheduler does not watch that controller.
    """
    if job.obj is not None:
        return _controller(cluster_state, job.obj.metadata)
    return next((_controller(cluster_state, task.pod.metadata) for task in job.tasks.values()), None)


def awaits_resume(job: Job) -> bool:
    """Return whether a job belongs to a suspended Job that will be resumed automatically, and has no pods yet."""
    return job.obj is not None and AUTO_RESUME in job.obj.metadata.labels and not job.tasks


def summary_for(cluster_state: ClusterState, owner: Workload | None) -> Summary | None:
    """Return the summary of a workload's status, or None if there is none.

    If a wrapping workload controls `owner` and reports a state, return the wrapper's summary. A RayJob wraps its
    RayCluster, and a TrainJob its JobSet.
    """
    if owner is None:
        return None
    outer = None if owner.source == kinds.JOB.name else _controller(cluster_state, owner.metadata)
    if outer is not None and outer.source in kinds.WRAPPERS and outer.summary is not None and outer.summary.state:
        return outer.summary
    return owner.summary


def has_ended_owner(cluster_state: ClusterState, meta: ObjectMeta) -> bool:
    """Return whether the workload that controls an object has ended. `meta` is the object's metadata."""
    summary = summary_for(cluster_state, _controller(cluster_state, meta))
    return summary is not None and summary.state in ENDED


def unstarted_pods(job: Job) -> list[Task]:
    """Return the pods that have a node and do not run yet."""
    statuses = status.ALLOCATED, status.BINDING, status.BOUND
    return [task for task in job.tasks.values() if task.status in statuses and not task.is_placeholder]


def failed_pods(job: Job) -> list[Task]:
    """Return the pods that failed by themselves, and not because they were deleted or evicted."""
    return [task for task in job.tasks.values() if task.status == status.FAILED and not podflags.was_stopped(task.pod)]


def _controller(cluster_state: ClusterState, meta: ObjectMeta) -> Workload | None:
    uid = controller_uid(meta)
    return cluster_state.part(Workloads).owner(meta.namespace, uid) if uid else None


def _is_terminating(cluster_state: ClusterState, job: Job, owner: Workload | None) -> bool:
    """Return whether a job is terminating: some of its pods are being deleted, and will not be replaced.

    Call this only for a job that has no live pods.
    """
    leaving = [task for task in job.tasks.values() if task.pod.metadata.deletion_timestamp is not None]
    if not leaving:
        return False
    if (job.obj is None and not job.bare) or (owner is not None and cluster_state.part(Workloads).is_deleted(owner)):
        return True
    if not controller_uid(leaving[0].pod.metadata) and kind_and_name(job)[0] == "Pod":
        return True
    # A deleted replica or notebook may have been scaled down, and then needs no replacement. An evicted one does.
    return all(task.work_kind in (SERVICE, INTERACTIVE) and not podflags.makes_way(task.pod) for task in leaving)


def _lacks_finished_pods(job: Job) -> bool:
    """Return whether a job only seems to have succeeded, because interrupted pods exited with 0.

    - A job with a driver pod: True if the driver was interrupted.
    - Any other job: True if fewer than its minimum of pods succeeded without an interruption.
    """
    pods = [task.pod for task in job.tasks.values() if task.status == status.SUCCEEDED and was_interrupted(task.pod)]
    if drivers := [task.pod for task in job.tasks.values() if pods and is_driver(task.pod.metadata.labels)]:
        return any(pod in pods for pod in drivers)
    return bool(pods) and job.counts[status.SUCCEEDED] - len(pods) < max(job.min_available, 1)


def _end_after_failure(job: Job) -> str:
    """Return Completed or Failed for a job whose pods have all ended, at least one of them with a failure.

    A driver pod decides, if the job has one. Otherwise the job is Completed if enough pods succeeded for its minimum.
    Use this only if the job's owner reports no state.
    """
    if drivers := [task.status for task in job.tasks.values() if is_driver(task.pod.metadata.labels)]:
        return FAILED if status.FAILED in drivers else COMPLETED
    return COMPLETED if job.min_available and job.has_started() else FAILED  # an ended vcjob has lost its minimum
