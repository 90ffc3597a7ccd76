"""Memory in use is moved into huge pages, and stays what it was."""

import re
from pathlib import Path

import pytest

from vcsched.daemon.huge_pages import SIZE, ask_for_huge_pages, use_huge_pages


def in_huge_pages() -> int:
    found = re.search(r"^AnonHugePages:\s+(\d+) kB", Path("/proc/self/smaps_rollup").read_text(), re.MULTILINE)
    assert found is not None
    return int(found[1]) * 1024


@pytest.mark.slow
def test_memory_that_is_in_use_is_moved() -> None:
    numbers = [str(number) for number in range(400_000)]
    moved = use_huge_pages(least=0)
    assert numbers == [str(number) for number in range(400_000)]
    if not moved:
        pytest.skip("this kernel does not move memory that is in use")
    assert in_huge_pages() >= 8 * SIZE


@pytest.mark.slow
def test_the_kernel_is_asked_to_move_what_came_since() -> None:
    numbers = bytearray(64 * SIZE)

    asked = ask_for_huge_pages(least=0)

    areas = Path("/proc/self/smaps").read_text().split("VmFlags:")
    if not asked:
        pytest.skip("this kernel has no huge pages")
    assert any(" hg" in flags.partition("\n")[0] for flags in areas[1:])
    assert not any(numbers)
