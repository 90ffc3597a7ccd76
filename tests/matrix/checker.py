"""Checks that nothing is given twice: node resources, devices, shared cards, pinned CPUs, host ports and volumes.

It reads API objects only, never the scheduler's state, so that a wrong sum there cannot hide a wrong decision.
"""

from collections import defaultdict
from collections.abc import Iterator
from decimal import Decimal
from functools import cache
from typing import NamedTuple

from tests.matrix.objects import allocated_devices, annotation, name_of, node_of, occupies_node, pinned_cpus
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj, number
from vcsched.simulator.world import World

_amount = cache(number)


class GivenTwice(Exception):
    """More was given out than exists."""


class Use(NamedTuple):
    """`holder` takes `amount` of `resource`, of which `capacity` exists. The defaults describe exclusive use."""

    resource: str
    holder: str
    amount: Decimal | int = 1
    capacity: Decimal | int = 1


def check(world: World) -> None:
    """Raise `GivenTwice` if the uses of any resource exceed its capacity."""
    pods = [pod for pod in world.of("Pod") if occupies_node(pod)]
    by_resource: dict[str, list[Use]] = defaultdict(list)
    for uses_of_kind in (_node_resources, _host_ports, _pinned_cpus, _cards, _devices, _volumes):
        for use in uses_of_kind(world, pods):
            by_resource[use.resource].append(use)
    for resource, uses in by_resource.items():
        total, capacity = sum(use.amount for use in uses), uses[0].capacity
        if total > capacity:
            holders = ", ".join(use.holder for use in uses)
            raise GivenTwice(f"{resource}: {holders} take {total} of {capacity}")


def _node_resources(world: World, pods: list[Obj]) -> Iterator[Use]:
    """Requests for what a node does not list are left out: devices or cards back them, or the node was deleted."""
    allocatable = {name_of(node): node["status"]["allocatable"] for node in world.of("Node")}
    for pod in pods:
        node = node_of(pod)
        offered = allocatable.get(node, {})
        requests = [container.get("resources", {}).get("requests", {}) for container in pod["spec"]["containers"]]
        for amounts in ({keys.PODS: 1}, *requests):
            for resource, amount in amounts.items():
                if resource in offered:
                    yield Use(f"{resource} of node {node}", name_of(pod), _amount(amount), _amount(offered[resource]))


def _host_ports(_: World, pods: list[Obj]) -> Iterator[Use]:
    for pod in pods:
        for container in pod["spec"]["containers"]:
            for port in container.get("ports", ()):
                if host_port := port.get("hostPort"):
                    yield Use(f"port {host_port}/{port.get('protocol', 'TCP')} of node {node_of(pod)}", name_of(pod))


def _pinned_cpus(_: World, pods: list[Obj]) -> Iterator[Use]:
    for pod in pods:
        for cpu in sorted(pinned_cpus(pod)):
            yield Use(f"CPU {cpu} of node {node_of(pod)}", name_of(pod))


def _cards(world: World, pods: list[Obj]) -> Iterator[Use]:
    """A node registers `id,slots,memory,…` for each card, and a pod gets `id,vendor,memory,cores` for each share."""
    memory_of = {
        card: int(memory) for node in world.of("Node") for card, _, memory, *_ in _entries(node, keys.VGPU_REGISTER)
    }
    for pod in pods:
        for card, _, memory, *_ in _entries(pod, keys.VGPU_IDS):
            if card in memory_of:
                yield Use(f"memory of card {card}", name_of(pod), int(memory), memory_of[card])


def _entries(obj: Obj, key: str) -> list[list[str]]:
    return [entry.split(",") for entry in annotation(obj, key).replace(";", ":").split(":") if entry]


def _devices(world: World, _: list[Obj]) -> Iterator[Use]:
    """An allocated claim holds its devices whether or not a pod runs, and also while their slice is missing."""
    published = {
        (resource_slice["spec"]["driver"], resource_slice["spec"]["pool"]["name"], device["name"]): device
        for resource_slice in world.of("ResourceSlice")
        for device in resource_slice["spec"]["devices"]
    }
    for claim in world.of("ResourceClaim"):
        for result in allocated_devices(claim):
            if result.get("adminAccess"):
                continue
            key = result["driver"], result["pool"], result["device"]
            resource, is_share = f"device {'/'.join(key)}", "shareID" in result
            device = published.get(key, {"allowMultipleAllocations": is_share})
            if not device.get("allowMultipleAllocations"):
                yield Use(resource, name_of(claim))
                continue
            for name, capacity in device.get("capacity", {}).items():
                consumed = result["consumedCapacity"].get(name, 0) if is_share else capacity["value"]
                yield Use(f"{name} of {resource}", name_of(claim), _amount(consumed), _amount(capacity["value"]))


def _volumes(world: World, pods: list[Obj]) -> Iterator[Use]:
    """A volume is bound to one claim, and a ReadWriteOnce claim is mounted on one node."""
    nodes_of: dict[str, set[str]] = defaultdict(set)
    for pod in pods:
        for volume in pod["spec"].get("volumes", ()):
            if source := volume.get("persistentVolumeClaim"):
                nodes_of[source["claimName"]].add(node_of(pod))
    for claim in world.of("PersistentVolumeClaim"):
        if volume_name := claim["spec"].get("volumeName"):
            yield Use(f"volume {volume_name}", name_of(claim))
        if claim["spec"]["accessModes"] == ["ReadWriteOnce"]:
            for node in sorted(nodes_of[name_of(claim)]):
                yield Use(f"ReadWriteOnce claim {name_of(claim)}", node)
