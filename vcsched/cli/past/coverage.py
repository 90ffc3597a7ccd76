"""What a result of `usage` covers, in words that stay with the result when its output goes to a file."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import msgspec

from vcsched.cli.past.times import length, moment
from vcsched.history.answers import Gap
from vcsched.history.coverage import missing_parts

COLUMNS = ("coveredSince", "coveredUntil", "coverage", "gaps", "storage")
TEMPORARY = (
    "the history is on temporary storage, and is erased whenever its pod is replaced; an administrator can set"
    " custom.history_storage_class or custom.history_database_secret"
)
_MOST_NAMED = 20  # spreadsheets and CSV readers limit the length of a cell


class Coverage:
    """Of an answer to `/history/usage`. `asked` has the parameters `since` and `until`, which may lie in the future."""

    def __init__(self, answer: dict[str, Any], asked: dict[str, str]) -> None:
        since, until = (float(asked[name] or answer[name]) for name in ("since", "until"))
        self._since, self._until = max(since, answer["recordedSince"]), answer["until"]
        gaps = msgspec.convert(answer["gaps"], list[Gap])
        self._missing = missing_parts(since, until, recorded=(answer["recordedSince"], self._until), gaps=gaps)
        self._storage = {True: "temporary", False: "persistent", None: "unknown"}[answer.get("temporaryStorage")]

    def remarks(self) -> list[str]:
        """Return the reasons to distrust the sums, as clauses."""
        remarks = []
        if self._missing:
            span = f"{moment(self._since)} to {moment(self._until)}" if self._since < self._until else "none of it"
            count = sum(self._since <= gap.since < self._until for gap in self._missing)
            remarks.append(f"incomplete: the records cover {span}" + (f", with {_gaps(count)}" if count else ""))
        return remarks + (["the history is on temporary storage"] if self._storage == "temporary" else [])

    def cells(self) -> list[str]:
        """Return the values of `COLUMNS`. All are text, so that no sum of a sheet's numbers includes them."""
        span = [_stamp(self._since), _stamp(self._until)] if self._since < self._until else ["", ""]
        by_length = sorted(self._missing, key=_length_s, reverse=True)
        named, others = sorted(by_length[:_MOST_NAMED], key=lambda gap: gap.since), by_length[_MOST_NAMED:]
        texts = [f"{_stamp(gap.since)}/{_stamp(gap.since + _length_s(gap))} ({gap.cause})" for gap in named]
        texts += [f"{_gaps(len(others))} more ({length(sum(map(_length_s, others)))} in all)"] if others else []
        return [*span, "incomplete" if self._missing else "complete", " | ".join(texts), self._storage]


def _length_s(gap: Gap) -> float:
    assert gap.until is not None
    return gap.until - gap.since


def _gaps(count: int) -> str:
    return "1 gap" if count == 1 else f"{count} gaps"


def _stamp(at: float) -> str:
    """Return a local time in ISO 8601 with its offset, so that the file can be read anywhere."""
    return datetime.fromtimestamp(at, UTC).astimezone().isoformat(timespec="seconds")
