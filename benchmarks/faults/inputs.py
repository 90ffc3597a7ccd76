"""The outages of the trace, and the generated jobs. Times are seconds since the trace's start.

The trace is from github.com/stepfun-ai/InfiniteHBD-Trace (Apache-2.0). It has no jobs.
"""

import csv
from math import log
from pathlib import Path
from random import Random
from typing import NamedTuple

HOUR_S, DAY_S = 3600, 86400
NODES, NODE_GPUS, DAYS = 400, 8, 348


class Outage(NamedTuple):
    node: int
    down_s: int
    up_s: int


class Arrival(NamedTuple):
    at_s: int
    pods: int
    gpus: int  # of each pod
    work_s: int


class Stream(NamedTuple):
    """Jobs of one size, which ask for a `share` of the GPU time. A `sweep` of equal jobs arrives together."""

    share: float
    pods: int
    gpus: int
    mean_s: int
    sweep: int = 1


def outages(path: Path, nodes: range) -> list[Outage]:
    with path.open() as file:
        rows = [Outage(*(int(row[column]) for column in Outage._fields)) for row in csv.DictReader(file)]
    return [outage for outage in rows if outage.node in nodes]


def arrivals(nodes: int, seed: int, load: float) -> list[Arrival]:
    """Return jobs that ask for `load` times the cluster's GPU time, with random arrivals and log-normal run times."""
    random, jobs = Random(seed), []
    gangs = [Stream(0.18, nodes * percent // 100, NODE_GPUS, 3 * DAY_S) for percent in (2, 4, 8, 16, 32)]
    sweeps = [Stream(share, 1, gpus, DAY_S, sweep=16) for share, gpus in ((0.01, 1), (0.03, 4), (0.06, 8))]
    for stream in gangs + sweeps:
        left_s = load * stream.share * nodes * NODE_GPUS * DAYS * DAY_S / (stream.pods * stream.gpus * stream.sweep)
        while left_s > 0:
            work_s = 1 + int(min(left_s, random.lognormvariate(log(stream.mean_s) - 0.5, 1)))
            jobs += [Arrival(random.randrange(DAYS * DAY_S), stream.pods, stream.gpus, work_s)] * stream.sweep
            left_s -= work_s
    return sorted(jobs)
