"""A SessionWorld with the plugin deviceshare, whose API server has ConfigMaps and whose nodes have device plugins."""

import copy
import json
from dataclasses import replace
from typing import Any

from tests.support.device_plugins.kubelet import admit
from tests.support.device_plugins.plugins import Share, notes
from tests.support.harness import SessionWorld
from vcsched.conf.compat import Compatibility
from vcsched.kube import keys
from vcsched.kube.link import Bind, LockNode, ReadConfigMap, Wrote
from vcsched.kube.objects import ConfigMap
from vcsched.model.status import BINDING
from vcsched.simulator.storage.registry import stamp_of

PLUGINS = ("priority", "gang", "predicates")


def configuration(actions: str = "allocate", plugins: tuple[str, ...] = PLUGINS, **arguments: Any) -> str:
    named = {f"deviceshare.{key}": value for key, value in arguments.items()}
    entries = [*[{"name": name} for name in plugins], {"name": "deviceshare", "arguments": named}]
    return json.dumps({"actions": actions, "tiers": [{"plugins": entries}]})


def vgpu(memory: int = 0, cards: int = 1, cores: int = 0) -> dict[str, int]:
    asked = {keys.VGPU_NUMBER: cards, keys.VGPU_MEMORY: memory, keys.VGPU_CORES: cores}
    return {name: amount for name, amount in asked.items() if amount}


class CardWorld(SessionWorld):
    """`maps` has the data of ConfigMaps by name, and `given` what the device plugins gave to `pod/container`. Without
    `has_kubelets`, the test answers locks and admits pods itself."""

    def __init__(self, actions: str = "allocate", plugins: tuple[str, ...] = PLUGINS, **arguments: Any) -> None:
        super().__init__(configuration(actions, plugins, **(arguments or {"VGPUEnable": True})))
        self.maps: dict[str, dict[str, str]] = {}
        self.given: dict[str, list[Share]] = {}
        self.has_kubelets = True
        self._admitted: dict[str, dict[str, Any]] = {}  # by uid: the pods as their nodes have them

    def switch(self, **switches: bool) -> None:
        """Set compatibility switches, before the first session."""
        self._conf = replace(self._conf, compatibility=Compatibility.of(**switches))

    def device_config(self, text: str) -> None:
        self.maps["volcano-vgpu-device-config"] = {"device-config.yaml": text}

    def run(self) -> None:
        """Answer the reads of ConfigMaps that are due, run a session, and have the device plugins serve its binds."""
        _ = self.scheduler
        self.sync()
        known = sum(not isinstance(each, ReadConfigMap) for each in self.writes)
        self.writes.extend(self.cache.link.take())
        for read in self.of_type(ReadConfigMap):
            self.writes.remove(read)
            data = self.maps.get(read.name)
            self.cache.link.put(Wrote(read.no, True, 200, obj=None if data is None else ConfigMap(data=data)))
        self.session()
        if self.has_kubelets:
            self._serve(known)

    def _serve(self, known: int) -> None:
        """Apply the locks and binds after the first `known` writes, and those that follow from them."""
        while True:
            new, known = self.writes[known:], len(self.writes)
            for lock in [each for each in new if isinstance(each, LockNode)]:
                self._lock(lock)
            for pod in reversed([self._bound(each) for each in new if isinstance(each, Bind)]):
                self._admit(pod)
            self.upsert(self._awaited())
            self.writes.extend(self.cache.link.take())
            if len(self.writes) == known:
                break

    def _lock(self, lock: LockNode) -> None:
        node = self.get("Node", lock.name)
        is_refused = not lock.releases and notes(node).setdefault(lock.key, lock.value) != lock.value
        if lock.releases and notes(node).get(lock.key) == lock.value:
            del notes(node)[lock.key]
        self.cache.link.put(Wrote(lock.no, not is_refused, 409 if is_refused else 200))
        self.upsert([node])

    def _bound(self, bind: Bind) -> dict[str, Any]:
        pod = self._admitted[bind.uid] = copy.deepcopy(self.get("Pod", bind.name, bind.namespace))
        pod["spec"]["nodeName"] = bind.node
        notes(pod).update(bind.annotations or {})
        return pod

    def _admit(self, pod: dict[str, Any]) -> None:
        """Admit a pod, which stays Pending as while its image is pulled."""
        node = self.get("Node", pod["spec"]["nodeName"])
        before = dict(notes(node))
        for container, shares in admit(pod, node, self._admitted.values()).items():
            self.given[f"{pod['metadata']['name']}/{container}"] = shares
        pod["status"]["startTime"] = stamp_of(self.now)
        if notes(node) != before:
            self.upsert([node])

    def _awaited(self) -> list[dict[str, Any]]:
        """The admitted pods behind which a bind waits. Only these are reported, so that a test can refuse the last."""
        binding = [task for task in self.cache.cluster_state.tasks.values() if task.status == BINDING]
        nodes = {task.node_name for task in binding if task.uid not in self._admitted}
        return [self._admitted[task.uid] for task in binding if task.node_name in nodes and task.uid in self._admitted]

    def confirm(self) -> None:
        for bind in self.of_type(Bind):
            self.get("Pod", bind.name, bind.namespace)["metadata"]["annotations"] |= bind.annotations or {}
        super().confirm()

    def written(self, key: str = keys.VGPU_IDS) -> list[str]:
        """The value of an annotation in each bind."""
        return [(bind.annotations or {}).get(key, "") for bind in self.of_type(Bind)]

    def cards(self) -> list[str]:
        """The first vGPU card of each bind."""
        return [text.partition(",")[0] for text in self.written()]

    def holder(self, name: str, card: str, memory: int, **options: Any) -> dict[str, Any]:
        """A running pod on node n that holds memory of a vGPU card."""
        annotations = {keys.VGPU_IDS: f"{card},NVIDIA,{memory},0:"}
        self.running(name, on="n", pods=1, requests=vgpu(memory), annotations=annotations, **options)
        return self.get("Pod", f"{name}-0", "default")

    def explained(self, pod: str) -> str:
        return self.scheduler.plugins[-1][1].explain(self.task(pod))
