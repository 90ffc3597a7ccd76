"""The DRA allocator: a depth-first search for devices on one node that satisfy all claims of a pod (spec 06 §2.17).

Claims, requests, alternatives and devices are tried in kube-scheduler's order, so both schedulers choose the same
devices. A quick search first takes the first free devices, which nearly always works. If it fails, a *thorough* search
follows. That search backtracks, skips the choices that the module `pruning` rules out, and gives up after a limited
number of steps.

The allocator changes no state. The caller must record the chosen devices as used.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.rules.devices.amounts import amount
from vcsched.model.rules.devices.effort import EFFORT, STEP
from vcsched.model.rules.devices.pools import Usage
from vcsched.model.rules.devices.pruning import EqualRequests, by_attribute, equal_requests, within_constraints
from vcsched.model.rules.devices.requests import MOST_DEVICES

if TYPE_CHECKING:
    from vcsched.kube.objects.devices import DeviceAttribute
    from vcsched.model.rules.devices.pools import CounterName, Device, Pool, Share
    from vcsched.model.rules.devices.requests import Class, Option, Spec

STEPS = 20_000
"""The most steps that one thorough search may take. A step is one look at one device.

On top of this limit, the search may look `PASSES` times at each candidate device of each request.
"""
PASSES = 4
LONG_SEARCHES, FEW_STEPS = 3, 100

type Site = tuple[tuple[Pool, Sequence[Device]], ...]
"""The pools that a node can use, each with the devices that it reaches, in the order in which they are tried."""

_UNUSED = Usage()


class Pick(NamedTuple):
    """One device that the allocator has chosen, with the `option` of the device request that it serves.

    `share` is the capacity that the allocation consumes of a device that allows several allocations. It is None for any
    other device.
    """

    option: Option
    device: Device
    share: Share | None


class AllocationError(Exception):
    """Raised when the search cannot determine whether the claims fit the node."""


class TooManyStepsError(AllocationError):
    """Raised when the search for devices gives up because it has used all its steps."""


class _DeadEndError(Exception):
    """Raised by the quick search when the first free devices do not satisfy the claims, so that backtracking is
    needed.
    """


class Allowance:
    """A budget of search steps that the searches for the same claims on many nodes share.

    The budget starts with enough for `LONG_SEARCHES` searches of full length, and each search adds `FEW_STEPS`. So a
    claim that is hard to solve cannot cost a long search on every node.
    """

    __slots__ = ("left",)

    def __init__(self) -> None:
        self.left = LONG_SEARCHES * STEPS


def allocate(
    specs: Sequence[Spec],
    site: Site,
    classes: Mapping[str, Class],
    *,
    as_if_empty: bool = False,
    steps: int = STEPS,
    allowance: Allowance | None = None,
) -> list[list[Pick]] | None:
    """Choose devices on one node for the claims `specs`. Return a list of picks for each claim, or None if they do not
    fit.

    `site` has the devices that the node can use. `classes` must have every DeviceClass that the claims name. With
    `as_if_empty`, existing allocations are ignored. Raises `AllocationError`.
    """
    if allowance is not None:
        allowance.left = min(allowance.left + FEW_STEPS, LONG_SEARCHES * STEPS)
        steps = min(steps, allowance.left)
    search = _Search(specs, site, classes, as_if_empty, steps)
    try:
        try:
            return search.picks if search.run() else None
        except _DeadEndError:
            search = _Search(specs, site, classes, as_if_empty, steps)
            return search.picks if search.run_thoroughly() else None
    except RecursionError:
        raise TooManyStepsError from None
    finally:
        if allowance is not None:
            allowance.left -= max(0, steps - max(0, search.steps))


class _Search:
    __slots__ = (
        "_all", "_as_if_empty", "_classes", "_consumed", "_equal", "_free", "_groups", "_holders", "_last", "_left",
        "_requests", "_shares", "_site", "_specs", "_values", "picks", "steps",
    )  # fmt: skip

    def __init__(
        self, specs: Sequence[Spec], site: Site, classes: Mapping[str, Class], as_if_empty: bool, steps: int
    ) -> None:
        self._specs, self._site, self._classes = specs, site, classes
        self._as_if_empty, self.steps = as_if_empty, steps
        self.picks: list[list[Pick]] = [[] for _ in specs]
        self._requests = [(claim, options) for claim, spec in enumerate(specs) for options in spec.requests]
        self._all: dict[Option, list[Device]] = {}
        # Only in a thorough search:
        self._free: dict[Option, tuple[list[Device], str]] = {}  # `_candidates` before anything is picked
        self._groups: dict[tuple[Option, str], dict[DeviceAttribute | None, list[Device]]] = {}  # those by attribute
        self._equal: list[EqualRequests] = []  # by request
        # What this search has picked so far:
        self._last: dict[int, Device] = {}  # by request
        self._holders: dict[Device, list[int]] = {}  # the claims that have a device exclusively
        self._shares: dict[Device, int] = {}
        self._consumed: dict[tuple[Device, str], int] = {}
        self._left: dict[Pool, dict[CounterName, int]] = {}
        self._values: dict[tuple[int, int], list[DeviceAttribute | None]] = {}  # by claim and constraint

    def run(self) -> bool:
        """Return whether all device requests can be satisfied, and store the chosen devices in `picks`.

        Called directly, this method does not backtrack, and raises `_DeadEndError` where it would have to.
        `run_thoroughly` calls it with backtracking turned on.
        """
        for spec in self._specs:
            for option in spec.options:
                if option.count is None:
                    self._all[option] = self._all_for(option)
        return self._request(0)

    def run_thoroughly(self) -> bool:
        """Search with backtracking, and return whether all device requests can be satisfied.

        Return False without a search if some request could not be satisfied even if it were the only one.
        """
        self._equal = equal_requests(self._requests)
        for number, (claim, options) in enumerate(self._requests):
            is_possible = False
            for option in options:
                devices, error = self._free[option] = self._candidates(claim, option, -1)
                self.steps += PASSES * len(devices)
                if error or option.count is None or self._viable(number, option, option.count)[0]:
                    is_possible = True
            if not is_possible:
                return False
        return self.run()

    def _usage(self, pool: Pool) -> Usage:
        return _UNUSED if self._as_if_empty else pool.usage

    # ------------------------------------------------------------------ candidates

    def _result(self, option: Option, device: Device) -> bool | str:
        """Return whether the selectors of both the class and the request accept a device.

        If a selector fails with an error, return the error text.
        """
        result = self._classes[option.class_name].result(device)
        if result is not True:
            return result and f"class {option.class_name}: {result}"
        result = option.result(device)
        return result if isinstance(result, bool) else f"request {option.name}: {result}"

    def _all_for(self, option: Option) -> list[Device]:
        """Return the devices for a request with allocation mode `All`. Raises `AllocationError` if a pool is incomplete
        or invalid, or a selector fails.
        """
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
        """Return (up to `enough` free devices that `option` can use, the error of a selector or "").

        If `enough` is -1, all such devices are returned. If a selector fails on a device, the list has only the devices
        before that one. The error matters only if these are too few.
        """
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
                    if not device.taints or option.tolerates(device):
                        found.append(device)
                        if len(found) == enough:
                            return found, ""
                elif result:
                    return found, result
        return found, ""

    def _viable(self, number: int, option: Option, count: int) -> tuple[list[Device], int]:
        """Return (the devices that request `number` may still get, how many of them it must leave for later requests).

        Devices are left only for the later requests that could swap their devices with this request (see
        `EqualRequests`). The list is empty if there are too few devices.
        """
        claim, equal = self._requests[number][0], self._equal[number]
        devices = self._matching(claim, option)
        self._spend(len(devices))
        last = self._last.get(equal.previous)
        is_exclusive = not any(device.obj.allow_multiple_allocations for device in devices)
        if is_exclusive and last in devices:
            devices = devices[devices.index(last) + 1 :]
        devices = [
            each for each in devices if not self._is_held(claim, option, each) and self._fits(claim, option, each)
        ]
        later = equal.later if is_exclusive else 0
        constraints = [self._specs[claim].obj.constraints[index] for index in option.constraints]
        return within_constraints(devices, constraints, count + later), later

    def _matching(self, claim: int, option: Option) -> list[Device]:
        """Return an option's candidate devices. If an earlier pick has fixed the value of a `matchAttribute`, return
        only the devices with that value.
        """
        for index in option.constraints:
            name, values = self._specs[claim].obj.constraints[index].match_attribute, self._values.get((claim, index))
            if name and values:
                if (option, name) not in self._groups:
                    self._groups[option, name] = by_attribute(self._free[option][0], name)
                return self._groups[option, name].get(values[0], [])
        return self._free[option][0]

    def _leaves_enough(self, number: int, option: Option) -> bool:
        """Return whether the devices picked for request `number` leave enough for the later requests of the same claim.

        This is a quick look ahead, which checks only the requests that share a constraint with `option`.
        """
        claim = self._requests[number][0]
        for later in range(number + 2, len(self._requests)) if self._equal and option.constraints else ():
            of, (other, *alternatives) = self._requests[later]
            if of != claim or alternatives or self._equal[later].previous > number or self._free[other][1]:
                continue
            is_tied = not set(option.constraints).isdisjoint(other.constraints)
            if is_tied and other.count is not None and not self._viable(later, other, other.count)[0]:
                return False
        return True

    def _is_held(self, claim: int, option: Option, device: Device) -> bool:
        """Return whether an earlier pick of this search keeps `option` from getting a device."""
        holders = self._holders.get(device, ())
        return claim in holders if option.is_admin else bool(holders)

    def _spend(self, steps: int) -> None:
        self.steps -= steps
        if self._equal:
            EFFORT.units += STEP * steps
            EFFORT.steps += steps
        if self.steps < 0:
            raise TooManyStepsError

    # ------------------------------------------------------------------ the search

    def _request(self, number: int) -> bool:
        """Try to satisfy request `number` and all later ones, and return whether that succeeded."""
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
            if self._equal:
                (devices, later), error = self._viable(number, option, count), self._free[option][1]
            else:
                (devices, error), later = self._candidates(claim, option, count), 0
            if len(devices) >= count:
                if self._devices(number, option, devices, count, later):
                    return True
                if not self._equal:
                    raise _DeadEndError
            if error:
                raise AllocationError(error)
        return False

    def _devices(self, number: int, option: Option, devices: list[Device], missing: int, later: int) -> bool:
        """Pick `missing` more of `devices` for request `number`, and then serve all later requests.

        Return whether that succeeded. The last `later` devices are left for interchangeable requests.
        """
        claim = self._requests[number][0]
        for index in range(len(devices) - missing - later + 1):
            if not self._take(claim, option, devices[index]):
                continue
            self._last[number] = devices[index]
            if missing == 1:
                is_solved = self._leaves_enough(number, option) and self._request(number + 1)
            else:
                is_solved = self._devices(
                    number, option, self._beside(claim, option, devices[index + 1 :]), missing - 1, later
                )
            if is_solved:
                return True
            self._give_back(claim)
        return False

    def _beside(self, claim: int, option: Option, devices: list[Device]) -> list[Device]:
        """Return the `devices` that meet the claim's constraints, given the devices that are already picked."""
        if not option.constraints:
            return devices
        self._spend(len(devices) if self._equal else 0)
        return [each for each in devices if self._meets_constraints(claim, option, each)]

    def _take_all(self, number: int, option: Option) -> bool:
        claim = self._requests[number][0]
        before = len(self.picks[claim])
        for device in self._all[option]:
            is_taken = not option.is_admin and device.name in self._usage(device.pool).taken
            if is_taken or self._is_held(claim, option, device) or not option.tolerates(device):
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
        """Add a free device to the claim's picks if it `_fits`. Return whether it was added."""
        self._spend(1)
        if not self._fits(claim, option, device):
            return False
        pick = Pick(
            option, device, device.share_for(option.capacity) if device.obj.allow_multiple_allocations else None
        )
        self.picks[claim].append(pick)
        self._count(claim, pick, 1)
        return True

    def _fits(self, claim: int, option: Option, device: Device) -> bool:
        """Return whether a free device's capacity and groups, its pool's counters and the constraints allow it."""
        is_shared = device.obj.allow_multiple_allocations
        if (is_shared or option.capacity) and not self._has_capacity(device, device.share_for(option.capacity)):
            return False
        if not is_shared and not option.is_admin and device.name in self._usage(device.pool).shares:
            return False  # it allowed several allocations when they were made
        if option.constraints and not self._meets_constraints(claim, option, device):
            return False
        if device.pool.has_groups and not device.is_compatible_with(self._in_use(device.pool)):
            return False
        if device.counters and self._needs_counters(device):
            left = self._counters_left(device.pool)
            return all(left[name] >= taken for name, taken in device.counters)
        return True

    def _in_use(self, pool: Pool) -> list[Device]:
        """Return the devices of a pool that are allocated, or that this search has picked."""
        usage = self._usage(pool)
        allocated = [pool.by_name[name] for name in (*usage.taken, *usage.shares) if name in pool.by_name]
        return allocated + [pick.device for picks in self.picks for pick in picks if pick.device.pool is pool]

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
        """Return whether allocating a device consumes its counters. A shared device consumes them only with its first
        allocation.
        """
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
