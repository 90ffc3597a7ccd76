"""Parses and formats durations.

Flags, plugin arguments and annotations take Go's notation: `300ms`, `1m30s`, `1h`, `0` (spec 02 §1.1). Settings that
Volcano does not have also take days and weeks, as in `1d12h`. The options of commands also take Slurm's `1-12:00:00`.
"""

import re
from contextlib import suppress
from fractions import Fraction
from math import ceil

_UNIT_NS = {
    "ns": 1,
    "us": 10**3,
    "µs": 10**3,  # micro sign
    "μs": 10**3,  # Greek mu
    "ms": 10**6,
    "s": 10**9,
    "m": 60 * 10**9,
    "h": 3600 * 10**9,
    "d": 86400 * 10**9,
    "w": 7 * 86400 * 10**9,
}
_TERM = re.compile(r"(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|μs|ms|s|m|h|d|w)", re.ASCII)
_CLOCK = re.compile(r"(\d{1,6}):(\d{1,4}):(\d{1,4})", re.ASCII)
_WITH_DAYS = re.compile(r"(\d{1,3})-(\d{1,3})(?::(\d\d?)(?::(\d\d?))?)?", re.ASCII)
_LONGEST_NS = 2**63 - 1


def parse_duration(text: str, *, with_days: bool = False) -> float:
    """Parse a Go duration into seconds. Raises ValueError for an invalid text. `with_days` adds the units `d`
    and `w`.
    """
    sign, rest = (-1, text[1:]) if text.startswith("-") else (1, text.removeprefix("+"))
    if rest == "0":
        return 0.0
    if (total_ns := _nanoseconds(rest, with_days)) is None:
        raise ValueError(f'"{text}" is not a duration; write it like 300ms, 1m30s or 1h')
    if total_ns > _LONGEST_NS:
        raise ValueError(f'"{text}" is longer than any duration can be (292 years)')
    return sign * total_ns / 10**9


def _nanoseconds(text: str, with_days: bool) -> int | None:
    """Return the sum of terms such as `1h30m`, or None if the text is anything else."""
    total_ns, at = 0, 0
    while (term := _TERM.match(text, at)) and (with_days or term[2] not in ("d", "w")):
        total_ns += int(Fraction(term[1].rstrip(".")) * _UNIT_NS[term[2]])
        at = term.end()
    return total_ns if 0 < at == len(text) else None


def duration_s(text: str) -> float | None:
    """Parse the duration in a command-line option, such as `1h30m`, `2d` or `1-12:00:00`, into seconds.

    Return None for an invalid text. That includes `30` and `1:30`, since their unit is unclear.
    """
    if found := _WITH_DAYS.fullmatch(text) or _CLOCK.fullmatch(text):
        parts = zip(found.groups()[::-1], (1, 60, 3600, 86400), strict=False)
        return sum(int(part or 0) * unit_s for part, unit_s in parts)
    with suppress(ValueError, OverflowError):  # hundreds of digits
        if (total_ns := _nanoseconds(text.removeprefix("+"), with_days=True)) is not None:
            return total_ns / 10**9
    return None


def distance_s(text: str) -> float | None:
    """Parse a duration into seconds, for a command-line option that also accepts a date or a time of day.

    Return None for an invalid text. Unlike `duration_s`, also return None for `08:00:00` or `12-24`, which look like a
    time or a date.
    """
    is_ambiguous = ("-" in text) != (":" in text)
    return None if is_ambiguous else duration_s(text)


def format_duration(seconds: float) -> str:
    """Format a duration as Go does: `0s`, `1.5s`, `300ms`, `1m30s`, `1h0m0s`."""
    nanos = round(abs(seconds) * 10**9)
    sign = "-" if seconds < 0 and nanos else ""
    if nanos == 0:
        return "0s"
    for unit, size in (("ns", 1), ("µs", 10**3), ("ms", 10**6)):
        if nanos < size * 1000:
            return f"{sign}{_decimal(nanos, size)}{unit}"
    minutes, nanos = divmod(nanos, 60 * 10**9)
    hours, minutes = divmod(minutes, 60)
    text = f"{_decimal(nanos, 10**9)}s"
    if hours:
        return f"{sign}{hours}h{minutes}m{text}"
    return f"{sign}{minutes}m{text}" if minutes else f"{sign}{text}"


def short_duration(seconds: float, *, with_days: bool = False) -> str:
    """Format a duration like `format_duration`, but without units that are 0: `24m`, `1h5s`.

    With `with_days`, days are a unit too: `1d30m`.
    """
    if with_days and seconds >= 86400:
        days, rest_s = divmod(seconds, 86400)
        return f"{int(days)}d{short_duration(rest_s) if rest_s else ''}"
    return re.sub(r"(?<=[hm])0[ms]", "", format_duration(seconds))


def length(seconds: float) -> str:
    """Return a duration in its two largest units, such as `1h30m`, for the history's tables and timelines."""
    left, parts = max(0, round(seconds)), list[str]()
    for unit in "dhms":
        count, left = divmod(left, _UNIT_NS[unit] // 10**9)
        if count or parts:
            parts.append(f"{count}{unit}" if count else "")
    return "".join(parts[:2]) or "0s"


def age(seconds: int | None) -> str:
    """Format an age in seconds as kubectl does, such as `12m` or `2h56m`. None gives `?`.

    A second unit is added only if the first number is below 10.
    """
    if seconds is None:
        return "?"
    for unit, unit_s, smaller, smaller_s in (("d", 86400, "h", 3600), ("h", 3600, "m", 60), ("m", 60, "s", 1)):
        whole, rest = seconds // unit_s, seconds % unit_s // smaller_s
        if whole >= 2:
            return f"{whole}{unit}" + (f"{rest}{smaller}" if rest and whole < 10 else "")
    return f"{seconds}s"


def wait_text(seconds: float) -> str:
    """Return "45 s" or "12 minutes", rounded up, for use in a sentence."""
    return f"{ceil(seconds)} s" if seconds < 120 else f"{ceil(seconds / 60):,} minutes"


def _decimal(nanos: int, size: int) -> str:
    whole, part = divmod(nanos, size)
    if not part:
        return str(whole)
    return f"{whole}." + str(part).rjust(len(str(size)) - 1, "0").rstrip("0")
