"""The schedule of a CronJob: five cron fields, a word such as `@daily`, or `@every <duration>` (spec 09 §10)."""

from __future__ import annotations

import re
from datetime import UTC, datetime, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from croniter import CroniterError, croniter

from vcsched.conf.duration import parse_duration

MOST_MISSED = 100

_WORDS = ("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
_FIELD = re.compile(r"([0-9*?/,-]|[a-zA-Z]{3})+")  # leaves out croniter's own additions, such as random values


class InvalidSchedule(ValueError):
    """The schedule or the time zone cannot be used; `reason` is that of the event."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class Schedule:
    """The points in time of a schedule, in Unix seconds. Raises `InvalidSchedule`."""

    def __init__(self, text: str, time_zone: str | None = None) -> None:
        self.zone = _zone(time_zone)
        self._text = text.strip()
        self._every_s = 0
        if "TZ=" in text:
            raise InvalidSchedule("UnsupportedSchedule", f"spec.schedule is {text!r}; put the zone in spec.timeZone")
        try:
            self._check()
        except (CroniterError, ValueError) as error:
            raise InvalidSchedule("InvalidSchedule", f"spec.schedule is {text!r}: {error}") from None

    def next_after(self, now: float, last: float) -> float:
        """Return the first point after `now`. `@every` counts from `last`, the previous point."""
        if self._every_s:
            return last + (max(now - last, 0) // self._every_s + 1) * self._every_s
        return float(self._from(now).get_next(float))

    def missed(self, now: float, last: float, earliest: float) -> list[float]:
        """Return the points after `last`, from `earliest` up to `now`, latest first; at most `MOST_MISSED + 1`."""
        points: list[float] = []
        if self._every_s:
            point = self.next_after(now, last)
        else:
            walk = self._from(int(now) + 1)
        while len(points) <= MOST_MISSED:
            point = point - self._every_s if self._every_s else walk.get_prev(float)
            if point <= last or point < earliest:
                break
            points.append(point)
        return points

    def _from(self, unix_s: float) -> croniter:
        return croniter(self._text.replace("?", "*"), datetime.fromtimestamp(unix_s, self.zone))

    def _check(self) -> None:
        fields = self._text.split()
        if len(fields) == 2 and fields[0] == "@every":
            self._every_s = int(parse_duration(fields[1]))
            if self._every_s < 60:
                raise ValueError("jobs are named by the minute, so the interval must be 1m or more")
        elif self._text in _WORDS or (len(fields) == 5 and all(map(_FIELD.fullmatch, fields))):
            self._from(0).get_next(float)  # fails for a date that never comes
        else:
            raise ValueError("write five fields such as '*/5 * * * *', a word such as @daily, or '@every 90m'")


def _zone(name: str | None) -> tzinfo:
    try:
        if name is not None and name.lower() in ("local", "localtime"):
            raise ValueError(name)
        return UTC if name is None else ZoneInfo(name)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        message = f"spec.timeZone is {name!r}; use an IANA name such as Europe/Berlin"
        raise InvalidSchedule("InvalidTimeZone", message) from None
