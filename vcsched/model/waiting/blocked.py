"""Blocked jobs: what a refusal rests on, and so until when it need not be asked for again (design-notes §2.11).

A ground is a number that has to reach a mark before the answer can be another: what is free in a queue, how often
room was freed for pods of a shape. While one ground of every refusal stands, the same question has the same answer,
whatever else happens in the cluster.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from mypy_extensions import mypyc_attr

if TYPE_CHECKING:
    from vcsched.model.queue import Queue

RETRY_S = 10.0
"""Where chance among equals or the order of unequal pods may have mattered, it is tried again after so long."""

Measure = Callable[[], float]


@mypyc_attr(weakrefs=True)
class RetryCondition:
    """A refusal stands while `measure()` is below `needed`; by default, while it does not grow from what it was at
    the last refusal."""

    __slots__ = ("__weakref__", "_grows", "measure", "needed")

    def __init__(self, measure: Measure, needed: float | None = None) -> None:
        self.measure = measure
        self._grows = needed is None
        self.needed = 0.0 if needed is None else needed

    def refused(self) -> None:
        """The answer was no, as things are now."""
        if self._grows:
            self.needed = math.nextafter(self.measure(), math.inf)  # shares of queues have fractions


@dataclass(slots=True)
class RetryHint:
    """What a plugin says of its refusal: a number to ask for in later sessions, too, and how much is needed for one
    more pod or job. `name` is the same for all that measure the same."""

    measure: Measure
    needed: float
    name: Hashable


STANDS = RetryHint(lambda: 0.0, 1.0, "stands")
"""Of what does not loosen by itself: it takes a change of the queue or of the configuration."""


@dataclass(slots=True)
class Blocked:
    """Why `action` had nothing for a job, and would have nothing now."""

    action: str
    queue: Queue
    conditions: tuple[RetryCondition, ...]
    may_be_bad_luck: bool  # another choice among equal nodes could have ended otherwise

    def stands(self) -> bool:
        for condition in self.conditions:  # noqa: SIM110 (asked for many jobs: a loop costs half of all())
            if condition.measure() >= condition.needed:
                return False
        return True


Ground = RetryCondition  # the released names
Lack = RetryHint
