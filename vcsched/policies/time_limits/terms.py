"""Says which pods of a job share a clock, and how much time their user asks for."""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.workloads.references import controller_ref, controller_uid, controllers_of, scoped_uid
from vcsched.model.lengths import read_estimate
from vcsched.model.work_kinds import BATCH, INTERACTIVE, UNKNOWN
from vcsched.model.workloads.membership import Workloads
from vcsched.policies.requeues import Requeues

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import ObjectMeta, Workload
    from vcsched.model.job import Job
    from vcsched.model.queue_times import QueueTimes
    from vcsched.model.task import Task


class Terms(NamedTuple):
    """What all clocks of a job have in common. If it changes, all of them are updated.

    - `key`: the start of each clock's key. It has the uid of the job's owner, or else that of its PodGroup.
    - `owner`: the `scoped_uid` of the PodGroup's controller if the scheduler watches that, or "".
    - `is_shared`: a user has made the PodGroup, so several jobs may use it, one after the other.
    - `requests`: the estimates on the PodGroup and on the workloads above the pods.
    - `has_deadline`: one of those workloads states `activeDeadlineSeconds`.
    """

    queue: str
    times: QueueTimes
    key: str
    owner: str
    is_shared: bool
    is_gang: bool
    requests: frozenset[str]
    has_deadline: bool

    def limit_s(self, asked_s: float, *, has_deadline: bool) -> float:
        """Return the time limit of a job or task that asks for `asked_s`.

        With a deadline of its own, that is the queue's maximum. Otherwise it is the queue's default or the request,
        whichever is longer. It never exceeds the maximum.
        """
        times = self.times
        return times.max_s if has_deadline else min(times.max_s, max(times.default_s, asked_s))


def terms_of(state: ClusterState, job: Job, times: QueueTimes, owners: Iterable[str]) -> Terms:
    """Return a job's terms under the settings `times` of its queue. `owners` are the uids from `owner_uids`."""
    group = None if job.obj is None else job.obj.metadata
    name, uid = _owner_of(state, job)
    has_owner, uid = bool(uid), uid or job.uid  # a controller may make its PodGroup again
    workloads = [found for each in owners if (found := state.part(Workloads).owner(job.namespace, each)) is not None]
    places: list[ObjectMeta] = [each.metadata for each in workloads] + ([] if group is None else [group])
    if (vcjob := state.vcjobs.get(f"{job.namespace}/{name}")) and vcjob.metadata.uid == uid:
        places.append(vcjob.metadata)
    is_watched = has_owner and any(each.uid == uid for each in places if each is not group)
    texts = [each.annotations.get(keys.RUNNING_ESTIMATE, "") for each in places]
    key = grouping_key(job)
    return Terms(
        queue=job.queue_name,
        times=times,
        key=key if uid in key else f"{key} {uid}",  # a generated PodGroup may come after the binds
        owner=scoped_uid(job.namespace, uid) if is_watched else "",
        is_shared=group is not None and not has_owner and not job.bare,
        is_gang=job.min_available > 1,
        requests=frozenset([*texts, state.running_estimates.get(scoped_uid(job.namespace, uid), "")]) - {""},
        has_deadline=any(each.summary is not None and each.summary.limit_s for each in workloads),
    )


def _owner_of(state: ClusterState, job: Job) -> tuple[str, str]:
    """Return the name and uid of the controller of a job's PodGroup, or two empty texts.

    A suspended vcjob has no PodGroup. Answers make a temporary job for it, which has only its name.
    """
    if job.obj is not None and (ref := controller_ref(job.obj.metadata)) is not None:
        return ref.name, ref.uid
    name = job.derived.name if job.derived is not None and job.derived.kind == "vcjob" else ""
    vcjob = state.vcjobs.get(f"{job.namespace}/{name}")
    return ("", "") if vcjob is None else (name, vcjob.metadata.uid)


def grouping_key(job: Job) -> str:
    """Return the first word of the keys of a job's clocks.

    An annotation on a workload can turn its generated PodGroup into a derived gang. Both have the same word, so that
    the job keeps its clock.
    """
    uid = controller_uid(job.obj.metadata) if job.derived is not None and job.obj is not None else ""
    return f"{job.namespace}/{generated_name(uid)}" if uid else job.key


def owner_uids(state: ClusterState, meta: ObjectMeta) -> list[str]:
    """Return the uids of an object's controller, even if that is not known yet, and of the workloads above it."""
    if (ref := controller_ref(meta)) is None:
        return []
    return [each.metadata.uid for each in _chain(state, meta)] or [ref.uid]


def clock_key(state: ClusterState, terms: Terms, task: Task) -> str:
    """Return the key of a pod's clock, or "" if the pod is or may be a service, and so has no time limit.

    A gang has one clock. Each index of an array and each notebook has its own, and so has each run that a job asks for.
    """
    if task.work_kind == INTERACTIVE:
        return task.uid
    if task.work_kind != BATCH and not (task.work_kind == UNKNOWN and _is_owned_by_group(task)):
        return ""
    key = f"{terms.key} {_own_job(task)}" if terms.is_shared else terms.key
    key += "" if terms.is_gang else array_task(state, task)
    return f"{key} run {count + 1}" if (count := state.part(Requeues).count_before(task)) else key


def array_task(state: ClusterState, task: Task) -> str:
    """Return the suffix that gives each task of an array its own clock; "" if the pod is in no array."""
    if (index := task.pod.metadata.annotations.get(keys.COMPLETION_INDEX)) is not None:
        return f" {index}"
    summaries = [each.summary for each in _chain(state, task.pod.metadata)[:1]]
    return f" {task.uid}" if any(each is not None and each.progress for each in summaries) else ""


def is_in_array(state: ClusterState, job: Job, task: Task) -> bool:
    """Return whether a pod belongs to one of several tasks of a job, each of which has its own clock."""
    if job.min_available > 1 or not array_task(state, task):
        return False
    for owner in _chain(state, task.pod.metadata)[:1]:
        return owner.size > 1 or (owner.summary is not None and bool(owner.summary.progress))
    return len(job.tasks) > 1


def lasting_owner(state: ClusterState, terms: Terms, task: Task, key: str) -> str | None:
    """Return the `scoped_uid` of the job that may replace a pod and continue its clock `key`.

    Return "" if the scheduler does not watch that job, and None if nothing replaces the pod.
    """
    if not key or key.endswith(task.uid) or not _has_controller(task):
        return None
    own = state.part(Workloads).owner(task.namespace, uid := _own_job(task))
    return terms.owner or ("" if own is None else scoped_uid(task.namespace, uid))


def _own_job(task: Task) -> str:
    """Return the id of the job that has made a pod, such as its JobSet or Job; "" for a pod that a user has made."""
    return task.job_id or (controller_uid(task.pod.metadata) if _has_controller(task) else "")


def _has_controller(task: Task) -> bool:
    """Return whether a pod has a controller other than a pod, such as a Spark driver."""
    return (ref := controller_ref(task.pod.metadata)) is not None and ref.kind != "Pod"


def _chain(state: ClusterState, meta: ObjectMeta) -> list[Workload]:
    return controllers_of(meta, state.part(Workloads).by_uid)


def _is_owned_by_group(task: Task) -> bool:
    """Return whether a pod's controller is a PodGroup, as in `replay`. Such a pod is not replaced when it ends."""
    return any(owner.controller and owner.kind == "PodGroup" for owner in task.pod.metadata.owner_references)


def longest(requests: Iterable[str]) -> float:
    """Return the most seconds that one of these estimates asks for, or 0."""
    return max([read_estimate(text) or 0.0 for text in requests], default=0.0)
