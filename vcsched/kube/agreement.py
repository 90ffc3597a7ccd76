"""Makes the replicas of a sharded scheduler agree on how many replicas there are.

The replicas divide the nodes by a hash ring, which depends on the replica count. During a rollout, pods with the old
and the new count run side by side, and could both schedule onto one node. To prevent that, the agreed count is stored
in a separate Lease:

- Each replica reads that Lease whenever it renews its own leader lease, and exits if the count has changed.
- A replica that writes a new count waits for a whole lease duration before it starts. By then every other replica has
  either read the new count, or failed to renew its lease and stopped all API requests (`http.fence`).
- The youngest pod decides the count. An older pod that restarts adopts the stored count, whatever its environment says.

In the Lease, `holderIdentity` is the count, and `acquireTime` is the creation time of the pod that wrote it.
`renewTime` is set once the wait is over and the count applies.
"""

import asyncio
import logging
import time
from datetime import UTC, datetime
from typing import Any

import msgspec

from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Lease, Pod
from vcsched.kube.settings import LeaseSettings, Member
from vcsched.kube.write.bodies import micro_time

log = logging.getLogger(__name__)

_UNSAID = datetime.min.replace(tzinfo=UTC)


class Agreement:
    """Reads and writes the Lease in which sharded scheduler replicas agree on their number.

    `count` is the number of replicas by which this replica divides the cluster.
    """

    def __init__(self, client: Client, settings: LeaseSettings, member: Member) -> None:
        self.count = member.count
        self._client = client
        self._settings = settings
        self._member = member
        self._born: datetime | None = None
        self._record: tuple[str, str] = ("", "")
        self._seen_at = 0.0  # monotonic time at which the record was first seen
        resource = KINDS[Lease]
        self._name = f"{member.base}-number"
        self._collection = resource.path(settings.namespace)
        self._path = resource.path(settings.namespace, self._name)

    async def reach(self) -> None:
        """Wait until the replicas have agreed on the number of schedulers, and store it in `count`."""
        while not await self._try():
            await asyncio.sleep(self._settings.retry_s)
        if self._member.ordinal >= self.count:
            log.warning("this is scheduler %d of %d: no node belongs to it", self._member.ordinal, self.count)

    async def stands(self) -> bool:
        """Return whether the agreed number of schedulers, as stored in the Lease, still equals `count`.

        If the Lease is deleted or unreadable, write `count` to it and return True. Raises `ApiError`.
        """
        raw = await self._read()
        if raw is None:  # the Lease was deleted, but the number still holds for the running replicas
            await self._write_count({}, self.count, in_force=True)
            return True
        said, _ = _number(raw)
        if not said:  # an edit has made the Lease unreadable
            await self._write_count(raw, self.count, in_force=True)
            return True
        if said != self.count:
            log.error("the number of schedulers is %d now, not %d: the cluster is divided again", said, self.count)
        return said == self.count

    # ---------------------------------------------------------------- parts

    async def _try(self) -> bool:
        try:
            return await self._settle(await self._read())
        except ApiError as error:
            log.warning("lease %s/%s: %s", self._settings.namespace, self._name, error)
            return False

    async def _settle(self, raw: dict[str, Any] | None) -> bool:
        said, since = _number(raw or {})
        if self._born is None:
            self._born = await self._pod_creation_time()
        if said != self._member.count and self._born > since:
            log.info(
                "the number of schedulers is to be %d; it applies once no replica uses the old one", self._member.count
            )
            raw = await self._write_count(raw or {}, self._member.count, in_force=False)
            said = self._member.count
        assert raw is not None
        self.count = said
        if raw["spec"].get("renewTime"):
            return True
        record = raw["spec"]["holderIdentity"], raw["spec"].get("acquireTime", "")
        now = time.monotonic()
        if record != self._record:
            self._record, self._seen_at = record, now
        if now < self._seen_at + self._settings.duration_s:
            return False
        await self._write_count(raw, said, in_force=True)
        return True

    async def _read(self) -> dict[str, Any] | None:
        try:
            raw: dict[str, Any] = msgspec.json.decode(await self._client.get(self._path, via=self._client.election))
        except ApiError as error:
            if error.status != 404:
                raise
            return None
        return raw

    async def _write_count(self, raw: dict[str, Any], count: int, *, in_force: bool) -> dict[str, Any]:
        """Write `count` to the Lease as the number of schedulers, and return the updated Lease.

        `raw` is the Lease as last read, or empty to create it. With `in_force`, the number is marked as applying from
        now on. Raises `ApiError` with a conflict if another replica has written since `raw` was read.
        """
        assert self._born is not None
        resource, before = KINDS[Lease], raw.get("spec") or {}
        is_new = before.get("holderIdentity") != str(count)
        spec = {
            "holderIdentity": str(count),
            "leaseDurationSeconds": round(self._settings.duration_s),
            "acquireTime": (None if is_new else before.get("acquireTime")) or micro_time(self._born),
            "leaseTransitions": (before.get("leaseTransitions") or 0) + bool(raw and is_new),
        }
        if in_force:
            spec["renewTime"] = micro_time()
        meta = raw.get("metadata") or {"name": self._name, "namespace": self._settings.namespace}
        body = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": meta, "spec": spec}
        send = (self._client.put, self._path) if raw else (self._client.create, self._collection)
        answer = await send[0](send[1], msgspec.json.encode(body), via=self._client.election)
        written: dict[str, Any] = msgspec.json.decode(answer)
        return written

    async def _pod_creation_time(self) -> datetime:
        """Return the creation time of this replica's pod, or the current time if the pod cannot be read, as outside a
        cluster.
        """
        path = KINDS[Pod].path(self._settings.namespace, f"{self._member.base}-{self._member.ordinal}")
        try:
            pod = msgspec.json.decode(await self._client.get(path, via=self._client.election))
            return datetime.fromisoformat(pod["metadata"]["creationTimestamp"])
        except ApiError as error:
            if error.status not in (403, 404):
                raise
            return datetime.now(UTC)


def _number(raw: dict[str, Any]) -> tuple[int, datetime]:
    """Return the number of schedulers in the Lease, and the creation time of the pod that wrote it. Return 0 and the
    earliest possible time if either is missing.
    """
    spec = raw.get("spec") or {}
    try:
        return int(spec["holderIdentity"]), datetime.fromisoformat(spec["acquireTime"])
    except KeyError, TypeError, ValueError:
        return 0, _UNSAID
