"""Deletes finished jobs from the cluster some days after their end, if an administrator has enabled that.

Only shelved jobs are considered. All pods of a shelved job have ended, and no other job depends on it. A job is deleted
only if the database has recorded its end, and the live object still shows the same state. Nothing is remembered between
passes.

A job is kept if any of its objects owns a PersistentVolumeClaim, because Kubernetes would delete the claim too.
"""

import asyncio
import logging
from collections.abc import Callable
from functools import partial

import msgspec

from vcsched.history import metrics
from vcsched.history.collect.intake import NAMES_AT_ONCE, Read
from vcsched.history.collect.objects import Vcjob
from vcsched.history.store import writes
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import REASON_DELETED_AFTER_END
from vcsched.kube.link import Event, Reference
from vcsched.kube.objects import KINDS, Object, PersistentVolumeClaim, VolcanoJob, Workload, key_of
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.objects.workload import Summary
from vcsched.kube.watch.ended_jobs import EndedJobs, name_of
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.references import controller_uid
from vcsched.kube.write.events import Recorder

log = logging.getLogger(__name__)

PASS_EVERY_S = 3600.0
PAUSE_S = 0.2
"""The pause after each deletion, which gives Kubernetes' garbage collector time for the job's pods and PodGroup."""


class _Claims(msgspec.Struct):
    items: list[Object]


class Deleter:
    """Deletes jobs from the cluster `after_days` days after they have ended.

    `shelf` returns the shelved jobs, which are the candidates. It returns None while deleting is unsafe: when the
    watches are down, or when some ended jobs may not be in the database yet.
    """

    def __init__(self, client: Client, read: Read, shelf: Callable[[], EndedJobs | None], after_days: int) -> None:
        self._client = client
        self._read = read
        self._shelf = shelf
        self._after_days = after_days
        self._recorder = Recorder(client, "vcsched-history")

    async def delete_due(self, now: float) -> None:
        """Make one pass over the ended jobs, and delete those that are old enough. Stop if the watches break."""
        shelf, refused = self._shelf(), set[Resource]()
        claim_owners: dict[str, set[str]] = {}
        names = shelf.names() if shelf is not None else []
        while shelf is not None and names:
            owners = [obj for name in names[-NAMES_AT_ONCE:] for obj in shelf.outermost(name) if _is_free(obj)]
            del names[-NAMES_AT_ONCE:]
            ends = await self._read(partial(writes.ends, uids=[obj.metadata.uid for obj in owners]))
            for obj in owners:
                if self._shelf() is not shelf:
                    return
                is_due = ends.get(obj.metadata.uid, now) <= now - self._after_days * 86400
                if is_due and (resource := _resource_of(obj)) not in refused and obj in shelf.outermost(name_of(obj)):
                    parts = {each.metadata.uid for each in shelf.copies([name_of(obj)])}
                    if parts & claim_owners.get(namespace := obj.metadata.namespace, set()):
                        continue  # the last list is enough to keep a job, but not to delete one
                    try:
                        claim_owners[namespace] = await self._claim_owners(namespace)
                        if not parts & claim_owners[namespace]:
                            await self._delete(resource, obj)
                    except ApiError as error:
                        if error.status == 403:
                            refused.add(resource)
                        if error.status not in (404, 409):
                            log.warning("finished %s %s is not deleted: %s", resource.kind, key_of(obj), error)
                    await asyncio.sleep(PAUSE_S)

    async def _claim_owners(self, namespace: str) -> set[str]:
        """Return the uids of all objects that own a PersistentVolumeClaim in a namespace."""
        raw = await self._client.get(KINDS[PersistentVolumeClaim].path(namespace))
        claims = msgspec.json.decode(raw, type=_Claims).items
        return {owner.uid for claim in claims for owner in claim.metadata.owner_references}

    async def _delete(self, resource: Resource, obj: Object) -> None:
        """Delete an object and everything that it owns.

        Do nothing if the object's state has changed since the watch last showed it.
        """
        meta = obj.metadata
        raw = await self._client.get(path := resource.path(meta.namespace, meta.name))
        try:
            live = _read_like(obj, raw)
        except msgspec.DecodeError:
            return
        if not _is_free(live) or _summary_of(live) != _summary_of(obj):
            return
        guard = {"uid": meta.uid, "resourceVersion": live.metadata.resource_version}
        await self._client.delete(
            path, msgspec.json.encode({"preconditions": guard, "propagationPolicy": "Background"})
        )
        metrics.DELETED.inc()
        days = f"{self._after_days} day{'s' * (self._after_days > 1)}"
        said = f"deleted because it ended more than {days} ago; `vcsched jobs --all` still lists it"
        log.info("%s %s was %s", resource.kind, key_of(obj), said)
        about = Reference(resource.kind, meta.namespace, meta.name, meta.uid, resource.api_version)
        self._recorder.record(Event(about, "Normal", REASON_DELETED_AFTER_END, said))
        await self._recorder.send_one()


def _is_free(obj: Object) -> bool:
    """Return whether an object is not being deleted, and has no controller that might create it again."""
    return not controller_uid(obj.metadata) and obj.metadata.deletion_timestamp is None


def _resource_of(obj: Object) -> Resource:
    if isinstance(obj, Workload):
        return kinds.BY_NAME[obj.source].resource(obj.api_version.partition("/")[2])
    return KINDS[VolcanoJob]


def _read_like(obj: Object, raw: bytes) -> Object:
    if isinstance(obj, Workload):
        return kinds.read(kinds.BY_NAME[obj.source], obj.api_version, raw)
    return msgspec.json.decode(raw, type=Vcjob)


def _summary_of(obj: Object) -> Summary | None:
    return obj.summary if isinstance(obj, Workload | Vcjob) else None
