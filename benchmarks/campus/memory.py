"""What memory the daemon holds on a cluster as people have it, while `reclaim` and `preempt` are on.

The daemon is the real one, under the arguments of deploy/; the embedded server has the campus as it is once it is full.
"""

import json
import time

import msgspec

from benchmarks import machine
from benchmarks.campus.measure import Life, configuration, evicting
from benchmarks.figures import Figure, amount
from benchmarks.measures.start import MeasuredDaemon, served, wait
from vcsched.kube.objects import KINDS
from vcsched.simulator.fragments import Obj

RUNNING_S = 60.0


def memory() -> list[Figure]:
    """5,000 nodes, 900 teams in a tree of queues, 87,000 jobs with 140,000 pods."""
    with served(full) as (_, config):
        daemon = MeasuredDaemon(config, "--schedule-period=1s", configuration=evicting(configuration()))
        try:
            wait(lambda: daemon.answers("/readyz"), daemon)
            began = machine.resident_mb(daemon.pid)
            time.sleep(RUNNING_S)
            later = machine.resident_mb(daemon.pid)
        finally:
            daemon.close()
    return [
        amount("resident memory when ready", "MB", [began], at_most=2_000),
        amount("a minute later", "MB", [later], at_most=2_000),
    ]


def full(scale: float = 1.0) -> list[Obj]:
    """The objects of a campus whose pods run, as far as there is room."""
    life = Life(scale)
    life.session()
    life.settle()
    found = []
    for obj in life.stage.cache.objects():
        resource = KINDS[type(obj)]
        plain = json.loads(msgspec.json.encode(obj), object_hook=_without_nulls)
        found.append({"apiVersion": resource.api_version, "kind": resource.kind, **plain})
    return found


def _without_nulls(obj: Obj) -> Obj:
    return {name: value for name, value in obj.items() if value is not None}
