"""Parses Kubernetes quantities, such as `500m`, `2Gi` and `1e3`. The module `quantity_text` formats them.

The scheduler counts a resource either in thousandths (`milli`) or in whole units (`whole`), as the module `resources`
decides. Both functions round away from zero, so that a small request never becomes 0. Parsing has no floating-point
error, and results are capped at 64 bits. Spec 01 §1.2, §1.6.
"""

import re
import sys
from fractions import Fraction
from functools import lru_cache

from vcsched.kube.objects import Quantity

MAX_INT = 2**63 - 1
MIN_INT = -(2**63)
UNLIMITED = sys.float_info.max
"""The amount that stands for "no limit"."""

MOST = 2.0**50
"""The largest amount that is counted: a pebibyte, in bytes. Larger ones are capped. Floats are exact up to eight times
this value.
"""

_GRAMMAR = re.compile(
    r"(?P<sign>[+-]?)(?P<digits>\d+\.?\d*|\.\d+)(?:(?P<binary>[KMGTPE]i)|(?P<decimal>[numkMGTPE])|[eE](?P<power>[+-]?\d+))?",
    re.ASCII,
)
_LONGEST = 1000
"""The longest quantity text that is accepted. No amount needs more, and arithmetic with large numbers is slow."""
BINARY = {"Ki": 1, "Mi": 2, "Gi": 3, "Ti": 4, "Pi": 5, "Ei": 6}
DECIMAL = {"n": -9, "u": -6, "m": -3, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}


class QuantityError(ValueError):
    """Raised for a text that is not a valid quantity. The message quotes the text and says what would be accepted."""


def milli(quantity: Quantity) -> int:
    """Return a quantity in thousandths, rounded away from zero and capped at 64 bits. Raises `QuantityError`."""
    return _milli(quantity if isinstance(quantity, str) else _text(quantity))


def whole(quantity: Quantity) -> int:
    """Return a quantity as an integer, rounded away from zero and capped at 64 bits. Raises `QuantityError`."""
    return _whole(quantity if isinstance(quantity, str) else _text(quantity))


def exact(quantity: Quantity) -> Fraction:
    """Return the exact value of a quantity, neither rounded nor capped. Raises `QuantityError`."""
    return _exact(quantity if isinstance(quantity, str) else _text(quantity))


@lru_cache(maxsize=1 << 16)
def _milli(text: str) -> int:
    return _scaled(text, 1000)


@lru_cache(maxsize=1 << 16)
def _whole(text: str) -> int:
    return _scaled(text, 1)


def _text(number: float) -> str:
    # repr is the shortest text that reads back as the same number: 0.1 stays 0.1
    return repr(number)


@lru_cache(maxsize=1 << 12)
def _exact(text: str) -> Fraction:
    return Fraction(*_ratio(text, 1))


def _scaled(text: str, factor: int) -> int:
    top, bottom = _ratio(text, factor)
    return clamp(-(-top // bottom) if top >= 0 else top // bottom)


def _ratio(text: str, factor: int) -> tuple[int, int]:
    """Return a quantity times `factor`, as a numerator and a positive denominator."""
    parts = _GRAMMAR.fullmatch(text) if len(text) <= _LONGEST else None
    if parts is None:
        shown = text if len(text) <= 40 else text[:40] + "…"
        raise QuantityError(
            f"{shown!r} is not a quantity; write a number with a suffix if any, such as 500m, 1.5, 4Gi or 2k"
        )
    before, _, after = parts["digits"].partition(".")
    top, bottom = int(before + after) * factor, 10 ** len(after)
    if parts["binary"]:
        top *= 1024 ** BINARY[parts["binary"]]
    else:
        # beyond this bound the result is saturated, or the smallest step, anyway
        bound = 2 * _LONGEST
        power = DECIMAL[parts["decimal"]] if parts["decimal"] else _power(parts["power"], bound)
        top, bottom = (top * 10**power, bottom) if power >= 0 else (top, bottom * 10**-power)
    return (-top if parts["sign"] == "-" else top), bottom


def _power(text: str | None, bound: int) -> int:
    return max(-bound, min(bound, int(text))) if text else 0


def clamp(number: int) -> int:
    return max(MIN_INT, min(MAX_INT, number))
