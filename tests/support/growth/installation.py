"""The scheduler with its I/O side, the controllers and the history, on the week's API server and clock."""

import asyncio
from types import SimpleNamespace

from tests.support.workloads import operators
from tests.support.workloads.endings import ENDINGS
from tests.system.week.clock import Clock, stamp
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import Api
from tests.system.week.cluster.client import MemoryClient
from tests.system.week.cluster.controllers import _settings as controllers_settings
from tests.system.week.cluster.loop import VirtualWallClockLoop
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.answers.questions.answers import answers
from vcsched.answers.questions.questions import Questions
from vcsched.cli import shipped
from vcsched.conf.reader import parse
from vcsched.controllers.app import _CONTROLLERS
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.pods import Pods
from vcsched.controllers.store import stores_for
from vcsched.controllers.watches import Reflection, StoreWatch
from vcsched.daemon.loop import Loop
from vcsched.daemon.options import settings
from vcsched.daemon.options.flags import parse_options
from vcsched.features import new_cache
from vcsched.history.collect.intake import Intake
from vcsched.history.collect.tracker import Tracker
from vcsched.history.collect.watches import Watches
from vcsched.history.settings import Settings
from vcsched.history.store import database, writes
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import Event, Question, Wrote
from vcsched.kube.objects import Pod, PodGroup, VolcanoJob
from vcsched.kube.queues import ensure_queue
from vcsched.kube.settings import IOSettings
from vcsched.kube.watch.autoscalers import AutoscalerWatches
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.watch.ungrouped import UngroupedPods
from vcsched.kube.watch.workloads import WorkloadWatches
from vcsched.kube.workloads import kinds
from vcsched.kube.write.apply import Applier, WriteResult
from vcsched.kube.write.events import Recorder
from vcsched.kube.write.lanes import PendingWrite
from vcsched.scheduler import Scheduler

GANGS_FROM = (kinds.GROUPS, kinds.OWNERS)
_ADDRESS = ("namespace", "name")


class Installation:
    """Nothing happens between two calls of `run`. Operators, kubelets and the garbage collector are the test's."""

    def __init__(self, folder, configuration=CONFIGURATIONS["shipped"]):
        self.clock, self._configuration = Clock(), configuration
        self.api, self.loop = Api(self.clock, 0), VirtualWallClockLoop(self.clock)
        self.client = MemoryClient(self.api.registry)
        for source in kinds.SOURCES:
            served = f"{source.group}/{source.versions[0]}", source.kind
            if source.family == kinds.OWNERS and not self.client.serves(*served):
                self.api.create(operators.definition(*served))
        for namespace in "default", "kube-system":
            self.api.create(manifests.namespace(namespace))
        self.engine = database.engine_of(f"sqlite:///{folder}/history.db")
        database.migrate(self.engine)
        self._start()

    def _start(self):
        self.scheduler = SchedulerProcess(self, self._configuration)
        self.controllers = self.wait_for(_controllers(self.client, self.loop))
        self.history = HistoryProcess(self)

    def restart(self, meanwhile=lambda: None):
        self.stop()
        meanwhile()
        self.loop = VirtualWallClockLoop(self.clock)
        self._start()
        self.run()

    def stop(self):
        for task in asyncio.all_tasks(self.loop):
            task.cancel()
        self.loop.close()
        self.engine.dispose()

    def wait_for(self, coroutine):
        """Return the result of a coroutine, and let time pass until then."""
        task = self.loop.spawn(coroutine)
        self.loop.settle()
        while not task.done():
            self.clock.advance(self.clock.now + 1)
            self.loop.settle()
        return task.result()

    def run(self, *steps_s):
        """Let each of these times pass, with a session and a turn of the history after each."""
        for step_s in steps_s or (1, 1):
            self.loop.settle()
            self.clock.advance(self.clock.now + step_s)
            self.scheduler.session()
            self.history.record()

    def create(self, obj):
        """Create an object of `tests.support.workloads.operators`, and return it with what its operator creates."""
        objects, uids = [], {}
        for each in operators.everything(obj):
            meta = each["metadata"] | {"namespace": obj["metadata"]["namespace"]}
            if "ownerReferences" in meta:
                meta["ownerReferences"] = [
                    ref | {"uid": uids.get(ref["uid"], ref["uid"])} for ref in meta["ownerReferences"]
                ]
            given = meta.pop("uid")
            objects.append(self.api.create(each | {"metadata": meta}))
            uids[given] = objects[-1]["metadata"]["uid"]
        return objects

    def pods(self):
        return list(self.api.list("v1", "Pod").values())

    def start_bound(self):
        for pod in self.pods():
            if pod["spec"].get("nodeName") and pod["status"]["phase"] == "Pending":
                self.api.set_status(pod, {"Ready": "True"}, phase="Running", startTime=stamp(self.clock.now))

    def finish(self, objects, ending="Completed"):
        """End the pods among some objects, and then the owners that report an end."""
        for obj in reversed(objects):
            if obj["kind"] == "Pod":
                self.api.set_status(obj, {"Ready": "False"}, phase="Succeeded" if ending == "Completed" else "Failed")
            elif status := next((each for state, each in ENDINGS.get(obj["kind"], ()) if state == ending), None):
                self.set_status(obj, status)

    def set_status(self, obj, status):
        address = self.api.registry.by_kind[obj["apiVersion"], obj["kind"]], *map(obj["metadata"].get, _ADDRESS)
        self.api.registry.update(*address, lambda old: old | {"status": status}, subresource="status")


class SchedulerProcess:
    """The daemon's loop, and the watches and writes of its I/O process."""

    def __init__(self, installation, configuration):
        client, clock, self._loop = installation.client, installation.clock, installation.loop
        options, _ = parse_options(list(shipped.scheduler_flags()))
        gates = settings.gates_of(options, "v1.36.0")
        cache_options = settings.for_server(settings.cache_options_of(options), gates)
        self.cache = cache = new_cache(options=cache_options, clock=clock, steady=clock)
        self.scheduler = Scheduler(cache, parse(configuration), seed=0)
        self._questions = Questions(answers(""))
        idle = SimpleNamespace(reload=lambda: False, work=lambda: None)
        self._sessions = Loop(cache, self.scheduler, idle, self._questions, 1.0, idle)
        workloads = WorkloadWatches(client, cache.link, IOSettings("", "", (), gangs_from=GANGS_FROM), Reflector.run)
        ungrouped = UngroupedPods(workloads.gate.put, cache.link.put)
        ungrouped.has_controller = True
        puts = {Pod: ungrouped.put, PodGroup: ungrouped.put_group}
        watched = {*settings.kinds_of(options, gates), VolcanoJob}
        reflectors = [Reflector(client, kind, puts.get(kind, cache.link.put)) for kind in sorted(watched, key=str)]
        self._events = Recorder(client, "volcano")
        known = {each.kind: each.known for each in reflectors}
        self._applier = Applier(client, known, self._events.record, replied=ungrouped.replied)
        self._watches = workloads, reflectors
        cache.shelf.open()
        for work in ensure_queue(client, "root", False), ensure_queue(client, "default", True), workloads.run():
            self._loop.spawn(work)
        for each in reflectors:
            self._loop.spawn(each.run())
        AutoscalerWatches(client, cache.link.put, "auto", lambda each: self._loop.spawn(each.run())).begin()
        self._loop.settle()
        cache.drain()
        cache.shelf.listed()

    def session(self):
        self._loop.settle()
        self._sessions.once()
        while taken := self.cache.link.take():
            self._loop.spawn(self._apply(taken))
            self._loop.settle()
            self.cache.drain()

    def ask(self, question, **args):
        replies = []
        self.cache.link.put(Question(question, args, replies.append))
        self.cache.drain()
        self._questions.answer_some(self.cache, self.scheduler)
        return replies[0]

    async def _apply(self, taken):
        for write in taken:
            if isinstance(write, Event):
                self._events.record(write)
                continue
            try:
                result = await self._applier.apply(PendingWrite(write))
            except ApiError as error:
                result = WriteResult(False, error.status, str(error))
            self.cache.link.put(Wrote(write.no, *result))
        while await self._events.send_one():
            pass


async def _controllers(client, loop):
    chosen = controllers_settings()
    cluster, pods = Cluster(client), Pods(chosen.scheduler_names)
    cluster.stores = stores_for(resource for name in chosen.controllers for resource in _CONTROLLERS[name][1])
    for resource in cluster.stores:
        await cluster.relist(resource)
    parts = [_CONTROLLERS[name][0](cluster, pods, chosen) for name in sorted(chosen.controllers)]
    parts += [*(StoreWatch(cluster, resource) for resource in cluster.stores), Reflection(client, pods)]
    for work in cluster.send_events(), *(each.run() for each in parts):
        loop.spawn(work)
    return parts


class HistoryProcess:
    def __init__(self, installation):
        self._installation, self._engine, clock = installation, installation.engine, installation.clock
        chosen, stored = Settings(gangs_from=GANGS_FROM), writes.tracked(self._engine)
        self.tracker = Tracker(chosen, stored)
        self.intake = Intake(self.tracker, self.read, clock)

        async def watch():
            return Watches(installation.client, chosen)

        self._watches = installation.wait_for(watch())
        self.intake.gather(self._watches.link.drain())
        self._write(self.intake.catch_up(clock.now, stored.seen or clock.now))
        while self.intake.unchecked:
            self._write(self.intake.check_some(clock.now))

    async def read(self, query):
        return query(self._engine)

    def record(self):
        self._write(self.intake.take(self._watches.link.drain(), self._installation.clock.now))

    def _write(self, batch):
        writes.write(self._engine, self._installation.wait_for(batch))
