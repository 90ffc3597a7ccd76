"""Bounds for the allocator's backtracking. They rule out only choices that cannot be part of the first solution."""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from vcsched.kube.objects.devices import DeviceAttribute, DeviceConstraint
    from vcsched.model.rules.devices.pools import Device
    from vcsched.model.rules.devices.requests import Option


class EqualRequests(NamedTuple):
    """Describes the requests that are interchangeable with one request, because they could swap exclusive devices.

    `previous` is the number of the last such request before it, or -1. `later` is how many devices the ones after it
    need. In the first solution, interchangeable requests have their devices in ascending order.
    """

    previous: int
    later: int


def equal_requests(requests: Sequence[tuple[int, tuple[Option, ...]]]) -> list[EqualRequests]:
    """Return the `EqualRequests` of each request, which is given as the number of its claim and its options."""
    keys = [_signature(claim, options) or number for number, (claim, options) in enumerate(requests)]
    counts = [options[0].count or 0 for _, options in requests]
    needed: Counter[Hashable] = Counter()
    for key, count in zip(keys, counts, strict=True):
        needed[key] += count
    last: dict[Hashable, int] = {}
    found = []
    for number, key in enumerate(keys):
        needed[key] -= counts[number]
        found.append(EqualRequests(last.get(key, -1), needed[key]))
        last[key] = number
    return found


def _signature(claim: int, options: tuple[Option, ...]) -> Hashable | None:
    """Return what decides which devices a request can have; None if it has alternatives or asks for all devices."""
    option = options[0]
    if len(options) > 1 or option.count is None or option.is_admin:
        return None
    wanted = option.class_name, option.selectors, option.obj.tolerations, frozenset(option.capacity.items())
    return wanted, option.constraints and (claim, option.constraints)


def by_attribute(devices: list[Device], name: str) -> dict[DeviceAttribute | None, list[Device]]:
    """Group devices by the value of an attribute, keeping their order."""
    groups: dict[DeviceAttribute | None, list[Device]] = {}
    for device in devices:
        groups.setdefault(device.attribute(name), []).append(device)
    return groups


def within_constraints(devices: list[Device], constraints: Sequence[DeviceConstraint], count: int) -> list[Device]:
    """Return the devices that could belong to a set of `count` devices that meets each constraint."""
    for constraint in constraints:
        values = [device.attribute(constraint.match_attribute or constraint.distinct_attribute) for device in devices]
        sizes = Counter(values)
        if constraint.match_attribute:
            devices = [device for device, value in zip(devices, values, strict=True) if sizes[value] >= count]
        elif len(sizes) < count:
            return []
    return devices if len(devices) >= count else []
