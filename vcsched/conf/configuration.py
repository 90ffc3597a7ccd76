"""The parsed form of scheduler.conf: actions, tiers of plugins, and their switches and arguments (spec 02 §6).

`conf.reader` builds these values from the text.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from math import inf
from typing import Protocol

from vcsched.conf.action_arguments import protection_limit_s
from vcsched.conf.arguments import Arguments
from vcsched.conf.compat import Compatibility
from vcsched.conf.findings import Finding

Place = tuple[int, int]


class _Preemptor(Protocol):
    def is_routed(self) -> bool: ...


@dataclass(frozen=True, slots=True)
class PluginEntry:
    """One plugin of a tier. `places` has line and column of its keys, for messages."""

    name: str
    enabled: Mapping[str, bool]  # every enable switch of spec 03 §4
    arguments: Arguments
    places: Mapping[str, Place] = field(default_factory=dict, compare=False, repr=False)

    def is_enabled(self, switch: str) -> bool:
        """Return whether a switch of this plugin entry, such as `enableJobOrder`, is on.

        Each switch enables the plugin at some extension points. Raises KeyError for an unknown switch.
        """
        return self.enabled[switch]


@dataclass(frozen=True, slots=True)
class Tier:
    """One tier of scheduler.conf: its plugins, in order."""

    plugins: tuple[PluginEntry, ...]


@dataclass(frozen=True, slots=True)
class Configuration:
    """A parsed scheduler.conf. `text` is its source, and `findings` has the warnings and non-fatal errors about it."""

    actions: tuple[str, ...]
    tiers: tuple[Tier, ...] = ()
    configurations: Mapping[str, Arguments] = field(default_factory=dict)  # action -> its arguments
    metrics: Mapping[str, str] = field(default_factory=dict)
    compatibility: Compatibility = field(default_factory=Compatibility)
    text: str = field(default="", compare=False, repr=False)
    findings: tuple[Finding, ...] = field(default=(), compare=False)
    places: Mapping[str, Place] = field(default_factory=dict, compare=False, repr=False)

    @property
    def may_evict(self) -> bool:
        """Whether an action that may evict pods is configured: any action but `enqueue`, `allocate` and `backfill`."""
        return not {"enqueue", "allocate", "backfill"}.issuperset(self.actions)

    @property
    def preempts(self) -> bool:
        """Whether some action evicts by priority within a queue."""
        return "preempt" in self.actions or "gangpreempt" in self.actions

    def lets_preempt(self, job: _Preemptor) -> bool:
        """Return whether a job may evict by priority within its queue. A routed job always may, as it could under
        kube-scheduler.
        """
        return self.preempts or job.is_routed()

    @property
    def reclaims(self) -> bool:
        """Whether some action takes back what queues have borrowed."""
        return "reclaim" in self.actions or "gangreclaim" in self.actions

    @property
    def protection_limit_s(self) -> float:
        """The protection limit of the queues for which none is stated, or infinity."""
        reclaiming = [name for name in self.actions if name in ("reclaim", "gangreclaim")]
        return min((protection_limit_s(self.arguments_of(name)) for name in reclaiming), default=inf)

    def entries(self) -> Iterator[PluginEntry]:
        """Return all plugin entries in tier order."""
        return (entry for tier in self.tiers for entry in tier.plugins)

    def arguments_of(self, action: str) -> Arguments:
        """Return the arguments of an action, empty where none are configured."""
        return self.configurations.get(action) or Arguments(owner=f"action {action}")

    def is_hierarchical(self, plugin: str) -> bool:
        """Return whether the first entry of this plugin has `enableHierarchy` on."""
        return next((e.is_enabled("enableHierarchy") for e in self.entries() if e.name == plugin), False)
