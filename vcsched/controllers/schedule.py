"""The schedule of a CronJob: five cron fields, a word such as `@daily`, or `@every <duration>` (spec 09 §10)."""

import math
from collections.abc import Iterator
from datetime import UTC, tzinfo
from itertools import count, islice, takewhile
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from vcsched.conf.duration import parse_duration
from vcsched.controllers.crontab import Crontab

MOST_MISSED = 100
LONGEST = 1_000  # characters; all values of all fields take about 400

_WORDS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}


class InvalidSchedule(ValueError):
    """A CronJob's schedule or time zone cannot be used. `reason` is the reason of the event that reports this."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class Schedule:
    """The parsed schedule of a CronJob, with times in Unix seconds. The constructor raises `InvalidSchedule`."""

    def __init__(self, text: str, time_zone: str | None = None) -> None:
        self.zone = _zone(time_zone)
        self._crontab: Crontab | None = None
        self._every_s = 0
        if len(text) > LONGEST:
            raise InvalidSchedule(
                "InvalidSchedule", f"spec.schedule has {len(text)} characters; the limit is {LONGEST}"
            )
        if "TZ=" in text:
            raise InvalidSchedule("UnsupportedSchedule", f"spec.schedule is {text!r}; put the zone in spec.timeZone")
        try:
            self._parse(_WORDS.get(text.strip(), text).split())
        except ValueError as error:
            raise InvalidSchedule("InvalidSchedule", f"spec.schedule is {text!r}: {error}") from None

    def next_after(self, now: float, last: float) -> float:
        """Return the first scheduled time after `now`.

        An `@every` schedule counts from `last`, the previous scheduled time.
        """
        if self._crontab is None:
            return last + (max(now - last, 0) // self._every_s + 1) * self._every_s
        return next(self._crontab.after(now), math.inf)

    def missed(self, now: float, last: float, earliest: float) -> list[float]:
        """Return the scheduled times that lie after `last` and between `earliest` and `now`, latest first.

        At most `MOST_MISSED + 1` are returned.
        """
        points: Iterator[float]
        if self._crontab is None:
            points = count(self.next_after(now, last) - self._every_s, -self._every_s)
        else:
            points = self._crontab.until(now)
        return list(islice(takewhile(lambda point: point > last and point >= earliest, points), MOST_MISSED + 1))

    def _parse(self, fields: list[str]) -> None:
        if len(fields) == 2 and fields[0] == "@every":
            self._every_s = int(parse_duration(fields[1]))
            if self._every_s < 60:
                raise ValueError("jobs are named by the minute, so the interval must be 1m or more")
        elif len(fields) == 5:
            self._crontab = Crontab(fields, self.zone)
            if next(self._crontab.after(0), None) is None:
                raise ValueError("none of its months has such a day")
        else:
            raise ValueError("write five fields such as '*/5 * * * *', a word such as @daily, or '@every 90m'")


def _zone(name: str | None) -> tzinfo:
    try:
        if name is not None and name.lower() in ("local", "localtime"):
            raise ValueError(name)
        return UTC if name is None else ZoneInfo(name)
    except ZoneInfoNotFoundError, ValueError, OSError:
        message = f"spec.timeZone is {name!r}; use an IANA name such as Europe/Berlin"
        raise InvalidSchedule("InvalidTimeZone", message) from None
