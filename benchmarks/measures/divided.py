"""Three schedulers that divide a cluster by a hash, one of them killed half-way and started again, beside one alone.

The embedded server in a process of its own has 3,000 nodes and 30,000 pods before the schedulers start. All of it runs
on this machine, so three are only faster than one where it has cores for them.
"""

import contextlib
import tempfile
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from benchmarks.figures import Figure, amount
from benchmarks.measures.endtoend import first_session
from benchmarks.measures.start import MeasuredDaemon
from benchmarks.observer import Observer
from tests.support.e2e.api import Api
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.watch.ring import Ring
from vcsched.simulator.cluster import Settings
from vcsched.simulator.process import ApiServerProcess
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

NODES, GANGS, SIZE, CPU = 3_000, 1_500, 20, 20
PODS = GANGS * SIZE
BASE, SCHEDULERS = "volcano-scheduler", 3
PATIENCE_S = 600.0
ELECTION = ("--leader-elect-lease-duration=6s", "--leader-elect-renew-deadline=5s", "--leader-elect-retry-period=300ms")


def divided() -> list[Figure]:
    """3,000 nodes and 30,000 pods: one scheduler, then three with one that is killed."""
    alone, _ = _run(1, kill=False)
    together, wrong = _run(SCHEDULERS, kill=True)
    return [
        amount("one scheduler", "pods/s", [alone], more_is_better=True),
        amount("three, one of them killed and started again", "pods/s", [together], more_is_better=True),
        amount("nodes overfilled, or used by two schedulers", "nodes", [wrong], at_most=0),
    ]


def _run(count: int, *, kill: bool) -> tuple[float, int]:
    """Pods bound a second, and how many nodes are not as they should be."""
    world = World()
    world.nodes(NODES, cpu=CPU, memory="256Gi")
    for number in range(GANGS):
        world.gang(f"g{number}", pods=SIZE, cpu=1, memory="1Gi", labels={"of": "work"})
    daemons: list[MeasuredDaemon] = []
    with (
        tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder,
        ApiServerProcess(world.objects(), Settings(pace=Pace(start_s=3600))) as server,
    ):
        config = server.write_kubeconfig(Path(folder) / "kubeconfig")

        def start(ordinal: int) -> None:
            environment = {
                "MULTI_SCHEDULER_ENABLE": "true",
                "SCHEDULER_NUM": str(count),
                "SCHEDULER_POD_NAME": f"{BASE}-{ordinal}",
            }
            daemons.append(MeasuredDaemon(config, *ELECTION, environment=environment if count > 1 else {}))

        try:
            with contextlib.closing(Api(config)) as api, contextlib.closing(Observer(api)) as observer:
                for ordinal in range(count):
                    start(ordinal)
                if kill:
                    observer.wait_for("work", PODS // 2, PATIENCE_S)
                    daemons[0].kill()
                    start(0)
                last = observer.wait_for("work", PODS, PATIENCE_S)
                wrong = _wrong(api.list("Pod"), Ring(BASE, count).owner)
            began = min(first_session(daemon.log)[0] for daemon in daemons)
        finally:
            for daemon in daemons:
                daemon.close()
    return PODS / (last - began), wrong


def _wrong(pods: list[dict[str, object]], owner: Callable[[str], int]) -> int:
    """Nodes with more pods than CPUs, and those that hold a job of another scheduler than their own."""
    load: Counter[str] = Counter()
    wrong: set[str] = set()
    for pod in pods:
        node: str = pod["spec"]["nodeName"]  # type: ignore[index]
        group: str = pod["metadata"]["annotations"][GROUP_NAME]  # type: ignore[index]
        load[node] += 1
        if owner(node) != owner(group):
            wrong.add(node)
    return len(wrong | {node for node, held in load.items() if held > CPU})
