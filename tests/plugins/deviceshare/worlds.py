"""A SessionWorld with the plugin deviceshare, whose API server has ConfigMaps and keeps the annotations of binds."""

from __future__ import annotations

import json
from typing import Any

from tests.harness import SessionWorld
from vcsched.kube import keys
from vcsched.kube.link import Bind, ReadConfigMap, Wrote
from vcsched.kube.objects import ConfigMap

PLUGINS = ("priority", "gang", "predicates")


def configuration(actions: str = "allocate", plugins: tuple[str, ...] = PLUGINS, **arguments: Any) -> str:
    named = {f"deviceshare.{key}": value for key, value in arguments.items()}
    entries = [*[{"name": name} for name in plugins], {"name": "deviceshare", "arguments": named}]
    return json.dumps({"actions": actions, "tiers": [{"plugins": entries}]})


def vgpu(memory: int = 0, cards: int = 1, cores: int = 0) -> dict[str, int]:
    asked = {keys.VGPU_NUMBER: cards, keys.VGPU_MEMORY: memory, keys.VGPU_CORES: cores}
    return {name: amount for name, amount in asked.items() if amount}


class CardWorld(SessionWorld):
    """`maps` has the data of ConfigMaps by name."""

    def __init__(self, actions: str = "allocate", plugins: tuple[str, ...] = PLUGINS, **arguments: Any) -> None:
        super().__init__(configuration(actions, plugins, **(arguments or {"VGPUEnable": True})))
        self.maps: dict[str, dict[str, str]] = {}

    def device_config(self, text: str) -> None:
        self.maps["volcano-vgpu-device-config"] = {"device-config.yaml": text}

    def run(self) -> None:
        """Answer the reads of ConfigMaps that are due, and run a session."""
        _ = self.scheduler
        self.sync()
        self.writes.extend(self.cache.link.take())
        for read in self.of_type(ReadConfigMap):
            self.writes.remove(read)
            data = self.maps.get(read.name)
            self.cache.link.put(Wrote(read.no, True, 200, obj=None if data is None else ConfigMap(data=data)))
        self.session()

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
