"""The text of a trace, and the record of the lines that were skipped."""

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

    Spreadsheets may save names in a local code page instead of UTF-8. A byte that is not valid UTF-8 is shown as an
    escape. So different names stay different, and no byte is mistaken for another letter.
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
        """Return one sentence for each group, with its count and its first lines."""
        return [
            f"{self._name}: {len(lines):,} {what}: line{'s' if lines[1:] else ''} "
            f"{', '.join(map(str, lines[:_SHOWN]))}{', …' if lines[_SHOWN:] else ''}"
            for what, lines in self._lines.items()
        ]
