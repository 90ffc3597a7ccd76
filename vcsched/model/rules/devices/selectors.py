"""Device selectors: CEL expressions, each evaluated once for every kind of device and within a cost limit.

Two devices are of one kind if they agree in what the expression reads. Most devices have a unique UUID or bus address,
so the attributes that an expression names are found in its text. One that reaches attributes in any other way is
evaluated once for each distinct device.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Hashable
from typing import TYPE_CHECKING, Any
from weakref import WeakValueDictionary

if TYPE_CHECKING:
    from vcsched.model.rules.devices.pools import Device

LONGEST = 10 * 1024
"""The API server's limit for the length of an expression."""

ALLOWANCE_S, EACH_S = 0.25, 0.0005
"""A selector may use this CPU time in all, plus `EACH_S` for each evaluation. A usual one takes a tenth of `EACH_S`."""

LARGEST_VALUE, LONGEST_RANGE = 10**8, 1_000
"""Limits for what one evaluation may build, checked beforehand because an evaluation cannot be interrupted."""

MOST_KINDS = 200_000
TOO_COSTLY = "exceeds the cost limit"

_TEXT = r"""(?:"[^"\\\n]*"|'[^'\\\n]*')"""
_LITERAL = r"""(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')"""
_UNUSUAL = re.compile(r"""\"\"\"|'''|//|\b[rR][bB]?["']""")  # quoting or comments that the patterns here do not follow
_DOMAIN = rf"device\.(?P<map>attributes|capacity)\[(?P<domain>{_TEXT})\]"
_DOMAINS = re.compile(rf"{_LITERAL}|(?<![\w.]){_DOMAIN}")
_FIELD = rf"(?:\.\??(?P<name>\w+)\b(?!\s*\()|\[\??(?P<key>{_TEXT})\])"
_READS = re.compile(
    rf"{_LITERAL}|\b{_DOMAIN}{_FIELD}|\bdevice\.(?:driver|allowMultipleAllocations)\b"
    r"|(?P<other>\bdevice\b)"
)
_BOUND = re.compile(rf"cel\.bind\(\s*(?P<variable>\w+)\s*,\s*(?P<value>{_DOMAIN})\s*,")

Read = tuple[bool, str, str, str]
"""Whether a capacity is read, its qualified name, its domain and its identifier."""


class Selector:
    """One expression. `flaw` says why it cannot be used, or is "". `evaluations` counts the runs of the expression.

    Cache of results. Key: the device's driver and the values that the expression reads. Value: whether it matches, or
    the error. A key contains all inputs, so entries never go stale.
    """

    __slots__ = (
        "__weakref__",
        "_domains",
        "_evaluate",
        "_reads",
        "_results",
        "_spent_s",
        "evaluations",
        "flaw",
        "text",
    )

    def __init__(self, expression: str) -> None:
        from vcsched.model.rules.devices import cel

        self.text = expression
        self.flaw = ""
        self.evaluations = 0
        self._spent_s = 0.0
        self._results: dict[Hashable, bool | str] = {}
        self._reads: tuple[Read, ...] | None = None
        self._domains: list[str] = []
        self._evaluate: Callable[[dict[str, Any]], bool] = bool
        if len(expression) > LONGEST or _builds_too_much(expression):
            self.flaw = TOO_COSTLY
            return
        try:
            self._evaluate = cel.compiled(expression)  # as it was written, so that positions in errors are right
            self._evaluate = cel.compiled(_DOMAINS.sub(self._with_default, expression))
        except cel.CelError as error:
            self.flaw = f"CEL compile error: {error}"
        self._reads = _reads_of(expression)

    def _with_default(self, found: re.Match[str]) -> str:
        """Kubernetes gives an empty map for an unknown domain. Index a second map, which has the named domains."""
        if found["map"] is None:
            return found[0]
        self._domains.append(found["domain"][1:-1])
        return f"device.{found['map']}OrEmpty[{found['domain']}]"

    def result(self, device: Device) -> bool | str:
        """Return whether the device matches, or the error as a text."""
        obj, driver, reads = device.obj, device.driver, self._reads
        key: Hashable
        if reads is None:
            key = driver, obj.allow_multiple_allocations, tuple(obj.attributes.items()), tuple(obj.capacity.items())
        else:
            parts: list[object] = [driver, obj.allow_multiple_allocations]
            for is_capacity, name, domain, identifier in reads:
                values = obj.capacity if is_capacity else obj.attributes
                parts.append(values.get(name) or (values.get(identifier) if domain == driver else None))
            key = tuple(parts)
        found = self._results.get(key)
        if found is None:
            if len(self._results) >= MOST_KINDS:
                self._results.clear()
            found = self._results[key] = self.flaw or self._run(device)
        return found

    def _run(self, device: Device) -> bool | str:
        from vcsched.model.rules.devices import cel

        began = time.thread_time()
        self.evaluations += 1
        result: bool | str
        try:
            result = self._evaluate(self._value_of(device))
        except cel.CostError:
            result = self.flaw = TOO_COSTLY
        except (cel.CelError, ValueError) as error:
            result = f"CEL runtime error: {error}"
        self._spent_s += min(time.thread_time() - began, ALLOWANCE_S / 3)  # one pause of the collector proves nothing
        if self._spent_s > ALLOWANCE_S + EACH_S * self.evaluations:
            self.flaw = TOO_COSTLY
        return result

    def _value_of(self, device: Device) -> dict[str, Any]:
        from vcsched.model.rules.devices import cel

        attributes: dict[str, dict[str, Any]] = {}
        capacity: dict[str, dict[str, Any]] = {}
        for name, attribute in device.obj.attributes.items():
            domain, _, identifier = name.rpartition("/")
            version = None if attribute.version is None else cel.semver(attribute.version)
            values = (attribute.integer, attribute.boolean, attribute.string, version)
            value = next((each for each in values if each is not None), None)
            attributes.setdefault(domain or device.driver, {})[identifier] = value
        for name, dimension in device.obj.capacity.items():
            domain, _, identifier = name.rpartition("/")
            capacity.setdefault(domain or device.driver, {})[identifier] = cel.quantity(dimension.value)
        empty: dict[str, dict[str, Any]] = {domain: {} for domain in self._domains}
        return {
            "driver": device.driver,
            "allowMultipleAllocations": device.obj.allow_multiple_allocations,
            "attributes": attributes,
            "capacity": capacity,
            "attributesOrEmpty": empty | attributes,
            "capacityOrEmpty": empty | capacity,
        }


_SELECTORS: WeakValueDictionary[str, Selector] = WeakValueDictionary()


def selector(expression: str) -> Selector:
    """Return the selector of an expression, which all classes and claims with the same text share."""
    found = _SELECTORS.get(expression)
    if found is None:
        found = _SELECTORS[expression] = Selector(expression)
    return found


def _reads_of(expression: str) -> tuple[Read, ...] | None:
    """Return the attributes and capacities that an expression reads, or None if its text does not tell."""
    if _UNUSUAL.search(expression):
        return None
    if (bound := _BOUND.match(expression)) is not None:  # cel.bind(gpu, device.attributes["…"], gpu.model == …)
        uses = re.compile(rf"({_LITERAL})|(?<![\w.]){bound['variable']}\b")
        expression = uses.sub(lambda use: use[1] or bound["value"], expression[bound.end() :])
    reads: dict[Read, None] = {}
    for found in _READS.finditer(expression):
        if found["other"]:
            return None
        if found["map"]:
            domain, identifier = found["domain"][1:-1], found["name"] or found["key"][1:-1]
            reads[found["map"] == "capacity", f"{domain}/{identifier}", domain, identifier] = None
    return tuple(reads)


def _builds_too_much(expression: str) -> bool:
    """Return whether an expression could build a huge value without iterating, which the runtime does not limit."""
    longest = max([2, *map(len, re.findall(_LITERAL, expression))])
    code = expression if _UNUSUAL.search(expression) else re.sub(_LITERAL, '""', expression)
    size = max(64, longest)  # an attribute has up to 64 characters
    for argument in re.findall(r"\brange\s*\(([^)]*)", code):
        if not re.fullmatch(r"\s*[0-9]{1,4}\s*", argument) or int(argument) > LONGEST_RANGE:
            return True
    for variable in re.findall(r"\b(?:bind|map)\s*\(\s*(\w+)", code):
        size *= max(1, len(re.findall(rf"\b{variable}\b(?![.\[])", code)) - 1)
    growths = len(re.findall(r"\b(?:replace|join)\s*\(", code))
    return bool(size * longest**growths > LARGEST_VALUE)
