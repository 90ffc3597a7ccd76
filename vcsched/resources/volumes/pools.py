"""The free PersistentVolumes of each StorageClass, and how many of them suit a `VolumeRequirement` on each node.

Volumes with the same node affinity, size, modes and labels are interchangeable, and form one `Shelf`. Taking a volume
and putting it back restores the earlier state exactly (spec 06 §2.15, "Static match").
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
    """Interchangeable free volumes, sorted by name: they are reachable from the same nodes and have the same traits."""

    __slots__ = ("reach", "traits", "volumes")

    def __init__(self, reach: Reach, traits: Traits) -> None:
        self.reach = reach
        self.traits = traits
        self.volumes: list[Volume] = []


class Pool:
    """The free PersistentVolumes of one StorageClass, except those that are pre-bound to a claim."""

    def __init__(self, reaching: Reaching, clock: Clock) -> None:
        self._reaching = reaching
        self._clock = clock
        self._shelves: dict[tuple[Reach, Traits], Shelf] = {}
        self._at: dict[int, list[Shelf]] = {}  # by row
        self._asked: WeakSet[VolumeRequirement] = WeakSet()
        self._counts: WeakKeyDictionary[VolumeRequirement, Numbers] = WeakKeyDictionary()
        self._seen = -1

    def free(self) -> set[str]:
        """Return the names of the pool's free volumes."""
        return {volume.name for shelf in self._shelves.values() for volume in shelf.volumes}

    @property
    def shelves(self) -> list[Shelf]:
        """The pool's groups of interchangeable volumes."""
        return list(self._shelves.values())

    @property
    def asked(self) -> list[VolumeRequirement]:
        """The volume requirements for which per-node counts are cached."""
        return list(self._counts)

    def put(self, volume: Volume) -> None:
        """Add a volume that has become free to the pool."""
        key = (volume.reach, volume.traits)
        shelf = self._shelves.get(key)
        if shelf is None:
            shelf = self._shelves[key] = Shelf(*key)
            self._seen = -1
        insort(shelf.volumes, volume, key=_by_name)
        self._count(shelf, 1)

    def take(self, volume: Volume) -> None:
        """Remove a volume that is no longer free from the pool."""
        shelf = self._shelves[volume.reach, volume.traits]
        shelf.volumes.remove(volume)
        self._count(shelf, -1)

    def _count(self, shelf: Shelf, sign: int) -> None:
        for requirement in self._asked:
            if suits(requirement, shelf.traits):
                requirement.matched = self._clock.tick()
                if self._seen == self._reaching.version and (counts := self._counts.get(requirement)) is not None:
                    counts[self._reaching.rows(shelf.reach)] += sign

    # ------------------------------------------------------------------ asked

    def counts(self, requirement: VolumeRequirement) -> Numbers:
        """Return how many free volumes suit a requirement, by node row.

        The result is a cached array that changes when volumes are taken or freed, so do not keep it.
        """
        self._refresh()
        counts = self._counts.get(requirement)
        if counts is None:
            self._asked.add(requirement)
            counts = self._counts[requirement] = np.zeros(self._reaching.size, dtype=np.intp)
            for shelf in self._shelves.values():
                if shelf.volumes and suits(requirement, shelf.traits):
                    counts[self._reaching.rows(shelf.reach)] += len(shelf.volumes)
        return counts

    def smallest(self, requirement: VolumeRequirement, row: int, without: list[Volume]) -> Volume | None:
        """Return the smallest free volume that suits a requirement on the node in `row`, except those in `without`."""
        self._refresh()
        best: Volume | None = None
        for shelf in self._at.get(row, ()):
            if (best is None or shelf.traits.size < best.traits.size) and suits(requirement, shelf.traits):
                best = next((volume for volume in shelf.volumes if volume not in without), best)
        return best

    def _refresh(self) -> None:
        """Rebuild the index of volumes by node, if node labels have changed or a new group of volumes was added."""
        if self._seen == self._reaching.version:
            return
        self._seen = self._reaching.version
        self._counts.clear()
        self._at = {}
        self._shelves = {key: shelf for key, shelf in self._shelves.items() if shelf.volumes}
        for shelf in self._shelves.values():
            for row in self._reaching.rows(shelf.reach).tolist():
                self._at.setdefault(row, []).append(shelf)
