"""The text of a trace, whatever its compression and encoding, and the record of the lines that were skipped."""

import bz2
import codecs
import gzip
import lzma
import zlib
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

from vcsched.cli.replay.sources.errors import SourceError

UNPACK: dict[str, Callable[[bytes], bytes]] = {".gz": gzip.decompress, ".xz": lzma.decompress, ".bz2": bz2.decompress}
_SHOWN = 5


def text_of(path: Path) -> str:
    """Return the text of a file, with "\\n" as its line ending. Raises `SourceError`."""
    data = path.read_bytes()
    try:
        data = UNPACK.get(path.suffix.lower(), bytes)(data)
    except (OSError, EOFError, ValueError, lzma.LZMAError, zlib.error) as error:
        raise SourceError(f"{path}: it is truncated or not {path.suffix}: {error}") from None
    if data.startswith(b"PK\x03\x04"):
        raise SourceError(f"{path}: it is a workbook or a zip file; save it as CSV")
    try:
        text = data.decode(_encoding(data))
    except UnicodeDecodeError:
        text = data.decode("cp1252", errors="replace")  # what Excel writes; only names can differ from another guess
    return text.replace("\ufeff", "").replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n").rstrip("\x1a\0")


def _encoding(data: bytes) -> str:
    if data.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        return "utf-32"
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    return {0: "utf-16-be", 1: "utf-16-le"}.get(data.find(b"\0", 0, 2), "utf-8")


class Remarks:
    """The lines of a file that were skipped or read by an assumption, grouped by what happened to them."""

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
