"""The notation of durations in all commands: Go's with days and weeks (`1d12h`), or Slurm's (`1-12:00:00`)."""

import math
import re
from typing import Any

import click

_UNITS_S = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400}
_TERM = re.compile(rf"(\d{{1,19}}(?:\.\d*)?|\.\d+)({'|'.join(_UNITS_S)})", re.ASCII)
_CLOCK = re.compile(r"(\d{1,6}):(\d{1,4}):(\d{1,4})", re.ASCII)
_WITH_DAYS = re.compile(r"(\d{1,3})-(\d{1,3})(?::(\d\d?)(?::(\d\d?))?)?", re.ASCII)


def duration_s(text: str) -> float | None:
    """Return the seconds of a duration, or None. `30` and `1:30` are rejected, since their unit is ambiguous."""
    if found := _WITH_DAYS.fullmatch(text) or _CLOCK.fullmatch(text):
        return sum(
            int(part or 0) * unit for part, unit in zip(found.groups()[::-1], (1, 60, 3600, 86400), strict=False)
        )
    if not re.fullmatch(rf"\+?({_TERM.pattern})+", text, re.ASCII):
        return None
    return round(math.fsum(float(number) * _UNITS_S[unit] for number, unit in _TERM.findall(text)), 6)


def distance_s(text: str) -> float | None:
    """Parse a duration for an option that also takes a date; None for `08:00:00` or `12-24`, which look like one."""
    is_ambiguous = ("-" in text) != (":" in text)
    return None if is_ambiguous else duration_s(text)


def whole_seconds(text: str) -> int:
    """Return a duration of at least a second, rounded up. Raises `click.BadParameter`."""
    if not 1 <= (seconds := duration_s(text) or 0) < 2**31:
        raise click.BadParameter(f"{text!r} is no length of time; write 30m, 2d, 01:30:00 or 1-12:00:00")
    return math.ceil(seconds)


class Seconds(click.FloatRange):
    """The type of an option that takes a number of seconds or a duration."""

    name = "duration"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        seconds = duration_s(str(value))
        return super().convert(value if seconds is None else seconds, param, ctx)
