"""Volcano's Numatopology object, in which a node's agent reports the node's CPUs (spec 07 §1.2, 12).

The object has the same name as its node.
"""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

import msgspec

from vcsched.kube.objects.base import Object, Quantities, Wire, part


class NumaPolicies(Wire, frozen=True, kw_only=True):
    """The policies of the kubelet."""

    cpu_manager: str = msgspec.field(default="", name="CPUManagerPolicy")
    topology_manager: str = msgspec.field(default="", name="TopologyManagerPolicy")


class NumaResource(Wire, frozen=True, kw_only=True):
    """One resource of a Numatopology. `allocatable` lists the free CPUs, such as "0,2-4"."""

    allocatable: str = ""


class CpuPlace(Wire, frozen=True, kw_only=True):
    """The NUMA node, socket and core of a CPU."""

    numa: int = 0
    socket: int = 0
    core: int = 0


class ContainerAllocation(Wire, frozen=True, kw_only=True):
    """The resources that the kubelet has assigned to a container. The value for `cpu` is a list of CPU numbers."""

    allocations: dict[str, str] = {}


class PodAllocation(Wire, frozen=True, kw_only=True):
    """A pod to which the kubelet has assigned CPUs, with the assignment of each container."""

    uid: str = ""
    name: str = ""
    namespace: str = ""
    container_allocations: tuple[ContainerAllocation, ...] = ()


class NumatopologySpec(Wire, frozen=True, kw_only=True):
    policies: NumaPolicies = part(NumaPolicies)
    res_reserved: Quantities = {}
    numares: dict[str, NumaResource] = {}
    cpu_detail: dict[str, CpuPlace] = {}
    pod_allocations: tuple[PodAllocation, ...] = ()


class Numatopology(Object, frozen=True, kw_only=True):
    spec: NumatopologySpec = part(NumatopologySpec)
