"""The kubelet stand-in: bound pods start after a delay, end when their time is over, and stop when deleted.

Two annotations control a pod:

- `simulator.vcsched.io/run-seconds`: how long the pod runs. The default is `run_s`, where None means for ever.
- `simulator.vcsched.io/exit-code`: 0 makes the pod end as Succeeded, and any other value as Failed.

A pod does not start until its claims have volumes, and fails at its `activeDeadlineSeconds`. The kubelet runs no
containers, and does not check whether the pod fits the node: the scheduler under test must do that.

A deleted pod first becomes Failed, with terminated containers, and disappears a moment later. Its other conditions
stay. The kubelet does not add `DisruptionTarget`: the scheduler or the Eviction API sets it, and a plain deletion has
none.
"""

import asyncio
import heapq
import itertools
import time
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from math import inf
from typing import Literal

from vcsched.simulator.fragments import EXIT_CODE, RUN_SECONDS, run_time_s
from vcsched.simulator.storage.admission import condition, set_condition
from vcsched.simulator.storage.registry import NODES, PODS, Registry
from vcsched.simulator.storage.store import Change, Obj, Table
from vcsched.simulator.workers.claims import CLAIMS, claims_of
from vcsched.simulator.workers.pods import ENDED, is_live

_TICK_S = 0.02  # due work is done in batches of this length
_RETRY_S = 0.1
_ACCEPT_S = 0.5  # a pod that starts within this time gets its `startTime` with the phase Running, in one write
_CLEAN_UP_S = 0.1  # at most so long a stopped pod stays
_SIGKILL, _SIGTERM = 137, 143  # exit codes
_READY = ("Initialized", "ContainersReady", "Ready")
Step = Literal["accept", "start", "end", "expire", "stop", "remove"]


@dataclass(frozen=True, slots=True)
class Pace:
    """Durations in the life of pods, in seconds."""

    start_s: float = 0.1  # from the binding to Running
    run_s: float | None = None  # from Running to the end, for pods that do not say; None: they do not end
    stop_s: float = 0.1  # from the deletion to Failed, if the grace period is not shorter


class Kubelet:
    """Simulates the kubelets of all nodes: it starts, ends and removes bound pods."""

    def __init__(self, registry: Registry, pace: Pace) -> None:
        self._registry = registry
        self._pace = pace
        self._nodes = registry.store.table(NODES.table)
        self._pods = registry.store.table(PODS.table)
        self._claims = registry.store.table(CLAIMS.table)
        self._due: list[tuple[float, int, Step, str, str]] = []
        self._order = itertools.count()
        self._planned: set[tuple[Step, str]] = set()
        registry.store.listeners.append(self._saw)

    async def run(self) -> None:
        """Start, end and delete pods when they are due; runs until cancelled."""
        while True:
            now = time.monotonic()
            while self._due and self._due[0][0] <= now:
                _, _, step, key, uid = heapq.heappop(self._due)
                self._planned.discard((step, uid))
                version = self._pods.objects.get(key)
                if version is not None and version.obj["metadata"]["uid"] == uid:
                    self._do(step, version.obj)
            await asyncio.sleep(_TICK_S)

    def _saw(self, table: Table, change: Change) -> None:
        if table is not self._pods or change.type == "DELETED":
            return
        pod = change.version.obj
        node = pod["spec"].get("nodeName")
        if not node or node not in self._nodes.objects:
            return
        phase = pod["status"].get("phase")
        if "deletionTimestamp" in pod["metadata"]:
            if phase in ENDED:
                self._plan("remove", pod, min(self._pace.stop_s, _CLEAN_UP_S))
            else:
                self._plan("stop", pod, min(self._pace.stop_s, _grace_s(pod)))
            return
        if "startTime" not in pod["status"] and (phase != "Pending" or self._pace.start_s > _ACCEPT_S):
            self._plan("accept", pod, 0)
        if phase == "Pending":
            self._plan("start", pod, self._pace.start_s)
        elif phase == "Running":
            seconds = _seconds(pod, self._pace.run_s)
            if seconds is not None:
                self._plan("end", pod, seconds)
            if (left_s := self._left_s(pod)) < inf:
                self._planned.discard(("expire", pod["metadata"]["uid"]))  # the deadline may have been lowered
                self._plan("expire", pod, left_s)

    def _left_s(self, pod: Obj) -> float:
        limit_s, started = pod["spec"].get("activeDeadlineSeconds"), pod["status"].get("startTime")
        if not (limit_s and started):
            return inf
        age = datetime.fromisoformat(self._registry.now()) - datetime.fromisoformat(started)
        return float(limit_s) - age.total_seconds()

    def _plan(self, step: Step, pod: Obj, delay_s: float) -> None:
        meta = pod["metadata"]
        uid = meta["uid"]
        if (step, uid) in self._planned:
            return
        self._planned.add((step, uid))
        key = f"{meta['namespace']}/{meta['name']}"
        heapq.heappush(self._due, (time.monotonic() + delay_s, next(self._order), step, key, uid))

    def _do(self, step: Step, pod: Obj) -> None:
        meta, status, now = pod["metadata"], pod["status"], self._registry.now()
        if step == "remove":
            self._registry.delete(PODS, meta["namespace"], meta["name"], {"gracePeriodSeconds": 0})
            return
        if step == "stop" and status.get("phase") not in ENDED:
            status = _stopped(pod, now, killed=self._pace.stop_s > _grace_s(pod))
        elif step == "end" and is_live(pod):
            status = _ended(pod, now, _exit_code(pod))
        elif step == "expire" and is_live(pod):
            status = _ended(pod, now, _SIGTERM) | {"reason": "DeadlineExceeded"}
        elif step == "start" and is_live(pod):
            if self._has_volumes(pod):
                status = _running(pod, now)
            else:
                self._plan("start", pod, _RETRY_S)
        if status is not pod["status"] or "startTime" not in status:
            made = {**pod, "metadata": dict(meta), "status": {"startTime": now, **status}}
            self._registry.store.put(self._pods, f"{meta['namespace']}/{meta['name']}", made)

    def _has_volumes(self, pod: Obj) -> bool:
        return all(
            (claim := self._claims.objects.get(key)) and claim.obj["status"]["phase"] == "Bound"
            for key in claims_of(pod)
        )


def _grace_s(pod: Obj) -> float:
    return float(pod["metadata"].get("deletionGracePeriodSeconds", 0))


def _seconds(pod: Obj, otherwise: float | None) -> float | None:
    text = (pod["metadata"].get("annotations") or {}).get(RUN_SECONDS)
    seconds = None if text is None else run_time_s(text)
    return otherwise if seconds is None else seconds


def _running(pod: Obj, now: str) -> Obj:
    kept = [each for each in pod["status"].get("conditions") or () if each.get("type") not in _READY]
    number = int(pod["metadata"]["uid"][:4], 16)
    state = {"running": {"startedAt": now}}
    return {
        **pod["status"],
        "phase": "Running",
        "conditions": [*kept, *_ready_conditions(now)],
        "podIP": f"10.0.{number >> 8}.{number & 255}",
        "containerStatuses": [_container(box, state, ready=True) for box in pod["spec"]["containers"]],
    }


@lru_cache(maxsize=4)
def _ready_conditions(now: str) -> tuple[Obj, ...]:
    """Return the conditions of a pod that became ready at `now`.

    Pods can share them, as stored objects never change.
    """
    return tuple(condition(kind, "True", now) for kind in _READY)


def _exit_code(pod: Obj) -> int:
    text = (pod["metadata"].get("annotations") or {}).get(EXIT_CODE, "0")
    return int(text) if text.lstrip("-").isdigit() else 1


def _stopped(pod: Obj, now: str, *, killed: bool) -> Obj:
    """Return the status of a deleted pod whose containers have stopped.

    `killed` says that the pod's grace period ran out.
    """
    if pod["status"].get("phase") != "Running":
        return _ended(pod, now, _SIGKILL, "ContainerStatusUnknown")
    return _ended(pod, now, _SIGKILL if killed else _SIGTERM)


def _ended(pod: Obj, now: str, code: int, reason: str = "") -> Obj:
    conditions = pod["status"].get("conditions") or []
    for kind in _READY[1:]:
        not_ready = condition(kind, "False", now, reason="PodFailed" if code else "PodCompleted")
        conditions = set_condition(conditions, not_ready)
    reason = reason or ("Error" if code else "Completed")
    state = {"terminated": {"exitCode": code, "reason": reason, "finishedAt": now}}
    return {
        **pod["status"],
        "phase": "Failed" if code else "Succeeded",
        "conditions": conditions,
        "containerStatuses": [_container(box, state, ready=False) for box in pod["spec"]["containers"]],
    }


def _container(box: Obj, state: Obj, *, ready: bool) -> Obj:
    made = {"name": box.get("name", ""), "image": box.get("image", ""), "imageID": "", "restartCount": 0}
    return {**made, "ready": ready, "started": ready, "state": state}
