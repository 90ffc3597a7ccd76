"""Handles vcjobs whose minimum includes roles with `dependsOn`. Such roles are the later stages of the gang."""

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from vcsched.cache.derived.stages import await_roles
from vcsched.kube import keys
from vcsched.kube.objects import PodGroup, Workload
from vcsched.kube.workloads import kinds, task_stages
from vcsched.model.derived import Stages
from vcsched.model.workloads.minima import role_minima
from vcsched.model.workloads.podgroup import Obstacle

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task


def completed(cache: SchedulerCache, job: Job, group: PodGroup, tasks: list[Task]) -> PodGroup:
    """Update the placeholders of a vcjob, and return the version of its PodGroup that the scheduler uses.

    `tasks` are the vcjob's existing pods. Future pods that have no placeholders are subtracted from the minimums of the
    returned PodGroup. Raises `Obstacle`.
    """
    meta, spec = group.metadata, group.spec
    job.stages = stages = job.stages or Stages()
    try:
        roles = list(task_stages.roles_in(meta.annotations[keys.TASK_STAGES]))
    except (msgspec.DecodeError, RecursionError) as error:
        raise Obstacle(f"annotation {keys.TASK_STAGES} cannot be read: {error}") from None
    if not {task.role for task in tasks} <= {role.name for role in roles}:
        raise Obstacle(f"the annotation {keys.TASK_SPEC} of a pod names none of its tasks")
    name = meta.owner_references[0].name if meta.owner_references else meta.name
    origin = Workload(metadata=replace(meta, name=name), source=kinds.VCJOB.name, roles=tuple(roles))
    await_roles(cache, job, stages, origin, roles)
    late = [role for role in roles if role.is_deferred] if tasks else []
    minima = role_minima(job, origin, late)
    lowered = {role.name: minima[role.name] for role in late if minima[role.name] < role.minimum}
    if not lowered:
        return group
    spec = replace(
        spec,
        min_member=max(1, spec.min_member - sum(role.minimum for role in late) + sum(minima.values())),
        min_task_member=spec.min_task_member | lowered,
        sub_group_policy=tuple([each for each in spec.sub_group_policy if each.name not in lowered]),
    )
    return replace(group, spec=spec)
