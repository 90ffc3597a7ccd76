"""The cloud as benchmarks. `BENCH_NODES` in the environment sets its size.

Each benchmark also plays a tenth of the nodes, to show how the cost grows.
"""

import os
import resource
import statistics
import sys
from contextlib import closing
from dataclasses import replace

from benchmarks.cloud.play import Play, configuration
from benchmarks.figures import Figure, amount, ratio
from benchmarks.worlds.play import Played

NODES = int(os.environ.get("BENCH_NODES", "2000"))


def shipped() -> list[Figure]:
    """Racks, DRA, shared GPUs, serving and 16 teams with a backlog; the configuration in deploy/ with deviceshare."""
    return _figures("none")


def evict_pods() -> list[Figure]:
    """The cloud with reclaim and preempt."""
    return _figures("pods")


def evict_gangs() -> list[Figure]:
    """The cloud with gangreclaim and gangpreempt."""
    return _figures("gangs")


def played(nodes: int, evict: str) -> dict[str, list[Played]]:
    """Play the scenario, and return its sessions by phase."""
    with closing(Play(nodes, configuration(evict))) as play:
        return dict(play.phases())


def session_times(phases: dict[str, list[Played]]) -> list[Figure]:
    """Return the CPU milliseconds of the whole fill, of the slowest steady session, and of each kind of session."""
    ms = {name: [each.cpu_s * 1e3 for each in sessions] for name, sessions in phases.items()}
    times = {"fill": [sum(ms["fill"])], "slowest steady session": [max(ms["steady"])]}
    times |= {f"{name} session": ms[name] for name in ("steady", "one job", "quiet") if name in ms}
    return [Figure(name, "ms", values, cpu=values) for name, values in times.items()]


def peak_mb() -> float:
    """Return the peak resident memory of this process: that of a scheduler without its I/O process."""
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024) / 1e6


def _figures(evict: str) -> list[Figure]:
    large = played(NODES, evict)
    memory = amount("peak memory", "MB", [peak_mb()], note=f"{NODES:,} nodes")
    small = played(NODES // 10, evict)
    many, few = (statistics.median(each.cpu_s for each in phases["steady"]) for phases in (large, small))
    return [
        *session_times(large),
        amount("steady binds", "pods", [sum(each.bound for each in large["steady"])]),
        amount("steady evictions", "pods", [sum(each.evicted for each in large["steady"])]),
        memory,
        *(replace(each, name=f"{each.name}, {NODES // 10:,} nodes") for each in session_times(small)),
        ratio("steady session, ten times the nodes", [many / few]),
    ]
