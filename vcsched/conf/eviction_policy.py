"""How carefully evictions are made: the compatibility switches that concern them, as one value made at load.

Eviction and placement ask what is meant here, not which switch of `compat` it comes from.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.conf.compat import Compatibility


@dataclass(frozen=True, slots=True)
class EvictionPolicy:
    """All true by default; under Volcano's rules none is."""

    protects: bool
    """Critical pods, higher priorities and what queues deserve are out of reach, whatever the tiers say."""
    whole_gangs: bool
    """What a gang can spare goes first; one that must fall below its minimum goes whole."""
    asks_filters: bool
    """All filters are asked again on the node as it will be without the victims."""
    keeps_nominations: bool
    """Room made for somebody is kept for them, and pods that are leaving it count as gone."""
    preempt_spares: bool
    """preempt takes room that is free first, gives back whoever is not needed, and remembers what was in vain."""

    @classmethod
    def of(cls, compat: Compatibility) -> EvictionPolicy:
        """As the switches say."""
        return cls(
            protects=compat.victim_veto == "protective",
            whole_gangs=not compat.single_pod_victims,
            asks_filters=not compat.evict_unchecked,
            keeps_nominations=not compat.evict_unchecked,
            preempt_spares=not compat.preempt_no_reprieve,
        )

    @property
    def reclaim_spares(self) -> bool:
        """The same for reclaim, which has no switch of its own for it."""
        return self.asks_filters
