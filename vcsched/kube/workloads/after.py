"""Parses the annotations for dependencies between jobs.

`vcsched.io/after` lists the jobs to wait for, each as `[any:][KIND/]NAME`. `vcsched.io/after-progress` records which of
them have ended.
"""

import re
from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

import msgspec

from vcsched.kube.workloads.outline import FieldError

MOST_DEPENDENCIES = 200
REPLACEMENT_S = 10.0
"""How long a deleted job must stay absent before the jobs that depend on it treat it as ended.

The delay is needed because `vcsched update` and `kubectl replace --force` delete a job and create it again.
"""
_ENTRY = re.compile(r"(any:)?(?:([A-Za-z][A-Za-z0-9]{0,62})/)?([a-z0-9][a-z0-9.-]{0,252})")


class Dependency(NamedTuple):
    """One entry of `vcsched.io/after`: a job to wait for.

    `kind` is in lower case, or "" for any kind. With `takes_any_end` (the prefix `any:`), the job need not succeed.
    """

    kind: str
    name: str
    takes_any_end: bool

    @property
    def target(self) -> str:
        return f"{self.kind}/{self.name}" if self.kind else self.name

    @property
    def text(self) -> str:
        return f"any:{self.target}" if self.takes_any_end else self.target


def dependencies_in(text: str) -> list[Dependency]:
    """Parse the value of `vcsched.io/after`, and return its entries without duplicates. Raises `FieldError`."""
    entries = text.split(",") if text.strip() else []
    if len(entries) > MOST_DEPENDENCIES:
        raise FieldError(f"it names {len(entries):,} jobs; the limit is {MOST_DEPENDENCIES}")
    found = []
    for entry in entries:
        if (parts := _ENTRY.fullmatch(entry.strip())) is None:
            raise FieldError(f"{entry[:60]!r} names no job; write [any:][KIND/]NAME, with commas between jobs")
        found.append(Dependency((parts[2] or "").lower(), parts[3], bool(parts[1])))
    return list(dict.fromkeys(found))


class Progress(msgspec.Struct, tag=1, tag_field="formatVersion", omit_defaults=True):
    """The value of the annotation `vcsched.io/after-progress`, which records how far a job's dependencies are met.

    - `uid`: identifies the waiting job.
    - `seen`: the dependencies whose job was found at some time. If such a job is missing later, it was deleted.
    - `met`: the dependencies whose job has ended as required.
    - `released`: the unix time at which the wait ended, or 0.
    - `started`: a pod of the waiting job has had a node, so the dependencies no longer apply.
    """

    uid: str
    seen: set[str] = set()
    met: set[str] = set()
    released: float = 0.0
    started: bool = False

    def read(self, texts: Iterable[str]) -> None:
        """Merge the stored records in `texts` into this one, skipping those that cannot be decoded."""
        for text in filter(None, texts):
            with suppress(msgspec.DecodeError, RecursionError):
                self.add(msgspec.json.decode(text, type=Progress))

    def add(self, other: Progress) -> None:
        """Merge another record into this one, if both are of the same job."""
        if other.uid == self.uid:
            self.seen |= other.seen
            self.met |= other.met
            self.released = max(self.released, other.released)
            self.started |= other.started
