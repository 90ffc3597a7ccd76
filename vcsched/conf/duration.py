"""Durations as Go writes them: `300ms`, `1m30s`, `1h`, `0` (spec 02 §1.1).

Flags, plugin arguments (`sla-waiting-time`, `tdm.evict.period`, …) and the log-level socket all take this
form. A bare number other than 0 has no unit and is an error. Settings that Volcano does not have also take days and
weeks.
"""

import re
from fractions import Fraction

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
_LONGEST_NS = 2**63 - 1


def parse_duration(text: str, *, with_days: bool = False) -> float:
    """The duration in seconds; ValueError says what is wrong with the text. `with_days` adds the units `d` and `w`."""
    sign, rest = (-1, text[1:]) if text.startswith("-") else (1, text.removeprefix("+"))
    if rest == "0":
        return 0.0
    total_ns, at = 0, 0
    while (term := _TERM.match(rest, at)) and (with_days or term[2] not in ("d", "w")):
        total_ns += int(Fraction(term[1].rstrip(".")) * _UNIT_NS[term[2]])
        at = term.end()
    if at == 0 or at != len(rest):
        raise ValueError(f'"{text}" is not a duration; write it like 300ms, 1m30s or 1h')
    if total_ns > _LONGEST_NS:
        raise ValueError(f'"{text}" is longer than any duration can be (292 years)')
    return sign * total_ns / 10**9


def format_duration(seconds: float) -> str:
    """The text Go prints: `0s`, `1.5s`, `300ms`, `1m30s`, `1h0m0s`."""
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
    """Return `format_duration` without the units that are 0: `24m`, `1h5s`, and `with_days` also `1d30m`."""
    if with_days and seconds >= 86400:
        days, rest_s = divmod(seconds, 86400)
        return f"{int(days)}d{short_duration(rest_s) if rest_s else ''}"
    return re.sub(r"(?<=[hm])0[ms]", "", format_duration(seconds))


def _decimal(nanos: int, size: int) -> str:
    whole, part = divmod(nanos, size)
    if not part:
        return str(whole)
    return f"{whole}." + str(part).rjust(len(str(size)) - 1, "0").rstrip("0")
