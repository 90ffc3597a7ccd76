"""The workloads as benchmarks. `BENCH_NODES` in the environment sets their size; the bounds are for 1,000 nodes."""

import os
import statistics

from benchmarks.figures import Figure, amount, ratio
from benchmarks.worlds import scenes
from benchmarks.worlds.play import Play, Played

NODES = int(os.environ.get("BENCH_NODES", "1000"))
SESSIONS = 8


def serving() -> list[Figure]:
    """Deployments with anti-affinity and spread constraints, and groups with pod affinity, beside training jobs."""
    return _figures(scenes.Serving)


def spark() -> list[Figure]:
    """Elastic jobs in 20 queues, each with requests of its own, on spot nodes that come and go."""
    return _figures(scenes.Spark)


def ci() -> list[Figure]:
    """Bare pods, no two alike, each with a volume of its own."""
    return _figures(scenes.Ci)


def giants() -> list[Figure]:
    """Gangs of 500 to 2,000 pods, more than fit, on nodes that fail."""
    return _figures(scenes.Giants)


def backlog() -> list[Figure]:
    """50 jobs a node in one queue, most of which wait for admission."""
    return _figures(scenes.Backlog, writes_at_most=5)


def sized() -> list[Figure]:
    """15 admitted jobs a node, each with requests of its own."""
    return _figures(scenes.Sized)


def sized_evict() -> list[Figure]:
    """15 admitted jobs a node, each with requests of its own, with reclaim and preempt."""
    return _figures(scenes.Sized, evict=True)


def churn() -> list[Figure]:
    """Labels, taints and allocatable resources change on 3 % of the nodes a session."""
    return _figures(scenes.Churn)


def backlog_growth() -> list[Figure]:
    """The same events with ten times as many jobs waiting for admission. The two schedulers take turns."""
    short, long = Play(scenes.ShortBacklog(NODES)), Play(scenes.Backlog(NODES))
    for play in (short, long):
        play.fill()
        play.stage.pause()
    rounds = []
    for _ in range(5):
        # The mean, because some plugins do periodic work in every other session.
        few, many = (statistics.mean(each.cpu_s for each in play.steady(SESSIONS)) for play in (short, long))
        rounds.append(many / few)
    return [ratio("ten times the backlog", rounds, at_most=2)]


def _figures(scene: type[scenes.Scene], *, evict: bool = False, writes_at_most: float | None = None) -> list[Figure]:
    play = Play(scene(NODES), evict=evict)
    fill, steady, quiet = play.fill(), play.steady(SESSIONS), play.quiet()
    bound, writes = sum(each.bound for each in steady), sum(each.writes for each in steady)
    return [
        _cpu("fill", [sum(each.cpu_s for each in fill)], _done(fill)),
        _cpu("steady session", [each.cpu_s for each in steady], _done(steady)),
        _cpu("slowest steady session", [max(each.cpu_s for each in steady)]),
        _cpu("quiet session", [each.cpu_s for each in quiet]),
        amount("steady writes a bind", "writes", [writes / max(bound, 1)], at_most=writes_at_most),
    ]


def _cpu(name: str, seconds: list[float], note: str = "") -> Figure:
    values = [each * 1e3 for each in seconds]
    return Figure(name, "ms", values, cpu=values, note=note)


def _done(sessions: list[Played]) -> str:
    _, bound, evicted, writes = map(sum, zip(*sessions, strict=True))
    return f"{NODES:,} nodes, {bound:,} bound, {evicted:,} evicted, {writes:,} writes"
