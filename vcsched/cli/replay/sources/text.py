"""Reads a job trace as text, and collects remarks for the user about lines that were skipped or guessed at."""

from collections import defaultdict
from pathlib import Path

from vcsched import reading
from vcsched.cli.replay.sources.errors import SourceError

_SHOWN = 5


def text_of(path: Path, errors: str = "strict") -> str:
    """Return the text of a file, with "\\n" as its line ending. Raises `SourceError`."""
    try:
        text = reading.read_text(path, reading.MOST_DATA_BYTES, errors)
    except reading.UnreadableError as error:
        raise SourceError(str(error)) from None
    return text.replace("\ufeff", "").replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n").rstrip("\x1a\0")


def lines_of_table(path: Path) -> list[str]:
    """Return the lines of a CSV or SWF file. Raises `SourceError`.

    Spreadsheets may save names in a local code page instead of UTF-8. A byte that is not valid UTF-8 becomes a
    backslash escape, so that two names that differ only in such bytes remain distinct.
    """
    text = text_of(path, "backslashreplace")
    if text.startswith("PK\x03\x04"):
        raise SourceError(f"{path}: it is a workbook or a zip file; save it as CSV")
    return text.split("\n")


class Remarks:
    """The lines of a file that were skipped, or that could be parsed only by making an assumption.

    They are grouped by the remark that applies to them.
    """

    def __init__(self, path: Path) -> None:
        self._name = path.name
        self._lines: dict[str, list[int]] = defaultdict(list)

    def add(self, line: int, what: str) -> None:
        self._lines[what].append(line)

    def skip(self, line: int, why: str) -> None:
        self.add(line, f"skipped, {why}")

    def notes(self) -> list[str]:
        """Return one sentence for each remark, with how many lines it applies to and their first line numbers."""
        return [
            f"{self._name}: {len(lines):,} {what}: line{'s' if lines[1:] else ''} "
            f"{', '.join(map(str, lines[:_SHOWN]))}{', …' if lines[_SHOWN:] else ''}"
            for what, lines in self._lines.items()
        ]
