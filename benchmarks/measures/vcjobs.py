"""`vcsched controllers` creates the pods of 1,000 admitted vcjobs, beside a bare loader that posts the same pods.

Each side gets a new API server in each round, and is timed by that server's audit log from its first pod to its last.
The controllers also write each job's status afterwards; the second ratio includes that. Their memory is compared with
that of the scheduler on the same cluster.
"""

import asyncio
import ssl
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

import aiohttp
import uvloop

from benchmarks import machine
from benchmarks.figures import Figure, amount, ratio
from benchmarks.loader import CONNECTIONS, server_of
from benchmarks.measures.start import MeasuredDaemon
from tests.support.controller_objects import job, pod_spec, queue, task
from tests.support.controlplane.kubectl import DEPLOY, kubectl
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import Controllers, install
from vcsched.controllers import kinds
from vcsched.controllers.cluster import typed
from vcsched.controllers.job import manifests
from vcsched.controllers.job.spec import read_job

JOBS, PODS, ROUNDS = 1_000, 10, 5
_WITHIN_S = 900


class _Run(NamedTuple):
    pods_s: float
    with_status_s: float
    cpu_s: float
    memory_mb: float
    scheduler_mb: float


def vcjobs(jobs: int = JOBS, rounds: int = ROUNDS) -> list[Figure]:
    """Pods a second beside the bare loader, and memory beside the scheduler."""
    pairs = [(_ours(jobs), _bare(jobs)) for _ in range(rounds)]
    runs, pods = [run for run, _ in pairs], jobs * PODS
    return [
        amount("bare loader", "pods/s", [pods / bare_s for _, bare_s in pairs], more_is_better=True),
        amount("controllers", "pods/s", [pods / run.pods_s for run in runs], more_is_better=True),
        ratio("controllers to bare loader", [bare_s / run.pods_s for run, bare_s in pairs], at_least=0.7),
        ratio("… until each job's status is written", [bare_s / run.with_status_s for run, bare_s in pairs]),
        amount("CPU time of the controllers", "ms/pod", [run.cpu_s * 1000 / pods for run in runs]),
        amount("resident memory of the controllers", "MB", [run.memory_mb for run in runs]),
        ratio("… to that of the scheduler", [run.memory_mb / run.scheduler_mb for run in runs], at_most=1),
    ]


@contextmanager
def _cluster() -> Iterator[tuple[ControlPlane, Path]]:
    with tempfile.TemporaryDirectory() as folder, ControlPlane(Path(folder)) as plane:
        yield plane, install(plane)


def _job(number: int) -> dict:
    return job(task("worker", PODS, pod_spec({"cpu": "1", "memory": "1Gi"})), name=f"job-{number}")


def _ours(jobs: int) -> _Run:
    with _cluster() as (plane, account), closing(Api(plane.admin)) as api:
        api.create([queue("default")])
        with closing(Controllers(account, plane.folder / "controllers.log")) as process:
            process.start()
            _send(api, [("POST", kinds.JOB.path("default"), _job(number)) for number in range(jobs)])
            _until(lambda: process.log.count(" is Pending") == jobs)
            process.stop()
            groups = [kinds.POD_GROUP.path("default", one["metadata"]["name"]) for one in api.list("PodGroup")]
            _send(api, [("PATCH", path, {"status": {"phase": "Inqueue"}}) for path in groups])
            process.start()
            before_s = machine.cpu_s(process.process.pid)
            _until(lambda: f"latency_milliseconds_count {jobs * PODS}.0" in process.get("/metrics"))
            _until(lambda: 'queue_depth{controller="job"} 0.0' in process.get("/metrics"))
            _until(lambda: all(one["status"].get("pending") == PODS for one in _jobs(plane)))
            cpu_s, memory_mb = machine.cpu_s(process.process.pid) - before_s, machine.resident_mb(process.process.pid)
        first, last = _creation_times(plane, jobs)
        written = max(one.at for one in plane.asked() if one.resource == "jobs/status")
        return _Run(last - first, written - first, cpu_s, memory_mb, _scheduler_mb(plane))


def _scheduler_mb(plane: ControlPlane) -> float:
    kubectl(plane.admin, "apply", "-k", str(DEPLOY))
    with closing(MeasuredDaemon(plane.service_account_kubeconfig("volcano-system", "vcsched-scheduler"))) as daemon:
        daemon.wait_until("/readyz")
        return machine.resident_mb(daemon.pid)


def _bare(jobs: int) -> float:
    bodies = []
    for number in range(jobs):
        made = _job(number)
        made["metadata"] |= {"namespace": "default", "uid": f"{number:036}"}
        one = read_job(made, "volcano")
        pods = (manifests.pod(one, one.spec.tasks[0], i, manifests.group_name(one), {}, ()) for i in range(PODS))
        bodies += [typed(kinds.POD, pod) for pod in pods]
    with _cluster() as (plane, account):
        uvloop.run(_post(account, iter(bodies)))
        first, last = _creation_times(plane, jobs)
        return last - first


async def _post(account: Path, bodies: Iterator[bytes]) -> None:
    server = server_of(account)
    connector = aiohttp.TCPConnector(limit=0, ssl=ssl.create_default_context(cafile=server.authority))
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {server.token}"}
    async with aiohttp.ClientSession(server.url, connector=connector, headers=headers) as session:

        async def watch() -> None:
            async with session.get(kinds.POD.path(), params={"watch": "1"}, timeout=aiohttp.ClientTimeout()) as stream:
                async for _ in stream.content.iter_any():
                    pass

        async def post() -> None:
            for body in bodies:
                async with session.post(kinds.POD.path("default"), data=body, raise_for_status=True) as answer:
                    await answer.read()

        watching = asyncio.create_task(watch())
        await asyncio.gather(*(post() for _ in range(CONNECTIONS)))
        watching.cancel()


def _creation_times(plane: ControlPlane, jobs: int) -> tuple[float, float]:
    asked = [one for one in plane.asked() if (one.verb, one.resource) == ("create", "pods")]
    if [one.code for one in asked] != [201] * jobs * PODS:
        raise RuntimeError(f"{len(asked)} requests created {jobs * PODS} pods")
    return min(one.at for one in asked), max(one.at for one in asked)


def _jobs(plane: ControlPlane) -> list[dict]:
    return plane.request("GET", kinds.JOB.path())["items"]


def _send(api: Api, requests: list[tuple[str, str, dict]]) -> None:
    async def all_of_them() -> None:
        await asyncio.gather(*(api.request(method, path[1:], body) for method, path, body in requests))

    api.call(all_of_them())


def _until(condition) -> None:
    deadline = time.monotonic() + _WITHIN_S
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"the controllers did not finish within {_WITHIN_S} s")
        time.sleep(1)
