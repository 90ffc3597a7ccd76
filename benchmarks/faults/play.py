"""Runs a scheduler with the chart's flags on the cluster, and measures what broken gangs cost.

This module also runs with the `vcsched` and `benchmarks.answers` of release 0.3.0.
"""

from collections import Counter
from dataclasses import dataclass, field, replace
from pathlib import Path

import yaml

from benchmarks.answers import answer
from benchmarks.faults import inputs
from benchmarks.faults.cluster import Cluster, Job
from benchmarks.faults.inputs import DAY_S, HOUR_S, NODE_GPUS
from benchmarks.faults.objects import START_S
from vcsched.cli import shipped
from vcsched.conf.reader import parse
from vcsched.daemon.options import settings
from vcsched.daemon.options.flags import parse_options
from vcsched.features import new_cache
from vcsched.kube.link import Bind, Evict
from vcsched.scheduler import Scheduler

# A session runs at each change, and otherwise after these times.
DISRUPTED_PERIOD_S, DISRUPTED_FOR_S = 15, 420
HOLDING_PERIOD_S = 300  # while a broken gang holds nodes; it doubles until the next change
PERIOD_S = 6 * HOUR_S


@dataclass
class Outcome:
    """`recoveries_s` has the length of each interruption of a gang; one that outlasts the run counts until its end.
    Broken gangs have `held` GPUs, also while another job was `waiting`, and while one was `blocked` by just that."""

    recoveries_s: list[int] = field(default_factory=list)
    small_interruptions: int = 0
    held_gpu_h: float = 0.0
    waiting_gpu_h: float = 0.0
    blocked_gpu_h: float = 0.0
    working_gpu_h: float = 0.0


def configuration(*, reserves: bool = True) -> str:
    """Return the shipped configuration, optionally without reservations."""
    conf = yaml.safe_load(shipped.CONFIGURATION.read_text())
    plugins = {plugin["name"]: plugin for tier in conf["tiers"] for plugin in tier["plugins"]}
    if not reserves:
        conf["tiers"][0]["plugins"].remove(plugins["reservation"])
    return yaml.safe_dump(conf)


class Play:
    def __init__(self, cluster: Cluster, conf: str, seed: int = 1) -> None:
        options = replace(settings.cache_options_of(parse_options(shipped.scheduler_flags())[0]), is_silent=True)
        self.cluster, self.outcome = cluster, Outcome()
        self.cache = new_cache(options=options, clock=self._clock, steady=self._clock)
        self.scheduler = Scheduler(self.cache, parse(conf), seed=seed)
        self._changed_at = 0

    def run(self, end_s: int) -> Outcome:
        cluster = self.cluster
        while cluster.now < end_s:
            has_acted, held = self._session(), self._held()
            next_s = min(end_s, cluster.now + (1 if has_acted else self._period_s(held)))
            if cluster.timers:
                next_s = min(next_s, cluster.timers[0][0])
            self._count(held, (next_s - cluster.now) / HOUR_S)
            cluster.advance(next_s)
        self.outcome.recoveries_s = cluster.recoveries_s + [end_s - since for since in cluster.broken.values()]
        self.outcome.small_interruptions = cluster.small_interruptions
        return self.outcome

    def _clock(self) -> float:
        return float(START_S + self.cluster.now)

    def _period_s(self, held: Counter[Job]) -> int:
        if self.cluster.stopped and self.cluster.now - self.cluster.disrupted_at < DISRUPTED_FOR_S:
            return DISRUPTED_PERIOD_S
        return min(PERIOD_S, max(HOLDING_PERIOD_S, self.cluster.now - self._changed_at)) if held else PERIOD_S

    def _session(self) -> bool:
        """Run a session and apply its writes. Return whether it has bound or evicted a pod."""
        cache, cluster = self.cache, self.cluster
        for news in cluster.news:
            cache.link.put(news)
            self._changed_at = cluster.now
        cluster.news.clear()
        cache.drain()
        self.scheduler.run_once()
        cache.outbox.flush()
        has_acted = False
        while writes := cache.link.take():
            for write in writes:
                has_acted |= isinstance(write, Bind | Evict)
                cluster.apply(write)
                if (wrote := answer(cache.cluster_state, write)) is not None:
                    cache.link.put(wrote)
            cache.drain()
        return has_acted

    def _held(self) -> Counter[Job]:
        """Return how many working nodes each broken gang occupies, also with terminating pods."""
        cluster = self.cluster
        return Counter(
            job
            for job in cluster.broken
            for rank in job.ranks.values()
            if rank.pod.status.phase == "Running" and rank.pod.spec.node_name not in cluster.down
        )

    def _count(self, held: Counter[Job], hours: float) -> None:
        cluster, outcome = self.cluster, self.outcome
        outcome.working_gpu_h += cluster.working_gpus * hours
        if not held:
            return
        waiting = [job for job in cluster.stopped if len(job.pending) + len(job.working) == job.arrival.pods]
        empty = sum(not ranks and name not in cluster.down for name, ranks in cluster.nodes.items())
        for gang, nodes in held.items():
            gpu_h, others = nodes * NODE_GPUS * hours, [job for job in waiting if job is not gang]
            outcome.held_gpu_h += gpu_h
            outcome.waiting_gpu_h += gpu_h * bool(others)
            outcome.blocked_gpu_h += gpu_h * any(empty < len(job.pending) <= empty + nodes for job in others)


def played(trace: str, *, nodes: int, days: int, load: float, seed: int, opts_in: bool, conf: str) -> Outcome:
    """Play some of the trace's nodes as one cluster. Consecutive seeds take consecutive parts of the trace."""
    first = seed * nodes % inputs.NODES
    part = range(first, first + nodes)
    cluster = Cluster(part, inputs.outages(Path(trace), part), inputs.arrivals(nodes, seed, load), opts_in=opts_in)
    return Play(cluster, conf, seed).run(days * DAY_S)
