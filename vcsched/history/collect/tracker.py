"""Turns watch events into changes of job records, without any I/O.

A job's record stays in memory until the job is deleted or shelved.
"""

import logging
from collections.abc import Callable, Collection, Container, Iterator, Sequence
from copy import copy
from itertools import islice
from typing import Any
from uuid import NAMESPACE_OID, uuid5

from msgspec.structs import replace

from vcsched.history.answers import COMPLETED, ENDED, OUTSIDE_QUEUES, UNKNOWN
from vcsched.history.collect import bookings, identity, jobs, lost_nodes, sessions
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.cluster import exported
from vcsched.history.collect.gpus import holds_devices
from vcsched.history.collect.moves import Moves
from vcsched.history.collect.objects import DetailedPod, seconds
from vcsched.history.collect.pods import TrackedPod, as_text
from vcsched.history.records import DELETED, Batch, JobRecord, Progress
from vcsched.history.settings import Settings
from vcsched.kube.link import Deleted, Inbound, Upsert
from vcsched.kube.objects import Namespace, Node, Object, PodGroup, Queue, Workload, key_of
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.references import scoped_uid
from vcsched.model.namespace_queues import queue_name

log = logging.getLogger(__name__)

MOST_LABELS = 64


class Tracker:
    """Keeps the records of jobs and pods in memory, and updates them from watch events.

    `stored` has the records to start from, as `store.writes.tracked` returns them.
    """

    def __init__(self, settings: Settings, stored: Batch) -> None:
        self._settings = settings
        self._known = Catalogue(settings)
        # Jobs are indexed by namespace and `Identity.key`. With the key alone, a pod could join a job in another
        # namespace by naming the uid of that job's owner, if the owner's kind is not watched.
        self._jobs: dict[str, JobRecord] = {}
        self._members: dict[str, dict[str, TrackedPod]] = {}
        self._pods: dict[str, TrackedPod] = {}
        self._anchored: dict[str, set[str]] = {}  # jobs by the uids of their anchors
        self._written = dict[str, JobRecord]()
        self._exported = stored.objects
        self._changed: set[str] = set()
        self._moves = Moves()
        self._batch = Batch()
        self._load(stored)

    def _load(self, stored: Batch) -> None:
        for job in stored.jobs.values():
            if job is not None and (key := _key(job)) not in self._jobs:
                self._jobs[key], self._members[key], self._written[key] = job, {}, _snapshot(job)
                for uid in job.progress.anchors:
                    self._anchored.setdefault(uid, set()).add(key)
        for uid, run in stored.runs.items():
            if (owner := stored.jobs.get(run.job)) is not None:
                key = _key(owner)
                self._pods[uid] = self._members[key][uid] = TrackedPod(self._jobs[key], run.role, run)

    @property
    def known(self) -> Catalogue:
        """The index of all watched objects other than pods."""
        return self._known

    def jobs_and_pods(self) -> Iterator[tuple[JobRecord, Collection[TrackedPod]]]:
        """Yield each job with its pods."""
        return ((job, self._members[key].values()) for key, job in self._jobs.items())

    def touch(self, job: JobRecord) -> None:
        """Mark a job's record as changed, so that the next `take` returns it.

        Do nothing if the job is no longer tracked.
        """
        if _key(job) in self._jobs:
            self._changed.add(_key(job))

    def uids(self) -> set[str]:
        """Return the uids of the pods, workloads and PodGroups of all tracked jobs."""
        return {*self._pods, *self._anchored}

    def knows(self, obj: Object) -> bool:
        """Return whether an object is a pod, workload or PodGroup of a tracked job."""
        return obj.metadata.uid in self._pods or obj.metadata.uid in self._anchored

    def retire(self, shelved: Sequence[Object], now: float) -> Batch:
        """Drop from memory the ended jobs whose objects are all in `shelved`, and return the records to write.

        Those records are complete enough for `resume` to track the jobs again.
        """
        uids = dict.fromkeys(obj.metadata.uid for obj in shelved)
        keys = {_key(self._pods[uid].job) for uid in uids if uid in self._pods}
        for key in keys.union(*(self._anchored.get(uid, ()) for uid in uids)):
            job, members = self._jobs[key], self._members[key]
            if job.state in ENDED and all(uid in uids for uid in (*members, *job.progress.anchors)):
                self._batch.jobs[job.uid] = replace(job, is_tracked=False)
                for uid in members:
                    if (run := self._pods.pop(uid).run) is not None:
                        self._batch.runs[uid] = replace(run, is_tracked=False)
                self._forget(key)
        return self.take([Deleted(type(obj), key_of(obj), obj.metadata.uid) for obj in shelved], now)

    def resume(self, stored: Batch, existing: Container[str]) -> None:
        """Start tracking shelved jobs again, from their records in the database (`stored`).

        `existing` has the uids of the jobs' objects that still exist. The caller must pass those objects to `take`
        next.
        """
        stored.jobs = {uid: job for uid, job in stored.jobs.items() if job is not None and job.progress.key}
        for job in filter(None, stored.jobs.values()):
            job.progress.anchors = [uid for uid in job.progress.anchors if uid in existing]
        for uid, run in stored.runs.items():
            if run.job in stored.jobs:
                run.is_tracked = True
                self._batch.runs[uid] = copy(run)
        self._load(stored)

    def catch_up(self, messages: Sequence[Inbound], now: float, gap: float) -> Batch:
        """Apply fresh lists of all kinds after a start or an outage, and return the changed records.

        `gap` is the time at which the cluster was last observed. A tracked object that is missing from the lists was
        deleted since then, and `gap` is recorded as its end time.
        """
        self._known, self._moves = Catalogue(self._settings), Moves()
        listed = {each.obj.metadata.uid for each in messages if type(each) is Upsert}
        for uid in [*self._pods.keys() - listed, *self._anchored.keys() - listed]:
            self._delete(uid, gap, UNKNOWN)
        self._batch.objects, self._exported = dict.fromkeys(self._exported), {}
        self._changed.update(self._jobs)
        return self.take(messages, now, gap)

    def take(self, messages: Sequence[Inbound], now: float, gap: float | None = None) -> Batch:
        """Process watch events, and return the records that they have changed. For `gap`, see `catch_up`."""
        # Events of different kinds arrive in any order, so owners are added before their pods and removed after them.
        upserts = [each.obj for each in messages if type(each) is Upsert]
        others = [obj for obj in upserts if type(obj) is not DetailedPod]
        were_down, was_restricted = set(self._known.down_nodes), bool(self._known.restrictions)
        self._moves.note_edits(others, self._known)
        _for_each(lambda obj, _: self._known.add(obj), others, now)
        if down := self._known.down_nodes.keys() - were_down:
            self._changed.update(_key(pod.job) for pod in self._pods.values() if pod.run and pod.run.node in down)
        pods = [obj for obj in upserts if type(obj) is DetailedPod]
        _for_each(self._place, pods, now)
        _for_each(self._take_owner, others, now)
        _for_each(self._update, pods, now)  # last, since an evicted pod names another job
        self._note_workflows(others)
        self._refresh(now, gap)
        for each in messages:
            if type(each) is Deleted:
                self._delete(each.uid, now, DELETED)
                self._export(each.kind, each.key)
        if was_restricted and not self._known.restrictions:
            self._moves.note_open_queues()
        self._refresh(now, None)
        batch, self._batch = self._batch, Batch()
        batch.seen = now
        return batch

    def _place(self, pod: DetailedPod, now: float) -> None:
        """Assign a pod to its job, creating the job's record if necessary.

        A pod that is still waiting is reassigned if it now belongs to another job. The exception is a pod whose job's
        owner was deleted: that pod stays in its job.
        """
        uid = pod.metadata.uid
        old = self._pods.get(uid)
        owner = old.job.progress.owner if old is not None else ""
        if old is not None and (not old.is_waiting or (owner and owner not in self._known.by_uid)):
            return
        if pod.spec.scheduler_name in self._settings.scheduler_names:
            found = identity.of_pod(self._known, pod)
        else:
            found = identity.of_outside_pod(self._known, pod) if holds_devices(self._known, pod) else None
        if found is None:
            return
        job = self._job(found, pod, now)
        job.limit_seconds = pod.spec.active_deadline_seconds or job.limit_seconds
        job.user = job.user or as_text(sessions.user_of(pod))
        if old is not None and old.job is not job:
            del self._members[_key(old.job)][uid]
            self._changed.add(_key(old.job))
            self._discard_if_unused(_key(old.job))
        self._pods[uid] = self._members[_key(job)][uid] = TrackedPod(job, as_text(found.role))
        for owner_of_pod in self._known.controllers(pod):
            if kinds.is_job(owner_of_pod) and not job.is_outside:
                self._discard_if_unused(scoped_uid(job.namespace, owner_of_pod.metadata.uid))

    def _take_owner(self, obj: Object, now: float) -> None:
        self._export(type(obj), key_of(obj))
        if type(obj) is Namespace:
            self._batch.namespaces[obj.metadata.name] = seconds(obj.metadata.creation_timestamp, 0.0)
        anchored = self._anchored.get(obj.metadata.uid, set())
        self._changed |= anchored
        found = identity.without_pods(self._known, obj, self._settings.scheduler_names)
        if found is not None and (not anchored or scoped_uid(obj.metadata.namespace, found.key) in anchored):
            self._job(found, obj, now)

    def _note_workflows(self, objects: Sequence[Object]) -> None:
        """Mark the steps of the workflows among `objects` that have completed as changed."""
        workflows = (obj for obj in objects if type(obj) is Workload and not kinds.is_job(obj))
        if uids := {each.metadata.uid for each in workflows if each.summary and each.summary.state == COMPLETED}:
            self._changed.update(key for key, job in self._jobs.items() if job.progress.steps_of in uids)

    def _update(self, pod: DetailedPod, now: float) -> None:
        if (tracked := self._pods.get(pod.metadata.uid)) is not None:
            before = copy(tracked.run)
            tracked.update(pod, self._known, self._name_of, now)
            is_read = self._settings.prometheus_url and not tracked.job.is_outside
            tracked.latest = pod if is_read and tracked.is_running else None
            self._changed.add(key := _key(tracked.job))
            if not (tracked.is_leaving or tracked.is_helper or tracked.job.is_outside):
                self._moves.note_pod(key, pod, self._members[key])
            if tracked.run is not None and tracked.run != before:
                self._batch.runs[tracked.run.uid] = copy(tracked.run)

    def _delete(self, uid: str, at: float, reason: str) -> None:
        self._known.remove(uid)
        for key in self._anchored.pop(uid, ()):
            progress = self._jobs[key].progress
            progress.anchors = [each for each in progress.anchors if each != uid]
            self._changed.add(key)
        if (pod := self._pods.pop(uid, None)) is not None:
            pod.end(at, reason)
            del self._members[_key(pod.job)][uid]
            self._changed.add(_key(pod.job))
            if pod.run is not None:
                self._batch.runs[uid] = replace(pod.run, is_tracked=False)

    def _job(self, found: identity.Identity, obj: Object, now: float) -> JobRecord:
        """Return the record of the job that an object belongs to. The record is created or updated from the object."""
        key, named = scoped_uid(obj.metadata.namespace, found.key), self._known.by_uid.get(found.key, obj).metadata
        if (job := self._jobs.get(key)) is None:
            # A key that is no object's uid can be used again, by another job.
            uid = found.key if found.key == named.uid else str(uuid5(NAMESPACE_OID, f"{found.key} {named.uid}"))
            job = self._jobs[key] = JobRecord(
                uid=uid, namespace=named.namespace, kind=as_text(found.kind), name=as_text(found.name), submitted=now,
                priority=found.priority, progress=Progress(key=found.key), is_outside=found.is_outside,
            )  # fmt: skip
            self._members[key] = {}
        if job.is_outside:
            job.queue = OUTSIDE_QUEUES
        elif not job.queue or (isinstance(obj, DetailedPod | PodGroup) and not found.is_helper):
            # A workload only predicts these.
            self._set_queue(job, found.queue or job.queue)
            job.min_member, job.priority = max(1, min(found.min_member, 2**31)), found.priority or job.priority
        created = seconds(named.creation_timestamp, now)
        job.submitted, job.created = min(job.submitted, created), min(job.created or created, created)
        job.user = job.user or as_text(found.user)
        # Some labels differ from pod to pod, such as an array's index. A further pod is no edit of the job.
        kept = job.labels if job.started is not None and self._members[key] else {}
        job.labels = dict(islice((job.labels | found.own_labels | kept | found.labels).items(), MOST_LABELS))
        job.progress.owner = found.owner or job.progress.owner
        job.progress.steps_of = as_text(found.steps_of) or job.progress.steps_of
        job.progress.is_owner_unknown |= found.is_owner_unknown
        job.progress.anchors = sorted({*job.progress.anchors, *found.anchors})
        for uid in found.anchors:
            self._anchored.setdefault(uid, set()).add(key)
        self._changed.add(key)
        return job

    def _set_queue(self, job: JobRecord, named: str) -> None:
        if job.started is None or not self._known.restrictions:  # otherwise only the scheduler moves it
            job.queue = as_text(queue_name(named or self._settings.default_queue, job.namespace))

    def _name_of(self, uid: str) -> str:
        found = [self._pods[uid].job] if uid in self._pods else [self._jobs[key] for key in self._anchored.get(uid, ())]
        return f"{found[0].namespace}/{found[0].name}" if found else ""

    def _discard_if_unused(self, key: str) -> None:
        """Delete a job's record if the job never started and has no pods left.

        This happens when its pods turn out to belong to another job.
        """
        if (job := self._jobs.get(key)) is not None and job.started is None and not self._members[key]:
            self._batch.jobs[job.uid] = None
            self._forget(key)

    def _forget(self, key: str) -> None:
        for uid in self._jobs.pop(key).progress.anchors:
            self._anchored[uid].discard(key)
        del self._members[key]
        self._written.pop(key, None)
        self._changed.discard(key)
        self._moves.forget(key)

    def _refresh(self, now: float, gap: float | None) -> None:
        self._changed |= self._moves.stale
        while self._changed:
            job = self._jobs[key := self._changed.pop()]
            try:
                if (queue := self._moves.take_queue(key, job, self._members[key], self._known)) is not None:
                    self._set_queue(job, queue)
                for run in lost_nodes.follow(job, self._members[key].values(), self._known, now):
                    self._batch.runs[run.uid] = copy(run)
                old = self._written.get(key)
                if job.started is not None and (old is None or old.started is None):
                    job.progress.is_queue_provisional = bool(self._known.restrictions)
                jobs.refresh(job, self._members[key].values(), self._known, now, gap)
                for booking in bookings.rebook(old or job, job, self._members[key].values(), now):
                    self._batch.bookings[job.uid, booking.since] = booking
            except Exception:
                log.exception("the state of job %s/%s could not be recorded", job.namespace, job.name)
            if job.state in ENDED:
                self._moves.forget(key)
            job.is_tracked = bool(self._members[key] or job.progress.anchors)
            if not job.is_tracked:
                kept = Progress(failure=job.progress.failure, peers=job.progress.peers, steps_of=job.progress.steps_of)
                self._batch.jobs[job.uid] = replace(job, progress=kept)
                self._forget(key)
            elif job != self._written.get(key):
                self._batch.jobs[job.uid] = self._written[key] = _snapshot(job)

    def _export(self, kind: type[Object], name: str) -> None:
        if kind in (Node, Queue):
            key, body = f"{kind.__name__}/{name}", exported(self._known.get(kind, name))
            if self._exported.pop(key, None) != body:
                self._batch.objects[key] = body
            if body is not None:
                self._exported[key] = body


def _key(job: JobRecord) -> str:
    return scoped_uid(job.namespace, job.progress.key)


def _for_each(step: Callable[[Any, float], None], objects: Sequence[Object], now: float) -> None:
    for obj in objects:
        try:
            step(obj, now)
        except Exception:
            log.exception("%s %s could not be recorded", type(obj).__name__, key_of(obj))


def _snapshot(job: JobRecord) -> JobRecord:
    """Return a copy of a job's record for the writing thread.

    The copy may share lists and dicts with the original, because those are replaced rather than changed.
    """
    return replace(job, progress=copy(job.progress))
