"""The compatibility switches that concern evictions, combined into one value when the configuration is loaded.

Eviction and placement code reads these properties, and need not know which switch of `compat` each comes from.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.conf.compat import Compatibility


@dataclass(frozen=True, slots=True)
class EvictionPolicy:
    """The safeguards that apply to evictions. All are on by default, and all are off under Volcano's rules."""

    protects: bool
    """Whether critical pods, pods of higher priority and a queue's deserved share are safe from eviction, whatever the
    plugin tiers decide.
    """
    whole_gangs: bool
    """Whether a gang first loses the pods above its minimum, and is evicted as a whole if it must fall below that
    minimum.
    """
    asks_filters: bool
    """Whether all filters are evaluated again on the node as it will be without the victims."""
    keeps_nominations: bool
    """Whether the resources that evictions free are held for the preemptor.

    Victims that are still terminating then count as gone, so that the preemptor does not evict further pods.
    """
    preempt_spares: bool
    """Whether `preempt` uses free resources first, spares victims that turn out not to be needed, and remembers failed
    attempts.
    """
    reclaims_unstarted: bool
    """Whether `reclaim` also evicts pods that are bound but do not run yet, for example while they pull an image."""

    @classmethod
    def of(cls, compat: Compatibility) -> EvictionPolicy:
        """Return the policy that the compatibility switches select."""
        return cls(
            protects=compat.victim_veto == "protective",
            whole_gangs=not compat.single_pod_victims,
            asks_filters=not compat.evict_unchecked,
            keeps_nominations=not compat.evict_unchecked,
            preempt_spares=not compat.preempt_no_reprieve,
            reclaims_unstarted=compat.reclaim_node_order == "cheapest",
        )

    @property
    def reclaim_spares(self) -> bool:
        """Whether `reclaim` spares victims that turn out not to be needed. It has no switch of its own, and follows
        `asks_filters`.
        """
        return self.asks_filters
