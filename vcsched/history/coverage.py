"""Finds the times within a period that the history has not recorded, and for which usage may be too low.

The history and its clients share this code.
"""

from collections.abc import Iterable

from vcsched.history.answers import Gap

NO_RECORDS = "the history has no records of that time"
NOT_OVER = "the period has not ended"


def missing_parts(since: float, until: float, *, recorded: tuple[float, float], gaps: Iterable[Gap]) -> list[Gap]:
    """Return the intervals between `since` and `until` that have no records, sorted by start.

    These are the `gaps`, and the times before and after `recorded`, the start and end of the history's records. The
    time before the first record counts as missing even in a new installation, which cannot be told from an erased
    database.
    """
    parts = [
        Gap(since=since, until=recorded[0], cause=NO_RECORDS),
        *gaps,
        Gap(since=recorded[1], until=until, cause=NOT_OVER),
    ]
    clipped = [
        (max(since, gap.since), min(until, recorded[1] if gap.until is None else gap.until), gap) for gap in parts
    ]
    return [Gap(since=begin, until=end, cause=gap.cause) for begin, end, gap in clipped if begin < end]
