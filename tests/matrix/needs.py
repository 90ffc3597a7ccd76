"""What a pod takes on its node: GPUs, DRA devices, shares of cards, pinned CPUs or host ports.

Every need is measured in units, and every node has two. A small job takes one, and a pod of the big gang takes both.
"""

from collections.abc import Mapping
from typing import Any

from tests.matrix.cluster import Cluster
from tests.matrix.objects import name_of
from vcsched.kube import keys
from vcsched.simulator.devices import DRIVER, RequestOptions
from vcsched.simulator.fragments import Amount, NodeOptions, Obj, PodOptions
from vcsched.simulator.world import Gang

DEVICE_CLASS = keys.DEVICE_CLASS_PREFIX + DRIVER
Amounts = Mapping[str, Amount]


class Need:
    """The base of all needs. A subclass overrides `gang` only if the options of a pod cannot express it."""

    name: str
    reason_words: tuple[str, ...]
    """A reason that says truly what is short contains one of these."""
    plugins: tuple[Obj, ...] = ()
    """The entries that the configuration needs beyond the shipped ones."""
    pods_per_member = 1
    """How many pods hold the same units together."""

    def quota(self, units: int) -> Amounts | None:
        """Return these units as the amounts of a queue, or None if a queue cannot count them."""
        return None

    def prepare(self, cluster: Cluster) -> None:
        """Add what a cluster needs once, such as classes and templates."""

    def node_options(self) -> NodeOptions:
        """Return what a node must have as allocatable resources."""
        return {}

    def equip(self, cluster: Cluster, node: Obj) -> None:
        """Add the two units of a node that are not plain allocatable resources."""

    def pod_options(self, gang: str, units: int) -> PodOptions:
        """Return the options of a pod of `gang` that takes these units."""
        raise NotImplementedError

    def gang(self, cluster: Cluster, name: str, members: int, units: int, **options: Any) -> Gang:
        """Add a gang whose members each take these units. `options` are those of `World.gang`."""
        return cluster.gang(name, pods=members, **{"cpu": 1, **self.pod_options(name, units), **options})


class Gpus(Need):
    """Whole GPUs of a device plugin."""

    name = "gpu"
    reason_words = (keys.NVIDIA_GPU, "GPUs free")

    def quota(self, units: int) -> Amounts:
        return {keys.NVIDIA_GPU: units}

    def node_options(self) -> NodeOptions:
        return {"resources": {keys.NVIDIA_GPU: 2}}

    def pod_options(self, gang: str, units: int) -> PodOptions:
        return {"requests": {keys.NVIDIA_GPU: units}}


# -- DRA


class Devices(Need):
    """The base of the needs for DRA devices. A unit is one device."""

    reason_words = (DEVICE_CLASS, "claim")

    def quota(self, units: int) -> Amounts:
        return {DEVICE_CLASS: units}

    def prepare(self, cluster: Cluster) -> None:
        if cluster.find("DeviceClass", DRIVER) is None:  # another row in the same cluster may have added it
            cluster.device_class()

    def equip(self, cluster: Cluster, node: Obj) -> None:
        cluster.devices(name_of(node), 2)


class TemplateClaims(Devices):
    """Each pod gets its own claim from a template."""

    name = "dra-template"

    def request(self, units: int) -> RequestOptions:
        """Return what the template for these units asks for."""
        return {"count": units}

    def prepare(self, cluster: Cluster) -> None:
        super().prepare(cluster)
        for units in (1, 2):
            if cluster.find("ResourceClaimTemplate", self._template(units)) is None:
                cluster.claim_template(self._template(units), **self.request(units))

    def pod_options(self, gang: str, units: int) -> PodOptions:
        return {"devices": {"gpu": self._template(units)}}

    def _template(self, units: int) -> str:
        return f"{self.name}-{units}"


class SelectedDevices(TemplateClaims):
    """The claim selects one model. Each node also has two devices of another model, which no pod wants."""

    name = "dra-selector"

    def request(self, units: int) -> RequestOptions:
        return {"count": units, "selector": f'device.attributes["{DRIVER}"].model == "h100"'}

    def equip(self, cluster: Cluster, node: Obj) -> None:
        name = name_of(node)
        cluster.devices(name, 2, attributes={"model": "h100"})
        cluster.devices(name, 2, attributes={"model": "t4"}, pool=f"{name}-old")


class FirstAvailable(TemplateClaims):
    """The claim lists two alternatives, and no device matches the first."""

    name = "dra-first-available"

    def request(self, units: int) -> RequestOptions:
        amount = {"deviceClassName": DRIVER, "allocationMode": "ExactCount", "count": units}
        no_device = [{"cel": {"expression": f'device.attributes["{DRIVER}"].index > 9'}}]
        alternatives = [{"name": "best", **amount, "selectors": no_device}, {"name": "any", **amount}]
        return {"requests": [{"name": "gpu", "firstAvailable": alternatives}]}


class AllDevices(TemplateClaims):
    """A pod that takes two units asks for all devices of its node."""

    name = "dra-all"

    def request(self, units: int) -> RequestOptions:
        return {"count": None if units == 2 else units}


class ConsumableCapacity(TemplateClaims):
    """Several claims share the node's one device of 16Gi. A unit is 8Gi."""

    name = "dra-capacity"

    def quota(self, units: int) -> Amounts:
        return {f"memory.{DEVICE_CLASS}": f"{8 * units}Gi"}

    def request(self, units: int) -> RequestOptions:
        return {"capacity": {"memory": f"{8 * units}Gi"}}

    def equip(self, cluster: Cluster, node: Obj) -> None:
        cluster.devices(name_of(node), 1, capacity={"memory": "16Gi"}, fields={"allowMultipleAllocations": True})


class NamedClaims(Devices):
    """Each member names a claim of its own, which outlasts its pod."""

    name = "dra-named"

    def gang(self, cluster: Cluster, name: str, members: int, units: int, **options: Any) -> Gang:
        claims = [name_of(cluster.resource_claim(f"{name}-c{index}", count=units)) for index in range(members)]
        gang = cluster.gang(name, pods=members * self.pods_per_member, cpu=1, devices=["gpu"], **options)
        for index, pod in enumerate(gang.pods):
            pod["spec"]["resourceClaims"][0]["resourceClaimName"] = claims[index // self.pods_per_member]
        return gang


class SharedClaims(NamedClaims):
    """Two pods share each claim."""

    name = "dra-shared"
    pods_per_member = 2


class ExtendedResource(Devices):
    """Pods request `nvidia.com/gpu`, which a device class backs."""

    name = "dra-extended"
    reason_words = (keys.NVIDIA_GPU, "GPUs free", *Devices.reason_words)

    def quota(self, units: int) -> Amounts:
        return {keys.NVIDIA_GPU: units}

    def prepare(self, cluster: Cluster) -> None:
        super().prepare(cluster)
        cluster.get("DeviceClass", DRIVER)["spec"]["extendedResourceName"] = keys.NVIDIA_GPU

    def pod_options(self, gang: str, units: int) -> PodOptions:
        return {"requests": {keys.NVIDIA_GPU: units}}


# -- shared cards


class VgpuMemory(Need):
    """Pods share the node's one card of 16,000 MiB. A unit is 8,000 MiB."""

    name = "vgpu"
    reason_words = ("vgpu", "card", "free share")
    plugins = ({"name": "deviceshare", "arguments": {"deviceshare.VGPUEnable": True}},)

    def quota(self, units: int) -> Amounts:
        return {keys.VGPU_MEMORY: 8000 * units}

    def equip(self, cluster: Cluster, node: Obj) -> None:
        cluster.vgpus(node, 1, memory=16_000)

    def share(self, units: int) -> Amounts:
        """Return the requests that say how much of a card a pod takes."""
        return {keys.VGPU_MEMORY: 8000 * units}

    def pod_options(self, gang: str, units: int) -> PodOptions:
        return {"requests": {keys.VGPU_NUMBER: 1, **self.share(units)}}


class VgpuWholeCard(VgpuMemory):
    """A pod that takes two units names no memory, and so gets the whole card."""

    name = "vgpu-whole-card"

    def share(self, units: int) -> Amounts:
        return {} if units == 2 else super().share(units)


class VgpuPercentage(VgpuMemory):
    """Pods ask for a percentage of a card."""

    name = "vgpu-percent"

    def share(self, units: int) -> Amounts:
        return {keys.VGPU_MEMORY_PERCENTAGE: 50 * units}


# -- CPUs and ports


class PinnedCpus(Need):
    """A unit is one NUMA node of 4 CPUs, and a pod has one container for each unit."""

    name = "pinned"
    reason_words = ("cpu", "CPU")
    plugins = ({"name": "numa-aware"},)

    def quota(self, units: int) -> Amounts:
        return {keys.CPU: 4 * units}

    def node_options(self) -> NodeOptions:
        return {"cpu": 8}

    def equip(self, cluster: Cluster, node: Obj) -> None:
        cluster.numa_topology(name_of(node), cpus=8, numa_nodes=2)

    def gang(self, cluster: Cluster, name: str, members: int, units: int, **options: Any) -> Gang:
        amounts = {keys.CPU: "4", keys.MEMORY: "1Gi"}
        resources = {"requests": amounts, "limits": amounts}
        containers = [{"name": f"c{index}", "image": "pause", "resources": resources} for index in range(units)]
        options["spec"] = {"containers": containers, **options.get("spec", {})}
        options["annotations"] = {keys.NUMA_TOPOLOGY_POLICY: "single-numa-node", **options.get("annotations", {})}
        return cluster.gang(name, pods=members, cpu=4 * units, **options)


class HostPorts(Need):
    """The units are the ports 8000 and 8001. A small job takes the second if its name ends in an odd digit."""

    name = "host-port"
    reason_words = ("port",)

    def pod_options(self, gang: str, units: int) -> PodOptions:
        if units == 2:
            return {"ports": [8000, 8001]}
        return {"ports": [8001 if gang[-1] in "13579" else 8000]}
