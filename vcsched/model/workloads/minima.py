"""Computes how many pods of each role a derived gang needs now, given that its operator may create pods in stages."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.outline import number_in
from vcsched.model import readiness
from vcsched.model.status import PENDING, STATUSES, SUCCEEDED

if TYPE_CHECKING:
    from vcsched.kube.objects import Workload
    from vcsched.kube.objects.workload import Role
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_NO_PODS = [0] * (STATUSES + 1)


def roles_of(origin: Workload, tasks: list[Task]) -> list[Role]:
    """Return the roles of the workload `origin`, corrected by what `tasks`, the existing pods of one gang, show.

    For a LeaderWorkerSet, the number of workers comes from the pods' size annotation, because old replicas keep their
    size during a rolling update. A role counts as finished once a role that must run after it has pods.
    """
    roles = list(origin.roles)
    if origin.source == kinds.LEADER_WORKER_SET.name:  # during a rolling update, old replicas keep their size
        size = number_in(max(tasks, key=lambda task: task.created).pod.metadata.annotations.get(keys.LWS_SIZE))
        roles = [replace(each, minimum=size - 1) if size and each.name == owners.WORKER else each for each in roles]
    if any(each.after for each in roles):  # the owner's status may lag behind its pods
        begun = {task.role for task in tasks if task.pod.metadata.deletion_timestamp is None}
        over = {name for each in roles if each.name in begun for name in each.after}
        roles = [replace(each, finished=each.minimum) if each.name in over else each for each in roles]
    return roles


def role_minima(job: Job, origin: Workload, roles: list[Role]) -> dict[str, int]:
    """Return the minimum of each role of a gang, at the gang's present stage.

    Placeholders count as pods. An operator may create some pods only after other pods have nodes. If those later pods
    have no placeholders, they are left out of the minimum, so that the gang does not wait for them.
    """
    stages = job.stages
    goes_on = bool(job.pending) or readiness.holding(job.counts) > 0 or job.is_recovering
    is_over = stages is not None and (origin.is_stopped or not goes_on)
    foreseen = {task.role for task in job.tasks.values() if task.is_placeholder} if stages is not None else ()
    minima = {}
    for role in roles:
        counts = job.role_counts.get(role.name, _NO_PODS)
        has_started = stages is not None and role.name in stages.started
        least = role.later if has_started and role.later is not None else role.minimum
        least = max(0, least - max(0, role.finished - counts[SUCCEEDED]))  # their pods may have been deleted
        is_awaited = role.is_staged and not has_started and role.name not in foreseen
        if (is_awaited or is_over) and not counts[PENDING]:
            least = min(least, readiness.valid(counts))
        elif is_awaited and role.exclusive:
            least = min(least, max(least // role.replica_size, readiness.valid(counts)))
        elif role.most_pending and counts[PENDING] and role.name not in foreseen:
            least = min(least, max(role.most_pending, readiness.valid(counts)))
        minima[role.name] = least
    return minima
