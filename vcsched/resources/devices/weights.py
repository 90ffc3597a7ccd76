"""Computes the *weight* of each DRA device: how much it counts in the resource `deviceclass/<class>` of each class.

A whole device counts 1 in every class that selects it. A partition, such as a MIG instance, counts by the shared
counters that it consumes. The largest device of a class counts 1, and a partition that consumes half as much counts
0.5.

A partition also counts in the classes of the devices that consume the same counters. For example, a MIG instance counts
as a fraction of a GPU in the class of whole GPUs, so one limit covers both. A node's amount of a resource is at least
the total weight of any devices that can be allocated there at the same time.
"""

import math
from collections import Counter
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import msgspec

from vcsched.model.rules.devices.amounts import ONE, amount

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping, Sequence

    from vcsched.model.rules.devices.pools import Device, Pool

SHARES_OF_ONE = 1_000
"""A node counts a device that allows several allocations as this many devices.

Each allocation is charged as one device. If the node counted the device once, it would look full after one allocation.
"""

_ROUNDING = 1e-6
_encode = msgspec.json.Encoder().encode


class Profile:
    """A group of devices that are charged alike. Equal profiles share one instance.

    - `device`: one of the devices, as an example.
    - `classes`: the device classes that select the devices.
    - `counts`: the weight of one device in each class, in thousandths.
    """

    __slots__ = ("__weakref__", "capacity", "classes", "counts", "device")

    def __init__(self, device: Device, classes: tuple[str, ...], counts: dict[str, int]) -> None:
        self.device = device
        self.classes = classes
        self.counts = counts
        self.capacity = tuple([(name, amount(each.value)) for name, each in device.obj.capacity.items()])

    @property
    def is_shared(self) -> bool:
        """Whether the devices of this profile allow several allocations each."""
        return bool(self.device.obj.allow_multiple_allocations)


class _Partitions:
    """Computes the weights of one pool's partitions, such as MIG instances, from the shared counters that they consume.

    `used[device][counter set]` is the fraction of the set that the device consumes, averaged over the set's counters.
    With the maximum in place of the average, the fractions of partitions that fit together could add up to more than 1.
    """

    def __init__(self, pool: Pool, members: Mapping[str, Sequence[Device]]) -> None:
        counters = Counter([counter_set for (counter_set, _), total in pool.counters.items() if total > 0])
        self.used: dict[str, dict[str, float]] = {}  # by device and counter set
        for device in pool.devices if not pool.flaw.startswith("is invalid") else ():
            for name, taken in device.counters if not device.obj.allow_multiple_allocations else ():
                if taken > 0 and (total := pool.counters.get(name, 0)) > 0:
                    parts = self.used.setdefault(device.name, {})
                    parts[name[0]] = parts.get(name[0], 0.0) + taken / total / counters[name[0]]
        self.sets: dict[str, set[str]] = {}  # by class: the counter sets of its devices
        self.unit: dict[str, float] = {}  # by class: what its largest device consumes
        for class_name, devices in members.items():
            if own := [self.used[device.name] for device in devices if device.name in self.used]:
                self.sets[class_name] = {counter_set for parts in own for counter_set in parts}
                self.unit[class_name] = max([sum(parts.values()) for parts in own])

    def counts(self, device: Device) -> dict[str, int]:
        """Return the weight of a partition in each class, in thousandths."""
        used, counts = self.used[device.name], {}
        for class_name, sets in self.sets.items():
            if part := sum([taken for counter_set, taken in used.items() if counter_set in sets]):
                counts[class_name] = math.floor(ONE * part / self.unit[class_name] + _ROUNDING)
        return counts

    def most(self, class_name: str, devices: Sequence[Device]) -> int:
        """Return an upper bound on the total weight, in one class, of the partitions in `devices` that can be in use at
        once.

        The result is in thousandths. Partitions overlap, so it is usually less than the sum of their weights.
        """
        reached = {counter_set for device in devices for counter_set in self.used.get(device.name, ())}
        return math.ceil(ONE * len(reached & self.sets[class_name]) / self.unit[class_name] - _ROUNDING)


class Weights:
    """Stores the weight of every DRA device: how much the device counts in the resource of each DeviceClass.

    Devices with the same weights share a `Profile`. `profiles` counts the pools that have each profile.
    """

    def __init__(self) -> None:
        self.profiles: Counter[Profile] = Counter()
        self._of: dict[Pool, dict[str, Profile]] = {}
        self._partitions: dict[Pool, _Partitions] = {}
        self._interned: WeakValueDictionary[Hashable, Profile] = WeakValueDictionary()

    def of(self, pool: Pool, name: str) -> Profile | None:
        """Return the profile of the device `name` of a pool. Return None if no slice has the device, or it counts in no
        class.
        """
        profiles = self._of.get(pool)
        return None if profiles is None else profiles.get(name)

    def read(self, pool: Pool, members: Mapping[str, Sequence[Device]], *, by_counters: bool) -> None:
        """Compute the weights of a pool's devices. `members` maps each class name to the devices that the class
        selects.

        With `by_counters`, a partition counts as a fraction of a device. Otherwise every device counts 1.
        """
        classes: dict[str, tuple[str, ...]] = {}
        for class_name, devices in sorted(members.items()):
            for device in devices:
                classes[device.name] = (*classes.get(device.name, ()), class_name)
        self._partitions.pop(pool, None)
        if partitions := _Partitions(pool, members) if by_counters and pool.counters else None:
            self._partitions[pool] = partitions
        profiles = {}
        for device in pool.devices:
            own = classes.get(device.name, ())
            is_partition = partitions is not None and device.name in partitions.used
            if counts := partitions.counts(device) if partitions and is_partition else dict.fromkeys(own, ONE):
                profiles[device.name] = self._profile(device, own, counts)
        self.profiles += Counter(set(profiles.values()))
        self.profiles -= Counter(set(self._of.pop(pool, {}).values()))
        if profiles:
            self._of[pool] = profiles

    def _profile(self, device: Device, classes: tuple[str, ...], counts: dict[str, int]) -> Profile:
        key = classes, tuple(counts.items()), device.obj.allow_multiple_allocations, _encode(device.obj.capacity)
        profile = self._interned.get(key)
        if profile is None:
            profile = self._interned[key] = Profile(device, classes, counts)
        return profile

    def offer(self, pool: Pool, devices: Sequence[Device]) -> Counter[tuple[str, str]]:
        """Return how much `devices` of a pool add to a node's resources, in thousandths, by (class name, capacity
        name).

        The capacity "" stands for the number of devices.
        """
        profiles, partitions = self._of.get(pool, {}), self._partitions.get(pool)
        offer: Counter[tuple[str, str]] = Counter()
        of_partitions: Counter[str] = Counter()
        for device in devices:
            if (profile := profiles.get(device.name)) is None:
                continue
            for class_name, count in profile.counts.items():
                if partitions is not None and device.name in partitions.used:
                    of_partitions[class_name] += count
                else:
                    offer[class_name, ""] += count * SHARES_OF_ONE if profile.is_shared else count
            for class_name in profile.classes:
                for dimension, size in profile.capacity:
                    offer[class_name, dimension] += size
        for class_name, count in of_partitions.items():
            assert partitions is not None
            offer[class_name, ""] += min(count, partitions.most(class_name, devices))
        return offer

    def members(self, pool: Pool, devices: Sequence[Device]) -> Counter[str]:
        """Return, by device class, how many of `devices` the class selects. All `devices` belong to `pool`."""
        profiles = self._of.get(pool, {})
        return Counter([name for each in devices if each.name in profiles for name in profiles[each.name].classes])
