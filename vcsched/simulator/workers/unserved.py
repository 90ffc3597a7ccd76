"""Adds a warning event to pods that no scheduler handles, which would otherwise stay pending without a word.

Most such pods lack a `schedulerName`, and so belong to `default-scheduler`, which does not run in the simulator.
"""

import asyncio
import contextlib
import time
from collections import Counter, deque

from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.registry import PODS, Registry
from vcsched.simulator.storage.store import Change, Obj, Table
from vcsched.simulator.workers.events import warn

PATIENCE_S = 5.0
_TICK_S = 0.5
_MOST = 20  # pods told for each scheduler: who has thousands needs to hear it once


class Unserved:
    """Warns about pods whose scheduler seems to be absent.

    A scheduler seems absent if it has neither bound a pod nor set a condition on one.
    """

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._pods = registry.store.table(PODS.table)
        self._served: set[str] = set()
        self._told: Counter[str] = Counter()
        self._due: deque[tuple[float, str, str]] = deque()
        registry.store.listeners.append(self._saw)

    async def run(self) -> None:
        """Check each new pod `PATIENCE_S` seconds after its creation, until cancelled."""
        while True:
            while self._due and self._due[0][0] <= time.monotonic():
                _, key, uid = self._due.popleft()
                version = self._pods.objects.get(key)
                if version is not None and version.obj["metadata"]["uid"] == uid:
                    self._look(version.obj)
            await asyncio.sleep(_TICK_S)

    def _saw(self, table: Table, change: Change) -> None:
        if table is not self._pods or change.type == "DELETED":
            return
        pod = change.version.obj
        name = pod["spec"]["schedulerName"]
        if name in self._served or self._told[name] >= _MOST:
            return
        if change.type == "ADDED":
            if not pod["spec"].get("nodeName"):
                self._told[name] += 1
                self._due.append((time.monotonic() + PATIENCE_S, change.version.key, pod["metadata"]["uid"]))
        elif pod["spec"].get("nodeName") or _was_marked(pod):
            self._served.add(name)

    def _look(self, pod: Obj) -> None:
        name = pod["spec"]["schedulerName"]
        if name in self._served or pod["spec"].get("nodeName") or pod["spec"].get("schedulingGates"):
            return
        hint = "" if name == "volcano" else "; for vcsched write schedulerName: volcano into the pod's spec"
        message = f"no scheduler named {name} has placed or refused a pod here{hint}"
        with contextlib.suppress(ApiError):  # the namespace goes away
            warn(self._registry, "Pod", pod, "NoScheduler", message)


def _was_marked(pod: Obj) -> bool:
    """Return whether a scheduler has set the pod's `PodScheduled` condition."""
    conditions = pod.get("status", {}).get("conditions") or ()
    return any(each.get("type") == "PodScheduled" and each.get("reason") != "SchedulingGated" for each in conditions)
