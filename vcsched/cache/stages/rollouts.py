"""Gangs of Deployments and StatefulSets during an update or a scale-down (docs/scheduling/gangs.md#rolling-updates).

Each ReplicaSet (revision) of a Deployment is a job. In a rolling update, the Deployment creates a few new pods, and
more only when these are ready. If the new pods had to wait for the gang's whole minimum, the update would never
proceed. The running pods of the other revisions therefore count towards the minimum. If no such pods run, placeholders
stand for the pods that the newest revision will still get.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.stages.placeholders import Slot, live_pods
from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.objects import KINDS, Pod, ReplicaSet, StatefulSet
from vcsched.kube.objects.pod import PodStatus
from vcsched.kube.objects.workload import Role
from vcsched.model import readiness
from vcsched.model.gotext import parse_int
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Rollouts:
    """Lowers the gang minimum of each revision during a rolling update, and keeps placeholders for its missing pods.

    A revision is a ReplicaSet of a Deployment; a StatefulSet counts as a single revision.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._revisions: dict[str, dict[str, ReplicaSet | StatefulSet]] = {}  # that have replicas, by workload and uid
        self._unsettled: set[str] = set()  # workloads that have changed, or whose minimum depends on their pods
        self._followed: dict[Job, None] = {}  # the jobs of those, as of the last session
        self._starting: set[Job] = set()

    def changed(self, old: object, new: object) -> None:
        """Note that a ReplicaSet or StatefulSet was added, changed or deleted. Other objects are ignored."""
        if isinstance(old, (ReplicaSet, StatefulSet)) and old.spec.replicas:
            self._revisions.get(_workload(old), {}).pop(old.metadata.uid, None)
            if not self._revisions.get(_workload(old)):
                self._revisions.pop(_workload(old), None)
                self._unsettled.discard(_workload(old))
        if isinstance(new, (ReplicaSet, StatefulSet)) and new.spec.replicas:
            self._revisions.setdefault(_workload(new), {})[new.metadata.uid] = new
            self._unsettled.add(_workload(new))

    def is_starting(self, job: Job) -> bool:
        """Return whether a job is the newest revision of an updated workload, and has to start its gang by itself.

        That is so while the job is below its minimum and no pod of another revision holds resources.
        """
        return job in self._starting

    def refresh(self) -> None:
        """Update the minimums and placeholders of the gangs that are in a rolling update, before a session."""
        cache, before, self._followed = self._cache, self._followed, {}
        for workload in sorted(self._unsettled):
            revisions = list(self._revisions[workload].values())
            first = next((job for each in revisions for job in self._jobs(each)), None)
            with cache.cluster_state.object_faults.isolate(first):
                if not self._follow(sorted(revisions, key=lambda r: _number(r, keys.REVISION))):
                    self._unsettled.remove(workload)
        for job in [job for job in before if job not in self._followed]:
            with cache.cluster_state.object_faults.isolate(job):
                self._stop_starting(job)
                job.other_revisions = ()
                if cache.cluster_state.jobs.get(job.key) is job:
                    cache.groups.lower_minimum(job, 0, is_superseded=False)

    def _follow(self, revisions: list[ReplicaSet | StatefulSet]) -> bool:
        """Update the jobs of a workload's revisions, given oldest first.

        Return whether the workload must be checked again in the next session, because the minima depend on its pods.
        """
        jobs = {job: each for each in revisions for job in self._jobs(each)}
        if all(job.stated_minimum <= 1 for job in jobs):
            return len(revisions) > 1  # the gang may be still to come
        running = {job: readiness.holding(job.counts_of_existing()) for job in jobs}
        for job, revision in jobs.items():
            others, is_newest = sum(running.values()) - running[job], revision is revisions[-1]
            whole = min(job.stated_minimum, _number(revision, keys.DESIRED_REPLICAS) or revision.spec.replicas)
            is_updated = len(revisions) > 1 or self.is_starting(job)
            if is_newest and is_updated and not others and running[job] < whole and (live := live_pods(job)):
                self._starting.add(job)
                is_waiting = any(task.status == PENDING for task in live)
                self._cache.placeholders.update(job, _Copies(live[0], whole), is_waiting=is_waiting)
            else:
                self._stop_starting(job)
            if self._cache.cluster_state.jobs.get(job.key) is not job:  # it had only placeholders
                continue
            has_placeholders = self._cache.placeholders.awaited(job)[0] > 0
            size = whole if has_placeholders else max(1, min(whole - others, revision.spec.replicas))
            is_lowered = size < job.stated_minimum and (any(running.values()) or self.is_starting(job))
            # Once admitted, an old revision that cannot start would keep the newest out of its queue.
            is_superseded = not (is_newest or running[job]) and revision.spec.replicas < job.stated_minimum
            self._cache.groups.lower_minimum(job, size if is_lowered else 0, is_superseded=is_superseded)
            job.other_revisions = tuple(other for other in jobs if other is not job and running[other])
            if is_lowered or is_updated:
                self._followed[job] = None
        return len(revisions) > 1 or any(job in self._followed for job in jobs)

    def _stop_starting(self, job: Job) -> None:
        if job in self._starting:
            self._starting.remove(job)
            self._cache.placeholders.drop(job)

    def _jobs(self, revision: ReplicaSet | StatefulSet) -> list[Job]:
        """Return the jobs of a revision that have a generated or derived PodGroup.

        A job whose PodGroup a user wrote is left out, because its minimum applies as written.
        """
        meta, jobs = revision.metadata, self._cache.cluster_state.jobs
        names = generated_name(meta.uid), f"{KINDS[type(revision)].kind.lower()}:{meta.name}:{meta.uid[-8:]}"
        return [jobs[key] for key in [f"{meta.namespace}/{name}" for name in names] if key in jobs]


class _Copies:
    """Predicts the missing pods of a ReplicaSet or StatefulSet: copies of the pod `like`, up to `most` in all."""

    def __init__(self, like: Task, most: int) -> None:
        self._like, self.most, self.obstacle = like, most, ""

    def slots(self, present: list[Task]) -> list[Slot]:
        return [Slot(Role(name=self._like.role), number) for number in range(len(present), self.most)]

    def pod(self, slot: Slot) -> Pod:
        like, pod = self._like, self._like.pod
        meta = replace(pod.metadata, name=f"(future) {like.name}-{slot.number}", uid=f"{like.uid} future {slot.number}")
        volumes = tuple(volume for volume in pod.spec.volumes if volume.ephemeral is None)
        spec = replace(pod.spec, node_name="", scheduling_gates=(), volumes=volumes)
        return replace(pod, metadata=meta, spec=spec, status=PodStatus(phase="Pending"))


def _workload(revision: ReplicaSet | StatefulSet) -> str:
    """Return a key for the Deployment of a revision, or for the revision itself if it has none."""
    meta = revision.metadata
    uids = [owner.uid for owner in meta.owner_references if owner.controller and owner.kind == "Deployment"]
    return f"{meta.namespace}/{uids[0] if uids else meta.uid}"


def _number(revision: ReplicaSet | StatefulSet, annotation: str) -> int:
    return max(0, parse_int(revision.metadata.annotations.get(annotation, ""), 32) or 0)
