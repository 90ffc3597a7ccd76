"""The CEL environment of device selectors: the cel-cpp runtime with the functions that Kubernetes adds.

Importing this module loads the runtime, so `selectors` imports it only when the first expression is compiled. The
runtime has no opaque types for Python. Quantities and versions are therefore bytes in a canonical form, for which `==`
gives the right answer, with a first byte that tells them apart.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from fractions import Fraction
from functools import cache
from itertools import islice, pairwise
from typing import Any

import re2
from cel_expr_python import cel
from cel_expr_python.ext import ext_bindings, ext_lists, ext_optional, ext_strings

from vcsched.kube.objects import Quantity
from vcsched.model.amounts.quantity import MAX_INT, MIN_INT, QuantityError, exact

_QUANTITY, _VERSION = b"q", b"v"
_NUMBER, _WORD = r"0|[1-9]\d*", r"(?:0|[1-9]\d*|\d*[A-Za-z-][0-9A-Za-z-]*)"
_SEMVER = re.compile(rf"((?:{_NUMBER})(?:\.(?:{_NUMBER})){{2}}(?:-{_WORD}(?:\.{_WORD})*)?)(?:\+[0-9A-Za-z.-]+)?")
_LONGEST_VERSION = 256
_STATUS = re.compile(r"^[A-Z_]+: (ERROR: )?(<input>:)?| \[[A-Z_]+\]$")


class CelError(Exception):
    """An expression cannot be compiled, or has no boolean value for a device."""


class CostError(CelError):
    """An expression has used up the runtime's budget of 10,000 iterations."""


def compiled(expression: str) -> Callable[[dict[str, Any]], bool]:
    """Return a function that evaluates an expression for the value of `device`. Both raise `CelError`."""
    try:
        program = _environment().compile(expression)
    except RuntimeError as error:
        raise CelError(_sentence(error)) from None

    def evaluate(device: dict[str, Any]) -> bool:
        try:
            result = program.eval(data={"device": device})
        except RuntimeError as error:
            raise (CostError if "budget" in str(error) else CelError)(_sentence(error)) from None
        if result.type() == cel.Type.ERROR:
            raise CelError(_sentence(result.value()))
        if result.type() != cel.Type.BOOL:
            raise CelError(f"the result is of type {result.type().name().lower()}, not bool")
        return bool(result.value())

    return evaluate


def _sentence(error: object) -> str:
    return _STATUS.sub("", str(error).partition("\n")[0])[:200]


# ---------------------------------------------------------------- quantities


def quantity(value: Quantity) -> bytes:
    """Return the CEL value of a quantity. Raises `ValueError`."""
    return _of_number(exact(value))


def _of_number(number: Fraction) -> bytes:
    return _QUANTITY + str(number).encode()


def _number(value: bytes | int) -> Fraction:
    if isinstance(value, int):
        return Fraction(value)
    if not value.startswith(_QUANTITY):
        raise ValueError("no such overload: a quantity is expected")
    return Fraction(value[1:].decode())


def _is_quantity(text: str) -> bool:
    try:
        exact(text)
    except QuantityError:
        return False
    return True


def _is_integer(value: bytes) -> bool:
    number = _number(value)
    return number.denominator == 1 and MIN_INT <= number <= MAX_INT


def _as_integer(value: bytes) -> int:
    if not _is_integer(value):
        raise ValueError("cannot convert value to integer")
    return int(_number(value))


# ---------------------------------------------------------------- versions


def semver(text: str, normalize: bool = False) -> bytes:
    """Return the CEL value of a semantic version, without its build metadata. Raises `ValueError`."""
    if normalize:
        parts = text.removeprefix("v").split(".", 2)
        text = ".".join(re.sub(r"^0+(?=\d)", "", part) for part in [*parts, "0", "0"][:3])
    found = _SEMVER.fullmatch(text) if len(text) <= _LONGEST_VERSION else None
    if found is None:
        raise ValueError(f"{text[:40]!r} is not a semantic version")
    return _VERSION + found[1].encode()


def _is_semver(text: str, normalize: bool = False) -> bool:
    try:
        semver(text, normalize)
    except ValueError:
        return False
    return True


def _precedence(value: bytes) -> tuple[Any, ...]:
    """Return major, minor, patch and the rest of a version's sort key."""
    if not value.startswith(_VERSION):
        raise ValueError("no such overload: a version is expected")
    release, _, pre = value[1:].decode().partition("-")
    words = [(0, int(word), "") if word.isdigit() else (1, 0, word) for word in pre.split(".")] if pre else []
    return *map(int, release.split(".")), not pre, words


def _compare(a: bytes, b: bytes) -> int:
    key: Callable[[bytes], Any] = _precedence if a.startswith(_VERSION) else _number
    return int(key(a) > key(b)) - int(key(a) < key(b))


# ---------------------------------------------------------------- the environment


def _find_all(text: str, pattern: str, limit: int = -1) -> list[str]:
    options = re2.Options()
    options.log_errors = False
    return [found.group() for found in islice(re2.finditer(pattern, text, options), limit if limit >= 0 else None)]


@cache
def _environment() -> cel.Env:
    t = cel.Type
    text, opaque, whole, truth, items = t.STRING, t.BYTES, t.INT, t.BOOL, t.LIST
    functions: dict[str, tuple[cel.Type, list[list[cel.Type]], Callable[..., Any]]] = {  # a dot marks a method
        "quantity": (opaque, [[text]], quantity),
        "isQuantity": (truth, [[text]], _is_quantity),
        "sign": (whole, [[opaque]], lambda a: _compare(a, quantity(0))),
        ".isInteger": (truth, [[opaque]], _is_integer),
        ".asInteger": (whole, [[opaque]], _as_integer),
        ".asApproximateFloat": (t.DOUBLE, [[opaque]], lambda a: float(_number(a))),
        ".add": (opaque, [[opaque, opaque], [opaque, whole]], lambda a, b: _of_number(_number(a) + _number(b))),
        ".sub": (opaque, [[opaque, opaque], [opaque, whole]], lambda a, b: _of_number(_number(a) - _number(b))),
        ".compareTo": (whole, [[opaque, opaque]], _compare),
        ".isGreaterThan": (truth, [[opaque, opaque]], lambda a, b: _compare(a, b) > 0),
        ".isLessThan": (truth, [[opaque, opaque]], lambda a, b: _compare(a, b) < 0),
        "semver": (opaque, [[text], [text, truth]], semver),
        "isSemver": (truth, [[text], [text, truth]], _is_semver),
        ".major": (whole, [[opaque]], lambda a: _precedence(a)[0]),
        ".minor": (whole, [[opaque]], lambda a: _precedence(a)[1]),
        ".patch": (whole, [[opaque]], lambda a: _precedence(a)[2]),
        ".find": (text, [[text, text]], lambda a, b: "".join(_find_all(a, b, 1))),
        ".findAll": (t.List(text), [[text, text], [text, text, whole]], _find_all),
        ".isSorted": (truth, [[items]], lambda values: all(a <= b for a, b in pairwise(values))),
        ".sum": (t.DYN, [[items]], sum),
        ".min": (t.DYN, [[items]], min),
        ".max": (t.DYN, [[items]], max),
        "sets.contains": (truth, [[items, items]], lambda a, b: all(x in a for x in b)),
        "sets.intersects": (truth, [[items, items]], lambda a, b: any(x in a for x in b)),
        "sets.equivalent": (truth, [[items, items]], lambda a, b: all(x in a and x in b for x in [*a, *b])),
    }
    declared = [
        cel.FunctionDecl(
            name.removeprefix("."),
            [
                cel.Overload(f"k8s {name} {number}", result, parameters, name.startswith("."), function)
                for number, parameters in enumerate(overloads)
            ],
        )
        for name, (result, overloads, function) in functions.items()
    ]
    libraries = [ext_bindings.ExtBindings(), ext_strings.ExtStrings(), ext_optional.ExtOptional(), ext_lists.ExtLists()]
    return cel.NewEnv(variables={"device": t.Map(text, t.DYN)}, functions=declared, extensions=libraries)
