"""Bounds for the allocator's backtracking. They rule out only choices that cannot be part of the first solution."""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from vcsched.kube.objects.devices import DeviceAttribute, DeviceConstraint
    from vcsched.model.rules.devices.pools import Device
    from vcsched.model.rules.devices.requests import Option


class EqualRequests(NamedTuple):
    """Describes where one device request stands among the requests that are interchangeable with it.

    Requests are interchangeable if they could swap their devices, and no device is shared. The search gives such
    requests their devices in ascending order, as the first solution always has them.

    - `previous`: the number of the nearest earlier interchangeable request, or -1.
    - `later`: how many devices all later interchangeable requests need.
    """

    previous: int
    later: int


def equal_requests(requests: Sequence[tuple[int, tuple[Option, ...]]]) -> list[EqualRequests]:
    """Return the `EqualRequests` of each request. A request is given as (number of its claim, its options)."""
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
    """Return a key that is equal for interchangeable requests.

    Return None for a request that has alternatives, asks for all devices, or has admin access.
    """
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
    """Return the `devices` that could be among `count` devices which together meet all `constraints`."""
    for constraint in constraints:
        values = [device.attribute(constraint.match_attribute or constraint.distinct_attribute) for device in devices]
        sizes = Counter(values)
        if constraint.match_attribute:
            devices = [device for device, value in zip(devices, values, strict=True) if sizes[value] >= count]
        elif len(sizes) < count:
            return []
    return devices if len(devices) >= count else []
