"""Pools: the devices that a driver publishes in ResourceSlices, and how much of them is allocated (spec 07 §12).

Only the slices of a pool's newest generation count. The pool's devices can be allocated only once all slices of that
generation have arrived.
"""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple, override

from vcsched.kube.objects.devices import DeviceAttribute
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.rules.devices.amounts import amount
from vcsched.model.rules.node_affinity import required_rule

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from vcsched.kube.objects import NodeSelector
    from vcsched.kube.objects.devices import (
        DeviceCapacity,
        ResourceSliceSpec,
        SliceDevice,
        TaintRuleSpec,
    )
    from vcsched.model.rules.node_affinity import NodeRule

CounterName = tuple[str, str]
"""Identifies one of a pool's shared counters, as (name of the counter set, name of the counter)."""

Share = tuple[tuple[str, int], ...]
"""The part of a shared device that one allocation consumes, as (capacity name, amount) pairs sorted by name."""

INCOMPLETE = "is being updated"
_UNREAD = DeviceAttribute()
_NO_GROUP = ("",)


class Scope(NamedTuple):
    """The nodes that can use a device.

    That is the node `node_name` if it is set, or else the nodes that match `selector`, or else all nodes. `rule` is the
    compiled `selector`.
    """

    node_name: str
    selector: NodeSelector | None
    rule: NodeRule | None

    def includes(self, labels: Mapping[str, str], name: str) -> bool:
        return name == self.node_name if self.node_name else self.rule is None or self.rule.matches(labels, name)


class Device:
    """One device of a pool.

    - `counters`: what the device takes of the pool's shared counters while it is allocated.
    - `taints`: the device's taints from its slice and from DeviceTaintRules.
    - `skipped`: the slice's `skipNodeOperations`, which are the calls to the device's driver that the kubelet must
      leave out.
    """

    __slots__ = ("__weakref__", "counters", "driver", "name", "obj", "pool", "scope", "skipped", "taints")

    def __init__(self, pool: Pool, obj: SliceDevice, scope: Scope, skipped: tuple[str, ...] = ()) -> None:
        self.skipped = skipped
        self.pool = pool
        self.obj = obj
        self.name = obj.name
        self.driver = pool.driver
        self.scope = scope
        self.taints = obj.taints
        self.counters = tuple(
            ((use.counter_set, name), amount(counter.value))
            for use in obj.consumes_counters
            for name, counter in use.counters.items()
        )
        for capacity in obj.capacity.values():
            consumed(capacity, None)  # raises now for a quantity that cannot be read, and not in a session
            consumed(capacity, 1)

    def attribute(self, name: str) -> DeviceAttribute | None:
        """Return the value of an attribute, given its qualified name.

        A driver may publish the attributes of its own domain without the domain prefix. Return None if the device lacks
        the attribute. Also return None if the value is a list: lists are not parsed, so any two would compare as equal.
        """
        domain, _, identifier = name.partition("/")
        attributes = self.obj.attributes
        found = attributes.get(name) or (attributes.get(identifier) if domain == self.driver else None)
        return None if found == _UNREAD else found

    def is_compatible_with(self, others: Iterable[Device]) -> bool:
        """Return whether the device can be allocated beside `others` of its pool.

        All allocated devices of a counter set must have a compatibility group in common, or none of them has any.
        """
        common = {use.counter_set: set(use.compatibility_groups or _NO_GROUP) for use in self.obj.consumes_counters}
        for other in others:
            for use in other.obj.consumes_counters:
                if use.counter_set in common:
                    common[use.counter_set].intersection_update(use.compatibility_groups or _NO_GROUP)
        return all(common.values())

    def share_for(self, requests: Mapping[str, int]) -> Share | None:
        """Return how much of each of the device's capacities an allocation would consume.

        `requests` has the requested amounts by capacity name. Return None if even the unused device could not serve
        them.
        """
        capacities = self.obj.capacity
        if not requests.keys() <= capacities.keys():
            return None
        share = []
        for name in sorted(capacities):
            taken = consumed(capacities[name], requests.get(name))
            if taken is None or taken > amount(capacities[name].value):
                return None
            share.append((name, taken))
        return tuple(share)


def consumed(capacity: DeviceCapacity, asked: int | None) -> int | None:
    """Return how much of a capacity a request consumes: `asked`, rounded up by the capacity's request policy.

    Return None if the policy does not allow the amount. If `asked` is None, return the policy's default, or else the
    whole capacity.
    """
    policy = capacity.request_policy
    if asked is None:
        return amount(capacity.value if policy is None or policy.default is None else policy.default)
    if policy is not None and (valid := policy.valid_range) is not None:
        least = amount(valid.min or 0)
        step = amount(valid.step or 0)
        if asked <= least:
            asked = least
        elif step > 0:
            asked = least + -(-(asked - least) // step) * step
        return asked if valid.max is None or asked <= amount(valid.max) else None
    if policy is not None and policy.valid_values:
        return min([value for value in map(amount, policy.valid_values) if value >= asked], default=None)
    return asked


class Usage:
    """The allocations in one pool, by device name.

    The usage is kept when the pool's slices are deleted, because claims may still hold the devices.
    """

    __slots__ = ("consumed", "shares", "taken")

    def __init__(self) -> None:
        self.taken: dict[str, int] = {}  # exclusive allocations; 2 while a preemptor is pipelined on a victim's device
        self.shares: dict[str, int] = {}  # allocations of a part
        self.consumed: dict[tuple[str, str], int] = {}  # by device and capacity

    def __bool__(self) -> bool:
        return bool(self.taken or self.shares)

    def add(self, name: str, share: Share | None, sign: int) -> None:
        """Count an allocation of the device `name` (`sign` is 1), or stop counting it (`sign` is -1).

        `share` is the capacity that the allocation consumes, or None if it takes the device exclusively.
        """
        counts = self.taken if share is None else self.shares
        if count := counts.pop(name, 0) + sign:
            counts[name] = count
        for dimension, taken in share or ():
            if total := self.consumed.pop((name, dimension), 0) + sign * taken:
                self.consumed[name, dimension] = total


class Pool:
    """The devices of one driver and pool name, in the order in which they are allocated.

    - `flaw`: why no device can be allocated now, or "".
    - `has_groups`: whether any device declares compatibility groups.
    - `node_name`: set if only this one node can use the devices.
    - `skips`: whether any device has `Device.skipped` calls.
    """

    __slots__ = (
        "by_name", "counters", "devices", "driver", "flaw", "has_conditions", "has_groups", "name", "node_name",
        "scopes", "skips", "slices", "usage",
    )  # fmt: skip

    def __init__(self, driver: str, name: str) -> None:
        self.driver = driver
        self.name = name
        self.slices: dict[str, ResourceSliceSpec] = {}
        self.usage = Usage()
        self.read()

    @override
    def __str__(self) -> str:
        return f"{self.driver}/{self.name}"

    def read(self) -> None:
        """Rebuild the pool's devices, counters and `flaw` from its ResourceSlices in `slices`."""
        newest = max([spec.pool.generation for spec in self.slices.values()], default=0)
        current = [spec for _, spec in sorted(self.slices.items()) if spec.pool.generation == newest]
        self.devices: list[Device] = []
        self.counters: dict[CounterName, int] = {}
        self.scopes: set[Scope] = set()
        self.flaw = ""
        try:
            for spec in current:
                self._read_slice(spec)
        except QuantityError as error:
            self.flaw = f"is invalid: {error}"
        self.by_name = {device.name: device for device in self.devices}
        self.has_conditions = any(device.obj.binding_conditions for device in self.devices)
        self.has_groups = any(use.compatibility_groups for each in self.devices for use in each.obj.consumes_counters)
        self.skips = any(device.skipped for device in self.devices)
        self.node_name = next(iter(self.scopes)).node_name if len(self.scopes) == 1 else ""
        if current and len(current) != current[0].pool.resource_slice_count:
            self.flaw = INCOMPLETE
        self.flaw = self.flaw or self._inconsistency(current)

    def is_selected_by(self, rule: TaintRuleSpec) -> bool:
        """Return whether a DeviceTaintRule can apply to devices of this pool. A rule without a selector applies to no
        pool.
        """
        chosen = rule.device_selector
        return chosen is not None and chosen.driver in (None, self.driver) and chosen.pool in (None, self.name)

    def taint(self, rule: TaintRuleSpec) -> None:
        """Add a DeviceTaintRule's taint to the devices that the rule selects. The next `read` removes the taint."""
        if rule.device_selector is not None and self.is_selected_by(rule):
            for device in self.devices:
                if rule.device_selector.device in (None, device.name):
                    device.taints += (rule.taint,)

    def _read_slice(self, spec: ResourceSliceSpec) -> None:
        for counter_set in spec.shared_counters:
            for name, counter in counter_set.counters.items():
                self.counters[counter_set.name, name] = amount(counter.value)
        of_slice = _scope(spec)
        if of_slice is not None and not spec.shared_counters:
            self.scopes.add(of_slice)
        for obj in spec.devices:
            scope = _scope(obj) if spec.per_device_node_selection else of_slice
            if scope is not None:
                self.scopes.add(scope)
                self.devices.append(Device(self, obj, scope, spec.skip_node_operations))

    def _inconsistency(self, current: list[ResourceSliceSpec]) -> str:
        if len(self.by_name) < len(self.devices):
            twice = Counter(device.name for device in self.devices).most_common(1)[0][0]
            return f"is invalid: duplicate device name {twice}"
        sets = [counter_set.name for spec in current for counter_set in spec.shared_counters]
        if len(set(sets)) < len(sets):
            return f"is invalid: duplicate counter set name {Counter(sets).most_common(1)[0][0]}"
        for device in self.devices:
            for name, _ in device.counters:
                if name not in self.counters:
                    return f"is invalid: device {device.name} consumes the unknown counter {'/'.join(name)}"
        return ""

    def counters_left(self, usage: Usage) -> dict[CounterName, int]:
        """Return what the allocated devices leave of each shared counter."""
        left = dict(self.counters)
        for name in usage.taken.keys() | usage.shares.keys():
            if (device := self.by_name.get(name)) is not None:
                for counter, taken in device.counters:
                    left[counter] -= taken
        return left


def _scope(obj: ResourceSliceSpec | SliceDevice) -> Scope | None:
    if obj.node_name or obj.all_nodes:
        return Scope(obj.node_name, None, None)
    return None if obj.node_selector is None else Scope("", obj.node_selector, required_rule(obj.node_selector))
