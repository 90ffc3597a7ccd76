"""Moves the cluster state into huge pages once the first lists are loaded.

A session walks over hundreds of megabytes of small objects. With 4 KiB pages, a tenth of its time is spent on address
translation. Moving memory that is already in use needs Linux 6.1 or later. On other systems nothing happens.
"""

import ctypes
import logging
import time
from collections.abc import Iterator
from pathlib import Path

log = logging.getLogger(__name__)
_V3 = logging.INFO - 3

SIZE = 2 << 20
LEAST = 256 << 20
"""The smallest heap, in bytes, that is moved into huge pages.

A smaller heap is fast anyway, and moving it can take seconds on a busy machine.
"""
_HUGEPAGE, _COLLAPSE = 14, 25  # advice to the kernel: <asm-generic/mman-common.h>


def use_huge_pages(least: int = LEAST) -> int:
    """Move the process's heap into huge pages now, if it has at least `least` bytes. Return the bytes moved."""
    began = time.perf_counter()
    moved = sum(length for start, length in ask_for_huge_pages(least) if _advise(start, length, _COLLAPSE))
    log.log(_V3, "%d MB lie in huge pages now; that took %.1f s", moved >> 20, time.perf_counter() - began)
    return moved


def ask_for_huge_pages(least: int = LEAST) -> list[tuple[int, int]]:
    """Ask the kernel to move the heap into huge pages in the background, at a few megabytes a second.

    Call this repeatedly, since new memory is allocated and each fork splits huge pages. Return the start and length of
    each address range, or an empty list if the heap has less than `least` bytes.
    """
    try:
        spans = list(_spans(Path("/proc/self/maps").read_text()))
    except OSError:
        return []
    if sum(length for _, length in spans) < least:
        return []
    return [span for span in spans if _advise(*span, _HUGEPAGE)]


def _advise(start: int, length: int, advice: int) -> bool:
    """Call madvise(2) on a memory range, and return whether it succeeded."""
    try:
        madvise = ctypes.CDLL(None).madvise
    except AttributeError:
        return False
    madvise.argtypes = (ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int)
    return bool(madvise(start, length, advice) == 0)


def _spans(maps: str) -> Iterator[tuple[int, int]]:
    """Yield the start and length of each private, writable, anonymous mapping in `maps`, trimmed to whole
    huge pages.
    """
    for line in maps.splitlines():
        area, rights, _, _, inode, *name = line.split()
        if inode != "0" or rights != "rw-p" or (name and name[0] != "[heap]"):
            continue
        start, end = (int(address, 16) for address in area.split("-"))
        start, end = -(-start // SIZE) * SIZE, end // SIZE * SIZE
        if start < end:
            yield start, end - start
