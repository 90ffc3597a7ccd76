"""How soon a single pod is bound on an idle cluster: from just before its creation until a watch shows its node."""

import contextlib
import statistics
import time

from benchmarks.figures import Figure
from benchmarks.measures.schedulers import ROUNDS, Scheduler, schedulers, side_by_side
from benchmarks.observer import Observer
from benchmarks.startup import real_cluster
from tests.support.e2e.api import Api
from vcsched.simulator.world import World

NODES, PODS = 100, 7
PATIENCE_S = 60.0
APART_S = 0.37  # times the pod's number, so that pods meet every part of the daemon's period


def lone_pod() -> list[Figure]:
    """Pods that come one by one to 100 idle nodes, beside kube-scheduler. A value is the median of seven pods."""
    took: dict[Scheduler, list[float]] = {scheduler: [] for scheduler in schedulers()}
    with real_cluster() as (plane, api), contextlib.closing(Observer(api)) as observer:
        world = World()
        world.nodes(NODES, cpu=64, memory="256Gi")
        api.create(world.objects())
        for turn, scheduler in enumerate([*took] * ROUNDS):
            with scheduler.started(plane):
                laps = []
                for number in range(1 + PODS):
                    time.sleep(APART_S * number)
                    laps.append(_bound_ms(api, observer, scheduler, f"p{turn}-{number}"))
            took[scheduler].append(statistics.median(laps[1:]))  # the first pod waits for the scheduler's start
    return side_by_side("creation to bind", "ms", took, at_most=None)


def _bound_ms(api: Api, observer: Observer, scheduler: Scheduler, name: str) -> float:
    world = World(scheduler=scheduler.name)
    world.pod(name, cpu=1, memory="1Gi", labels={"of": name})
    began = time.time()
    api.create(world.objects())
    return 1e3 * (observer.wait_for(name, 1, PATIENCE_S) - began)
