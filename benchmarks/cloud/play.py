"""Runs a scheduler with the chart's flags on the cloud.

A session's time is the CPU time of the session thread: events, decisions, replies, metrics and garbage collection.
"""

import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

from benchmarks.answers import answer
from benchmarks.cloud.jobs import OWNERS
from benchmarks.cloud.process import CloudProcess
from benchmarks.cloud.scene import Cloud
from benchmarks.stage import KIND_OF
from benchmarks.worlds.play import SHIPPED, Played
from benchmarks.worlds.scenes import START_S, STEP_S
from vcsched.cache.options import CacheOptions
from vcsched.conf.reader import parse
from vcsched.daemon.gcpolicy import GcPolicy
from vcsched.daemon.loop import Loop
from vcsched.features import new_cache
from vcsched.kube.link import Bind, Deleted, Evict, Outbound, Upsert
from vcsched.kube.objects import decode
from vcsched.kube.workloads import kinds
from vcsched.scheduler import Scheduler

EVICTING = {"none": "", "pods": " reclaim, preempt,", "gangs": " gangreclaim, gangpreempt,"}
SEED, AGEING, STEADY = 7, 12, 60
AGEING_STEP_S = 300.0


def configuration(evict: str = "none", conf: Path = SHIPPED, *, tree: bool = False) -> str:
    """Return `conf` with `deviceshare` and the actions `EVICTING[evict]`. `tree` enables the hierarchy of queues."""
    text = conf.read_text()
    if "deviceshare" not in text:
        text += "  - name: deviceshare\n    arguments: {deviceshare.VGPUEnable: true}\n"
    if tree:
        text = text.replace("  - name: proportion\n", "  - name: capacity\n    enableHierarchy: true\n")
    return text.replace("allocate,", f"allocate,{EVICTING[evict]}")


class Play:
    """A scheduler on a cloud of `nodes` nodes. `close` ends the cloud's process."""

    def __init__(self, nodes: int, conf: str, seed: int = SEED) -> None:
        self.cloud, self.now = CloudProcess(nodes, seed), START_S
        options = CacheOptions(gangs_from=("groups", "owners"))
        self.cache = new_cache(options=options, clock=lambda: self.now, steady=lambda: self.now)
        self.scheduler = Scheduler(self.cache, parse(conf), seed=1)
        self._loop = Loop(self.cache, self.scheduler, None, None, 1.0, None)  # only to update the metrics
        self._gc = GcPolicy()
        self._gc.start()
        self._deliver([])
        self.cache.drain()
        self._gc.synced()

    def close(self) -> None:
        self.cloud.close()
        self._gc.stop()

    def phases(self, ageing: int = AGEING, steady: int = STEADY) -> Iterator[tuple[str, list[Played]]]:
        """Play the scenario, and yield the name and the sessions of each phase as it ends."""
        yield "fill", [self.session(Cloud.nothing) for _ in range(3)]
        yield "ageing", [self.session(Cloud.step, AGEING_STEP_S) for _ in range(ageing)]
        yield "settle", [self.session(Cloud.step, STEP_S) for _ in range(8)]
        yield "steady", [self.session(Cloud.step, STEP_S) for _ in range(steady)]
        yield "one job", [self.session(Cloud.one_job) for _ in range(15)]
        yield "quiet", [self.session(Cloud.nothing) for _ in range(15)][3:]

    def session(self, change: Callable[..., None], *arguments: float) -> Played:
        """Call a method of the Cloud, run one session, and answer its writes until there are no more."""
        self.cloud.call(change, *arguments)
        self._deliver([])
        written: Counter[type] = Counter()
        seconds = self.timed(self._decide)
        while writes := self.cache.link.take():
            written.update(map(type, writes))
            for write in writes:
                if (wrote := answer(self.cache.cluster_state, write)) is not None:
                    self.cache.link.put(wrote)
            self._deliver(writes)
            seconds += self.timed(self.cache.drain)
        return Played(seconds, written[Bind], written[Evict], written.total())

    def timed(self, work: Callable[[], object]) -> float:
        """Run a part of a session and return its CPU seconds."""
        began = time.thread_time()
        work()
        return time.thread_time() - began

    def _deliver(self, writes: list[Outbound]) -> None:
        self.now, events = self.cloud.call(Cloud.exchange, writes)
        for each in events:
            if type(each) is Deleted:
                self.cache.link.put(each)
            elif (version := OWNERS.get(each[0])) is not None:
                self.cache.link.put(Upsert(kinds.read(kinds.BY_KIND[version, each[0]], version, each[1])))
            else:
                self.cache.link.put(Upsert(decode(KIND_OF[each[0]], each[1])))

    def _decide(self) -> None:
        self.cache.drain()
        self._loop.announce()
        self.scheduler.run_once()
        self.cache.outbox.flush()
        self._loop.publish()
        self._gc.between_sessions()
