"""A world whose scheduler derives gangs."""

import json
from collections.abc import Iterable

from tests.support.harness import SessionWorld, start_pod, wire
from vcsched.cache.options import CacheOptions
from vcsched.features import new_cache
from vcsched.kube.keys import CHARGED_TO
from vcsched.kube.link import Bind, Deleted, PodStatus, Upsert
from vcsched.kube.objects import Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.write import overlay
from vcsched.model.job import Job
from vcsched.simulator.fragments import Obj
from vcsched.simulator.storage.registry import stamp_of


class WorkloadWorld(SessionWorld):
    gangs_from = ("groups", "owners")
    gate_removals = 0
    team_namespaces = ()

    def _know_nothing(self) -> None:
        super()._know_nothing()
        options = CacheOptions(
            gangs_from=self.gangs_from, gate_removals=self.gate_removals, team_namespaces=self.team_namespaces
        )
        self.cache = new_cache(options=options, clock=self.cache.clock, steady=self.cache.steady)
        self.made: dict[str, Obj] = {}
        self._owners: dict[str, Obj] = {}

    def restart(self) -> None:
        objects = [*self._owners.values(), *self.made.values()]
        self._know_nothing()
        self.sync()
        self.upsert(objects)
        self.scheduler.cache.successors.find_partially_bound()

    def upsert(self, objects: Iterable[Obj]) -> None:
        for obj in objects:
            source = kinds.BY_KIND.get((obj["apiVersion"], obj["kind"]))
            is_workload = source is not None and source not in kinds.REPLICATED
            read = kinds.read(source, obj["apiVersion"], json.dumps(obj).encode()) if is_workload else wire(obj)
            self.cache.link.put(Upsert(read))
            if obj["kind"] == "Pod":
                self.made[obj["metadata"]["name"]] = obj
            elif is_workload or obj["kind"] == "PodGroup":
                self._owners[obj["metadata"]["uid"]] = obj
        self.cache.drain()

    def delete(self, obj: Obj) -> None:
        if (obj["apiVersion"], obj["kind"]) not in kinds.BY_KIND:
            self.made.pop(obj["metadata"]["name"], None)
            self._owners.pop(obj["metadata"]["uid"], None)
            super().delete(obj)
            return
        self.cache.link.put(Deleted(Workload, f"default/{obj['metadata']['name']}", obj["metadata"]["uid"]))
        self.cache.drain()

    def create(self, *objects: Obj) -> int:
        """Let objects arrive and run a session; return how many pods have a node."""
        self.sync()
        self.upsert(objects)
        self.session()
        nodes = {bind.uid: bind.node for bind in self.of_type(Bind)}
        for pod in list(self.made.values()):
            if (node := nodes.get(pod["metadata"]["uid"])) and "nodeName" not in pod["spec"]:
                start_pod(pod, node, self.now)
                self.upsert([pod])
        self.session()
        return sum("nodeName" in pod["spec"] for pod in self.made.values())

    def charges(self) -> list[PodStatus]:
        """The writes that record the queue of a pod."""
        return [write for write in self.of_type(PodStatus) if any(c.type == CHARGED_TO for c in write.conditions)]

    def confirm_charges(self) -> None:
        """The watch shows the last of these on each pod."""
        for name, write in {write.name: write for write in self.charges()}.items():
            if name in self.made and overlay.pod_status(self.made[name], write, stamp_of(self.now)):
                self.upsert([self.made[name]])

    def gang_of(self, pod: str = "") -> Job:
        """The job of a pod, by default of the last one."""
        return self.task(pod or next(reversed(self.made))).job

    def reason(self) -> str:
        return self.why(self.gang_of().name)
