"""A world whose objects reach the history as well as the scheduler."""

import json

import msgspec

from tests.support.e2e.daemon import CONFIGURATION
from tests.support.harness import wire
from tests.support.history.databases import ask
from tests.support.workloads.world import WorkloadWorld
from vcsched.history.collect.objects import DetailedPod, Vcjob
from vcsched.history.collect.tracker import Tracker
from vcsched.history.settings import Settings
from vcsched.history.store.writes import tracked, write
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.workloads import kinds
from vcsched.simulator.storage.registry import stamp_of


def as_watched(obj):
    """Return what the history's watches make of an object."""
    raw, source = json.dumps(obj).encode(), kinds.BY_KIND.get((obj["apiVersion"], obj["kind"]))
    if obj["kind"] == "Pod":
        return msgspec.json.decode(raw, type=DetailedPod)
    if obj["apiVersion"].startswith("batch.volcano.sh"):
        return msgspec.json.decode(raw, type=Vcjob)
    return wire(obj) if source is None or source in kinds.REPLICATED else kinds.read(source, obj["apiVersion"], raw)


class HistoryWorld(WorkloadWorld):
    prometheus_url = ""

    def __init__(self, engine, configuration=CONFIGURATION):
        super().__init__(configuration)
        self.engine, self._existing = engine, {}
        self.restart_history()

    def restart_history(self):
        stored = tracked(self.engine)
        settings = Settings(
            gangs_from=self.gangs_from, team_namespaces=self.team_namespaces, prometheus_url=self.prometheus_url
        )
        self.tracker = Tracker(settings, stored)
        listed = [Upsert(each) for each in self._existing.values()]
        write(self.engine, self.tracker.catch_up(listed, self.now, stored.seen or self.now))

    def upsert(self, objects):
        objects = list(objects)
        super().upsert(objects)
        read = {obj["metadata"]["uid"]: as_watched(obj) for obj in objects}
        self._existing |= read
        self._record([Upsert(each) for each in read.values()])

    def delete(self, *objects):
        for obj in objects:
            super().delete(obj)
            meta = obj["metadata"]
            self._record([Deleted(type(self._existing.pop(meta["uid"])), meta["name"], meta["uid"])])

    def _record(self, messages):
        if self.tracker is not None and messages:  # None: the history is down
            write(self.engine, self.tracker.take(messages, self.now))

    def set_status(self, obj, **fields):
        obj["status"] = obj.get("status", {}) | fields
        self.upsert([obj])

    def exit(self, pod, code=0, why="", **fields):
        ended = {"state": {"terminated": {"exitCode": code, "reason": why, "finishedAt": stamp_of(self.now)}}}
        self.set_status(pod, phase="Failed" if code else "Succeeded", containerStatuses=[ended], **fields)

    def ask(self, question, **given):
        return ask(self.engine, question, now=self.now, **given)

    def only_job(self):
        (job,) = self.ask("jobs").jobs
        return job
