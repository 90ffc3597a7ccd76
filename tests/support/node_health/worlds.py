"""A cluster of GPU nodes with the chart's configuration, in which pods and nodes fail."""

from functools import partial
from pathlib import Path

import msgspec
import yaml

import vcsched
from tests.support.harness import SessionWorld, start_pod
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.node import node as about_node
from vcsched.answers.trials.branch import Branch
from vcsched.cli.explain.node import lines
from vcsched.cli.nodes import _lines
from vcsched.kube import keys
from vcsched.kube.link import Bind
from vcsched.model.maintenance import Window
from vcsched.simulator.storage.registry import stamp_of

GPU = "nvidia.com/gpu"
WHOLE = {"cpu": 1, "requests": {GPU: 8}}
ONE = {"cpu": 1, "requests": {GPU: 1}}
HOUR, DAY = 3600, 86400
REJECTED = "UnexpectedAdmissionError"
EVICTING = "enqueue, allocate, preempt, reclaim, backfill"
SHIPPED = (Path(vcsched.__file__).parent / "shipped/volcano-scheduler.conf").read_text()


class Cluster(SessionWorld):
    """Nodes `n-0` … with 8 GPUs each, dealt out over the racks `a` and `b`. `arguments` are by plugin."""

    def __init__(self, nodes: int, actions: str = "", **arguments: dict) -> None:
        conf = yaml.safe_load(SHIPPED)
        conf["actions"] = actions or conf["actions"]
        for plugin in [plugin for tier in conf["tiers"] for plugin in tier["plugins"]]:
            plugin["arguments"] = arguments.get(plugin["name"], {})
        super().__init__(yaml.safe_dump(conf))
        self.nodes(nodes, cpu=64, resources={GPU: 8}, labels={"rack": ["a", "b"]})
        self.sync()

    def after(self, seconds: float) -> None:
        """Let time pass and sessions run. The watch shows their binds, but no kubelet has started the pods yet."""
        self.now += seconds
        for _ in range(2):
            before = len(self.writes)
            self.session()
            for bind in [each for each in self.writes[before:] if type(each) is Bind]:
                pod = self.get("Pod", bind.name, bind.namespace)
                pod["spec"]["nodeName"] = bind.node
                self.upsert([pod])

    def start(self, name: str, **options) -> set[str]:
        """Submit a gang, and return the nodes that it gets."""
        self.gang(name, **options)
        self.after(0)
        return self.nodes_of(name)

    def nodes_of(self, gang: str) -> set[str]:
        return {task.node.name for task in self.job(gang).tasks.values() if task.node is not None}

    def run(self, name: str) -> None:
        pod = self.get("Pod", name)
        start_pod(pod, pod["spec"]["nodeName"], self.now)
        self.upsert([pod])

    def end(self, name: str, phase: str = "Failed", **status) -> None:
        """End a bound pod. With a `reason` its kubelet rejects it; otherwise it runs first."""
        pod = self.get("Pod", name)
        if "reason" not in status:
            self.run(name)
        pod["status"] |= {"phase": phase, **status}
        self.upsert([pod])

    def condition(self, name: str, kind: str, status: str) -> None:
        node = self.get("Node", name)
        new = {"type": kind, "status": status, "lastTransitionTime": stamp_of(self.now)}
        node["status"]["conditions"] = [each for each in node["status"]["conditions"] if each["type"] != kind] + [new]
        self.upsert([node])

    def maintain(self, *names: str, in_s: float, for_s: float = float("inf")) -> None:
        for name in names:
            self.annotate(name, {keys.MAINTENANCE: Window(self.now + in_s, self.now + in_s + for_s).annotation()})

    def annotate(self, name: str, annotations: dict[str, str]) -> None:
        node = self.get("Node", name)
        node["metadata"]["annotations"] = annotations
        self.upsert([node])

    def retry(self, gang: str, name: str, **options) -> set[str]:
        """Create a replacement for a failed pod, and return the gang's nodes."""
        self.now += 1
        self.pod(name, gang=gang, **options)["metadata"]["creationTimestamp"] = stamp_of(self.now)
        self.after(0)
        return self.nodes_of(gang)

    def set_aside(self) -> set[str]:
        self.after(0)
        return {name for name, node in self.cache.cluster_state.nodes_by_name.items() if node.health.is_set_aside}

    def ask(self, question, **args):
        return msgspec.to_builtins(question(self.cache, self.scheduler, args))

    def simulate(self, trial, **args):
        return Branch(partial(trial, self.cache, self.scheduler, args)).answer(60.0)

    def explained(self, node: str) -> str:
        return "\n".join(lines(self.ask(about_node, key=node)))

    def listed(self) -> str:
        return "\n".join(_lines(self.ask(capacity), False))
