"""Parses numbers, durations, times and sizes as people write them. Ambiguous text raises `ValueError`."""

import re
from collections.abc import Iterable
from contextlib import suppress
from datetime import UTC, datetime

LONGEST_S = 100 * 365 * 86400.0
SECONDS = {
    **dict.fromkeys(("ms", "millis", "milliseconds"), 0.001),
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), 1.0),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), 60.0),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), 3600.0),
    **dict.fromkeys(("d", "day", "days"), 86400.0),
}
BYTES = {"b": "", "bytes": ""} | {
    f"{prefix.lower()}{binary}{end}": f"{prefix}{binary}" if binary or prefix != "K" else "k"
    for prefix in "KMGTP"
    for binary in ("", "i")
    for end in ("", "b")
}
"""Maps each spelling of a memory unit to the suffix of a Kubernetes quantity."""

_MOST = 1e18
_PLAIN = re.compile(r"\+?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?", re.IGNORECASE)
_WITH_UNIT = re.compile(r"(.*?[\d.])\s*([a-z]*)")
_GROUPS = re.compile(r"(?<=\d)[\s'\u2019](?=\d{3}(?!\d))")
_EITHER = re.compile(r"[1-9]\d{0,2}[.,]\d{3}")
_GROUPED = {mark: re.compile(rf"[1-9]\d{{0,2}}([{mark}]\d{{3}})+([^{mark}\d]\d*)?") for mark in ".,"}
_CLOCK = re.compile(r"(?:(\d+)(?:-| days?,? ))?(\d+):([0-5]?\d)(?::([0-5]?\d(?:[.,]\d+)?))?")
_PART = re.compile(r"([\d.,]+)\s*([a-z]+)\s*")
_DATE = re.compile(r"(\d{1,4})([-/.])(\d{1,2})\2(\d{1,4})(?:,?[ T]+(.*))?")
_TIME = re.compile(r"(\d{1,2})(:\d\d(?::\d\d(?:[.,]\d+)?)?) ?([AP]M)? ?(?:Z|UTC|GMT)? ?([-+][\d:]+)?(?: UTC)?")
_NAMED_MONTH = [
    f"{day}{time}"
    for day in ("%d %b %Y", "%d-%b-%Y", "%b %d %Y", "%d %B %Y", "%B %d %Y", "%a %d %b %Y")
    for time in (" %H:%M:%S", " %H:%M", " %I:%M:%S %p", " %I:%M %p", "")
]


class Values:
    """A parser for the cells of one file.

    It infers the file's decimal mark and the order of day and month from the cells that are unambiguous.
    """

    def __init__(self, cells: Iterable[str], delimiter: str) -> None:
        marks: set[str] = set()
        orders: set[str] = set()
        for cell in cells:
            if date := _DATE.fullmatch(cell):
                if len(date[1]) <= 2 and max(int(date[1]), int(date[3])) > 12:
                    orders.add("day" if int(date[1]) > 12 else "month")
            elif (found := re.fullmatch(r"([\d.,]*([.,])\d+)\s*[A-Za-z]*", cell)) and not _EITHER.fullmatch(found[1]):
                marks.add(found[2] if cell.count(found[2]) == 1 else ".,".replace(found[2], ""))
        self._mark = marks.pop() if len(marks) == 1 else ""
        self._is_plain = delimiter != ";" and not marks
        self._order = orders.pop() if len(orders) == 1 else ""

    def number(self, text: str) -> float:
        """Return a finite number that is not negative."""
        if not (text.isascii() and text.isdigit()):
            text = self._plain(_GROUPS.sub("", text))
        if not _PLAIN.fullmatch(text) or float(text) > _MOST:
            raise ValueError("it must be a number, 0 or more")
        return float(text)

    def _plain(self, text: str) -> str:
        if _EITHER.fullmatch(text):
            mark = self._mark or ("." if self._is_plain and "." in text else "")
            if not mark:
                raise ValueError("its separator may mark decimals or thousands; write it without thousands separators")
            return text.replace(mark, ".") if mark in text else re.sub("[.,]", "", text)
        for separator, pattern in _GROUPED.items():
            if pattern.fullmatch(text):
                return text.replace(separator, "").replace(",", ".")
        return text.replace(",", ".")

    def whole(self, text: str, most: int) -> int:
        """Return a count from 1 to `most`."""
        count = self.number(text)
        if count % 1 or not 1 <= count <= most:
            raise ValueError(f"it must be a whole number from 1 to {most:,}")
        return int(count)

    def duration(self, text: str, unit: str = "", *, slurm: bool = False) -> float:
        """Parse a duration and return it in seconds.

        A bare number is in `unit`, by default seconds. With `slurm`, a time with two parts is MM:SS, as Slurm writes
        durations below an hour.
        """
        seconds = self._seconds(text.lower(), unit, slurm)
        if seconds > LONGEST_S:
            raise ValueError("that is more than 100 years; if it is in milliseconds, add (ms) to the column's name")
        return seconds

    def _seconds(self, text: str, unit: str, slurm: bool) -> float:
        if clock := _CLOCK.fullmatch(text):
            days, hours, minutes, seconds = (float((part or "0").replace(",", ".")) for part in clock.groups())
            if clock[1] is None and clock[4] is None:
                if not slurm:
                    raise ValueError("it may be HH:MM or MM:SS; write HH:MM:SS")
                return hours * 60 + minutes
            return days * 86400 + hours * 3600 + minutes * 60 + seconds
        parts = _PART.findall(text) if text[-1:].isalpha() and not _PART.sub("", text) else []
        if parts and all(name in SECONDS for _, name in parts):
            return sum(self.number(amount) * SECONDS[name] for amount, name in parts)
        if not re.fullmatch(r"[\d\s.,'\u2019+]+(e[-+]?\d+)?", text):
            raise ValueError("it must be seconds (0 or more), [D-]HH:MM:SS, or like 1h30m")
        return self.number(text) * SECONDS[unit or "s"]

    def date(self, text: str) -> float | None:
        """Return the Unix time of a date, in UTC unless it names a zone; None if the text is no date."""
        found = _DATE.fullmatch(text.upper())
        if found is None or 4 not in (len(found[1]), len(found[4])):
            for form in _NAMED_MONTH if re.search(r"[A-Za-z]{3}.*\d{4}", text) else ():
                with suppress(ValueError):
                    return datetime.strptime(text.replace(",", ""), form).replace(tzinfo=UTC).timestamp()
            return None
        year, month, day = int(found[1]), int(found[3]), int(found[4])
        if len(found[1]) != 4:
            order = self._order or ("day" if found[2] == "." else "")
            if not order and year != month:
                raise ValueError("day and month may be in either order; write YYYY-MM-DD")
            year, month, day = (day, month, year) if order == "day" else (day, year, month)
        time = _TIME.fullmatch(found[5] or "0:00")
        if time is None:
            raise ValueError("its time must be HH:MM[:SS], in UTC or with an offset")
        hour = int(time[1]) % 12 + 12 * (time[3] == "PM") if time[3] else int(time[1])
        return datetime.fromisoformat(f"{year:04}-{month:02}-{day:02}T{hour:02}{time[2]}{time[4] or 'Z'}").timestamp()

    def cpu(self, text: str, unit: str = "") -> float:
        """Parse an amount of CPU and return it in cores."""
        is_milli = text.endswith("m") or unit == "milli"
        return self.number(text.removesuffix("m")) / (1000 if is_milli else 1)

    def memory(self, text: str, unit: str = "") -> str:
        """Return a Kubernetes quantity."""
        found = _WITH_UNIT.fullmatch(text.lower())
        if found is None or (found[2] or unit or "b") not in BYTES:
            raise ValueError("it must be a size such as 16Gi or 16GB")
        amount = self.number(found[1])
        if not (found[2] or unit) and 0 < amount < 1 << 24:
            raise ValueError("its unit is missing; write 16Gi, or name the column like memory (GiB)")
        return f"{amount:f}".rstrip("0").rstrip(".") + BYTES[found[2] or unit or "b"]
