"""Compresses the JSON of objects that have to be kept, but are rarely read."""

import zlib

_WINDOW_BITS = -13  # 8 KiB, without header and checksum; a larger window takes longer to set up than to use
_MEMORY_LEVEL = 5
_LONGEST_SAMPLE = 4096


class Packer:
    """Compresses objects of one kind.

    Objects of one kind share most of their text, so the first object serves as the zlib dictionary for all.
    """

    def __init__(self) -> None:
        self._sample = b""

    def pack(self, data: bytes) -> bytes:
        """Return compressed data, which only this packer can read."""
        self._sample = self._sample or data[:_LONGEST_SAMPLE]
        stream = zlib.compressobj(wbits=_WINDOW_BITS, memLevel=_MEMORY_LEVEL, zdict=self._sample)
        return stream.compress(data) + stream.flush()

    def unpack(self, packed: bytes) -> tuple[bytes, bytes]:
        """Decompress one result of `pack` from the start of `packed`. Return the original data, and the bytes that
        follow.
        """
        stream = zlib.decompressobj(_WINDOW_BITS, self._sample)
        return stream.decompress(packed), stream.unused_data
