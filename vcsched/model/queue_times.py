"""The time limits for jobs, and the timeouts for idle GPUs, that a Queue states in annotations or inherits.

For the maximum run time, the lowest value among the queue and its ancestors counts, so a child can only lower it. For
each other setting, the nearest queue that states a value decides, and the value `0` turns an inherited setting off.
"""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Final, NamedTuple

from vcsched.conf.duration import parse_duration
from vcsched.kube.keys import DEFAULT_TIME_LIMIT, IDLE_END_AFTER, IDLE_WARN_AFTER, MAX_TIME_LIMIT

KEYS: Final = (DEFAULT_TIME_LIMIT, MAX_TIME_LIMIT, IDLE_WARN_AFTER, IDLE_END_AFTER)


class QueueTimes(NamedTuple):
    """A queue's time settings, in seconds. A setting that is off is infinity.

    - `default_s`: the time limit of a job that states none. It is at most `max_s`.
    - `max_s`: the longest time limit that a job may have.
    - `idle_warn_s`, `idle_end_s`: how long a job's GPUs may be idle before the job gets a warning, and before it is
      ended.
    """

    default_s: float = inf
    max_s: float = inf
    idle_warn_s: float = inf
    idle_end_s: float = inf


def queue_times(lineage: Sequence[Mapping[str, str]]) -> QueueTimes:
    """Return a queue's time limits and idle times.

    `lineage` has the annotations of the queue and of each ancestor, nearest first. An unreadable value counts as `0`,
    so that no job is ended by a shorter time that the value was meant to replace.
    """
    default, most, warn, end = (
        [_seconds(each[key]) or inf for each in lineage if key in each] or [inf] for key in KEYS
    )
    return QueueTimes(min(default[0], *most), min(most), warn[0], end[0])


def unreadable_times(annotations: Mapping[str, str]) -> list[str]:
    """Return a message for each time limit or idle time annotation that cannot be parsed."""
    return [
        f"annotation {key} is {annotations[key][:80]!r}; use a duration such as 30m, 12h or 7d"
        for key in KEYS
        if key in annotations and _seconds(annotations[key]) is None
    ]


def _seconds(text: str) -> float | None:
    try:
        seconds = parse_duration(text, with_days=True)
    except ValueError:
        return None
    return None if seconds < 0 else seconds or inf
