"""Tracks which stages of a gang have started, and keeps placeholders for the pods of the later stages.

This applies to derived gangs, and to gangs whose PodGroup an operator has created.
"""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.cache.stages.placeholders import live_pods
from vcsched.cache.stages.templates import FromTemplates, number_of
from vcsched.kube.workloads import kinds
from vcsched.model.derived import Stages
from vcsched.model.status import PENDING, SUCCEEDED
from vcsched.model.workloads.minima import roles_of
from vcsched.model.workloads.podgroup import follows_roles

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Workload
    from vcsched.kube.objects.workload import Role
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.workloads.membership import Member


def follow(cache: SchedulerCache, job: Job, member: Member | None, tasks: list[Task]) -> None:
    """Update `Job.stages` and the job's placeholders to match its existing `tasks`. Raises `Obstacle`.

    `member` names the workload of the job's pods. If it is None or the workload has no stages, `Job.stages` is cleared.
    """
    if member is None or (origin := member.origin) is None or not origin.is_staged:
        job.stages = None
        if not cache.rollouts.is_starting(job):
            cache.placeholders.drop(job)
        return
    job.stages = stages = job.stages or Stages()
    stages.is_exclusive = any(role.exclusive for role in origin.roles)
    if follows_roles(origin, member.chain, tasks):
        await_roles(cache, job, stages, origin, roles_of(origin, tasks))
    elif {task.role for task in tasks} <= {role.name for role in origin.roles}:
        cache.placeholders.drop(job)
    else:
        label = kinds.BY_NAME[origin.source].role_label
        cache.placeholders.give_up(job, f"the label {label} of a pod names none of its roles")


def await_roles(cache: SchedulerCache, job: Job, stages: Stages, origin: Workload, roles: list[Role]) -> None:
    """Record in `stages` which `roles` of a gang have started, and keep placeholders for the roles that have not.

    `origin` is the workload that creates the gang's pods.
    """
    live = live_pods(job)
    stages.started = started = _started(roles, live, stages.started)
    awaited = [role for role in roles if (role.template or role.flaw) and role.name not in started]
    # Only a JobSet and a vcjob go on from pods that have ended.
    goes_on = any(task.status != SUCCEEDED or origin.source in (kinds.JOB_SET.name, kinds.VCJOB.name) for task in live)
    forecast = FromTemplates(cache, origin, awaited, live[0]) if awaited and goes_on and not origin.is_stopped else None
    is_waiting = any(task.status == PENDING and task.role not in started for task in live)
    cache.placeholders.update(job, forecast, is_waiting=is_waiting)


def _started(roles: list[Role], live: list[Task], before: frozenset[str]) -> frozenset[str]:
    """Return the names of the roles that have had their minimum on nodes since the gang last started.

    `before` is the previous result. A pending pod of the first stage shows that the gang is starting over, and then
    `before` is ignored.
    """
    by_name = {role.name: role for role in roles}
    if any(task.status == PENDING and _comes_first(by_name[task.role], task) for task in live):
        before = frozenset()
    placed = Counter(task.role for task in live if task.node_name)
    return before | {role.name for role in roles if placed[role.name] >= role.minimum}


def _comes_first(role: Role, task: Task) -> bool:
    """Return whether a pod is among the first that a gang creates.

    These are the pods of the first stage. In a Job with exclusive placement, only the leader pod comes first.
    """
    if role.exclusive and role.replica_size > 1:
        return not (number_of(role, task) or 0) % role.replica_size
    return not role.is_deferred
