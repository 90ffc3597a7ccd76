"""Handlers for PodGroups, which give jobs their minimum, queue and sub-groups (spec 02 §10.6, 01 §3.2-3.3)."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.gangs.groups import minimum_of
from vcsched.cache.gangs.unread_annotations import names_topology, report
from vcsched.kube.generated_groups import is_generated
from vcsched.kube.keys import TASK_STAGES
from vcsched.model.limits import group_excess

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import PodGroup
    from vcsched.kube.objects.base import Object
    from vcsched.model.job import Job


def upsert(cache: SchedulerCache, obj: PodGroup) -> str:
    """Apply an added or changed PodGroup, and return why it is invalid, or "".

    A negative minimum is reported and counts as 0. A spec with a list beyond its size limit is rejected, and the last
    valid spec stays in force. If there was no valid spec, the pods wait.
    """
    if cache.options.gangs_from and cache.derived.keeps_unused(obj):
        return ""
    known = cache.cluster_state.jobs.get(f"{obj.metadata.namespace}/{obj.metadata.name}")
    if excess := group_excess(obj):
        if known is not None and known.obj is not None and known.uid == obj.metadata.uid:
            upsert(cache, replace(obj, spec=known.obj.spec))
            return f"{excess}; the previous spec stays in force"
        if known is not None and known.obj is not None:
            cache.groups.remove(known)
        return f"{excess}; its pods are not scheduled"
    if known is None or known.obj is None or not is_older(obj, known.obj):
        if cache.options.gangs_from or TASK_STAGES in obj.metadata.annotations or (known and known.stages):
            obj = cache.derived.completed(obj)
        if known is None or not _says_the_same(known, obj):
            job, meta = cache.groups.apply(obj), obj.metadata
            if names_topology(meta.annotations) and not is_generated(meta.name, meta):
                report(cache, job, obj)
            return "; ".join(_flaws(cache, job, obj))
        _show_status(cache, known, obj)
    return cache.refused.get(("PodGroup", known.key), "") if cache.refused else ""  # keep the earlier flaw


def _show_status(cache: SchedulerCache, job: Job, obj: PodGroup) -> None:
    """Apply a PodGroup update that changed only the status.

    The job is marked as changed, so that the next session compares the new status with the status that we want. This
    does not make a blocked job be tried again. If one of our status writes is in flight, the check is left until that
    write ends.
    """
    job.obj = obj
    if job.status_write:
        return
    was_untried = job in cache.cluster_state.untried
    cache.accounting.touch(job)
    if not was_untried:
        cache.cluster_state.untried.pop(job, None)


def _says_the_same(job: Job, obj: PodGroup) -> bool:
    """Return whether a PodGroup update changed only conditions and counts, as our own status writes do.

    Return False if `obj` is the very object that the job already has. Callers pass that object again to force an
    update.
    """
    known = job.obj
    return (
        known is not None
        and known is not obj
        and (known.metadata.uid, known.spec) == (obj.metadata.uid, obj.spec)
        and (known.metadata.annotations, known.metadata.labels) == (obj.metadata.annotations, obj.metadata.labels)
        and (bool(job.status_write) or obj.status.phase == job.phase)
    )


def _flaws(cache: SchedulerCache, job: Job, obj: PodGroup) -> list[str]:
    spec = obj.spec
    numbers = [("minMember", spec.min_member)]
    numbers += [(f"minTaskMember[{role}]", minimum) for role, minimum in spec.min_task_member.items()]
    flaws = [f"spec.{field} is {value}; it must be 0 or more (counts as 0)" for field, value in numbers if value < 0]
    if spec.min_resources and not job.min_resources and (unreadable := minimum_of(obj, cache.cluster_state.space)[1]):
        flaws.append(unreadable)
    return flaws


def is_older(obj: Object, known: Object) -> bool:
    """Return whether `obj` is an older version of the object `known`.

    That happens when the reply to one of our writes arrives before an earlier watch event.
    """
    new, old = obj.metadata.resource_version, known.metadata.resource_version
    return obj.metadata.uid == known.metadata.uid and new.isdigit() and old.isdigit() and int(new) < int(old)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.derived.unused.pop(key, None)
    cache.derived.unused_groups.group_changed(key)
    job = cache.cluster_state.jobs.get(key)
    if job is not None and job.obj is not None and (not uid or job.uid == uid):
        cache.derived.left(job)
        cache.groups.remove(job)
