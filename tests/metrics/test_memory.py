"""The memory limit of the container, as each version of cgroups shows it."""

from math import inf

import pytest

from vcsched.metrics.memory import MemoryCollector


@pytest.mark.parametrize(
    ("name", "text", "limit"),
    [
        ("memory.max", "2147483648\n", 2**31),
        ("memory.max", "max\n", inf),
        ("memory/memory.limit_in_bytes", "2147483648\n", 2**31),
        ("memory/memory.limit_in_bytes", "9223372036854771712\n", inf),
        ("other", "", inf),
    ],
)
def test_the_limit_is_that_of_the_cgroup_or_infinite(tmp_path, name, text, limit):
    (tmp_path / "memory").mkdir()
    (tmp_path / name).write_text(text)

    values = {family.name: family.samples[0].value for family in MemoryCollector(tmp_path).collect()}

    assert values["vcsched_memory_limit_bytes"] == limit
