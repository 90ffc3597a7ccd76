"""Makes schedulers that divide the cluster by a hash agree on their number, so that no node belongs to two of them.

While the number changes, replicas with the old and the new number run side by side, and their hash rings assign some
nodes differently. So the number in force is stored in a separate Lease, which each replica reads whenever it renews its
own lease. A replica that reads a number other than its own exits. A replica that writes a new number waits for a whole
lease duration before it starts. By then every other replica has read the number, or has had all its API requests
blocked (`http.fence`).

The youngest pod decides the number. An older pod that restarts adopts the stored number, whatever its environment says.

In the Lease, `holderIdentity` is the number, and `acquireTime` is the creation time of the pod that wrote it.
`renewTime` is set once the number is in force.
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
    """One replica's view of the agreed number of schedulers. `count` is the number in force."""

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
        """Return whether the Lease still has the number in `count`. A deleted or unreadable Lease is rewritten. Raises
        `ApiError`.
        """
        raw = await self._read()
        if raw is None:  # the Lease was deleted, but the number still holds for the running replicas
            await self._say({}, self.count, in_force=True)
            return True
        said, _ = _number(raw)
        if not said:  # an edit has made the Lease unreadable
            await self._say(raw, self.count, in_force=True)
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
            self._born = await self._birth()
        if said != self._member.count and self._born > since:
            log.info(
                "the number of schedulers is to be %d; it applies once no replica uses the old one", self._member.count
            )
            raw = await self._say(raw or {}, self._member.count, in_force=False)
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
        await self._say(raw, said, in_force=True)
        return True

    async def _read(self) -> dict[str, Any] | None:
        try:
            raw: dict[str, Any] = msgspec.json.decode(await self._client.get(self._path, via=self._client.election))
        except ApiError as error:
            if error.status != 404:
                raise
            return None
        return raw

    async def _say(self, raw: dict[str, Any], count: int, *, in_force: bool) -> dict[str, Any]:
        """Write the number of schedulers to the Lease. Raises `ApiError` for a conflict if another replica has written
        since `raw` was read.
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

    async def _birth(self) -> datetime:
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
