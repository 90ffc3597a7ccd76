"""The company's cluster, in which the scheduler and the controllers crash, and the API server refuses them."""

import asyncio
from math import inf

from tests.support.workloads.operators import definition, samples
from tests.system.lives.operators import KINDS, Operated
from tests.system.week.clock import MINUTE
from tests.system.week.cluster import manifests, scheduler
from tests.system.week.cluster.client import MemoryClient
from tests.system.week.cluster.controllers import run_controllers
from tests.system.week.company import cluster as company
from tests.system.week.company.scenario import gpus
from vcsched.features import new_cache
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads import kinds


class FaultyClient(MemoryClient):
    """The client of one process. After `writes_left` more writes the process is dead, and nothing of it arrives."""

    def __init__(self, cluster):
        super().__init__(cluster.api.registry)
        self.writes, self.writes_left = 0, inf
        self._cluster = cluster

    async def request(self, method, path, *more, **options):
        self._check(method, path)
        answer = await super().request(method, path, *more, **options)
        if method != "GET":
            self.writes, self.writes_left = self.writes + 1, self.writes_left - 1
        return answer

    async def lines(self, path, *more):
        async for batch in super().lines(path, *more):
            self._check("GET", path)
            yield batch

    def _check(self, method, path):
        if status := 503 if self.writes_left <= 0 else self._cluster.refused(method, path):
            raise ApiError(status, "Refused", "try again later")


class FaultyCluster(company.CompanyCluster):
    """Three nodes, and the queues `a` and `b` below `lab`. `on_crash` is called when a process has died.

    - `refused(method, path)` returns the status with which the API server refuses a request, or 0.
    - `clock_off_s` is by how much the scheduler's wall clock is wrong.
    """

    def __init__(self, seed, monkeypatch):
        self.refused, self.on_crash = lambda method, path: 0, lambda: None
        self.clock_off_s, self.is_down = 0.0, False
        monkeypatch.setattr(company, "run_controllers", lambda *_, **__: self._run_controllers())
        monkeypatch.setattr(scheduler, "new_cache", self._new_cache)
        monkeypatch.setattr(scheduler, "OWNERS", [each for each in kinds.SOURCES if each.kind in ("Job", *KINDS)])
        super().__init__(seed=seed, period_s=MINUTE)
        self.api.create(manifests.namespace("volcano-system"))
        for number in range(3):
            self.nodes.add(f"h{number}", "h100")
        self.add_queue("lab", gpus(h100=24))
        for team in "a", "b":
            self.add_queue(team, gpus(h100=12), "lab")

    def submit_operated(self, kind, name, team):
        return Operated(self.api, self.clock, self._owned_pods, kind, name, team)

    def close(self):
        for task in asyncio.all_tasks(self._loop):  # the history's watches too
            task.cancel()
        super().close()

    def fail(self, pod):
        self._kubelets.end(pod, "Failed")

    def result_of(self, coroutine):
        task = self._loop.spawn(coroutine)
        self._loop.settle()
        return task.result()

    def explain(self, job):
        self._scheduler.catch_up()  # as the daemon does before it answers; the controllers may have written since
        return super().explain(job)

    def stop_scheduler(self):
        self._scheduler.stop()
        self.is_down = True
        self.on_crash()

    def restart_scheduler(self):
        self.stop_scheduler()
        self._start_scheduler()

    def _start_scheduler(self):
        self.scheduler_client = self._client = FaultyClient(self)
        self._client.clock_ahead_s, self.is_down = self.clock_off_s, False
        super()._start_scheduler()

    def _new_cache(self, **options):
        return new_cache(**options | {"clock": lambda: self.clock.now + self.clock_off_s})

    def _start_controllers(self):
        for kind in KINDS:
            self.api.create(definition(samples()[kind][0]["apiVersion"], kind))
        super()._start_controllers()

    async def _run_controllers(self):
        self._start_controllers_again()

    def _start_controllers_again(self):
        self.controllers_client = FaultyClient(self)
        self._controllers = self._loop.spawn(run_controllers(self.controllers_client, vcjobs=True))

    def _session(self):
        if self.is_down:
            self._loop.settle()
        else:
            super()._session()
            if self.scheduler_client.writes_left <= 0:
                self.restart_scheduler()
        if self.controllers_client.writes_left <= 0:
            self._controllers.cancel()
            self._start_controllers_again()
            self.on_crash()
