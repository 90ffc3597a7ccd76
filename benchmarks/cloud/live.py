"""The daemon on the cloud's objects, on the embedded API server. `BENCH_NODES` sets the size.

Its `--session-timeout` is short, to stand for a first session that is longer than the default. The ratios are of
wall-clock times, so each compares the two halves of one round. They are still noisy on a busy machine.
"""

import asyncio
import gc
import re
import tempfile
import time
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from statistics import mean
from typing import Any

import aiohttp
import psutil

from benchmarks.cloud import cluster, jobs, scene
from benchmarks.cloud.play import SEED
from benchmarks.cloud.questions import NODES, PATIENCE_S, with_reclaim
from benchmarks.figures import Figure, amount, ratio
from benchmarks.startup import ENVIRONMENT
from tests.support.e2e.daemon import Daemon
from tests.support.workloads.operators import definition
from vcsched.simulator.cluster import Settings, Simulation, kubeconfig
from vcsched.simulator.world import World

ROUNDS, PROBES = 5, 8
TIMEOUT_S = 5 * max(1, NODES // 1000)
VIEWS = [["queues"]] * 3 + [["nodes?resource=&by="]] * 2
VIEWS += [[f"jobs?queue={team}", f"jobs?queue={team}&state=runs&after="] for team in cluster.TEAMS[:5]]


def live() -> list[Figure]:
    """A long first session, `jobs` behind two `when`, and binds beside these and ten open pages."""
    gc.disable()  # a collection would stop the API server
    with tempfile.TemporaryDirectory(prefix="vcsched-bench-") as folder:
        return asyncio.run(_live(Path(folder) / "kubeconfig"))


async def _live(config: Path) -> list[Figure]:
    scene.START_S = time.time()
    kinds = [definition(version, kind) for kind, version in jobs.OWNERS.items() if kind != "Job"]
    simulation = Simulation(Settings(), [*kinds, *scene.Cloud(NODES, SEED).world.objects()])
    simulation.stand_ins = simulation.stand_ins[:1]  # only the kubelet: the cloud has created all pods
    await simulation.start()
    config.write_text(kubeconfig(server := f"http://127.0.0.1:{simulation.port}"))
    flags = "--schedule-period=1s", "--leader-elect=false", f"--session-timeout={TIMEOUT_S}s"
    try:
        with closing(Daemon(config, *flags, configuration=with_reclaim(), environment=ENVIRONMENT)) as daemon:
            async with aiohttp.ClientSession(raise_for_status=True) as http, asyncio.timeout(3 * PATIENCE_S):
                return await _figures(_Users(http, daemon, server))
    finally:
        await simulation.stop()


async def _figures(users: _Users) -> list[Figure]:
    first_s = await users.settle()
    pending = [job for job in (await users.ask("/jobs?state=Pending"))["jobs"] if job["requests"] != "0"]
    largest = max((job for job in pending if not job.get("trouble")), key=lambda job: job["pods"])
    rounds = [await _round(users, largest["podGroup"]) for _ in range(ROUNDS)]
    listed, bound, listed_ratios, bound_ratios = zip(*rounds, strict=True)
    with_starts = [await users.jobs_s() / await users.jobs_s(start="") for _ in range(ROUNDS)]
    return [
        amount("first session", "s", [first_s], note=f"not ended by a timeout of {TIMEOUT_S} s"),
        amount("jobs alone", "s", listed),
        ratio("jobs, to jobs --no-start", with_starts, at_most=1.5),
        ratio("jobs behind two when, to alone", listed_ratios, at_most=3),
        amount("bind without questions", "s", bound),
        ratio("bind beside questions, to without", bound_ratios),
    ]


async def _round(users: _Users, key: str) -> tuple[float, float, float, float]:
    """Return the seconds of `jobs` and of a bind alone, and then the ratio of each beside questions."""
    bound, listed = await users.bind_s(), await users.jobs_s()
    async with asyncio.TaskGroup() as group:
        others = [group.create_task(_forever(partial(users.when, key))) for _ in range(2)]
        await asyncio.sleep(0.5)
        listed_behind = await users.jobs_s()
        others += [group.create_task(_forever(partial(users.draw, paths))) for paths in VIEWS]
        bound_beside = await users.bind_s()
        for task in others:
            task.cancel()
    await users.end_trials()
    return listed, bound, listed_behind / listed, bound_beside / bound


async def _forever(work: Callable[[], Awaitable[object]]) -> None:
    while True:
        await work()


class _Users:
    """What users do with the scheduler and the API server."""

    def __init__(self, http: aiohttp.ClientSession, daemon: Daemon, server: str) -> None:
        self._http, self._daemon = http, daemon
        self._pods = f"{server}/api/v1/namespaces/default/pods"
        self._page = ""

    async def settle(self) -> float:
        """Wait until sessions are short, and return the seconds of the first one."""
        while not (found := re.search(r"session of ([\d.]+) ms", self._daemon.log)):
            if self._daemon.exit_code is not None:
                raise RuntimeError(f"the daemon has ended: {self._daemon.log[-500:]}")
            await asyncio.sleep(1)
        self._page = re.findall(r"the page is on (\S+)", self._daemon.log)[0]
        first_ms, short = float(found[1]), 0
        while short < 10:
            await asyncio.sleep(1)
            short = short + 1 if (await self._get(f"{self._page}/api/changes"))["ms"] < first_ms / 5 else 0
        return first_ms / 1e3

    async def ask(self, path: str) -> Any:
        return await self._get(self._daemon.healthz + path)

    async def when(self, key: str) -> None:
        """Ask when a job starts, and check that this took a simulation."""
        if not (answer := await self.ask(f"/when?key={key}")).get("between"):
            raise RuntimeError(f"nothing was simulated for {key}: {answer}")

    async def end_trials(self) -> None:
        """End the daemon's forks, which go on after their client has left. Its oldest child is the I/O process."""
        while forks := sorted(psutil.Process(self._daemon.pid).children(), key=psutil.Process.create_time)[1:]:
            with suppress(psutil.NoSuchProcess):
                forks[0].kill()
            await asyncio.sleep(1)

    async def jobs_s(self, start: str = "yes") -> float:
        """Return how long `vcsched jobs` takes for one namespace."""
        began = time.monotonic()
        await self.ask(f"/jobs?namespace=infra-1&start={start}")
        return time.monotonic() - began

    async def draw(self, paths: list[str]) -> None:
        """Ask as an open page does in a cluster that keeps changing."""
        await asyncio.gather(*(self._get(f"{self._page}/api/{path}") for path in paths))
        await asyncio.sleep(1)

    async def bind_s(self) -> float:
        """Return the mean time from the creation of a small pod to its bind. Pods arrive evenly over the period."""
        return mean([await self._probe_s(1 + (number + 0.5) / PROBES) for number in range(PROBES)])

    async def _probe_s(self, after_s: float) -> float:
        await asyncio.sleep(after_s)
        name, began = f"probe-{time.monotonic_ns()}", time.monotonic()
        pod = World().pod(name, cpu=0.01, memory="1Mi", tolerations=[jobs.GPU], priority_class="high")
        (await self._http.post(self._pods, json=pod)).release()
        while "nodeName" not in (await self._get(f"{self._pods}/{name}"))["spec"]:
            await asyncio.sleep(0.02)
        return time.monotonic() - began

    async def _get(self, url: str) -> Any:
        async with self._http.get(url) as reply:
            return await reply.json()
