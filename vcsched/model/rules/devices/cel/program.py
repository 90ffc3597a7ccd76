"""A compiled expression, and its evaluation for a device.

Importing this module loads the runtime, so `selectors` imports it only when the first expression is compiled.
"""

import re
from functools import cache
from typing import TYPE_CHECKING, Any

from cel_expr_python import cel

from vcsched.model.rules.devices.cel import cost, functions, syntax
from vcsched.model.rules.devices.cel.rewriting import rewritten

if TYPE_CHECKING:
    from vcsched.kube.objects.devices import DeviceAttribute, DeviceCapacity

_LIBRARIES = ("bindings", "optional", "strings", "lists", "sets", "two-var-comprehensions")
_CALLBACKS = frozenset(name.rpartition("@")[2].rpartition(".")[2] for name in functions.FUNCTIONS) | {"cel.@mapInsert"}
_STATUS = re.compile(r"^([A-Z_]+: )?(ERROR: )?(<input>:)?| \[[A-Z_]+\]$")
_EXISTS_ONE = re.compile(r"""("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|\bexists_one(?=\s*\((\s*\w+\s*,){2})""")
_VALID_IN_KUBERNETES = re.compile(
    r"overload for '_[<>]=?_' applied to '\((u?int|double), (u?int|double)\)'"
    r"|overload for '(indexOf|lastIndexOf)' applied to '\(list"
    r"|undeclared reference to '(optional|unwrap|unwrapOpt)'"
)
"""Matches the errors that cel-cpp's type checker reports for expressions that Kubernetes accepts.

These errors are ignored. Because of them, expressions are compiled without the type checker, and checked separately.
"""


class CelError(ValueError):
    """An expression cannot be compiled, or has no boolean value for a device."""


class Program:
    """A compiled CEL expression.

    The constructor raises `CelError` for an invalid expression. It raises `CostError` if the expression exceeds the
    cost limit even for the smallest device.

    - `reads`: the attributes and capacities that the expression reads; None if it may read any.
    - `spent`: the cost of the last evaluation.
    """

    def __init__(self, expression: str) -> None:
        environment = _environment()
        expression = _EXISTS_ONE.sub(lambda found: found[1] or "existsOne ", expression)  # cel-cpp has only this name
        try:
            self._tree = syntax.read(environment.compile(expression, disable_check=True).serialize())
            self._costs = {(1, 1): cost.worst_case(self._tree, _CALLBACKS, 1, 1)}  # by domains and identifiers
            _check(expression)
            tree, self.reads = rewritten(self._tree)
            self._program = environment.deserialize(syntax.written(tree))
        except RuntimeError as error:
            raise CelError(_sentence(error)) from None
        self.spent = 0

    def matches(
        self, driver: str, is_shared: bool, attributes: dict[str, DeviceAttribute], capacity: dict[str, DeviceCapacity]
    ) -> bool:
        """Return whether the expression is true for a device. `is_shared` is the device's `allowMultipleAllocations`.

        Raises `CostError` beyond the cost limit, and `ValueError` for any other failure.
        """
        self.spent = cost.START
        device: dict[str, Any] = {
            "driver": driver,
            "allowMultipleAllocations": is_shared,
            "attributes": _by_domain(driver, {name: _value(each) for name, each in attributes.items()}),
            "capacity": _by_domain(driver, {name: functions.quantity(each.value) for name, each in capacity.items()}),
        }
        meter = functions.METER
        meter.spent = self._worst_case(device) + cost.CONVERSION * (len(attributes) + 10 * len(capacity))
        try:
            result = self._program.eval(data={"device": device})
            kind = result.type()
            value = result.value() if kind in (cel.Type.BOOL, cel.Type.ERROR) else None
        except RuntimeError as error:
            if "budget" in str(error):  # the runtime's own limit of 10,000 iterations
                raise cost.CostError from None
            raise CelError(_sentence(error)) from None
        finally:
            self.spent = meter.spent
        meter.spend(0)  # the runtime turns an exception of a function into a value, which `||` can drop
        if isinstance(value, bool):
            return value
        raise CelError(_sentence(value or f"the result is of type {kind.name().lower()}, not bool"))

    def _worst_case(self, device: dict[str, Any]) -> int:
        key = 1, 1
        if self.reads is None:
            domains = [*device["attributes"].values(), *device["capacity"].values()]
            key = len(domains), max(map(len, domains), default=0)
        if key not in self._costs:
            self._costs[key] = cost.worst_case(self._tree, _CALLBACKS, *key)
        return self._costs[key]


def _value(attribute: DeviceAttribute) -> object:
    for value in (attribute.string, attribute.integer, attribute.boolean):
        if value is not None:
            return value
    return None if attribute.version is None else functions.semver(attribute.version)


def _by_domain(driver: str, values: dict[str, Any]) -> dict[str, dict[str, Any]]:
    domains: dict[str, dict[str, Any]] = {}
    for name, value in values.items():
        domain, _, identifier = name.rpartition("/")
        domains.setdefault(domain or driver, {})[identifier] = value
    return domains


def _check(expression: str) -> None:
    """Raise `CelError` for an unknown name or a wrong type."""
    try:
        _environment().compile(expression)
    except RuntimeError as error:
        for line in str(error).splitlines():
            if not line.startswith(" |") and not _VALID_IN_KUBERNETES.search(line):
                raise CelError(_sentence(line)) from None


def _sentence(error: object) -> str:
    return _STATUS.sub("", str(error).partition("\n")[0])[:200]


@cache
def _environment() -> cel.Env:
    overloads: dict[str, list[cel.Overload]] = {}
    for name, (result, signatures, function) in functions.FUNCTIONS.items():
        for number, parameters in enumerate(signatures):
            overload = cel.Overload(f"k8s {name} {number}", result, parameters, name.startswith("."), function)
            overloads.setdefault(name.removeprefix("."), []).append(overload)
    declared = [cel.FunctionDecl(name, each) for name, each in overloads.items()]
    config = cel.NewEnvConfigFromYaml("extensions:" + "".join(f"\n- name: {name}" for name in _LIBRARIES))
    return cel.NewEnv(
        config=config, variables={"device": cel.Type.Map(cel.Type.STRING, cel.Type.DYN)}, functions=declared
    )
