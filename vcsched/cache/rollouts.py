"""Gangs of Deployments and StatefulSets while they are updated or scaled down (docs/concepts/gangs.md#rolling-updates).

Each ReplicaSet of a Deployment is a job, and the Deployment creates further pods only when the first new ones are
ready. So no revision has the gang's minimum by itself. The running pods of the other revisions count towards it; if
there are none, placeholders stand for the pods that the newest revision still gets.
"""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.handlers import pods
from vcsched.cache.status_sums import HOLDS
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, ReplicaSet, StatefulSet
from vcsched.kube.objects.pod import PodStatus
from vcsched.model import readiness
from vcsched.model.gotext import parse_int
from vcsched.model.status import BINDING, BOUND, PENDING
from vcsched.model.waiting.notes import Mark

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task

MOST_PLACEHOLDERS = 10_000  # for all gangs together: a Deployment may ask for any number


class Rollouts:
    """Lowers the minima of revisions, and keeps their placeholders. A StatefulSet is its own only revision."""

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._revisions: dict[str, dict[str, ReplicaSet | StatefulSet]] = {}  # that have replicas, by workload and uid
        self._unsettled: set[str] = set()  # workloads that have changed, or whose minimum depends on their pods
        self._lowered: dict[Job, int] = {}
        self._placeholders: dict[Job, list[Task]] = {}
        self._numbers = count()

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

    def held(self) -> list[Task]:
        """Return the placeholders that have a node."""
        return [task for job in self._placeholders for task in self.placeholders(job) if task.node is not None]

    def placeholders(self, job: Job) -> list[Task]:
        """Return the placeholders of a job, without those that a trial has started or deleted."""
        return [task for task in self._placeholders.get(job, ()) if task.is_placeholder and task.uid in job.tasks]

    def refresh(self) -> None:
        """Bring minima and placeholders up to date for a session."""
        lowered: dict[Job, int] = {}
        superseded: set[Job] = set()  # once admitted, they would keep the newest revision out of its queue
        sizes: dict[Job, int] = {}  # how many pods and placeholders a job is to have
        for workload in sorted(self._unsettled):
            revisions = sorted(self._revisions[workload].values(), key=lambda each: _number(each, keys.REVISION))
            jobs = {job: each for each in revisions for job in self._jobs(each)}
            running = sum([self._running(job) for job in jobs])
            for job, revision in jobs.items():
                others = running - self._running(job)
                size = min(job.stated_minimum, _number(revision, keys.DESIRED_REPLICAS) or revision.spec.replicas)
                if revision is revisions[-1] and not others and (revisions[:-1] or self.placeholders(job)):
                    sizes[job] = size
                else:
                    size = max(1, min(size - others, revision.spec.replicas))
                if running and size < job.stated_minimum:
                    lowered[job] = size
                if revision is not revisions[-1] and others == running and revision.spec.replicas < job.stated_minimum:
                    superseded.add(job)
                    lowered.setdefault(job, 0)
            if not revisions[:-1] and not any(job in lowered or job in sizes for job in jobs):
                self._unsettled.remove(workload)
        for job in self._lowered | lowered:
            if self._cache.cluster_state.jobs.get(job.key) is job:
                self._cache.groups.lower_minimum(job, lowered.get(job, 0), is_superseded=job in superseded)
        self._lowered = lowered
        allowed = MOST_PLACEHOLDERS
        for job in dict.fromkeys([*self._placeholders, *sizes]):
            allowed -= self._fill(job, sizes.get(job, 0), allowed)

    def _jobs(self, revision: ReplicaSet | StatefulSet) -> list[Job]:
        """Return the generated or derived group of a revision. A PodGroup that a user wrote is followed as written."""
        meta, jobs = revision.metadata, self._cache.cluster_state.jobs
        names = f"podgroup-{meta.uid}", f"{KINDS[type(revision)].kind.lower()}:{meta.name}:{meta.uid[-8:]}"
        return [jobs[key] for key in [f"{meta.namespace}/{name}" for name in names] if key in jobs]

    def _running(self, job: Job) -> int:
        return readiness.holding(job.counts) - len([task for task in self.placeholders(job) if HOLDS[task.status]])

    def _fill(self, job: Job, size: int, allowed: int) -> int:
        """Add or remove placeholders until a job has `size` tasks; return how many placeholders it has."""
        cache, kept, has_node = self._cache, list["Task"](), self._running(job) > 0
        live = [t for t in job.tasks.values() if not t.is_placeholder and (t.status == PENDING or HOLDS[t.status])]
        missing = size - len(live) if live and size - len(live) <= allowed else 0
        heirs = [task for task in live if task.status == PENDING]
        for task in self.placeholders(job):
            is_holding = has_node and HOLDS[task.status] and task.node is not None
            if len(kept) < missing and (is_holding or task.status == PENDING):
                kept.append(task)
                continue
            if is_holding and heirs:
                heirs.pop().marked = Mark("", "", None, task.node_name)
            pods.remove(cache, task)
        while len(kept) < missing:
            kept.append(self._add_placeholder(live[0]))
        if not any(task.status == BINDING for task in live):
            for task in [task for task in kept if task.status == BINDING]:
                cache.accounting.place(task, BOUND, task.node)
                cache.accounting.touch(job)
        self._placeholders[job] = kept
        if not kept:
            del self._placeholders[job]
        return len(kept)

    def _add_placeholder(self, like: Task) -> Task:
        pod, number = like.pod, next(self._numbers)
        meta = replace(pod.metadata, name=f"(future) {like.name}-{number}", uid=f"{like.uid} future {number}")
        # A gate of the existing pod would never be removed from its copy.
        spec = replace(pod.spec, node_name="", scheduling_gates=())
        task = pods.build(self._cache, replace(pod, metadata=meta, spec=spec, status=PodStatus()), ours=True)
        task.is_placeholder, task.job_key = True, like.job_key
        pods.insert(self._cache, task, PENDING)
        return task


def _workload(revision: ReplicaSet | StatefulSet) -> str:
    """Return a key for the Deployment of a revision, or for the revision itself if it has none."""
    meta = revision.metadata
    uids = [owner.uid for owner in meta.owner_references if owner.controller and owner.kind == "Deployment"]
    return f"{meta.namespace}/{uids[0] if uids else meta.uid}"


def _number(revision: ReplicaSet | StatefulSet, annotation: str) -> int:
    return max(0, parse_int(revision.metadata.annotations.get(annotation, ""), 32) or 0)
