"""Replays the objects that real operators have made."""

import json
from pathlib import Path

import yaml

from tests.support.e2e.daemon import CONFIGURATION
from tests.support.workloads.world import WorkloadWorld
from tests.system.operators.environment import add_nodes
from vcsched.kube.link import Bind
from vcsched.simulator.fragments import Obj
from vcsched.simulator.storage.registry import stamp_of

CAPTURED = Path(__file__).with_name("captured")


class Replay:
    """One recording and a scheduler. `occupied` gives the CPUs that other pods use on nodes."""

    def __init__(self, name: str, configuration: str = CONFIGURATION, **occupied: int) -> None:
        recorded = yaml.load((CAPTURED / f"{name}.yaml").read_text(), yaml.CSafeLoader)
        self.stages: dict[str, list[Obj]] = json.loads(json.dumps(recorded))  # YAML's aliases share objects
        self.world = WorkloadWorld(configuration)
        self._objects: dict[str, Obj] = {}  # by uid
        add_nodes(self.world)
        for node, cpu in occupied.items():
            self.world.pod(f"other-{node}", cpu=cpu, node=node)

    def play(self, stage: str, prefix: str = "") -> int:
        """Create or update the objects of a stage whose names begin with `prefix`; return how many pods have a node."""
        objects = [obj for obj in self.stages[stage] if obj["metadata"]["name"].startswith(prefix)]
        self.world.now += 1
        for obj in objects:
            earlier = self._objects.get(obj["metadata"]["uid"], obj)["metadata"]
            obj["metadata"]["creationTimestamp"] = earlier.get("creationTimestamp", stamp_of(self.world.now))
            self._objects[obj["metadata"]["uid"]] = obj
        self.world.create(*objects)
        return len(self.bound())

    def pods(self, prefix: str = "") -> list[Obj]:
        pods = [obj for obj in self._objects.values() if obj["kind"] == "Pod"]
        return [pod for pod in pods if pod["metadata"]["name"].startswith(prefix)]

    def bound(self, prefix: str = "") -> dict[str, str]:
        """Return the node of each running pod, by name."""
        running = [pod for pod in self.pods(prefix) if pod["status"]["phase"] == "Running"]
        return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in running}

    def queues(self) -> set[str]:
        return {self.world.gang_of(pod["metadata"]["name"]).queue_name for pod in self.pods()}

    def finish(self, prefix: str) -> None:
        for pod in self.pods(prefix):
            pod["status"]["phase"] = "Succeeded"
        self.world.create(*self.pods(prefix))

    def delete(self, prefix: str) -> None:
        """Delete pods, and run sessions before the operator replaces them."""
        for pod in self.pods(prefix):
            self.world.delete(self._objects.pop(pod["metadata"]["uid"]))
        # A replacement may have the same name, and must not inherit the bind.
        self.world.writes = [each for each in self.world.writes if not isinstance(each, Bind)]
        self.world.create()

    def restart(self) -> None:
        self.world.restart()
        self.world.create(*self._objects.values())

    def preempt_one_node(self) -> int:
        """Add a pod of 8 CPUs and a higher priority; return how many pods are evicted."""
        self.world.priority_class("high", 1000)
        self.world.gang("urgent", cpu=8, priority_class="high")
        self.world.session(2)
        return len(self.world.evicted())
