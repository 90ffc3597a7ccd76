"""Sessions in memory: a `World` whose objects go through the real cache, and whose writes can be looked at.

    world.nodes(2, cpu=2)
    world.gang("fits", pods=3, cpu=1)
    world.session()
    assert world.bound("fits") == 3

No server and no thread: objects are encoded as the API server would send them, put on a link, and what a
session writes is taken off it. `confirm` plays the API server's part for binds.
"""

import copy
import json
from collections.abc import Iterable
from dataclasses import replace
from functools import lru_cache
from typing import Any

from tests.support.verify import verify
from vcsched.cache.options import CacheOptions
from vcsched.conf.configuration import Configuration, Tier
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.features import new_cache
from vcsched.framework.session import Session
from vcsched.kube.link import Bind, Deleted, Event, Evict, Outbound, PodGroupStatus, PodStatus, Upsert, Wrote
from vcsched.kube.objects import KINDS, decode
from vcsched.model.job import Job
from vcsched.model.task import Task
from vcsched.scheduler import Report, Scheduler
from vcsched.simulator.storage.registry import stamp_of
from vcsched.simulator.world import World

KIND_OF = {resource.kind: kind for kind, resource in KINDS.items()}


def wire(obj: dict[str, Any]) -> Any:
    """An object as the I/O side would decode it."""
    return decode(KIND_OF[obj["kind"]], json.dumps(obj).encode())


_parse_once = lru_cache(maxsize=256)(parse)


def configuration_of(text: str) -> Configuration:
    """Return `parse(text)`, cached by the text. Arguments record which keys were read, so each caller gets copies."""
    parsed = _parse_once(text)
    tiers = tuple(
        Tier(tuple(replace(entry, arguments=copy.deepcopy(entry.arguments)) for entry in tier.plugins))
        for tier in parsed.tiers
    )
    return replace(parsed, tiers=tiers, configurations=copy.deepcopy(parsed.configurations))


def start_pod(pod: dict[str, Any], node: str, now: float) -> None:
    """Bind a pod and start it as a kubelet does, which sets `startTime` once and never changes it."""
    pod["spec"]["nodeName"] = node
    pod["status"] = {"startTime": stamp_of(now), **pod.get("status", {}), "phase": "Running"}


class SessionWorld(World):
    """A world with a scheduler of its own. `writes` is everything written so far."""

    def __init__(self, conf: str | Configuration = BUILT_IN, *, seed: int = 0, now: float = 1_800_000_000.0) -> None:
        super().__init__()
        self.now = now
        self.clock_off_s = 0.0  # by how much the clock on the wall was set forward since
        self._conf = configuration_of(conf) if isinstance(conf, str) else conf
        self._seed = seed
        self.writes: list[Outbound] = []
        self._know_nothing()
        self.queue("default")

    def _know_nothing(self) -> None:
        self.cache = new_cache(
            options=CacheOptions(), clock=lambda: self.now + self.clock_off_s, steady=lambda: self.now
        )
        self._scheduler: Scheduler | None = None
        self._sent = 0

    def restart(self) -> None:
        """Another scheduler takes over, and knows what the API server has."""
        self._know_nothing()
        self.sync()
        self.scheduler.cache.successors.find_partially_bound()

    @property
    def scheduler(self) -> Scheduler:
        if self._scheduler is None:
            self._scheduler = Scheduler(self.cache, self._conf, seed=self._seed)
        return self._scheduler

    # -- what happens

    def sync(self) -> None:
        """Everything built since the last call arrives at the cache."""
        new = self.objects(self._sent)
        self._sent = len(self)
        self.upsert(new)

    def upsert(self, objects: Iterable[dict[str, Any]]) -> None:
        for obj in objects:
            self.cache.link.put(Upsert(wire(obj)))
        self.cache.drain()

    def delete(self, obj: dict[str, Any]) -> None:
        meta = obj["metadata"]
        key = f"{meta['namespace']}/{meta['name']}" if meta.get("namespace") else meta["name"]
        self.cache.link.put(Deleted(KIND_OF[obj["kind"]], key, meta.get("uid", "")))
        self.cache.drain()

    def session(self, times: int = 1) -> Report:
        """Run sessions; the invariants are checked after each."""
        self.sync()
        scheduler = self.scheduler
        report = Report(0.0, 0, 0)
        for _ in range(times):
            report = scheduler.run_once()
            verify(self.cache)
            self.writes.extend(self.cache.link.take())
        return report

    def open(self) -> Session:
        """A session with its plugins opened, for tests that act themselves; close it with `.close()`."""
        self.sync()
        return self.scheduler.open_session()

    def reply(self, *, ok: bool = True, status: int = 201, reason: str = "") -> None:
        """Answer every write made so far that has a number."""
        for message in self.writes:
            number = getattr(message, "no", 0)
            if number:
                self.cache.link.put(Wrote(number, ok, status, reason))
        self.cache.drain()

    def confirm(self) -> None:
        """The watch shows every bind: pods sit on their nodes and run."""
        for message in self.of_type(Bind):
            pod = self.get("Pod", message.name, message.namespace)
            start_pod(pod, message.node, self.now)
            self.upsert([pod])

    # -- what came out

    def of_type(self, kind: type) -> list[Any]:
        return [m for m in self.writes if type(m) is kind]

    def binds(self) -> dict[str, str]:
        """Pod key -> node, for every bind written."""
        return {f"{m.namespace}/{m.name}": m.node for m in self.of_type(Bind)}

    def bound(self, gang: str, namespace: str = "default") -> int:
        """How many pods of a gang were bound."""
        return sum(1 for m in self.of_type(Bind) if m.gang == f"{namespace}/{gang}")

    def evicted(self) -> list[str]:
        return [f"{m.namespace}/{m.name}" for m in self.of_type(Evict)]

    def events(self, reason: str = "") -> list[Event]:
        return [m for m in self.of_type(Event) if not reason or m.reason == reason]

    def marks(self) -> dict[str, PodStatus]:
        """Pod key -> the last status written on it."""
        return {f"{m.namespace}/{m.name}": m for m in self.of_type(PodStatus)}

    def statuses(self) -> dict[str, PodGroupStatus]:
        """Job key -> the last PodGroup status written."""
        return {f"{m.namespace}/{m.name}": m for m in self.of_type(PodGroupStatus)}

    def job(self, name: str, namespace: str = "default") -> Job:
        return self.cache.cluster_state.jobs[f"{namespace}/{name}"]

    def task(self, name: str, namespace: str = "default") -> Task:
        return next(t for t in self.cache.cluster_state.tasks.values() if t.key == f"{namespace}/{name}")

    def why(self, name: str, namespace: str = "default") -> str:
        """Our sentence about why a gang waits."""
        return self.scheduler.diagnoser.diagnose(self.job(name, namespace)).sentence
