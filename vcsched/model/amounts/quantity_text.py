"""Formats amounts, either as exact Kubernetes quantities or as short, rounded texts for people."""

from enum import Enum

from vcsched.model.amounts.quantity import BINARY, DECIMAL, MAX_INT, MIN_INT, MOST, UNLIMITED, clamp

_POWER_NAME = {power: name for name, power in DECIMAL.items()} | {0: ""}
_BINARY_NAME = ("", *BINARY)


class Unit(Enum):
    """The unit in which an amount is counted. It decides which suffixes are used to format the amount."""

    MILLI = "milli"  # thousandths: cpu, devices
    COUNT = "count"  # whole things, powers of 1000: pods, ephemeral storage
    BYTES = "bytes"  # whole bytes, powers of 1024: memory


def render(amount: float, unit: Unit) -> str:
    """Format an amount as a canonical quantity (`1500m`, `4`, `2Gi`). A fraction is truncated towards zero."""
    number = int(amount) if abs(amount) < MOST else clamp(int(max(MIN_INT, min(MAX_INT, amount))))
    if unit is Unit.MILLI:
        return _decimal_text(number, -3)
    if unit is Unit.BYTES and not -1024 < number < 1024:
        return _binary_text(number)
    return _decimal_text(number, 0)


def human(amount: float, unit: Unit) -> str:
    """Format an amount briefly for people, rounding if needed: `4`, `500m`, `2Gi`, `1.5Gi`, or `unlimited`."""
    if abs(amount) >= UNLIMITED:
        return "unlimited"
    if unit is Unit.MILLI:
        if abs(amount) >= 10_000 and round(amount) % 1000:
            return f"{amount / 1000:.1f}"
        return f"{round(amount / 1000)}" if round(amount) % 1000 == 0 else f"{round(amount)}m"
    if unit is Unit.COUNT:
        return f"{round(amount)}"
    step = 0
    while abs(amount) >= 1024 and step < len(BINARY):
        amount /= 1024
        step += 1
    return f"{amount:.1f}".removesuffix(".0") + _BINARY_NAME[step]


def _decimal_text(number: int, power: int) -> str:
    """Format `number` x 10^`power` with the largest decimal suffix that keeps it exact."""
    if number == 0:
        return "0"
    while power < 18 and number % 1000 == 0:
        number //= 1000
        power += 3
    return f"{number}{_POWER_NAME[power]}"


def _binary_text(number: int) -> str:
    step = 0
    while step < len(BINARY) and number % 1024 == 0:
        number //= 1024
        step += 1
    return f"{number}{_BINARY_NAME[step]}"
