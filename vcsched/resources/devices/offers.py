"""Turns the DRA devices of nodes into resource names and amounts.

The devices of a class are counted as the resource `deviceclass/<class>`. They are also counted as each extended
resource that the class backs.

A device capacity, such as memory, is counted as the resource `<capacity>.deviceclass/<class>`. That resource exists
only if pods share devices by this capacity, or if a queue names the resource.

All amounts are upper bounds. The allocator decides whether a pod really fits.
"""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from vcsched.kube.keys import IMPLICIT_DEVICE_PREFIX
from vcsched.model.amounts.quantity import whole
from vcsched.model.rules.devices.amounts import ONE, resource_of
from vcsched.resources.devices.weights import Weights

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence

    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.pools import Device, Pool

type Parts = dict[int, tuple[Counter[tuple[str, str]], Counter[str]]]
"""A cache of two sums over a list of devices, by the list's `id`.

The sums are the amounts by (class, capacity), and the number of devices by class. Nodes that can use the same devices
of a pool share one list, so these sums are computed once for all of them.
"""


class _NodeFacts(NamedTuple):
    """What `Offers.read_node` has recorded about one node's devices.

    - `plugins`: a (resource name, flag) pair for each DRA-backed extended resource that a device plugin serves on the
      node. The flag says whether the node also has DRA devices for that resource.
    - `sizes`: a (class, number of devices) pair for each class.
    - `wide`: the amounts that the node offers from pools that span several nodes.
    """

    plugins: tuple[tuple[str, bool], ...]
    sizes: tuple[tuple[str, int], ...]
    wide: Amounts


class Offers:
    """Computes the resource amounts that nodes offer for their DRA devices.

    - `names`: maps (class name, capacity name) to the resources in which that capacity is counted. The capacity ""
      stands for the number of devices. Its resources are `deviceclass/<class>`, and then the extended resources that
      the class backs.
    - `plugins`: counts the nodes on which a device plugin serves an extended resource, by (resource name, whether the
      node also has DRA devices for it).
    - `sizes`: counts the nodes by (class name, number of devices of that class on the node).
    """

    def __init__(self) -> None:
        self.weights = Weights()
        self.names: dict[tuple[str, str], list[str]] = {}
        self.plugins: Counter[tuple[str, bool]] = Counter()
        self.sizes: Counter[tuple[str, int]] = Counter()
        self._facts: dict[str, _NodeFacts] = {}
        self._wide: dict[str, float] = {}  # the sum of `wide` over all nodes

    def name_resources(self, backing: Mapping[str, str], known: Collection[str]) -> bool:
        """Recompute `names`, which says in which resources the devices of each class count. Return whether it changed.

        `backing` maps each extended resource to the DeviceClass that backs it. `known` has the resources that have a
        table column.
        """
        names: dict[tuple[str, str], list[str]] = {}
        for profile in self.weights.profiles:
            for class_name in profile.classes:
                names[class_name, ""] = [resource_of(class_name)]
                for dimension, _ in profile.capacity:
                    if profile.is_shared or resource_of(class_name, dimension) in known:
                        names[class_name, dimension] = [resource_of(class_name, dimension)]
        for resource, class_name in backing.items():
            if (class_name, "") in names and (resource in known or not resource.startswith(IMPLICIT_DEVICE_PREFIX)):
                names[class_name, ""].append(resource)
        has_changed, self.names = names != self.names, dict(sorted(names.items()))
        return has_changed

    def resources(self) -> list[str]:
        """Return all resources that nodes may offer for devices."""
        return [name for names in self.names.values() for name in names]

    def signature(self) -> Hashable:
        """Return a value that changes whenever the bounds on a pending pod's device charge may change."""
        names = tuple(self.resources())
        return names, frozenset(self.weights.profiles), frozenset(self.plugins), frozenset(self.sizes)

    def amounts(self, counted: Iterable[tuple[tuple[str, str], int]], without: Collection[str] = ()) -> Amounts:
        """Convert amounts by (class, capacity) into amounts by resource name, except the resources in `without`."""
        found: Amounts = {}
        for key, count in counted:
            for name in self.names.get(key, ()):
                if name not in without:
                    found[name] = found.get(name, 0.0) + count
        return found

    def served_by_plugins(self, node_name: str) -> list[str]:
        """Return the DRA-backed extended resources that a device plugin serves on a node.

        On that node, DRA devices are not counted in these resources.
        """
        facts = self._facts.get(node_name)
        return [] if facts is None else [name for name, _ in facts.plugins]

    def read_node(self, node: Node, site: Mapping[Pool, Sequence[Device]], parts: Parts) -> Amounts:
        """Return the resource amounts that a node has through its DRA devices, and add the node to this object's
        counts.

        `site` has the devices that the node can use, by pool. `parts` is a cache that calls for different nodes can
        share. If the node was read before, call `forget` first.
        """
        offer: Counter[tuple[str, str]] = Counter()
        wide: Counter[tuple[str, str]] = Counter()
        sizes: Counter[str] = Counter()
        for pool, devices in site.items():
            if id(devices) not in parts:
                parts[id(devices)] = self.weights.offer(pool, devices), self.weights.members(pool, devices)
            offer.update(parts[id(devices)][0])
            sizes.update(parts[id(devices)][1])
            if not pool.node_name:
                wide.update(parts[id(devices)][0])
        backed = [(name, key[0]) for key, names in self.names.items() for name in names[1:]]
        plugins = {name: sizes[class_name] > 0 for name, class_name in backed if has_plugin(node, name)}
        facts = _NodeFacts(tuple(plugins.items()), tuple(sizes.items()), self.amounts(wide.items(), plugins))
        self._facts[node.name] = facts
        self._count(facts, 1)
        amounts = self.amounts(offer.items(), plugins)
        for name, lost in _lost_devices(node).items():
            if name not in plugins and name in self.resources():
                amounts[name] = amounts.get(name, 0.0) + lost
        return amounts

    def forget(self, node_name: str) -> None:
        """Undo `read_node` for a node."""
        if (facts := self._facts.pop(node_name, None)) is not None:
            self._count(facts, -1)

    def _count(self, facts: _NodeFacts, sign: int) -> None:
        self.plugins += Counter(dict.fromkeys(facts.plugins, sign))
        self.sizes += Counter(dict.fromkeys(facts.sizes, sign))
        for name, amount in facts.wide.items():
            if total := self._wide.pop(name, 0.0) + sign * amount:
                self._wide[name] = total

    def overcounted(self, wide_pools: Iterable[Pool]) -> Amounts:
        """Return, by resource, how much the sum over all nodes exceeds the devices that really exist.

        The excess comes from `wide_pools`, the pools that span several nodes. Each of their devices counts on every
        node that can use it.
        """
        once = self.amounts(item for pool in wide_pools for item in self.weights.offer(pool, pool.devices).items())
        return {name: max(0.0, amount - once.get(name, 0.0)) for name, amount in self._wide.items()}


def has_plugin(node: Node, resource: str) -> bool:
    """Return whether a device plugin serves an extended resource on a node, so that no claim is needed there."""
    return whole(node.obj.status.allocatable.get(resource, 0)) > 0


def _lost_devices(node: Node) -> Amounts:
    """Return what a node's pods are charged for devices that have disappeared from the ResourceSlices.

    These amounts are added to what the node has. For example, a node with 8 GPUs still counts 8 after the GPU of a
    running pod disappears. Otherwise that pod's charge would use up one of the 7 working GPUs.
    """
    lost: Amounts = {}
    for task in node.tasks.values():
        if task.devices is not None:
            missing = sum(name not in pool.by_name for claim in task.devices.claims for pool, name, _ in claim.held)
            for resource, amount in task.request.by_name.items() if missing else ():
                lost[resource] = lost.get(resource, 0.0) + min(missing * ONE, amount)
    return lost
