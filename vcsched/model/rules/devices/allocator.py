"""The allocator: a depth-first search for devices on one node that satisfy all claims of a pod (spec 06 §2.17).

Claims, requests, alternatives and devices are tried in the order that kube-scheduler uses, so both choose the same
devices. A branch is given up as soon as fewer candidates are left than devices are missing, and the search as a whole
after a number of steps. It changes nothing: the caller counts the result in the pools' usage.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.rules.devices.amounts import amount
from vcsched.model.rules.devices.pools import Usage
from vcsched.model.rules.devices.requests import MOST_DEVICES, result_of

if TYPE_CHECKING:
    from vcsched.kube.objects.devices import DeviceAttribute
    from vcsched.model.rules.devices.pools import CounterName, Device, Pool, Share
    from vcsched.model.rules.devices.requests import Class, Option, Spec

STEPS = 20_000
"""The most devices that one search tries."""

Site = tuple[tuple["Pool", Sequence["Device"]], ...]
"""The pools that a node can use, each with the devices that it reaches, in the order in which they are tried."""

_UNUSED = Usage()


class Pick(NamedTuple):
    """One allocated device. `share` is None unless the device allows several allocations."""

    option: Option
    device: Device
    share: Share | None


class AllocationError(Exception):
    """The search cannot tell whether the claims fit the node."""


class TooManyStepsError(AllocationError):
    """The search was given up."""


def allocate(
    specs: Sequence[Spec], site: Site, classes: Mapping[str, Class], *, as_if_empty: bool = False, steps: int = STEPS
) -> list[list[Pick]] | None:
    """Return the devices for each claim, or None if there are not enough. Raises `AllocationError`.

    All classes must exist. With `as_if_empty`, existing allocations are ignored.
    """
    search = _Search(specs, site, classes, as_if_empty, steps)
    try:
        return search.picks if search.run() else None
    except RecursionError:
        raise TooManyStepsError from None


class _Search:
    __slots__ = (
        "_all", "_as_if_empty", "_classes", "_consumed", "_holders", "_left", "_requests", "_shares", "_site", "_specs",
        "_steps", "_values", "picks",
    )  # fmt: skip

    def __init__(
        self, specs: Sequence[Spec], site: Site, classes: Mapping[str, Class], as_if_empty: bool, steps: int
    ) -> None:
        self._specs, self._site, self._classes = specs, site, classes
        self._as_if_empty, self._steps = as_if_empty, steps
        self.picks: list[list[Pick]] = [[] for _ in specs]
        self._requests = [(claim, options) for claim, spec in enumerate(specs) for options in spec.requests]
        self._all: dict[Option, list[Device]] = {}
        # What this search has picked so far:
        self._holders: dict[Device, list[int]] = {}  # the claims that have a device exclusively
        self._shares: dict[Device, int] = {}
        self._consumed: dict[tuple[Device, str], int] = {}
        self._left: dict[Pool, dict[CounterName, int]] = {}
        self._values: dict[tuple[int, int], list[DeviceAttribute | None]] = {}  # by claim and constraint

    def run(self) -> bool:
        for spec in self._specs:
            for option in spec.options:
                if option.count is None:
                    self._all[option] = self._all_for(option)
        return self._request(0)

    def _usage(self, pool: Pool) -> Usage:
        return _UNUSED if self._as_if_empty else pool.usage

    # ------------------------------------------------------------------ candidates

    def _result(self, option: Option, device: Device) -> bool | str:
        """Return whether the selectors of class and request accept a device, or the error of one."""
        result = result_of(self._classes[option.class_name].selectors, device)
        if result is not True:
            return result and f"class {option.class_name}: {result}"
        result = result_of(option.selectors, device)
        return result if isinstance(result, bool) else f"request {option.name}: {result}"

    def _all_for(self, option: Option) -> list[Device]:
        """Return the devices of a request for all of them, which is known only while every pool is complete."""
        found = []
        for pool, devices in self._site:
            if pool.flaw:
                raise AllocationError(f"request {option.name} asks for all devices, but a resource pool {pool.flaw}")
            for device in devices:
                result = self._result(option, device)
                if isinstance(result, str):
                    raise AllocationError(result)
                if result and self._has_capacity(device, device.share_for(option.capacity)):
                    found.append(device)
        return found

    def _candidates(self, claim: int, option: Option, enough: int) -> tuple[list[Device], str]:
        """Return up to `enough` free devices that the selectors accept. An error of a selector ends the list, and is
        returned with it: it matters only if the devices before it do not suffice."""
        found: list[Device] = []
        holders = self._holders
        for pool, devices in self._site:
            if pool.flaw:
                continue
            taken = self._usage(pool).taken
            for device in devices:
                if option.is_admin:
                    if claim in holders.get(device, ()):
                        continue
                elif device.name in taken or (holders and holders.get(device)):
                    continue
                result = self._result(option, device)
                if result is True:
                    if not device.obj.taints or option.tolerates(device):
                        found.append(device)
                        if len(found) == enough:
                            return found, ""
                elif result:
                    return found, result
        return found, ""

    # ------------------------------------------------------------------ the search

    def _request(self, number: int) -> bool:
        """Satisfy the requests from this one on."""
        if number == len(self._requests):
            return True
        claim, options = self._requests[number]
        for option in options:
            count = len(self._all[option]) if option.count is None else option.count
            if not count or len(self.picks[claim]) + count > MOST_DEVICES:
                continue
            if option.count is None:
                if self._take_all(number, option):
                    return True
                continue
            # The first devices nearly always do, so the others are looked at only if they do not.
            devices, error = self._candidates(claim, option, count)
            if len(devices) == count:
                if self._devices(number, option, devices, 0, count):
                    return True
                devices, error = self._candidates(claim, option, -1)
                if len(devices) > count and self._devices(number, option, devices, 0, count):
                    return True
            if error:
                raise AllocationError(error)
        return False

    def _devices(self, number: int, option: Option, devices: list[Device], start: int, missing: int) -> bool:
        """Pick the missing devices of a request among those from `start` on, then go on with the next request."""
        if not missing:
            return self._request(number + 1)
        claim = self._requests[number][0]
        if option.constraints and self.picks[claim]:
            devices, start = [each for each in devices[start:] if self._meets_constraints(claim, option, each)], 0
        for index in range(start, len(devices) - missing + 1):
            if self._take(claim, option, devices[index]):
                if self._devices(number, option, devices, index + 1, missing - 1):
                    return True
                self._give_back(claim)
        return False

    def _take_all(self, number: int, option: Option) -> bool:
        claim = self._requests[number][0]
        before = len(self.picks[claim])
        for device in self._all[option]:
            holders = self._holders.get(device, ())
            is_used = claim in holders if option.is_admin else holders or device.name in self._usage(device.pool).taken
            if is_used or not option.tolerates(device):
                break
            if not self._meets_constraints(claim, option, device):
                raise AllocationError(f"request {option.name} asks for all devices, but they violate a constraint")
            if not self._take(claim, option, device):
                break
        else:
            if self._request(number + 1):
                return True
        while len(self.picks[claim]) > before:
            self._give_back(claim)
        return False

    # ------------------------------------------------------------------ one device

    def _take(self, claim: int, option: Option, device: Device) -> bool:
        """Pick a free device if its capacity, its pool's counters and the claim's constraints allow it."""
        self._steps -= 1
        if self._steps < 0:
            raise TooManyStepsError
        is_shared, share = device.obj.allow_multiple_allocations, None
        if is_shared or option.capacity:
            share = device.share_for(option.capacity)
            if not self._has_capacity(device, share):
                return False
        if not is_shared and not option.is_admin and device.name in self._usage(device.pool).shares:
            return False  # it allowed several allocations when they were made
        if option.constraints and not self._meets_constraints(claim, option, device):
            return False
        if device.counters and self._needs_counters(device):
            left = self._counters_left(device.pool)
            if any(left[name] < taken for name, taken in device.counters):
                return False
        pick = Pick(option, device, share if is_shared else None)
        self.picks[claim].append(pick)
        self._count(claim, pick, 1)
        return True

    def _give_back(self, claim: int) -> None:
        self._count(claim, self.picks[claim].pop(), -1)

    def _count(self, claim: int, pick: Pick, sign: int) -> None:
        option, device, share = pick
        if share is not None and sign < 0:
            self._shares[device] -= 1
        if device.counters and self._needs_counters(device):
            left = self._counters_left(device.pool)
            for name, taken in device.counters:
                left[name] -= sign * taken
        if share is not None:
            self._shares[device] = self._shares.get(device, 0) + (sign > 0)
            for dimension, taken in share:
                self._consumed[device, dimension] = self._consumed.get((device, dimension), 0) + sign * taken
        elif sign > 0:
            self._holders.setdefault(device, []).append(claim)
        else:
            self._holders[device].pop()
        for number in option.constraints:
            values = self._values.setdefault((claim, number), [])
            if sign > 0:
                constraint = self._specs[claim].obj.constraints[number]
                values.append(device.attribute(constraint.match_attribute or constraint.distinct_attribute))
            else:
                values.pop()

    def _needs_counters(self, device: Device) -> bool:
        """Return False for a shared device whose first allocation has taken its counters already."""
        return not (self._shares.get(device) or device.name in self._usage(device.pool).shares)

    def _counters_left(self, pool: Pool) -> dict[CounterName, int]:
        left = self._left.get(pool)
        if left is None:
            left = self._left[pool] = pool.counters_left(self._usage(pool))
        return left

    def _has_capacity(self, device: Device, share: Share | None) -> bool:
        before, capacities = self._usage(device.pool).consumed, device.obj.capacity
        return share is not None and all(
            before.get((device.name, name), 0) + self._consumed.get((device, name), 0) + taken
            <= amount(capacities[name].value)
            for name, taken in share
        )

    def _meets_constraints(self, claim: int, option: Option, device: Device) -> bool:
        for number in option.constraints:
            constraint, values = self._specs[claim].obj.constraints[number], self._values.get((claim, number))
            value = device.attribute(constraint.match_attribute or constraint.distinct_attribute)
            if value is None or (values and (value != values[0] if constraint.match_attribute else value in values)):
                return False
        return True
