"""How soon a gang starts on an idle cluster: a real API server, and the daemon as `deploy/` has it.

From just before the create of a gang's last pod to its last bind by the API server's own audit log.
"""

import contextlib
import tempfile
import time
from pathlib import Path

from benchmarks.figures import Figure
from benchmarks.measures.endtoend import ACCOUNT, NAMESPACE
from benchmarks.measures.start import MeasuredDaemon
from benchmarks.observer import Observer
from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from vcsched.simulator.world import World

NODES, GANGS, PODS = 100, 20, 10
PATIENCE_S = 60.0
APART_S = 1.37  # between two gangs, so that they meet every part of the daemon's period


def at_once() -> list[Figure]:
    """Gangs of 10 that come one by one to an idle cluster, real API server."""
    with (
        tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder,
        ControlPlane(Path(folder)) as plane,
    ):
        install(plane.admin)
        account = plane.service_account_kubeconfig(NAMESPACE, ACCOUNT)
        with contextlib.closing(Api(plane.admin)) as api:
            world = World()
            world.nodes(NODES, cpu=64, memory="256Gi")
            api.create(world.objects())
            with contextlib.closing(Observer(api)) as observer:
                daemon = MeasuredDaemon(account, "--schedule-period=1s")
                try:
                    made = [_gang(api, world, observer, f"g{number}") for number in range(GANGS + 1)]
                finally:
                    daemon.close()
        binds = [r for r in plane.asked() if r.resource == "pods/binding" and r.code == 201]
    last = {r.name.rpartition("-")[0]: r.at for r in sorted(binds, key=lambda r: r.at)}
    took = [(last[f"g{number}"] - at) * 1e3 for number, at in enumerate(made) if number]
    return [
        Figure(
            "last pod made to last bind",
            "ms",
            took,
            reference=1_900.0,
            by_median=True,
            note=f"the slowest {max(took):.0f}",
        )
    ]


def _gang(api: Api, world: World, observer: Observer, name: str) -> float:
    """Make a gang, its last pod alone; when that was, once all are bound."""
    before = len(world)
    world.gang(name, pods=PODS, cpu=1, memory="1Gi", labels={"of": name})
    *others, last = world.objects(before)
    api.create(others)
    made = time.time()
    api.create([last])
    observer.wait_for(name, PODS, PATIENCE_S)
    time.sleep(APART_S)
    return made
