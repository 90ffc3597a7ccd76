"""The files of a record, and the comparison of two records.

A record is a folder with one gzipped file for each test. Its first line is the test's id, and each further line is a
write in JSON.
"""

import gzip
import hashlib
import json
from collections import Counter
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import NamedTuple

import msgspec


class Difference(NamedTuple):
    """The first write of a test that differs. `ours` or `theirs` is None if that side has written no more."""

    test: str
    number: int
    before: dict | None
    ours: dict | None
    theirs: dict | None


@dataclass
class Comparison:
    """`equal` counts, by kind, the writes of the tests without a difference."""

    tests: int = 0
    equal: Counter = field(default_factory=Counter)
    differences: list[Difference] = field(default_factory=list)
    only_ours: list[str] = field(default_factory=list)
    only_theirs: list[str] = field(default_factory=list)


def save(folder, test, writes):
    folder.mkdir(parents=True, exist_ok=True)
    lines = [test.encode(), *(msgspec.json.encode(write, order="sorted") for write in writes)]
    name = hashlib.sha256(test.encode()).hexdigest()[:16]
    (folder / f"{name}.gz").write_bytes(gzip.compress(b"\n".join(lines), compresslevel=1))


def compare(our_folder, their_folder):
    """Compare the tests that both records have."""
    ours, theirs = _load(our_folder), _load(their_folder)
    found = Comparison(only_ours=sorted(ours.keys() - theirs.keys()), only_theirs=sorted(theirs.keys() - ours.keys()))
    for test in sorted(ours.keys() & theirs.keys()):
        found.tests += 1
        if ours[test] == theirs[test]:
            found.equal.update(msgspec.json.decode(line)["write"] for line in ours[test])
        else:
            found.differences.append(_first_difference(test, ours[test], theirs[test]))
    return found


def _load(folder):
    """Return the lines of the writes, by test."""
    files = (gzip.decompress(path.read_bytes()).split(b"\n") for path in folder.glob("*.gz"))
    return {test.decode(): lines for test, *lines in files}


def _first_difference(test, ours, theirs):
    index, pair = next((index, pair) for index, pair in enumerate(zip_longest(ours, theirs)) if pair[0] != pair[1])
    before = ours[index - 1] if index else None
    return Difference(test, index + 1, *(line and json.loads(line) for line in (before, *pair)))
