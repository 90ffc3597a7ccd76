"""Resumes *deferred* Jobs, which stay suspended until their dependencies are met and they fit their ResourceQuotas.

This is a part of the PodGroup controller; see also `kube.workloads.deferred`. It watches only the Jobs that have the
label `keys.AUTO_RESUME`, and keeps no state of its own.

The API server charges a ResourceQuota pod by pod. Two gangs that are resumed together could each get half of the quota
and deadlock. In a namespace with a quota, a single worker therefore decides about all Jobs, from freshly read objects.
"""

import asyncio
import math
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from datetime import datetime

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import (
    Note,
    Obj,
    annotations_of,
    at,
    controller_of,
    labels_of,
    name_of,
    namespace_of,
    seconds,
)
from vcsched.controllers.settings import Settings
from vcsched.controllers.store import Index
from vcsched.controllers.watches import PartialObjectWatch, Reflection
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import Object
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads import deferred, status
from vcsched.kube.workloads.kinds import JOB
from vcsched.model.rules.quota import KEEPS_PLACE_S
from vcsched.model.rules.quota_room import QuotaRoom, missing_pods

FIRST_POD_S = 60.0
"""How long ResourceQuota stays reserved for a resumed Job that has no pod yet.

The time is limited because a webhook may refuse the Job's pods for ever.
"""
_GATHER_S = 0.5  # Jobs that are released within this time are resumed in order of their age

GroupFor = Callable[[Obj, Obj], Awaitable[Obj | None]]
"""Returns the PodGroup to generate for a pod and its Job; None if the pod names a group."""


class DeferredJobs:
    """Resumes Jobs that were created suspended, once their dependencies are met and they fit the ResourceQuotas.

    It first creates each Job's PodGroup, on which the scheduler records when the dependencies are met.
    """

    def __init__(self, cluster: Cluster, settings: Settings, group_for: GroupFor) -> None:
        self._cluster, self._settings, self._group_for = cluster, settings, group_for
        self._groups = cluster.stores[kinds.POD_GROUP]
        self._work = WorkQueue("deferred", self._reconcile)
        self._jobs = PartialObjectWatch(Object)
        self._jobs.store.subscribe(self._work.add_changed)
        self._namespaces = Index(self._jobs.store, namespace_of)
        self._turns = WorkQueue("deferred-quota", self._resume_in_turn)
        self._has_quotas = asyncio.Event()
        self._jobs.store.subscribe(self._job_changed)
        self._groups.subscribe(self._group_changed)

    async def run(self) -> None:
        watch = Reflection(self._cluster.client, self._jobs, kinds.BATCH_JOB, vital=False, selector=keys.AUTO_RESUME)
        work = [each.run(self._settings.workers) for each in (self._work, self._turns)]
        await asyncio.gather(watch.run(), *work, *map(self._watch_rules, (kinds.RESOURCE_QUOTA, kinds.LIMIT_RANGE)))

    async def _watch_rules(self, resource: Resource) -> None:
        await self._has_quotas.wait()
        rules = PartialObjectWatch(Object)
        rules.store.subscribe(self._room_changed)
        await Reflection(self._cluster.client, rules, resource, vital=False).run()

    def _room_changed(self, old: Obj | None, new: Obj | None) -> None:
        if (namespace := namespace_of(new or old or {})) in self._namespaces:
            self._turns.add(namespace, _GATHER_S)

    def _job_changed(self, old: Obj | None, new: Obj | None) -> None:
        if old and labels_of(old).get(keys.AUTO_RESUME) == deferred.RESUMED:
            self._room_changed(old, new)

    def _group_changed(self, old: Obj | None, new: Obj | None) -> None:
        is_changed = annotations_of(old) != annotations_of(new) or _is_pending(old) != _is_pending(new)
        if self._jobs.store.objects and (group := new or old) and is_changed:
            self._work.add(f"{namespace_of(group)}/{at(controller_of(group), 'name')}")

    async def _reconcile(self, key: str) -> None:
        job = await self._cluster.get(kinds.BATCH_JOB, key) if self._jobs.store.get(key) else None
        if job is None or not self._is_served(job):
            return
        with self._reporting(job):
            if (left_s := _promised_for_s(job)) > 0:
                self._work.add(key, left_s)
            elif not deferred.is_deferred(job):  # it was resumed, so a later suspension is not ours to end
                await self._patch(job, {"metadata": deferred.RESUME["metadata"]})
            elif not await self._is_due(job):
                await self._name_quota(job, "")
            elif await self._rules(kinds.RESOURCE_QUOTA, namespace_of(job)):
                self._has_quotas.set()
                self._turns.add(namespace_of(job), _GATHER_S)
            else:
                await self._patch(job, deferred.RESUME)

    async def _resume_in_turn(self, namespace: str) -> None:
        """Resume a namespace's suspended Jobs that fit its quotas and wait for nothing else, oldest first."""
        # The Jobs are read before the quotas. A pod that is created in between then counts both as still missing from
        # its Job and as used quota. In the other order it would count as neither.
        listed = self._cluster.items(kinds.BATCH_JOB, namespace, labelSelector=keys.AUTO_RESUME)
        jobs = [job async for job in listed if self._is_served(job)]
        quotas = await self._rules(kinds.RESOURCE_QUOTA, namespace)
        room = QuotaRoom(quotas, await self._rules(kinds.LIMIT_RANGE, namespace))
        pending = [
            each for each in self._groups.objects.values() if namespace_of(each) == namespace and _is_pending(each)
        ]
        oldest = min([seconds(each["metadata"]["creationTimestamp"]) for each in pending], default=math.inf)
        failure: Exception | None = None
        for job in sorted(jobs, key=_turn):
            try:
                with self._reporting(job):
                    await self._take_turn(job, room, oldest)
            except (ApiError, ValueError) as error:
                failure = error
            await asyncio.sleep(0)  # a long line must not hold up the lease
        if failure is not None:
            raise failure

    async def _take_turn(self, job: Obj, room: QuotaRoom, oldest: float) -> None:
        """Resume a Job if it waits only for ResourceQuota, and fits into `room`, the quota that is left.

        If the Job is resumed, now or earlier, the pods that it has yet to create are deducted from `room`.

        `oldest` is the creation time of the namespace's oldest PodGroup that is not admitted. Once that PodGroup has
        waited `KEEPS_PLACE_S`, a younger Job is resumed only if the scheduler has admitted the Job.
        """
        if _promised_for_s(job) > 0:
            room.promise(job)
        elif deferred.is_deferred(job) and await self._is_due(job):
            group = self._groups.get(f"{namespace_of(job)}/{deferred.group_name(job)}")
            is_later = oldest < min(time.time() - KEEPS_PLACE_S, seconds(at(group, "metadata", "creationTimestamp")))
            if (obstacle := room.obstacle(job)) or (is_later and _is_pending(group)):
                await self._name_quota(job, obstacle)
                return
            meta = deferred.RESUME["metadata"] | {"labels": {keys.AUTO_RESUME: deferred.RESUMED}}
            try:
                await self._patch(job, deferred.RESUME | {"metadata": meta})
            except ApiError as error:
                if error.worth_a_retry or error.status == 409:  # it may have been resumed, or will be soon
                    room.promise(job)
                raise
            room.promise(job)

    def _is_served(self, job: Obj) -> bool:
        is_ours = at(job, "spec", "template", "spec", "schedulerName") in self._settings.scheduler_names
        return is_ours and keys.AUTO_RESUME in labels_of(job) and not at(job, "metadata", "deletionTimestamp")

    async def _is_due(self, job: Obj) -> bool:
        """Return whether a suspended Job can be resumed, ResourceQuotas aside. Also create or update its PodGroup."""
        group = await self._ensure_group(job)
        is_free = group is None or not deferred.after_of(job) or deferred.is_released(job, group)
        return is_free and deferred.resumes_itself(job)

    async def _rules(self, resource: Resource, namespace: str) -> list[Obj]:
        try:
            return [each async for each in self._cluster.items(resource, namespace)]
        except ApiError as error:
            if error.status not in (403, 404):  # an older role may not list them
                raise
        return []

    async def _name_quota(self, job: Obj, obstacle: str) -> None:
        if obstacle != deferred.awaited_quota(job):
            await self._patch(job, {"metadata": {"annotations": {keys.AWAITED_QUOTA: obstacle or None}}})

    @contextmanager
    def _reporting(self, job: Obj) -> Iterator[None]:
        try:
            yield
        except ApiError as error:
            if not error.worth_a_retry and error.status not in (404, 409):
                self._cluster.record(kinds.BATCH_JOB, job, Note("FailedResume", error.message))
            raise

    async def _ensure_group(self, job: Obj) -> Obj | None:
        """Create or update the PodGroup that stands for a deferred Job, and return it.

        Return None if the Job's pods name a group of their own; the scheduler then holds back the pods instead.
        """
        meta, after = job["metadata"], deferred.after_of(job)
        if (group := self._groups.get(f"{meta['namespace']}/{deferred.group_name(job)}")) is None:
            pod = deferred.expected_pod(job["spec"]["template"], meta["namespace"], meta["name"], meta["uid"])
            if (wanted := await self._group_for(pod, job)) is None:
                return None
            wanted["metadata"]["annotations"] = annotations_of(wanted) | {keys.AFTER: after}
            wanted["metadata"]["labels"] = labels_of(wanted) | {keys.AUTO_RESUME: "true"}
            group, _ = await self._cluster.ensure(kinds.POD_GROUP, wanted)
        if annotations_of(group).get(keys.AFTER) != after:
            return await self._cluster.patch(kinds.POD_GROUP, group, {"metadata": {"annotations": {keys.AFTER: after}}})
        return group

    async def _patch(self, job: Obj, patch: Obj) -> None:
        """Patch a Job, failing with a conflict if the Job has changed since it was fetched.

        Otherwise the patch could resume a Job that its user has just suspended.
        """
        meta = patch["metadata"] | {"resourceVersion": job["metadata"]["resourceVersion"]}
        await self._cluster.patch(kinds.BATCH_JOB, job, patch | {"metadata": meta})


def _is_pending(group: Obj | None) -> bool:
    return group is not None and at(group, "status", "phase") in (None, "", "Pending")


def _turn(job: Obj) -> tuple[bool, str, str]:
    """Return the sort key for handing out ResourceQuota: Jobs that are already resumed first, then the oldest first."""
    return deferred.is_deferred(job), job["metadata"]["creationTimestamp"], name_of(job)


def _promised_for_s(job: Obj) -> float:
    """Return for how many more seconds quota stays reserved for the missing pods of a resumed Job."""
    if labels_of(job)[keys.AUTO_RESUME] != deferred.RESUMED or at(job, "spec", "suspend") or not missing_pods(job):
        return 0.0
    if JOB.status_of(job).state in (status.COMPLETED, status.FAILED):
        return 0.0
    started = at(job, "status", "startTime")
    conditions = at(job, "status", "conditions") or ()
    is_unseen = any(each["type"] == "Suspended" and each["status"] == "True" for each in conditions)
    if not started or is_unseen or at(job, "status", "active"):
        return math.inf
    return datetime.fromisoformat(started).timestamp() + FIRST_POD_S - time.time()
