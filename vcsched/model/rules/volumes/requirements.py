"""What an unbound claim requires of its volume, and which volumes suit it (spec 06 §2.15, "Static match" and
"Provisioning").
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.model.rules.selectors import LabelRule
    from vcsched.model.rules.volumes.reach import Reach

FILESYSTEM = "Filesystem"
ONE_POD = "ReadWriteOncePod"


class Places(NamedTuple):
    """The nodes for which a CSI driver reports enough storage capacity to provision a volume.

    A node qualifies if it matches one of the `rules`, or has one of the labels in `values`. That field has (label key,
    accepted values) pairs.
    """

    values: tuple[tuple[str, frozenset[str]], ...]
    rules: tuple[LabelRule, ...]


class Offer(NamedTuple):
    """Says whether a new volume can be provisioned for a claim, and for which nodes.

    - `is_made`: whether the claim's StorageClass provisions volumes at all.
    - `topology`: the class's `allowedTopologies`; None if any node is allowed.
    - `places`: the nodes with enough storage capacity left; None if capacity is not tracked.
    """

    is_made: bool
    topology: NodeRule | None = None
    places: Places | None = None


NOTHING = Offer(is_made=False)


@dataclass(slots=True, eq=False, weakref_slot=True)
class VolumeRequirement:
    """What an unbound claim requires of its volume.

    Equal requirements, such as those from one claim template, share one instance.

    - `kept`: if a volume is pre-bound to the claim, the nodes that can use that volume.
    - `offer`: where a new volume can be provisioned.
    - `offered`: a counter that grows whenever `offer` may have changed.
    - `matched`: a counter that grows whenever the set of suitable free volumes may have changed.
    """

    class_name: str
    size: int  # bytes; 0: any
    modes: frozenset[str]
    mode: str
    attributes: str  # name of the VolumeAttributesClass
    selector: LabelRule | None
    kept: Reach | None = None
    offer: Offer = NOTHING
    offered: int = 0
    matched: int = 0


@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Traits:
    """The properties of a volume that claims are matched against. Volumes with equal traits share one instance, and are
    interchangeable.
    """

    class_name: str
    size: int
    modes: frozenset[str]
    mode: str
    attributes: str
    labels: tuple[tuple[str, str], ...]


def may_hold(requirement: VolumeRequirement, traits: Traits) -> bool:
    """Return whether a volume has the size, volume mode and attributes class that a claim requires.

    These checks are enough for a volume that is pre-bound to the claim. Use `suits` for any other volume.
    """
    return (
        traits.size >= requirement.size
        and traits.mode == requirement.mode
        and traits.attributes == requirement.attributes
    )


def suits(requirement: VolumeRequirement, traits: Traits) -> bool:
    """Return whether a free volume with these traits meets the requirement, including its access modes and selector."""
    return (
        may_hold(requirement, traits)
        and requirement.modes <= traits.modes
        and (requirement.selector is None or requirement.selector.matches(dict(traits.labels)))
    )
