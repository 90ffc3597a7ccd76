"""The parsed forms of ResourceClaim specs and DeviceClasses. Claims with equal specs share one parsed `Spec`."""

from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import msgspec

from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.rules.devices.amounts import ONE, amount, resource_of
from vcsched.model.rules.devices.selectors import Budget, Selector, joined, selector

if TYPE_CHECKING:
    from vcsched.kube.objects.devices import (
        DeviceClaim,
        DeviceClass,
        DeviceConstraint,
        DeviceRequest,
        DeviceTaint,
        DeviceToleration,
        ExactRequest,
    )
    from vcsched.model.rules.devices.pools import Device

MOST_DEVICES = 32
"""The API server's limit for the devices of one allocation."""

MOST_ALTERNATIVES = 8
"""The most entries that a request's `firstAvailable` may have.

This is also the score of the first entry. Each later entry scores one less than the entry before it.
"""

LONGEST_SELECTORS = 32 * 1024
"""The limit for the characters of all selectors of a claim, which bounds the time to compile them."""

_BLOCKING = ("NoSchedule", "NoExecute")


class Class:
    """A DeviceClass."""

    __slots__ = ("budget", "name", "obj", "selectors")

    def __init__(self, obj: DeviceClass) -> None:
        self.obj = obj
        self.name = obj.metadata.name
        self.selectors = tuple(selector(each.cel.expression) for each in obj.spec.selectors)
        self.budget = Budget()

    @property
    def flaw(self) -> str:
        """Why the class cannot be used, or ""."""
        return _flaw_of(self.selectors)

    def result(self, device: Device) -> bool | str:
        """Return whether a device is of this class. If a selector of the class fails, return the error text instead."""
        return result_of(self.selectors, device, self.budget)


def result_of(selectors: tuple[Selector, ...], device: Device, budget: Budget) -> bool | str:
    """Return whether a device matches all selectors. If a selector fails with an error, return the error text instead.

    The selectors are evaluated in order, up to the first one that is not true.
    """
    for each in selectors:
        result = each.result(device, budget)
        if result is not True:
            return result and f"selector #{selectors.index(each)}: {result}"
    return True


def _flaw_of(selectors: tuple[Selector, ...]) -> str:
    return next((f"selector #{number}: {each.flaw}" for number, each in enumerate(selectors) if each.flaw), "")


class Option:
    """One way to satisfy a device request: the request's `exactly`, or one entry of its `firstAvailable`.

    - `name`: the request name that appears in allocation results.
    - `count`: the number of devices; None means all matching devices.
    - `constraints`: the indexes of the claim's constraints that apply to this option.
    - `budget`: the cost limit for selectors, which all options of a claim share.
    """

    __slots__ = (
        "budget",
        "capacity",
        "class_name",
        "constraints",
        "count",
        "is_admin",
        "joined",
        "name",
        "obj",
        "score",
        "selectors",
    )

    def __init__(
        self, request: str, obj: ExactRequest, score: int, constraints: tuple[DeviceConstraint, ...], budget: Budget
    ) -> None:
        self.obj = obj
        self.budget = budget
        self.name = f"{request}/{obj.name}" if score else request
        self.score = score
        self.class_name = obj.device_class_name
        self.selectors = tuple(selector(each.cel.expression) for each in obj.selectors)
        self.joined = joined(self.selectors)
        self.count = None if obj.allocation_mode == "All" else obj.count or 1
        self.is_admin = obj.admin_access
        self.capacity = {name: amount(value) for name, value in obj.capacity.requests.items()} if obj.capacity else {}
        self.constraints = tuple(
            number
            for number, each in enumerate(constraints)
            if not each.requests or request in each.requests or self.name in each.requests
        )

    @property
    def flaw(self) -> str:
        """Why the option cannot be used, or ""."""
        if self.obj.allocation_mode not in ("", "All", "ExactCount"):
            return f"unsupported allocation mode {self.obj.allocation_mode}"
        if self.obj.count < 0 or any(asked < 0 for asked in self.capacity.values()):
            return "a count or capacity is negative"
        return _flaw_of(self.selectors)

    def result(self, device: Device) -> bool | str:
        """Return whether the option's own selectors accept a device. If a selector fails, return the error text
        instead.
        """
        if self.joined is not None and isinstance(result := self.joined.result(device, self.budget), bool):
            return result
        return result_of(self.selectors, device, self.budget)

    def tolerates(self, device: Device) -> bool:
        """Return whether the option tolerates all of a device's NoSchedule and NoExecute taints."""
        taints = [taint for taint in device.taints if taint.effect in _BLOCKING]
        return all(any(_tolerates(each, taint) for each in self.obj.tolerations) for taint in taints)


def _tolerates(toleration: DeviceToleration, taint: DeviceTaint) -> bool:
    if toleration.effect not in ("", taint.effect) or toleration.key not in ("", taint.key):
        return False
    return toleration.operator == "Exists" or (toleration.operator in ("", "Equal") and toleration.value == taint.value)


class Spec:
    """The parsed spec of a ResourceClaim. Equal specs share one instance.

    - `requests`: the options of each request, in order.
    - `written`: the devices and capacities that Volcano counts against a queue's quota, by resource (spec 05 §10.2).
      Volcano counts a request only if it has a fixed number of devices, no alternatives and no admin access.
    """

    __slots__ = ("__weakref__", "_unread", "obj", "options", "requests", "written")

    def __init__(self, obj: DeviceClaim) -> None:
        self.obj = obj
        self._unread = ""
        self.requests: tuple[tuple[Option, ...], ...] = ()
        budget = Budget()
        try:
            if _selector_length(obj) > LONGEST_SELECTORS:
                self._unread = f"its selectors have more than {LONGEST_SELECTORS:,} characters in all"
            else:
                self.requests = tuple(_options(request, obj.constraints, budget) for request in obj.requests)
        except QuantityError as error:
            self._unread = f"capacity.requests: {error}"
        self.options = tuple(option for options in self.requests for option in options)
        self.written: dict[str, int] = {}
        for option in self.options:
            if option.count is not None and option.class_name and not (option.score or option.is_admin or self.flaw):
                for dimension, asked in (("", ONE), *option.capacity.items()):
                    resource = resource_of(option.class_name, dimension)
                    self.written[resource] = self.written.get(resource, 0) + option.count * asked

    @property
    def flaw(self) -> str:
        """What is invalid or unsupported in the claim's spec, or "". With such a flaw, no node can ever satisfy the
        claim.
        """
        if self.obj.unknown_fields is not msgspec.UNSET and self.obj.unknown_fields:
            return f"{self.obj.unknown_fields[0]} is not supported by this scheduler"
        for request, options in zip(self.obj.requests, self.requests, strict=False):
            if not options or not all(option.class_name for option in options):
                return f"request {request.name}: unsupported request type"
        for option in self.options:
            if option.flaw:
                return f"request {option.name}: {option.flaw}"
        for number, constraint in enumerate(self.obj.constraints):
            if not (constraint.match_attribute or constraint.distinct_attribute):
                return f"constraint #{number}: unsupported constraint type"
        least = sum(min(option.count or 1 for option in options) for options in self.requests)
        if least > MOST_DEVICES:
            return f"number of requested devices {least} exceeds the claim limit of {MOST_DEVICES}"
        return self._unread


def _selector_length(obj: DeviceClaim) -> int:
    options = [each for request in obj.requests for each in (request.exactly, *request.first_available) if each]
    return sum(map(len, {each.cel.expression for option in options for each in option.selectors}))


def _options(request: DeviceRequest, constraints: tuple[DeviceConstraint, ...], budget: Budget) -> tuple[Option, ...]:
    if request.exactly is not None:
        return (Option(request.name, request.exactly, 0, constraints, budget),)
    ranked = zip(range(MOST_ALTERNATIVES, 0, -1), request.first_available, strict=False)
    return tuple(Option(request.name, each, score, constraints, budget) for score, each in ranked)


_SPECS: WeakValueDictionary[bytes, Spec] = WeakValueDictionary()
_encode = msgspec.json.Encoder().encode


def spec_of(obj: DeviceClaim) -> Spec:
    """Return the interned spec of a claim or template."""
    key = _encode(obj)
    found = _SPECS.get(key)
    if found is None:
        found = _SPECS[key] = Spec(obj)
    return found
