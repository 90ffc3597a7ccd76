"""Makes one attempt at a write: sends the API requests that it needs, and interprets the responses.

An attempt either returns a `WriteResult` or raises an `ApiError`. The `Writer` decides whether and when to try again,
and the `PendingWrite` carries state from one attempt to the next.

Statuses are normally patched. If the RBAC role forbids the patch, the current object is read, changed and written back
with PUT. So vcsched works with Volcano's role as well as with its own (spec 08 §8.1, §0.1, §2.7).
"""

from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Any, NamedTuple

import msgspec

from vcsched.kube import keys
from vcsched.kube.http.client import MERGE_PATCH, STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import (
    Bind,
    Event,
    Evict,
    FeatureWrite,
    GroupConditions,
    PodGroupStatus,
    PodStatus,
    QueueStatus,
    Reference,
    ReleaseClaim,
    ReserveClaim,
)
from vcsched.kube.objects import KINDS, Node, Object, Pod, PodGroup, Queue, ResourceClaim, decode, key_of
from vcsched.kube.probe import PATCH_POD, PATCH_PODGROUP, PATCH_QUEUE, Right
from vcsched.kube.watch.known import Known
from vcsched.kube.write import bodies, claims, group_conditions, overlay, storage
from vcsched.kube.write.features import Conflict, FeatureWriter
from vcsched.kube.write.lanes import PendingWrite
from vcsched.kube.write.rights import Verbs
from vcsched.kube.write.storage import StorageWrite


class _Written(NamedTuple):
    """The JSON of an object after a write. `was_sent` is false if the object needed no change, so that no write was
    sent.
    """

    raw: bytes
    was_sent: bool = True


class WriteResult(NamedTuple):
    """The outcome of a write to the API server. The fields mean the same as in `link.Wrote`."""

    ok: bool
    status: int = 0
    reason: str = ""
    obj: Any = None


class Applier:
    """Makes single attempts at writes; the `Writer` handles retries.

    - `known`: the watched objects, by kind. Some kinds may be missing.
    - `record`: called with each Event to send.
    - `try_s`: the timeout of one request.
    - `replied`: applied to the pod in a write's response. It adds the PodGroup annotation that the pod watch would add
      (see `UngroupedPods.replied`).
    """

    def __init__(
        self,
        client: Client,
        known: Mapping[type[Object], Known[Any]],
        record: Callable[[Event], None],
        try_s: float = 10.0,
        verbs: Verbs | None = None,
        replied: Callable[[Pod], Pod] = lambda pod: pod,
    ) -> None:
        self.verbs = verbs or Verbs(client)
        self.tally = client.tally
        self._client = client
        self._known = known
        self._record = record
        self._replied = replied
        self._try_s = try_s
        self._features = FeatureWriter(client, known, self._fresh, try_s)
        self._pods = KINDS[Pod]
        self._podgroups = KINDS[PodGroup]
        self._queues = KINDS[Queue]

    async def apply(self, job: PendingWrite) -> WriteResult:
        """Make one attempt at the write `job`, and return its result. Raises `ApiError` or `FencedError`."""
        result = await self._apply(job)
        return result._replace(obj=self._replied(result.obj)) if type(result.obj) is Pod else result

    async def _apply(self, job: PendingWrite) -> WriteResult:
        message = job.message
        if isinstance(message, Bind):
            return await self._bind(job, message)
        if isinstance(message, Evict):
            return await self._evict(job, message)
        if isinstance(message, PodStatus):
            return await self._pod_status(job, message)
        if isinstance(message, PodGroupStatus):
            return await self._podgroup_status(job, message)
        if isinstance(message, GroupConditions):
            await group_conditions.write(self._client, message, self._try_s)
            return WriteResult(True, 200)
        if isinstance(message, StorageWrite):
            return await self._storage(message)
        if isinstance(message, ReserveClaim | ReleaseClaim):
            return await self._claim(message)
        if isinstance(message, FeatureWrite):
            try:
                return WriteResult(True, 200, "", await self._features.apply(message))
            except Conflict as conflict:
                return WriteResult(False, 409, str(conflict))
        return await self._queue_status(job, message)

    # ---------------------------------------------------------------- pods

    async def _bind(self, job: PendingWrite, bind: Bind) -> WriteResult:
        if job.unsure:
            outcome = await self.whether_bound(bind)
            if outcome is not None:
                return outcome
        path = self._pods.path(bind.namespace, bind.name, "binding")
        try:
            await self._client.create(path, bodies.binding(bind), self._try_s)
        except ApiError as error:
            if error.status == 409 or error.status >= 500 or (error.status == 0 and error.sent):
                job.unsure = True
            if error.status == 409:
                outcome = await self.whether_bound(bind)
                if outcome is not None:
                    return outcome
            raise
        return self._bound(bind, 201)

    async def whether_bound(self, bind: Bind) -> WriteResult | None:
        """Read the pod to find out how a bind with an uncertain outcome has ended. Return None if the pod is still
        unbound, so that the bind can be retried.
        """
        try:
            pod = decode(Pod, await self._client.get(self._pods.path(bind.namespace, bind.name)))
        except ApiError as error:
            if error.status == 404:
                return WriteResult(False, 404, f"pod {bind.namespace}/{bind.name} is gone")
            raise
        name = f"pod {bind.namespace}/{bind.name}"
        if pod.metadata.uid != bind.uid:
            return WriteResult(False, 409, f"{name} was replaced by another pod of the same name")
        if pod.spec.node_name == bind.node:
            return self._bound(bind, 200)
        if pod.spec.node_name:
            return WriteResult(False, 409, f"{name} is already assigned to node {pod.spec.node_name}")
        if pod.metadata.deletion_timestamp is not None:
            return WriteResult(False, 409, f"{name} is being deleted")
        return None

    def _bound(self, bind: Bind, status: int) -> WriteResult:
        text = f"Successfully assigned {bind.namespace}/{bind.name} to {bind.node}"
        self._record(Event(_pod(bind), "Normal", keys.REASON_SCHEDULED, text))
        return WriteResult(True, status)

    async def _evict(self, job: PendingWrite, evict: Evict) -> WriteResult:
        """Write the eviction's conditions, and then delete the pod.

        A pod that is already gone counts as evicted. If `DisruptionTarget` cannot be written, the pod is not deleted,
        since a Job would count the deletion as an ordinary failure of the pod.
        """
        if evict.lost_node and await self._is_ready(evict.lost_node):
            return WriteResult(False, 409, f"node {evict.lost_node} is ready again")
        if not job.marked:
            try:
                await self._write_pod_status(job, evict)
            except ApiError as error:
                if error.status == 404:
                    return WriteResult(True, 404)
                raise
            job.marked = True
        path = self._pods.path(evict.namespace, evict.name)
        try:
            await self._client.delete(
                path, bodies.deletion(evict.uid, 0 if evict.lost_node else evict.grace_s), self._try_s
            )
        except ApiError as error:
            if error.status == 404 or (error.status == 409 and await self._replaced(evict)):
                return WriteResult(True, error.status)
            raise
        if evict.lost_node:
            await self._fail_if_kept(evict)
        reason = keys.REASON_NODE_LOST if evict.lost_node else keys.REASON_EVICT
        self._record(Event(_pod(evict), "Warning", reason, evict.message))
        return WriteResult(True, 200)

    async def _is_ready(self, node: str) -> bool:
        """Return whether a node is ready. The node is read from the API server, because the watch may lag."""
        # A list is used instead of a get, because both Volcano's RBAC role and ours may list nodes.
        found = msgspec.json.decode(await self._client.fresh(Node, "", node, by_list=True))
        conditions = found.get("status", {}).get("conditions") or ()
        return all(each.get("status") == "True" for each in conditions if each.get("type") == keys.POD_READY)

    async def _fail_if_kept(self, evict: Evict) -> None:
        """Set the phase Failed on a force-deleted pod if a finalizer keeps the pod from disappearing.

        A Job replaces such a pod only once it has ended. A pod without a finalizer is already gone and never gets the
        phase, so its controller cannot mistake the eviction for a failure of the program.
        """
        path = self._pods.path(evict.namespace, evict.name, "status")

        async def patch() -> _Written:
            return _Written(await self._client.patch(path, bodies.pod_failed(evict.uid), STRATEGIC_PATCH, self._try_s))

        try:
            raw = await self._fresh(Pod, evict.namespace, evict.name, evict.uid)
            if raw["status"].get("phase") not in ("Succeeded", "Failed"):
                raw["status"]["phase"] = "Failed"
                await self._patch_or_put(PATCH_POD, patch, partial(self._put, path, raw, True))
        except ApiError as error:
            if error.status != 404:
                raise

    async def _replaced(self, evict: Evict) -> bool:
        """Return whether the pod to evict is gone, or has been replaced by another pod of the same name."""
        try:
            pod = decode(Pod, await self._client.get(self._pods.path(evict.namespace, evict.name)))
        except ApiError as error:
            if error.status == 404:
                return True
            raise
        return pod.metadata.uid != evict.uid

    async def _pod_status(self, job: PendingWrite, write: PodStatus) -> WriteResult:
        return self._succeeded(Pod, await self._write_pod_status(job, write))

    async def _write_pod_status(self, job: PendingWrite, write: PodStatus | Evict) -> bytes:
        path = self._pods.path(write.namespace, write.name, "status")
        now = bodies.now_text()

        async def patch() -> _Written:
            if job.stale:  # the conflict may have been the UID: is it still our pod?
                await self._fresh(Pod, write.namespace, write.name, write.uid)
            seen = self._seen(Pod, f"{write.namespace}/{write.name}")
            if seen is not None and seen.metadata.uid != write.uid:
                seen = None
            body = bodies.pod_patch(write, seen, now)
            try:
                return _Written(await self._client.patch(path, body, STRATEGIC_PATCH, self._try_s))
            except ApiError as error:
                if error.status == 422 and "metadata.uid" in error.message:  # how a real server says it
                    text = f"Pod {write.namespace}/{write.name} was replaced by a namesake"
                    raise ApiError(404, "NotFound", text) from error
                raise

        async def put() -> _Written:
            raw = await self._fresh(Pod, write.namespace, write.name, write.uid)
            return await self._put(path, raw, overlay.pod_status(raw, write, now))

        return await self._patch_or_put(PATCH_POD, patch, put)

    # ---------------------------------------------------------------- PodGroups and Queues

    async def _podgroup_status(self, job: PendingWrite, write: PodGroupStatus) -> WriteResult:
        """Write the status of a Volcano PodGroup, which has no status subresource.

        After a conflict, read the current PodGroup, merge our fields into it, and write with its resourceVersion.
        """
        path = self._podgroups.path(write.namespace, write.name)
        status = bodies.podgroup_status(write)

        async def patch() -> _Written:
            if not job.stale:
                try:
                    body = bodies.podgroup_patch(write, status, self._newest(write))
                    return _Written(await self._client.patch(path, body, MERGE_PATCH, self._try_s))
                except ApiError as error:
                    if error.status not in (409, 422):  # 422: the guard met another UID
                        raise
                    job.stale = True
            raw = await self._fresh(PodGroup, write.namespace, write.name, write.uid)
            if not overlay.podgroup(raw, write):
                return _Written(bodies.whole(raw), was_sent=False)
            merged = _only(raw["status"], status)
            body = bodies.podgroup_patch(write, merged, raw["metadata"].get("resourceVersion", ""))
            return _Written(await self._client.patch(path, body, MERGE_PATCH, self._try_s))

        async def put() -> _Written:
            raw = await self._fresh(PodGroup, write.namespace, write.name, write.uid)
            return await self._put(path, raw, overlay.podgroup(raw, write))

        return self._succeeded(PodGroup, await self._patch_or_put(PATCH_PODGROUP, patch, put))

    async def _queue_status(self, job: PendingWrite, write: QueueStatus) -> WriteResult:
        path = self._queues.path("", write.name, "status")

        async def patch() -> _Written:
            body = bodies.queue_patch(write.allocated, self._seen(Queue, write.name))
            raw = await self._client.patch(path, body, MERGE_PATCH, self._try_s)
            queue = decode(Queue, raw)
            if (queue.status.allocated or {}).keys() - write.allocated.keys():
                body = bodies.queue_patch(write.allocated, queue)
                raw = await self._client.patch(path, body, MERGE_PATCH, self._try_s)
            return _Written(raw)

        async def put() -> _Written:
            raw = await self._fresh(Queue, "", write.name, "")
            return await self._put(path, raw, overlay.queue(raw, write.allocated))

        return self._succeeded(Queue, await self._patch_or_put(PATCH_QUEUE, patch, put))

    # ---------------------------------------------------------------- claims and volumes

    async def _storage(self, write: StorageWrite) -> WriteResult:
        kind, namespace = storage.kind_of(write)
        raw = await self._fresh(kind, namespace, write.name, write.uid)
        if refusal := storage.lay_into(raw, write):
            return WriteResult(False, 409, refusal)
        path = KINDS[kind].path(namespace, write.name)
        return self._succeeded(kind, await self._client.put(path, bodies.whole(raw), self._try_s))

    async def _claim(self, write: ReserveClaim | ReleaseClaim) -> WriteResult:
        try:
            if isinstance(write, ReserveClaim):
                return self._succeeded(ResourceClaim, await claims.reserve(self._client, write, self._try_s))
            return self._succeeded(ResourceClaim, await claims.release(self._client, write, self._try_s))
        except claims.ObsoleteError as error:
            return WriteResult(False, 409, str(error))

    # ---------------------------------------------------------------- parts

    async def _patch_or_put(
        self, right: Right, patch: Callable[[], Awaitable[_Written]], put: Callable[[], Awaitable[_Written]]
    ) -> bytes:
        return (await self.verbs.either(right, patch, put, lambda written: written.was_sent)).raw

    async def _put(self, path: str, raw: dict[str, Any], is_changed: bool) -> _Written:
        body = bodies.whole(raw)
        return _Written(await self._client.put(path, body, self._try_s) if is_changed else body, is_changed)

    async def _fresh(self, kind: type[Object], namespace: str, name: str, uid: str) -> dict[str, Any]:
        """Fetch the current state of an object as a dict. Raises a 404 `ApiError` if it is gone or has been replaced by
        one with another uid.
        """
        resource, get = KINDS[kind], partial(self._client.fresh, kind, namespace, name)
        raw = await self.verbs.either(Right("get", resource.group, resource.plural), get, partial(get, by_list=True))
        found: dict[str, Any] = msgspec.json.decode(raw)
        if uid and found.get("metadata", {}).get("uid") != uid:
            raise ApiError(404, "NotFound", f"{resource.kind} {namespace}/{name} was replaced by a namesake")
        found.setdefault("apiVersion", resource.api_version)  # list items come without
        found.setdefault("kind", resource.kind)
        return found

    def _seen[O: Object](self, kind: type[O], key: str) -> O | None:
        known: Known[O] | None = self._known.get(kind)
        return known.get(key) if known is not None else None

    def _newest(self, write: PodGroupStatus) -> str:
        known = self._known.get(PodGroup)
        if known is None:
            return write.resource_version
        return known.newest(f"{write.namespace}/{write.name}", write.uid, write.resource_version)

    def _succeeded[O: Object](self, kind: type[O], raw: bytes) -> WriteResult:
        """Return the result of a successful write. It includes the object from the response, unless that is outdated or
        unreadable.
        """
        try:
            obj = decode(kind, raw)
        except msgspec.DecodeError:
            return WriteResult(True, 200)
        known: Known[O] | None = self._known.get(kind)
        if known is None or not key_of(obj):
            return WriteResult(True, 200, "", obj)
        return WriteResult(True, 200, "", known.saw(obj))


def _pod(write: Bind | Evict) -> Reference:
    return Reference("Pod", write.namespace, write.name, write.uid)


def _only(status: dict[str, Any], wanted: dict[str, Any]) -> dict[str, Any]:
    return {name: status[name] for name in wanted}
