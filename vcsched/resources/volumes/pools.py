"""Pools: the free volumes of each class, and how many of them suit a wish on each node.

Volumes that are reached from the same nodes and have the same traits lie on one shelf: which of them is taken makes no
difference. Taking one and putting it back are exact inverses (spec 06 §2.15, "Static match").
"""

from bisect import insort
from operator import attrgetter
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary, WeakSet

import numpy as np

from vcsched.columns.counters import Numbers
from vcsched.model.rules.volumes.requirements import suits

if TYPE_CHECKING:
    from vcsched.columns.counters import Clock
    from vcsched.model.rules.volumes.objects import Volume
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import Traits, VolumeRequirement
    from vcsched.resources.volumes.reaching import Reaching

_by_name = attrgetter("name")


class Shelf:
    """Volumes as good as each other, by name."""

    __slots__ = ("reach", "traits", "volumes")

    def __init__(self, reach: Reach, traits: Traits) -> None:
        self.reach = reach
        self.traits = traits
        self.volumes: list[Volume] = []


class Pool:
    """The free volumes of one class."""

    def __init__(self, reaching: Reaching, clock: Clock) -> None:
        self._reaching = reaching
        self._clock = clock
        self._shelves: dict[tuple[Reach, Traits], Shelf] = {}
        self._at: dict[int, list[Shelf]] = {}  # by row
        self._asked: WeakSet[VolumeRequirement] = WeakSet()
        self._counts: WeakKeyDictionary[VolumeRequirement, Numbers] = WeakKeyDictionary()
        self._seen = -1

    def free(self) -> set[str]:
        """The names of its volumes."""
        return {volume.name for shelf in self._shelves.values() for volume in shelf.volumes}

    @property
    def shelves(self) -> list[Shelf]:
        """Where its volumes lie."""
        return list(self._shelves.values())

    @property
    def asked(self) -> list[VolumeRequirement]:
        """The wishes for which volumes are counted."""
        return list(self._counts)

    def put(self, volume: Volume) -> None:
        """A volume is free, or free again."""
        key = (volume.reach, volume.traits)
        shelf = self._shelves.get(key)
        if shelf is None:
            shelf = self._shelves[key] = Shelf(*key)
            self._seen = -1
        insort(shelf.volumes, volume, key=_by_name)
        self._count(shelf, 1)

    def take(self, volume: Volume) -> None:
        """A volume is free no longer."""
        shelf = self._shelves[volume.reach, volume.traits]
        shelf.volumes.remove(volume)
        self._count(shelf, -1)

    def _count(self, shelf: Shelf, sign: int) -> None:
        for wish in self._asked:
            if suits(wish, shelf.traits):
                wish.matched = self._clock.tick()
                if self._seen == self._reaching.version and (counts := self._counts.get(wish)) is not None:
                    counts[self._reaching.rows(shelf.reach)] += sign

    # ------------------------------------------------------------------ asked

    def counts(self, wish: VolumeRequirement) -> Numbers:
        """How many volumes suit the wish, by row; goes on changing, so read it at once."""
        self._refresh()
        counts = self._counts.get(wish)
        if counts is None:
            self._asked.add(wish)
            counts = self._counts[wish] = np.zeros(self._reaching.size, dtype=np.intp)
            for shelf in self._shelves.values():
                if shelf.volumes and suits(wish, shelf.traits):
                    counts[self._reaching.rows(shelf.reach)] += len(shelf.volumes)
        return counts

    def smallest(self, wish: VolumeRequirement, row: int, without: list[Volume]) -> Volume | None:
        """The smallest volume for the wish that a row reaches and that is not among some others."""
        self._refresh()
        best: Volume | None = None
        for shelf in self._at.get(row, ()):
            if (best is None or shelf.traits.size < best.traits.size) and suits(wish, shelf.traits):
                best = next((volume for volume in shelf.volumes if volume not in without), best)
        return best

    def _refresh(self) -> None:
        """Nodes have other labels, or there is a new shelf."""
        if self._seen == self._reaching.version:
            return
        self._seen = self._reaching.version
        self._counts.clear()
        self._at = {}
        self._shelves = {key: shelf for key, shelf in self._shelves.items() if shelf.volumes}
        for shelf in self._shelves.values():
            for row in self._reaching.rows(shelf.reach).tolist():
                self._at.setdefault(row, []).append(shelf)
