"""The five fields of a cron expression, and the times that they match (spec 09 §10).

The semantics are those of robfig/cron, which Volcano and Kubernetes use. Python's cron libraries differ in three
places: ranges of a single value, the rule for the two day fields, and daylight saving changes.
"""

import re
from collections.abc import Iterator
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from typing import NamedTuple

_HORIZON_DAYS = 8 * 366  # the longest gap between two leap days
_DAY_S = 86_400
_TERM = re.compile(r"(?:[*?]|(?P<low>\w+)(?:-(?P<high>\w+))?)(?:/(?P<step>\d+))?", re.ASCII)


class _Field(NamedTuple):
    label: str
    values: range
    names: tuple[str, ...] = ()


_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WEEKDAY = _Field("day of the week", range(7), ("sun", "mon", "tue", "wed", "thu", "fri", "sat"))
_FIELDS = (
    _Field("minute", range(60)),
    _Field("hour", range(24)),
    _Field("day of the month", range(1, 32)),
    _Field("month", range(1, 13), _MONTHS),
    _WEEKDAY,
)


class Crontab:
    """A parsed cron expression of five fields in a time zone. The constructor raises `ValueError` if it is invalid."""

    def __init__(self, fields: list[str], zone: tzinfo) -> None:
        self._zone = zone
        self._minutes, self._hours, self._days, self._months, self._weekdays = map(
            _values, _FIELDS, fields, strict=False
        )
        self._needs_both_days = _has_wildcard(fields[2]) or _has_wildcard(fields[4])

    def after(self, unix_s: float) -> Iterator[int]:
        """Yield the matching times after `unix_s` in Unix seconds, earliest first, for eight years."""
        for day in self._matching_days(unix_s, 1):
            yield from (point for point in self._points(day) if point > unix_s)

    def until(self, unix_s: float) -> Iterator[int]:
        """Yield the matching times up to and including `unix_s`, latest first, for eight years."""
        for day in self._matching_days(unix_s, -1):
            yield from (point for point in reversed(self._points(day)) if point <= unix_s)

    def _matching_days(self, unix_s: float, direction: int) -> Iterator[date]:
        first = datetime.fromtimestamp(unix_s, self._zone).date()
        for distance in range(_HORIZON_DAYS):
            day = first + timedelta(direction * distance)
            if day.month in self._months:
                matches = day.day in self._days, day.isoweekday() % 7 in self._weekdays
                if all(matches) if self._needs_both_days else any(matches):
                    yield day

    def _points(self, day: date) -> list[int]:
        """Return the unix times on one day that match the expression's hours and minutes.

        A time that daylight saving skips is left out. A time that daylight saving repeats is returned twice.
        """
        midnight = int(datetime.combine(day, time(), UTC).timestamp())
        readings = [midnight + 3600 * hour + 60 * minute for hour in self._hours for minute in self._minutes]
        offsets = {self._offset_s(midnight - _DAY_S), self._offset_s(midnight + 2 * _DAY_S)}
        return sorted(
            reading - offset
            for offset in offsets
            for reading in readings
            if len(offsets) == 1 or self._offset_s(reading - offset) == offset
        )

    def _offset_s(self, unix_s: int) -> int:
        return int((datetime.fromtimestamp(unix_s, self._zone).utcoffset() or timedelta()).total_seconds())


def _values(field: _Field, text: str) -> set[int]:
    found: set[int] = set()
    for term in re.findall("[^,]+", text) or [text]:  # robfig/cron overlooks a stray comma
        parts = _TERM.fullmatch(term)
        if parts is None or (step := int(parts["step"] or 1)) == 0:
            raise ValueError(f"the {field.label} is {term!r}; write it like *, 5, 1-5 or */2")
        first, last = 0, len(field.values) - 1
        if parts["low"]:
            first = _position(field, parts["low"])
            if parts["high"]:
                last = _position(field, parts["high"])
            elif not parts["step"]:
                last = first
        # Beyond robfig/cron, a range may wrap around, as in FRI-MON.
        positions = range(first, last + 1 + (len(field.values) if last < first else 0), step)
        found.update(field.values[position % len(field.values)] for position in positions)
    return found


def _position(field: _Field, word: str) -> int:
    if word.lower() in field.names:
        return field.names.index(word.lower())
    if word.isdigit() and (int(word) in field.values or (field is _WEEKDAY and int(word) == 7)):  # 7 is Sunday, too
        return int(word) - field.values[0]
    raise ValueError(f"the {field.label} is {word!r}; use {field.values[0]} to {field.values[-1]}")


def _has_wildcard(text: str) -> bool:
    """Return whether a cron field for the day of the month or of the week counts as a wildcard.

    `*` and `*/1` count, but `*/2` and `1-31` do not. If neither day field is a wildcard, cron runs on the days that
    match either field. Otherwise a day must match both.
    """
    return any(re.fullmatch(r"[*?](/0*1)?", term) for term in text.split(","))
