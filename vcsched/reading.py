"""Reads the files that users name, up to a limit, so that an endless file, pipe or compressed stream is refused."""

import io
import json
import sys
from collections.abc import Callable
from contextlib import nullcontext
from pathlib import Path

MOST_BYTES = 64 << 20
"""The size limit for a manifest or a configuration file."""
MOST_DATA_BYTES = 1 << 30
"""The size limit for a file that describes a whole cluster or its history."""
PACKED = (".gz", ".xz", ".bz2")
_CHUNK = 1 << 20


class UnreadableError(OSError):
    """A file cannot be read. The message names the file and the cause."""


class TooLargeError(UnreadableError):
    """A file exceeds its limit."""


def read_bytes(file: Path | str, most_bytes: int) -> bytes:
    """Return the content of a file, or of standard input for the string `-`. Raises `UnreadableError`."""
    try:
        with nullcontext(sys.stdin.buffer) if file == "-" else open(file, "rb") as stream:
            return _at_most(stream.read, most_bytes, name_of(file))
    except TooLargeError:
        raise
    except (OSError, ValueError) as error:
        raise UnreadableError(f"{name_of(file)} cannot be read: {getattr(error, 'strerror', error)}") from None


def read_text(file: Path | str, most_bytes: int, errors: str = "strict") -> str:
    """Return the text of a file in UTF-8, UTF-16 or UTF-32. Raises `UnreadableError`.

    A file with a suffix in `PACKED` is decompressed, and `most_bytes` limits both its compressed and its decompressed
    size. `errors` is as for `bytes.decode`. Legacy encodings such as Latin-1 are not tried, since they cannot be told
    apart reliably.
    """
    data = read_bytes(file, most_bytes)
    if (suffix := Path(file).suffix.lower()) in PACKED:
        data = _unpacked(data, suffix, most_bytes, name_of(file))
    try:
        return data.decode(json.detect_encoding(data), errors)
    except UnicodeDecodeError as error:
        line = error.object[: error.start].decode(error.encoding, "replace").count("\n") + 1
        raise UnreadableError(f"{name_of(file)}:{line}: not UTF-8 text; save the file as UTF-8") from None


def name_of(file: Path | str) -> str:
    """Return how messages name a file."""
    return "<stdin>" if file == "-" else str(file)


def _unpacked(data: bytes, suffix: str, most_bytes: int, name: str) -> bytes:
    import bz2  # few commands need these
    import gzip
    import lzma
    import zlib

    module = {".gz": gzip, ".xz": lzma, ".bz2": bz2}[suffix]
    try:
        with module.open(io.BytesIO(data)) as stream:
            return _at_most(stream.read, most_bytes, f"{name}, unpacked,")
    except TooLargeError:
        raise
    except (OSError, EOFError, lzma.LZMAError, zlib.error) as error:
        raise UnreadableError(f"{name}: it is truncated or not {suffix}: {error}") from None


def _at_most(read: Callable[[int], bytes], most_bytes: int, name: str) -> bytes:
    content = io.BytesIO()
    while chunk := read(_CHUNK):
        if content.tell() + len(chunk) > most_bytes:
            raise TooLargeError(f"{name} is larger than {most_bytes / 2**20:,g} MiB")
        content.write(chunk)
    return content.getvalue()
