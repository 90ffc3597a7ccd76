"""The CPU time that the scheduler and a command need to start, on a real API server.

This module is not in `measures`, so that `--baseline` can run it in a version that lacks it.
"""

import contextlib
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import vcsched
from benchmarks import machine
from benchmarks.figures import Figure
from benchmarks.measures.endtoend import ACCOUNT, NAMESPACE
from benchmarks.observer import Observer
from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from tests.support.e2e.daemon import Daemon
from vcsched.simulator.world import World

NODES, STARTS = 100, 3
PATIENCE_S = 60.0
ENVIRONMENT = {"PYTHONPATH": str(Path(vcsched.__file__).parents[1])}


def startup() -> list[Figure]:
    """The scheduler up to its first bind on 100 nodes, and `kubectl vcsched jobs` up to the port-forward."""
    with real_cluster() as (plane, api), contextlib.closing(Observer(api)) as observer:
        world = World()
        world.nodes(NODES, cpu=64, memory="256Gi")
        api.create(world.objects())
        _add_scheduler_pod(plane)
        return [
            _figure("CPU to the first bind", lambda number: _first_bind_s(plane, api, observer, f"p{number}")),
            _figure("CPU of jobs", lambda _: _jobs_s(plane)),
        ]


@contextlib.contextmanager
def real_cluster(*flags: str) -> Iterator[tuple[ControlPlane, Api]]:
    """Yield a new control plane with the objects of deploy/, and its admin's client. `flags` are the API server's."""
    with (
        tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder,
        ControlPlane(Path(folder), flags=flags) as plane,
    ):
        install(plane.admin)
        with contextlib.closing(Api(plane.admin)) as api:
            yield plane, api


def _figure(name: str, cpu_s: Callable[[int], float]) -> Figure:
    _, *took_ms = (1e3 * cpu_s(number) for number in range(1 + STARTS))  # the first start writes the bytecode
    return Figure(name, "ms", took_ms, cpu=took_ms, by_median=True)


def _first_bind_s(plane: ControlPlane, api: Api, observer: Observer, name: str) -> float:
    world = World()
    world.pod(name, cpu=1, labels={"of": name})
    api.create(world.objects())
    api.delete_all("Lease", NAMESPACE)
    account = plane.service_account_kubeconfig(NAMESPACE, ACCOUNT)
    with contextlib.closing(Daemon(account, "--schedule-period=1s", environment=ENVIRONMENT)) as daemon:
        observer.wait_for(name, 1, PATIENCE_S)
        return machine.cpu_s(daemon.pid)


def _add_scheduler_pod(plane: ControlPlane) -> None:
    """Create a running pod without a node, for which the API server refuses a port-forward."""
    pods = f"/api/v1/namespaces/{NAMESPACE}/pods"
    metadata = {"name": "scheduler", "labels": {"app": "volcano-scheduler"}}
    pod = plane.request("POST", pods, {"metadata": metadata, "spec": {"containers": [{"name": "a", "image": "a"}]}})
    pod["status"]["phase"] = "Running"
    plane.request("PUT", f"{pods}/scheduler/status", pod)


def _jobs_s(plane: ControlPlane) -> float:
    command = [str(Path(sys.executable).with_name("kubectl-vcsched")), "jobs", f"--kubeconfig={plane.admin}"]
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    said = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True).stderr
    if "Handshake status 400" not in said:
        raise RuntimeError(f"the command did not get to the port-forward: {said}")
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
