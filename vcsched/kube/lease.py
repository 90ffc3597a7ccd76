"""Leader election with a Lease object: only one scheduler is active at a time.

The protocol is that of Kubernetes' own components, so replicas of Volcano and of vcsched all exclude each other. The
holder renews the Lease regularly. A candidate takes over when the Lease has stayed unchanged for the lease duration,
measured by the candidate's own clock. A holder that cannot renew within the deadline blocks its own API requests
(`http.fence`), so that none of its decisions are written any more. On a clean stop the Lease is released, so that the
next leader need not wait. Spec 02 §3, W36.
"""

import asyncio
import logging
import math
import random
import time
from collections.abc import Awaitable, Callable
from typing import Any

import msgspec

from vcsched.kube import keys
from vcsched.kube.agreement import Agreement
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, FencedError
from vcsched.kube.link import Event, Reference
from vcsched.kube.objects import KINDS, Lease
from vcsched.kube.settings import LeaseSettings
from vcsched.kube.write.bodies import micro_time

log = logging.getLogger(__name__)

_JITTER = 1.2


class Election:
    """Runs leader election for this replica.

    - `agreement`: if given, the replica leads only while the agreed number of schedulers is unchanged.
    - `alive`: returns once the main scheduler process has answered a ping. The lease is neither acquired nor renewed
      without that answer. So a frozen main process loses the lease, even though the I/O process still runs.
    """

    def __init__(
        self,
        client: Client,
        settings: LeaseSettings,
        agreement: Agreement | None = None,
        alive: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self._alive = alive
        self._awaited = "the API server"
        self._client = client
        self._settings = settings
        self._agreement = agreement
        self._agreed = True
        self._raw: dict[str, Any] = {}  # the Lease as last read or written
        self._record: tuple[Any, ...] = ()
        self._seen_at = 0.0  # monotonic time at which the record was first seen
        self._leading = False
        resource = KINDS[Lease]
        self._collection = resource.path(settings.namespace)
        self._path = resource.path(settings.namespace, settings.name)

    @property
    def leading(self) -> bool:
        return self._leading

    def event(self, what: str) -> Event:
        """Return a Kubernetes Event about the Lease, with this replica's identity followed by `what` as its message."""
        settings = self._settings
        uid = (self._raw.get("metadata") or {}).get("uid") or ""
        about = Reference("Lease", settings.namespace, settings.name, uid, KINDS[Lease].api_version)
        return Event(about, "Normal", keys.REASON_LEADER_ELECTION, f"{settings.identity} {what}")

    async def acquire(self) -> None:
        """Wait until we lead."""
        settings = self._settings
        log.info("attempting to acquire the lease %s/%s", settings.namespace, settings.name)
        told = ""
        while True:
            if self._agreement is not None:
                await self._agreement.reach()
            if await self._try():
                break
            other = self.holder
            if other and other != told:
                told = other
                log.info("%s leads; this replica stands by", other)
            await asyncio.sleep(settings.retry_s * (1.0 + random.random() * _JITTER))
        log.info("acquired the lease as %s", settings.identity)

    async def hold(self) -> None:
        """Renew the lease regularly. If renewal fails for too long, block all API requests and return."""
        settings = self._settings
        gate = self._client.fence
        while True:
            await asyncio.sleep(settings.retry_s)
            left_s = gate.valid_until - time.monotonic()
            while not await self._try(left_s):
                left_s = gate.valid_until - time.monotonic()
                other = self.holder
                if left_s <= 0 or not self._agreed or (other and other != settings.identity):
                    self._leading = False
                    gate.shut("the lease is lost")
                    log.error("leader election lost")
                    return
                await asyncio.sleep(min(settings.retry_s, left_s))

    async def release(self) -> None:
        """Release the Lease, if we hold it and requests are still allowed."""
        if not self._leading:
            return
        self._leading = False
        try:
            try:
                await self._give_back()
            except ApiError as error:
                if error.status != 409:
                    raise
                # a renewal that was under way when we were stopped has been done, and its answer not waited for
                self._raw = msgspec.json.decode(await self._client.get(self._path, via=self._client.election))
                if self.holder != self._settings.identity:
                    return
                await self._give_back()
            log.info("released the lease")
        except (ApiError, FencedError) as error:
            log.warning("could not release the lease: %s", error)

    # ---------------------------------------------------------------- parts

    async def _give_back(self) -> None:
        now = micro_time()
        spec = {
            **self._raw.get("spec", {}),
            "holderIdentity": "",
            "leaseDurationSeconds": 1,
            "renewTime": now,
            "acquireTime": now,
        }
        body = msgspec.json.encode({**self._raw, "spec": spec})
        await self._client.put(self._path, body, timeout_s=5.0, via=self._client.election)

    async def _try(self, at_most_s: float = 0.0) -> bool:
        """Try once to acquire or renew the Lease, and return whether this replica now holds it.

        The attempt times out after the renew deadline, or after `at_most_s` if that is shorter and not 0.
        """
        began = time.monotonic()
        deadline_s = self._settings.renew_deadline_s
        timeout_s = max(0.05, min(at_most_s or deadline_s, deadline_s))
        try:
            async with asyncio.timeout(timeout_s):
                await self._renew(began)
        except TimeoutError:
            log.warning("the lease is not renewed: %s did not answer within %.1f s", self._awaited, timeout_s)
            return False
        except FencedError:
            return False
        except ApiError as error:
            log.warning("lease %s/%s: %s", self._settings.namespace, self._settings.name, error)
            return False
        if not self._agreed or self.holder != self._settings.identity:
            return False
        self._leading = True
        self._client.fence.valid_until = began + deadline_s
        return True

    async def _renew(self, now: float) -> None:
        if self._alive is not None:
            self._awaited = "the main process"
            await self._alive()
            self._awaited = "the API server"
        self._agreed = self._agreement is None or await self._agreement.stands()
        if self._agreed:
            await self._get_or_keep(now)

    async def _get_or_keep(self, now: float) -> None:
        settings = self._settings
        if self._leading:
            try:  # the usual case: nobody touched it since our last renewal
                await self._write(self._raw)
                return
            except ApiError as error:
                if error.status not in (404, 409):
                    raise
        try:
            raw = msgspec.json.decode(await self._client.get(self._path, via=self._client.election))
        except ApiError as error:
            if error.status != 404:
                raise
            await self._write({})
            return
        self._observe(raw)
        holder = self.holder
        duration_s = (raw.get("spec") or {}).get("leaseDurationSeconds") or settings.duration_s
        if holder and holder != settings.identity and now < self._seen_at + duration_s:
            return
        await self._write(raw)

    async def _write(self, raw: dict[str, Any]) -> None:
        settings = self._settings
        before = raw.get("spec") or {}
        ours = before.get("holderIdentity") == settings.identity
        stamp = micro_time()
        spec = {
            **before,
            "holderIdentity": settings.identity,
            "leaseDurationSeconds": math.ceil(settings.duration_s),
            "acquireTime": before.get("acquireTime") if ours else stamp,
            "renewTime": stamp,
            "leaseTransitions": (before.get("leaseTransitions") or 0) + (0 if ours or not raw else 1),
        }
        resource = KINDS[Lease]
        meta = raw.get("metadata") or {"name": settings.name, "namespace": settings.namespace}
        body = msgspec.json.encode(
            {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": meta, "spec": spec}
        )
        via = self._client.election
        if raw:
            answer = await self._client.put(self._path, body, via=via)
        else:
            answer = await self._client.create(self._collection, body, via=via)
        self._observe(msgspec.json.decode(answer))

    def _observe(self, raw: dict[str, Any]) -> None:
        """Store the Lease, and note when it changed. The local clock is used, since the holder's clock may differ."""
        self._raw = raw
        spec = raw.get("spec") or {}
        record = (spec.get("holderIdentity"), spec.get("renewTime"), spec.get("acquireTime"))
        if record != self._record:
            self._record = record
            self._seen_at = time.monotonic()  # not the time of the request, whose answer may have taken long

    @property
    def holder(self) -> str:
        """Who has the lease, as last read; "" if nobody has."""
        return (self._raw.get("spec") or {}).get("holderIdentity") or ""
