"""A stand-in for the node side of kubelets and for the node lifecycle controller.

`tests.support.e2e.kubelet` runs the pods.
"""

import asyncio
import itertools
from collections.abc import Iterator

import msgspec

from tests.support.e2e.api import Api, ApiError, Obj, path
from tests.system.operators.karpenter.manifests import GPU, INSTANCE_TYPE, POOL, SIZES

NOT_READY = "node.kubernetes.io/not-ready"


class Machines:
    """Boots every new node. Until then it is not Ready, has the taint for that, and offers no GPUs.

    Each bought node takes its boot time from `boot_s`, and from `labels` those that it gets when it is ready. A node of
    no pool boots at once. `nodes` has the current nodes by name; `bought` names all that Karpenter has ever created.
    """

    def __init__(self, api: Api) -> None:
        self.boot_s: Iterator[float] = itertools.repeat(2)
        self.labels: Iterator[Obj] = itertools.repeat({})
        self.nodes: dict[str, Obj] = {}
        self.bought: list[str] = []
        self.booted: set[str] = set()
        self.error: Exception | None = None
        self._api = api
        api.spawn(self._follow())

    async def _follow(self) -> None:
        try:
            async with asyncio.TaskGroup() as boots:
                version = "0"
                while True:  # the server ends a watch after half an hour or more
                    async with self._api.watch("Node", version) as lines:
                        async for line in lines:
                            event = msgspec.json.decode(line)
                            meta = event["object"]["metadata"]
                            version = meta["resourceVersion"]
                            self.nodes[meta["name"]] = event["object"]
                            if event["type"] == "ADDED":
                                boots.create_task(self._boot(meta["name"], meta.get("labels", {})))
                            elif event["type"] == "DELETED":
                                del self.nodes[meta["name"]]
        except Exception as error:  # nothing awaits this task, so the test's thread reports it
            self.error = error

    async def _boot(self, name: str, labels: Obj) -> None:
        size, late_labels = SIZES[labels.get(INSTANCE_TYPE, "gpu")], {}
        try:
            if POOL in labels:
                self.bought.append(name)
                boot_s, late_labels = next(self.boot_s), next(self.labels)
                await self._report(name, size, is_ready=False)
                await asyncio.sleep(boot_s)
            await self._report(name, size, is_ready=True)
            await self._untaint(name, late_labels)
            self.booted.add(name)
        except ApiError as error:
            if error.code != 404:
                raise

    async def _report(self, name: str, size: Obj, *, is_ready: bool) -> None:
        allocatable = size if is_ready or GPU not in size else size | {GPU: "0"}
        ready = {"type": "Ready", "status": str(is_ready)}
        status = {"capacity": size, "allocatable": allocatable, "conditions": [ready], "phase": None}
        await self._api.request("PATCH", path("Node", name=name) + "/status", {"status": status})

    async def _untaint(self, name: str, labels: Obj) -> None:
        where = path("Node", name=name)
        while True:
            node = await self._api.request("GET", where)
            node["metadata"].setdefault("labels", {}).update(labels)
            node["spec"]["taints"] = [each for each in node["spec"].get("taints", []) if each["key"] != NOT_READY]
            try:
                await self._api.request("PUT", where, node)
                return
            except ApiError as error:
                if error.code != 409:  # Karpenter edits the taints too
                    raise
