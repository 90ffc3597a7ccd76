"""Counts what must never be, from nothing but the API: lists and watches, read as plain dicts.

It shares no code with the scheduler and does not know what the script did. One rule lets it tell an eviction from
everything else that deletes pods: an eviction leaves a pod its own grace period.
"""

import asyncio
import contextlib
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from decimal import Decimal
from typing import Any

import aiohttp
import msgspec

from tests.support.e2e.api import Api, ApiError, path

Obj = dict[str, Any]
Changes = list[tuple[Obj | None, Obj | None]]

GROUP = "scheduling.k8s.io/group-name"
ENDED = ("Succeeded", "Failed")
_UNITS = {"m": Decimal("0.001"), "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}


class ClusterState:
    """The objects of one kind as the API showed them last; `saw` is told each change, a new list as one."""

    def __init__(self, kind: str, saw: Callable[[Changes], None]) -> None:
        self.objects: dict[str, Obj] = {}
        self._kind = kind
        self._saw = saw

    async def follow(self, api: Api) -> None:
        """List, watch, and begin again whenever the watch ends; until cancelled."""
        while True:
            with contextlib.suppress(ApiError, aiohttp.ClientError, asyncio.TimeoutError):
                listed = await api.request("GET", path(self._kind))
                self.replace(listed["items"])
                async with api.watch(self._kind, listed["metadata"]["resourceVersion"]) as lines:
                    async for line in lines:
                        event = msgspec.json.decode(line)
                        if event["type"] == "ERROR":
                            break
                        self.take(event["object"], gone=event["type"] == "DELETED")
            await asyncio.sleep(0.1)

    def replace(self, items: Iterable[Obj]) -> None:
        """A new list has come."""
        before, self.objects = self.objects, {_key(obj): obj for obj in items}
        keys = dict.fromkeys([*before, *self.objects])
        self._saw([(before.get(key), self.objects.get(key)) for key in keys])

    def take(self, obj: Obj, *, gone: bool = False) -> None:
        """One event of the watch."""
        before = self.objects.pop(_key(obj), None)
        if not gone:
            self.objects[_key(obj)] = obj
        self._saw([(before, None if gone else obj)])


class Checker:
    """What was found, as sentences: `twice`, `overfilled`, `in_part`; and the moment of every eviction."""

    def __init__(self, grace_s: float, clock: Callable[[], float] = time.monotonic) -> None:
        self.twice: list[str] = []
        self.overfilled: list[str] = []
        self.in_part: list[str] = []
        self.evictions: dict[str, tuple[float, str]] = {}  # by uid: when, and who
        self.binds = 0
        self.pods = ClusterState("Pod", self._saw_pods)
        self.groups = ClusterState("PodGroup", lambda changes: None)
        self.nodes = ClusterState("Node", self._saw_nodes)
        self._room: dict[str, Obj] = {}  # also of nodes that are gone: they come back as they were
        self._grace_s = grace_s
        self._clock = clock
        self._were_whole: set[str] = set()
        self._in_part_since: dict[str, float] = {}

    def waiting(self) -> list[str]:
        """The pods without a node."""
        return [key for key, pod in self.pods.objects.items() if not pod["spec"].get("nodeName")]

    def why(self, key: str) -> str:
        """What the pod's condition says."""
        conditions = self.pods.objects[key]["status"].get("conditions", [])
        return next((each.get("message", "") for each in conditions if each["type"] == "PodScheduled"), "no word")

    def look_at_gangs(self) -> None:
        """A gang that never was whole may stand in part for the grace, no longer."""
        members: defaultdict[str, int] = defaultdict(int)
        for pod in self.pods.objects.values():
            meta = pod["metadata"]
            group = meta.get("annotations", {}).get(GROUP)
            placed = pod["spec"].get("nodeName") and "deletionTimestamp" not in meta
            if group and placed and pod["status"].get("phase") != "Failed":
                members[f"{meta['namespace']}/{group}"] += 1
        now, before = self._clock(), self._in_part_since
        self._in_part_since = {}
        for key, group in self.groups.objects.items():
            uid, least = group["metadata"]["uid"], group["spec"].get("minMember", 0)
            if members[key] >= least:
                self._were_whole.add(uid)
            elif members[key] and uid not in self._were_whole:
                self._in_part_since[uid] = since = before.get(uid, now)
                if now - since > self._grace_s:
                    self.in_part.append(f"{key}: {members[key]} of {least} for {now - since:.0f} s")
                    self._were_whole.add(uid)  # once is enough

    # ---------------------------------------------------------------- what the watches say

    def _saw_nodes(self, changes: Changes) -> None:
        self._room |= {node["metadata"]["name"]: node["status"]["allocatable"] for _, node in changes if node}

    def _saw_pods(self, changes: Changes) -> None:
        filled = set()
        for before, pod in changes:
            if pod is None:
                continue
            meta, node = pod["metadata"], pod["spec"].get("nodeName", "")
            known = before is not None and before["metadata"]["uid"] == meta["uid"]
            was = before["spec"].get("nodeName", "") if before is not None and known else ""
            if was and was != node:
                self.twice.append(f"{_key(pod)}: {was}, then {node or 'none'}")
            if node and not was:
                filled.add(node)
                self.binds += 1
            grace_s = pod["spec"].get("terminationGracePeriodSeconds")
            if "deletionTimestamp" in meta and meta.get("deletionGracePeriodSeconds") == grace_s:
                self.evictions.setdefault(meta["uid"], (self._clock(), _key(pod)))
        for node in filled & self._room.keys():
            self._measure(node)

    def _measure(self, node: str) -> None:
        used: Counter[str] = Counter()
        for pod in self.pods.objects.values():
            if pod["spec"].get("nodeName") == node and pod["status"].get("phase") not in ENDED:
                used["pods"] += 1
                for container in pod["spec"]["containers"]:
                    for resource, amount in container.get("resources", {}).get("requests", {}).items():
                        used[resource] += number(amount)  # type: ignore[assignment]
        room = self._room[node]
        self.overfilled += [
            f"{node}: {resource} {amount} of {room.get(resource, 0)}"
            for resource, amount in used.items()
            if amount > number(room.get(resource, "0"))
        ]


def number(text: str) -> Decimal:
    """A quantity of Kubernetes, as far as the soak uses them."""
    for unit, factor in _UNITS.items():
        if text.endswith(unit):
            return Decimal(text.removesuffix(unit)) * factor
    return Decimal(text)


def _key(obj: Obj) -> str:
    return f"{obj['metadata'].get('namespace', '')}/{obj['metadata']['name']}"
