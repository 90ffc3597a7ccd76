"""A stand-in for the provisioners of a real control plane, which has nobody who makes volumes.

It does what the one of the embedded API server does, by the same parameters of a class: `seconds` and `refuses`.
"""

import asyncio
import contextlib
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.support.e2e.api import Api, ApiError, path
from vcsched.kube import keys
from vcsched.simulator.volumes import volume_spec

Obj = dict[str, Any]

_TICK_S = 0.1
_WANTED = "volume.kubernetes.io/storage-provisioner"  # written by the volume controller when it is our turn


@contextmanager
def provisioning(api: Api) -> Iterator[None]:
    """Each claim that the volume controller hands over gets a volume; the controller then binds the two."""
    task = api.call(_start(_Provisioner(api)))
    try:
        yield
    finally:
        api.call(_end(task))


async def _start(provisioner: _Provisioner) -> asyncio.Task[None]:
    return asyncio.create_task(provisioner.run())


async def _end(task: asyncio.Task[None]) -> None:
    task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await task


class _Provisioner:
    def __init__(self, api: Api) -> None:
        self._api = api
        self._begun: set[str] = set()  # uids of claims
        self._work: set[asyncio.Task[None]] = set()

    async def run(self) -> None:
        while True:
            for claim in (await self._api.request("GET", path("PersistentVolumeClaim")))["items"]:
                meta = claim["metadata"]
                waits = _WANTED in meta.get("annotations", {}) and claim["status"]["phase"] == "Pending"
                if waits and meta["uid"] not in self._begun:
                    self._begun.add(meta["uid"])
                    task = asyncio.create_task(self._make(claim))
                    self._work.add(task)
                    task.add_done_callback(self._work.discard)
            await asyncio.sleep(_TICK_S)

    async def _make(self, claim: Obj) -> None:
        meta, spec = claim["metadata"], claim["spec"]
        sort = await self._api.request("GET", path("StorageClass", "", spec["storageClassName"]))
        parameters = sort.get("parameters", {})
        await asyncio.sleep(float(parameters.get("seconds", 0)))
        with contextlib.suppress(ApiError):  # the claim is gone
            if "refuses" in parameters:
                away = {"metadata": {"annotations": {keys.SELECTED_NODE: None}}}
                where = path("PersistentVolumeClaim", meta["namespace"], meta["name"])
                await self._api.request("PATCH", where, away)
                self._begun.discard(meta["uid"])
                return
            name, size = f"pvc-{meta['uid']}", spec["resources"]["requests"]["storage"]
            reach = await self._reach(meta["annotations"].get(keys.SELECTED_NODE, ""))
            made = volume_spec(name, size, spec["storageClassName"], spec["accessModes"], reach)
            made["claimRef"] = {"namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"]}
            notes = {"pv.kubernetes.io/provisioned-by": sort["provisioner"]}
            volume = {"metadata": {"name": name, "annotations": notes}, "spec": made}
            await self._api.request("POST", path("PersistentVolume"), volume)

    async def _reach(self, node: str) -> dict[str, str]:
        if not node:
            return {}
        labels = (await self._api.request("GET", path("Node", "", node)))["metadata"].get("labels", {})
        return {keys.ZONE: labels[keys.ZONE]} if keys.ZONE in labels else {}
