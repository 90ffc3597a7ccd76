"""The types of the GPUs in ResourceSlices. The slices themselves are large, and are not kept."""

from vcsched.kube.objects import ResourceSlice
from vcsched.model.amounts.gpu_types import UNKNOWN, type_of_device

GPU_DRIVERS = "gpu."
"""The name prefix of the DRA drivers whose devices count as GPUs."""

DeviceKey = tuple[str, str, str]
"""The driver, pool and name of a DRA device."""


class DeviceTypes:
    """The type of each node-local DRA GPU, collected from ResourceSlices."""

    def __init__(self) -> None:
        self._nodes: dict[str, str] = {}  # by the uid of a slice
        self._slices: dict[str, dict[str, dict[DeviceKey, str]]] = {}  # by node and uid

    def add(self, obj: ResourceSlice) -> None:
        """Take in a slice that was added or changed."""
        uid, spec = obj.metadata.uid, obj.spec
        if spec.node_name and spec.driver.startswith(GPU_DRIVERS):
            self._nodes[uid] = spec.node_name
            self._slices.setdefault(spec.node_name, {})[uid] = {
                (spec.driver, spec.pool.name, each.name): type_of_device(each.attributes) or UNKNOWN
                for each in spec.devices
            }

    def remove(self, uid: str) -> None:
        """Remove the slice with this uid, if there is one."""
        if node := self._nodes.pop(uid, ""):
            del self._slices[node][uid]
            if not self._slices[node]:
                del self._slices[node]

    def of_node(self, name: str) -> dict[DeviceKey, str]:
        """Return the type of each GPU of a node."""
        return {key: gpu_type for each in self._slices.get(name, {}).values() for key, gpu_type in each.items()}
