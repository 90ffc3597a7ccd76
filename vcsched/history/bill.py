"""Formats an answer to `/history/usage` as CSV, including how much of the requested period was recorded.

`vcsched usage` and the web page share this code.
"""

import csv
import io
import re
from datetime import UTC, datetime
from typing import Any

import msgspec

from vcsched.conf.duration import length
from vcsched.history.answers import Gap
from vcsched.history.coverage import missing_parts
from vcsched.kube.printable import printable

_NUMBERS = (
    *("jobs", "gpuHours", "cpuHours", "lostGpuHours", "lostCpuHours", "evictions", "started"),
    *("meanWaitSeconds", "maxWaitSeconds", "hardwareLostGpuHours", "hardwareLostCpuHours"),
)
_LOAD = ("measuredGpuHours", "gpuUtilization", "idleGpuHours")
_COVERAGE = ("coveredSince", "coveredUntil", "coverage", "gaps", "storage")
_MOST_NAMED = 20  # spreadsheets and CSV readers limit the length of a cell


class Coverage:
    """Which times of the requested period a usage answer covers, and which times are missing.

    `asked` has the request's parameters `since` and `until`, which may lie in the future.
    """

    def __init__(self, answer: dict[str, Any], asked: dict[str, str]) -> None:
        since, until = (float(asked[name] or answer[name]) for name in ("since", "until"))
        self.since: float = max(since, answer["recordedSince"])
        self.until: float = answer["until"]
        gaps = msgspec.convert(answer["gaps"], list[Gap])
        self.missing = missing_parts(since, until, recorded=(answer["recordedSince"], self.until), gaps=gaps)
        self.storage = "temporary" if answer["temporaryStorage"] else "persistent"

    def cells(self) -> list[str]:
        """Return the values of the CSV columns that say how much of the period was recorded.

        All values are text, so that a spreadsheet does not add them to its sums.
        """
        span = [_stamp(self.since), _stamp(self.until)] if self.since < self.until else ["", ""]
        by_length = sorted(self.missing, key=_length_s, reverse=True)
        named, others = sorted(by_length[:_MOST_NAMED], key=lambda gap: gap.since), by_length[_MOST_NAMED:]
        texts = [f"{_stamp(gap.since)}/{_stamp(gap.since + _length_s(gap))} ({gap.cause})" for gap in named]
        texts += [f"{gaps_text(len(others))} more ({length(sum(map(_length_s, others)))} in all)"] if others else []
        return [*span, "incomplete" if self.missing else "complete", " | ".join(texts), self.storage]


def as_csv(answer: dict[str, Any], coverage: Coverage) -> str:
    """Return a usage answer as CSV, with one row for each group of jobs.

    Each row repeats the columns of `coverage`, since a comment or a footer would break CSV readers. The columns for GPU
    load appear only if the load was measured. They and those of `resources` come last, so that the other columns
    always have the same positions.
    """
    text, groupings, covered = io.StringIO(), answer["by"].split(","), [_inert(each) for each in coverage.cells()]
    is_doubtful = coverage.missing or coverage.storage == "temporary"
    rows = answer["rows"] or ([{"keys": [""] * len(groupings)}] if is_doubtful else [])  # no row would claim no usage
    writer = csv.writer(text, quoting=csv.QUOTE_NONNUMERIC, lineterminator="\n")
    load = [name for name in _LOAD if any(name in row for row in rows)]
    resources = answer["resources"]
    writer.writerow([*groupings, *_NUMBERS, *_COVERAGE, *load, *(f"hours:{name}" for name in resources)])
    for row in rows:
        numbers = [round(row.get(name, 0), 4) for name in _NUMBERS]
        measured = [round(row[name], 4) if name in row else "" for name in load]
        hours = [round(row["resourceHours"].get(name, 0), 4) for name in resources]
        writer.writerow([*map(_inert, row["keys"]), *numbers, *covered, *measured, *hours])
    return text.getvalue()


def gaps_text(count: int) -> str:
    return "1 gap" if count == 1 else f"{count} gaps"


def _inert(text: str) -> str:
    """Return text that a spreadsheet will not run as a formula.

    An apostrophe is inserted wherever a formula could begin, including after a `;` or a tab.
    """
    return re.sub(r"""(^|[;\t])(?=[\s"]*[-+=@])""", r"\1'", printable(text))


def _length_s(gap: Gap) -> float:
    assert gap.until is not None
    return gap.until - gap.since


def _stamp(at: float) -> str:
    """Return a local time in ISO 8601 with its offset, so that the file can be read anywhere."""
    return datetime.fromtimestamp(at, UTC).astimezone().isoformat(timespec="seconds")
