"""Rules that let the DRA allocator skip choices of devices while it backtracks.

They only save time. The allocator finds the same solution as it would without them.
"""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from vcsched.kube.objects.devices import DeviceAttribute, DeviceConstraint
    from vcsched.model.rules.devices.pools import Device
    from vcsched.model.rules.devices.requests import Option


class EqualRequests(NamedTuple):
    """Links a device request to the other requests of the pod that are interchangeable with it.

    Two requests are interchangeable if they could swap their devices, and none of these devices allows several
    allocations. Trying both orders would be wasted work. So the search gives an earlier request the earlier devices, as
    a search without this shortcut would also do.

    - `previous`: the index of the nearest earlier interchangeable request, or -1.
    - `later`: how many devices all later interchangeable requests need together.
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
    """Return `devices` without those that cannot be in any set of `count` devices that meets all `constraints`.

    For example, under `matchAttribute` a device is dropped if fewer than `count` devices have its value. The result is
    empty if fewer than `count` devices remain.
    """
    for constraint in constraints:
        values = [device.attribute(constraint.match_attribute or constraint.distinct_attribute) for device in devices]
        sizes = Counter(values)
        if constraint.match_attribute:
            devices = [device for device, value in zip(devices, values, strict=True) if sizes[value] >= count]
        elif len(sizes) < count:
            return []
    return devices if len(devices) >= count else []
