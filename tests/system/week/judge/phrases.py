"""Reads the data in the value of a fact, such as the 8 in " on the 8 nodes that it can use", whatever its wording."""

import re
from typing import NamedTuple

from tests.system.week.clock import stamp
from tests.system.week.judge.manifests import quantities
from tests.system.week.judge.situation import unix_time

_NUMBER = re.compile(r"(?<![\w./:-])(\d[\d,]*(?:\.\d+)?)(m|[KMGT]i)?(?![\w/-]|[.:]\d)")
_TIME = re.compile(r"(\d\d:\d\d) UTC(?: on (\d{4}-\d\d-\d\d))?")


class Plausible(NamedTuple):
    """The result of a check that cannot compute a fact, but only limit it or compare it with another statement."""

    holds: bool


def numbers(text):
    """Return the numbers in a text, each with the largest error that its rounding can have."""
    found = []
    for digits, suffix in _NUMBER.findall(text):
        unit = quantities({"": f"1{suffix}"})[""]
        error = 0.501 if suffix == "m" else 0.0501  # thousandths are written without a decimal
        found.append((float(digits.replace(",", "")) * unit, error * unit))
    return found


def number(text):
    """Return the only number in a text. Raises `ValueError` if it has none or several."""
    ((amount, _),) = numbers(text)
    return amount


def says(text, *data):
    """Return whether a text has exactly the numbers among `data`, in this order, and each of the names."""
    amounts, stated = [each for each in data if not isinstance(each, str)], numbers(text)
    return (
        len(stated) == len(amounts)
        and all(abs(said - amount) <= error for (said, error), amount in zip(stated, amounts, strict=True))
        and all(has_name(text, each) for each in data if isinstance(each, str))
    )


def has_name(text, name):
    return bool(re.search(rf"(?<![\w./-]){re.escape(name)}(?![\w./-]|:\w)", text))


def name_for(reader, job):
    """Return what a reason may call a job. A job of another namespace is only called by its queue."""
    return job.name if job.namespace == reader.namespace else f"queue {job.queue}"


def minute_in(text, now):
    """Return the unix time at which the minute begins that a text names. Raises `ValueError` unless it names one."""
    ((time, day),) = _TIME.findall(text)
    return unix_time(f"{day or stamp(now)[:10]}T{time}:00Z")


def is_minute_of(minute, time):
    return minute <= time < minute + 60
