"""Device selectors: CEL expressions that are evaluated within a cost limit, with cached results.

Most devices have a unique UUID or bus address, so a cache by whole device would rarely help. Instead, the syntax tree
shows which attributes an expression reads. Devices that agree in these attributes share one evaluation. If the tree
does not show the attributes, the expression is evaluated once for each distinct device.
"""

from collections.abc import Hashable
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any
from weakref import WeakSet, WeakValueDictionary

from vcsched.model.rules.devices.cel.cost import CostError
from vcsched.model.rules.devices.effort import EFFORT

if TYPE_CHECKING:
    from vcsched.model.rules.devices.cel.program import Program
    from vcsched.model.rules.devices.pools import Device

LONGEST = 10 * 1024
"""The API server's limit for the length of an expression."""

ALLOWANCE, PER_DEVICE = 40_000_000, 20_000
"""The cost budget that all selectors of one claim or class share.

It starts at `ALLOWANCE`, and grows by `PER_DEVICE` for each device on which the selectors are evaluated.
"""

FEW = 4
MOST_KINDS = 200_000
TOO_COSTLY = "exceeds the cost limit"
NO_RUNTIME = "CEL needs the package cel-expr-python; run the scheduler on Python 3.14, on x86-64 or arm64"


def has_runtime() -> bool:
    """Return whether the CEL library is installed, without loading it."""
    return find_spec("cel_expr_python") is not None


class Budget:
    """The cost that the selectors of one claim or class may still spend on evaluations. Cached results cost nothing."""

    __slots__ = ("_devices", "left")

    def __init__(self) -> None:
        self.left = ALLOWANCE
        self._devices: WeakSet[Device] = WeakSet()

    def allows(self, device: Device) -> bool:
        """Return whether the budget allows one more evaluation of a selector on `device`.

        The first call for each device increases the budget by `PER_DEVICE`.
        """
        if device not in self._devices:
            self._devices.add(device)
            self.left += PER_DEVICE
        return self.left > 0


class Selector:
    """A device selector: one CEL expression, with a cache of its results.

    `flaw` says why the expression cannot be used, or is "". `evaluations` counts how often it has been run.

    The cache's key is the device's driver and the values that the expression reads. The cached value is whether the
    device matches, or the error text. A key contains all inputs, so entries never go stale.
    """

    __slots__ = ("__weakref__", "_program", "_results", "evaluations", "flaw", "text")

    def __init__(self, expression: str) -> None:
        self.text = expression
        self.flaw = TOO_COSTLY if len(expression) > LONGEST else ""
        self.evaluations = 0
        self._results: dict[Hashable, bool | str] = {}
        self._program: Program | None = None
        try:
            from vcsched.model.rules.devices.cel.program import CelError, Program
        except ModuleNotFoundError as error:
            if error.name != "cel_expr_python":
                raise
            self.flaw = NO_RUNTIME
            return
        try:
            self._program = None if self.flaw else Program(expression)
        except CostError:
            self.flaw = TOO_COSTLY
        except CelError as error:
            self.flaw = f"CEL compile error: {error}"

    def result(self, device: Device, budget: Budget | None = None) -> bool | str:
        """Return whether the device matches, or the error as a text. An evaluation is charged to the budget."""
        obj, driver, program = device.obj, device.driver, self._program
        if program is None:
            return self.flaw
        key: tuple[Any, ...]
        if program.reads is None:
            key = driver, obj.allow_multiple_allocations, tuple(obj.attributes.items()), tuple(obj.capacity.items())
        else:
            parts: list[object] = [driver, obj.allow_multiple_allocations]
            for is_capacity, name, domain, identifier in program.reads:
                values = obj.capacity if is_capacity else obj.attributes
                parts.append(values.get(name) or (values.get(identifier) if domain == driver else None))
            key = tuple(parts)
        found = self._results.get(key)
        if found is None:
            if budget is not None and not budget.allows(device):
                return TOO_COSTLY
            if len(self._results) >= MOST_KINDS:
                self._results.clear()
            found = self._results[key] = self._run(program, device, key[2:])
            EFFORT.units += program.spent
            if budget is not None:
                budget.left -= program.spent
        return found

    def _run(self, program: Program, device: Device, values: tuple[Any, ...]) -> bool | str:
        """Evaluate the expression for a device. `values` has the value of each entry of `program.reads`; the program
        sees no other attributes or capacities.
        """
        self.evaluations += 1
        attributes, capacity = (device.obj.attributes, device.obj.capacity) if program.reads is None else ({}, {})
        for (is_capacity, name, _, _), value in zip(program.reads or (), values, strict=False):
            if value is not None:
                (capacity if is_capacity else attributes)[name] = value
        try:
            return program.matches(device.driver, device.obj.allow_multiple_allocations, attributes, capacity)
        except CostError:
            return TOO_COSTLY
        except ValueError as error:
            return f"CEL runtime error: {error}"


_SELECTORS: WeakValueDictionary[str, Selector] = WeakValueDictionary()


def selector(expression: str) -> Selector:
    """Return the selector of an expression, which all classes and claims with the same text share."""
    found = _SELECTORS.get(expression)
    if found is None:
        found = _SELECTORS[expression] = Selector(expression)
    return found


def joined(selectors: tuple[Selector, ...]) -> Selector | None:
    """Return one selector that matches a device if all `selectors` do, or None if they should be evaluated separately.

    One evaluation is faster than many, because starting the CEL runtime costs more than a usual expression. The result
    is None if any selector is invalid. It is also None for up to `FEW` selectors, whose results are better cached one
    by one.
    """
    if len(selectors) <= FEW or any(each.flaw for each in selectors):
        return None
    return selector(_in_order([each.text for each in selectors]))


def _in_order(texts: list[str]) -> str:
    """Return an expression that joins `texts` by AND, and stops at the first error. CEL's `&&` would not stop there.

    Each text gets a line break, to end a trailing comment.
    """
    half = len(texts) // 2
    return f"({_in_order(texts[:half])}) ? ({_in_order(texts[half:])}) : false" if half else f"{texts[0]}\n"
