"""Parses booleans, integers and durations in annotations, labels and selectors. Like Kubernetes, it follows Go's rules.

Each function returns None for a text that cannot be read, and the caller decides what that means. Spec 01 §2.5, §3.2.
"""

import re

from vcsched.conf import duration

_BOOL = dict.fromkeys(("1", "t", "T", "TRUE", "true", "True"), True) | dict.fromkeys(
    ("0", "f", "F", "FALSE", "false", "False"), False
)
_INT = re.compile(r"[+-]?[0-9]{1,400}", re.ASCII)


def parse_bool(text: str) -> bool | None:
    """Parse a boolean as Go does (`1 t T TRUE true True` and their opposites). Return None for any other text."""
    return _BOOL.get(text)


def parse_int(text: str, bits: int = 64) -> int | None:
    """Parse a decimal integer with an optional sign. Return None if the text is invalid or the number does not fit in
    `bits` bits.
    """
    if not _INT.fullmatch(text):
        return None
    number = int(text)
    return number if -(1 << bits - 1) <= number < 1 << bits - 1 else None


def parse_duration(text: str) -> float | None:
    """Parse a Go duration such as `1h2m3s`, `300ms` or `-1.5h` into seconds. Return None if the text is invalid. Only
    `0` needs no unit.
    """
    try:
        return duration.parse_duration(text)
    except ValueError:
        return None
