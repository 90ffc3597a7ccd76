"""The shared devices of a World: what device plugins write on their nodes.

world.vgpus(world.node("n"), 2, memory=16_000)
world.gang("serve", pods=3, requests={"volcano.sh/vgpu-number": 1, "volcano.sh/vgpu-memory": 8_000})
"""

import json
from collections.abc import Mapping, Sequence

from vcsched.kube import keys
from vcsched.simulator.devices import DeviceObjects
from vcsched.simulator.fragments import Obj


class CardObjects(DeviceObjects):
    """The part of the `World` builder that adds shared GPUs and NPUs.

    Each method changes an existing node and returns it.
    """

    def vgpus(
        self,
        node: Obj,
        count: int = 1,
        *,
        memory: int = 16_000,
        model: str = "A100",
        slots: int = 10,
        mig: bool = False,
    ) -> Obj:
        """Register vGPU cards on a node, with the ids `GPU-<node>-0` and so on.

        `memory` is the memory of each card, in MiB. `slots` is the number of pods that can share one card.
        """
        name, mode = node["metadata"]["name"], "mig" if mig else "hami-core"
        text = "".join(f"GPU-{name}-{index},{slots},{memory},NVIDIA-{model},true,{mode}:" for index in range(count))
        amounts = {keys.VGPU_NUMBER: count * slots, keys.VGPU_MEMORY: count * memory, keys.VGPU_CORES: count * 100}
        return _register(node, amounts, {keys.VGPU_REGISTER: text})

    def shared_gpus(self, node: Obj, count: int = 1, *, memory: int = 16_000) -> Obj:
        """Register cards of the gpu-share device plugin."""
        return _register(node, {keys.GPU_SHARE_NUMBER: count, keys.GPU_SHARE_MEMORY: count * memory}, {})

    def hami_npus(
        self,
        node: Obj,
        count: int = 1,
        *,
        model: str = "Ascend310P",
        memory: int = 21_527,
        numa: Sequence[int] = (),
        networks: Sequence[int] = (),
    ) -> Obj:
        """Register Ascend cards of HAMi on a node, with the ids `NPU-<node>-0` and so on.

        `numa` gives the NUMA node of each card, and `networks` its network id.
        """
        cards = []
        for index in range(count):
            card: Obj = {"id": f"NPU-{node['metadata']['name']}-{index}", "index": index, "count": 7, "type": model}
            card |= {"devmem": memory, "devcore": 8, "health": True}
            card |= {"numa": numa[index]} if numa else {}
            cards.append(card | ({"custominfo": {"NetworkID": networks[index]}} if networks else {}))
        annotations = {keys.HAMI_REGISTER_PREFIX + model: json.dumps(cards)}
        return _register(node, {keys.HUAWEI_PREFIX + model: 7 * count}, annotations)

    def mindcluster_npus(self, node: Obj, count: int = 1) -> Obj:
        """Register Ascend 310P chips of MindCluster, with 8 cores each."""
        node["metadata"]["labels"][keys.NPU_SERVER] = "Ascend310P-8"
        chips = json.dumps({f"Ascend310P-{index}": {} for index in range(count)})
        return _register(node, {keys.NPU_CORE: 8 * count}, {keys.NPU_BASE_DEVICES: chips})


def _register(node: Obj, amounts: Mapping[str, int], annotations: Mapping[str, str]) -> Obj:
    for field in ("capacity", "allocatable"):
        node["status"][field] |= {name: str(amount) for name, amount in amounts.items()}
    node["metadata"]["annotations"] = {**node["metadata"].get("annotations", {}), **annotations}
    return node
