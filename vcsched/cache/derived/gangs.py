"""Keeps derived gangs up to date as pods, workloads and namespaces change.

Handlers only note what changed. `settle` runs when all events of a batch are in, so that a gang of a thousand pods is
derived once and not a thousand times.
"""

import logging
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.derived import stages, vcjobs
from vcsched.cache.derived.unused_groups import UnusedGroups
from vcsched.cache.handlers import podgroups, pods
from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.link import Event
from vcsched.kube.objects import KINDS, Object, Pod, PodGroup, Workload, key_of
from vcsched.kube.printable import printable
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.admission import AdmissionRules
from vcsched.model import podflags
from vcsched.model.derived import Derived
from vcsched.model.workloads import ray
from vcsched.model.workloads.membership import Member, Workloads, name_of, parent_of
from vcsched.model.workloads.naming import describe, reference_of
from vcsched.model.workloads.podgroup import Obstacle, completed, derive, is_of_operator, leaves, minimum_scale

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.workloads.references import Name
    from vcsched.model.job import Job
    from vcsched.model.task import Task

log = logging.getLogger(__name__)


class DerivedGangs:
    """Maintains the gangs that are derived from workloads and have no Volcano PodGroup of their own.

    The PodGroup controller may still generate a PodGroup for the pods of such a gang. The pods stay in the derived
    gang, so that PodGroup would be admitted to its queue and then wait for pods for ever. It is therefore stored in
    `unused`, by key, and gets no job in the cluster state.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self.workloads = Workloads(cache.options.gangs_from)
        self.admission = AdmissionRules()
        self.unused: dict[str, PodGroup | None] = {}
        self.unused_groups = UnusedGroups(cache, self.unused)
        self._cache = cache
        self._readers: dict[Name, list[Job]] = {}  # by workload name: the jobs that depend on that workload
        self._read: dict[Job, list[Name]] = {}  # the inverse of `_readers`
        self._changed: dict[Name, bool] = {}  # since `settle`: whether pods may be in other gangs now
        self._given: dict[Job, PodGroup | None] = {}  # the API's version of each PodGroup that is filled in here
        self._stale: dict[Job, None] = {}
        self._last: tuple[Pod, Member | None] | None = None  # cached, since `member` runs twice for a new pod
        if cache.options.gangs_from:
            cache.groups.on_drop = self._dropped

    # ---------------------------------------------------------------- pods

    def member(self, pod: Pod) -> Member | None:
        """Return the derived gang and role of one of this scheduler's pods, or None if it is in no such gang."""
        if self._last is None or self._last[0] is not pod:
            self.workloads.looked_up = []
            self._last = pod, self.workloads.member(pod)
        return self._last[1]

    def joined(self, job: Job, task: Task) -> None:
        """Note that a task joins a job. If the pod's workload makes the job a derived gang, mark the job as one."""
        if task.pod.spec.scheduler_name not in self._cache.options.scheduler_names:
            return
        member = self.member(task.pod)
        self._track(job)
        if member is None or member.has_podgroup:
            if member is not None:
                self._given.setdefault(job, job.obj)
            if job in self._given:
                self._stale[job] = None
            if self.unused and (group := self.unused.pop(job.key, None)) is not None:
                podgroups.upsert(self._cache, group)
            return
        if job.derived is None:
            job.derived = Derived()
        self.changed(job, task.pod)

    def left(self, job: Job) -> None:
        """Note that a gang lost a pod or its PodGroup, or that one of its pods changed status.

        If the gang's derived PodGroup or its placeholders can depend on such a change, the next `settle` recomputes
        them.
        """
        derived = job.derived
        if job.stages is not None or (derived is not None and (derived.obstacle or derived.minimum_scale > 1)):
            self._stale[job] = None

    def outdate(self, job: Job) -> None:
        """Have the next `settle` recompute a job's PodGroup, if this class derives it or adds fields to it."""
        if job.derived is not None or job in self._given:
            self._stale[job] = None

    def changed(self, job: Job, pod: Pod) -> None:
        """Note a new or changed pod of a derived gang.

        If the pod names a generated PodGroup, that PodGroup is put into `unused` and is not scheduled. The name may
        arrive only with a later version of the pod, since a controller adds it.
        """
        self._stale[job] = None
        if generated := podflags.job_key(pod):
            self.unused_groups.add(job, generated)
            if generated not in self.unused:
                self._set_aside(generated)

    def _track(self, job: Job) -> None:
        for name in self.workloads.looked_up:
            if name not in (read := self._read.setdefault(job, [])):
                read.append(name)
                self._readers.setdefault(name, []).append(job)

    def _dropped(self, job: Job) -> None:
        self._stale.pop(job, None)
        self._given.pop(job, None)
        self.unused_groups.drop(job)
        self._cache.placeholders.drop(job)
        for name in self._read.pop(job, ()):
            self._readers[name].remove(job)
            if not self._readers[name]:
                del self._readers[name]
                if name in self.workloads.deleted:
                    self.delete(self.workloads.by_name[name].metadata.uid)

    # ---------------------------------------------------------------- generated PodGroups

    def _set_aside(self, key: str) -> None:
        job = self._cache.cluster_state.jobs.get(key)
        if job is None or not job.tasks:
            self.unused[key] = job.obj if job is not None else None
            if job is not None and job.obj is not None:
                self._cache.groups.remove(job)

    def keeps_unused(self, group: PodGroup) -> bool:
        """Return whether a PodGroup must not be scheduled, because its pods are in a derived gang.

        If so, store this version of the PodGroup in `unused`.
        """
        if is_unused := key_of(group) in self.unused:
            self.unused[key_of(group)] = group
            self.unused_groups.group_changed(key_of(group))
        return is_unused

    # ---------------------------------------------------------------- PodGroups of operators

    def completed(self, group: PodGroup) -> PodGroup:
        """Return a PodGroup with missing fields filled in, such as its workload's topology or its stages' minimums.

        This applies to the PodGroups of operators and of staged vcjobs, and also updates their placeholders. It is
        repeated as their pods arrive. Any other PodGroup is returned unchanged.
        """
        job = self._cache.groups.job(key_of(group))
        if keys.TASK_STAGES in group.metadata.annotations:
            return self._of_vcjob(job, group)
        if job not in self._given and not ray.is_made_by_kuberay(group):
            return group
        self._given[job] = group
        tasks = _existing(job) if is_of_operator(group) else []
        member = self.member(tasks[-1].pod) if tasks else None
        try:
            stages.follow(self._cache, job, member, tasks)
            if member is not None:
                group = completed(group, job, tasks, member)
        except Obstacle as obstacle:
            self._cache.placeholders.give_up(job, str(obstacle))
        if is_of_operator(group) and ray.is_made_by_kuberay(group):
            self._last, self.workloads.looked_up = None, []
            group = ray.completed(group, tasks, self.workloads)
            self._track(job)
        self._stale.pop(job, None)  # its own placeholders have marked it as stale
        return group

    def _of_vcjob(self, job: Job, group: PodGroup) -> PodGroup:
        self._cache.groups.on_drop = self._dropped  # also without --gangs-from
        self._given[job] = group
        try:
            group = vcjobs.completed(self._cache, job, group, _existing(job))
        except Obstacle as obstacle:
            self._cache.placeholders.give_up(job, str(obstacle))
        self._stale.pop(job, None)  # its own placeholders have marked it as stale
        return group

    # ---------------------------------------------------------------- workloads and namespaces

    def upsert(self, workload: Workload) -> None:
        """Take in a workload that was added or changed."""
        name = name_of(workload)
        old = self.workloads.by_name.get(name)
        self.workloads.add(workload)
        self.workloads.deleted.discard(name)
        self._note(workload, regroups=old is None or _without_status(old) != _without_status(workload))
        meta, groups = workload.metadata, self._cache.groups
        if workload.is_stopped != (meta.uid in groups.stopped_owners) or _state(old) != _state(workload):
            key = f"{meta.namespace}/{generated_name(meta.uid)}"
            self.unused_groups.group_changed(key)
            generated = self._cache.cluster_state.jobs.get(key)
            groups.set_stopped(meta, [generated, *self._readers.get(name, ())], is_stopped=workload.is_stopped)
        is_group = kinds.BY_NAME[workload.source].family == kinds.GROUPS  # an owner may be another scheduler's
        if is_group and workload.note and (old is None or old.note != workload.note):
            self._cache.outbox.send(Event(reference_of(workload), "Warning", keys.REASON_INVALID, workload.note))

    def upsert_replicated(self, obj: Object) -> None:
        """Record a ReplicaSet or StatefulSet as a workload, if it has an annotation that the gang of its pods inherits.

        Objects of other kinds are ignored.
        """
        resource = KINDS[type(obj)]
        source = kinds.BY_KIND.get((resource.api_version, resource.kind))
        is_known = obj.metadata.uid in self.workloads.by_uid
        if source is not None and (is_known or any(map(kinds.is_inherited, obj.metadata.annotations))):
            self.upsert(kinds.from_metadata(source, resource.api_version, obj.metadata))

    def delete(self, uid: str) -> None:
        """Forget a deleted workload.

        An owner of pods is remembered until its pods are gone, so that they remain a gang. Otherwise they could start
        one by one before they are garbage-collected.
        """
        self._cache.groups.stopped_owners.pop(uid, None)
        if (workload := self.workloads.by_uid.get(uid)) is None:
            return
        name = name_of(workload)
        if kinds.BY_NAME[workload.source].family == kinds.OWNERS and name in self._readers:
            self.workloads.deleted.add(name)
        else:
            self.workloads.deleted.discard(name)
            self.workloads.remove(workload)
            self._note(workload, regroups=True)

    def _note(self, workload: Workload, *, regroups: bool) -> None:
        self._last = None
        for name in (name_of(workload), parent_of(workload)) if workload.parent else (name_of(workload),):
            if name in self._readers:
                self._changed[name] = regroups or self._changed.get(name, False)

    def set_namespace_queue(self, namespace: str, queue: str) -> None:
        """Set the queue of a namespace's pods that have no PodGroup and name no queue; "" for the default queue."""
        groups = self._cache.groups
        if groups.namespace_queues.get(namespace, "") == queue:
            return
        groups.namespace_queues[namespace] = queue
        for job in [job for job in self._cache.cluster_state.jobs.values() if job.namespace == namespace]:
            if job.derived is not None:
                self._stale[job] = None
            elif job.bare and not any(keys.QUEUE_NAME in task.pod.metadata.annotations for task in job.tasks.values()):
                groups.name_queue(job, groups.default_queue(namespace))

    # ---------------------------------------------------------------- deriving

    def settle(self) -> None:
        """Apply the changes that were noted during a batch of events.

        - If a workload has changed, assign its pods to gangs again.
        - Recompute each derived PodGroup that may have changed.
        - If a job has moved to another queue, check the queue annotations of its pending pods.
        """
        faults = self._cache.cluster_state.object_faults
        if self._changed:
            jobs: dict[Job, bool] = {}
            for name, regroups in self._changed.items():
                for job in self._readers.get(name, ()):
                    jobs[job] = regroups or jobs.get(job, False)
            self._changed = {}
            for job, regroups in jobs.items():
                if regroups:
                    with faults.isolate(job):
                        self._regroup(job)
                self.outdate(job)
        pod_queues = self._cache.groups.pod_queues
        while self._stale or pod_queues.moved:
            stale, self._stale = self._stale, {}
            for job in stale:
                with faults.isolate(job):
                    self._derive(job)
            pods.read_again(self._cache, pod_queues.outdated())

    def _regroup(self, job: Job) -> None:
        names = self._cache.options.scheduler_names
        for task in [task for task in _existing(job) if task.pod.spec.scheduler_name in names]:
            pods.read_again(self._cache, (task,))
            if task.job is job:
                self._track(job)

    def _derive(self, job: Job) -> None:
        derived, cache = job.derived, self._cache
        if job.obj is not None and (given := self._given.get(job)) is not None:
            group = self.completed(given)
            if (group.spec, group.metadata.annotations) != (job.obj.spec, job.obj.metadata.annotations):
                cache.groups.apply(group)
            return
        tasks = _existing(job)
        if derived is None or not tasks:
            cache.placeholders.drop(job)
            return
        member = self.member(tasks[-1].pod)
        if member is None or member.key != job.key:  # its owner was replaced
            cache.placeholders.drop(job)
            if job.obj is None:
                self._regroup(job)
            return
        origin, noted = member.origin, derived.note
        describe(derived, member)
        if derived.note not in ("", noted) and derived.about is not None and _is_of_owner(member):
            cache.outbox.send(Event(derived.about, "Warning", keys.REASON_NOT_READ, printable(derived.note)))
        self._track(job)
        try:
            is_kubernetes = origin is not None and origin.source in (kinds.POD_GROUP.name, kinds.COMPOSITE.name)
            derived.groups = (origin,) if origin is not None and origin.source == kinds.POD_GROUP.name else ()
            groups = leaves(self.workloads, origin) if origin is not None and is_kubernetes else []
            derived.groups = tuple(groups)
            stages.follow(cache, job, member, tasks)
            self._stale.pop(job, None)  # its own placeholders have marked it as stale
            group = derive(job, tasks, member, groups, cache.groups.default_queue(job.namespace))
        except Obstacle as obstacle:
            self._refuse(job, derived, obstacle)
            return
        finally:
            self._track(job)
        derived.obstacle, derived.is_missing = "", False
        derived.is_evicted_whole = any(each.is_evicted_whole for each in (*groups, *member.chain))
        derived.minimum_scale = minimum_scale(member)
        derived.never_preempts = any(each.never_preempts for each in (*groups, *member.chain))
        for each in job.tasks.values() if derived.never_preempts else ():
            each.never_preempts = True
        if job.obj is None or (group.metadata, group.spec) != (job.obj.metadata, job.obj.spec):
            cache.groups.apply(group)
        job.obj = group

    def _refuse(self, job: Job, derived: Derived, obstacle: Obstacle) -> None:
        """Keep a gang from being scheduled, because its PodGroup cannot be derived.

        A gang with pods on nodes keeps its last PodGroup, so that these pods still count against the queue. The
        exception is a gang whose defining object was deleted.
        """
        if derived.obstacle != str(obstacle) and not obstacle.is_missing:
            log.warning("gang %s: %s", job.key, obstacle)
        derived.obstacle, derived.is_missing = str(obstacle), obstacle.is_missing
        if job.obj is not None and (obstacle.is_missing or job.is_all_pending()):
            self._cache.groups.remove(job)
        self._cache.cluster_state.touched[job.key] = job


def _state(workload: Workload | None) -> str:
    return workload.summary.state if workload is not None and workload.summary is not None else ""


def _is_of_owner(member: Member) -> bool:
    return member.origin is not None and kinds.BY_NAME[member.origin.source].family == kinds.OWNERS


def _existing(job: Job) -> list[Task]:
    return [task for task in job.tasks.values() if not task.is_placeholder]


def _without_status(workload: Workload) -> Workload:
    meta = replace(workload.metadata, resource_version="", generation=0)
    return replace(
        workload,
        metadata=meta,
        succeeded=0,
        deadline=0.0,
        is_stopped=False,
        conditions=(),
        summary=None,
        spare_failures=None,
    )
