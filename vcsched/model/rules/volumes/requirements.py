"""What a claim wishes for, and which volumes suit it (spec 06 §2.15, "Static match" and "Provisioning")."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.model.rules.selectors import LabelRule
    from vcsched.model.rules.volumes.reach import Reach

FILESYSTEM = "Filesystem"
ONE_POD = "ReadWriteOncePod"


class Places(NamedTuple):
    """Where storage is left, by labels of nodes: any of `values` (label, its values), or any of `rules`."""

    values: tuple[tuple[str, frozenset[str]], ...]
    rules: tuple[LabelRule, ...]


class Offer(NamedTuple):
    """Where a new volume can be made: `topology` None: anywhere, `places` None: storage is not counted."""

    is_made: bool
    topology: NodeRule | None = None
    places: Places | None = None


NOTHING = Offer(is_made=False)


@dataclass(slots=True, eq=False, weakref_slot=True)
class VolumeRequirement:
    """Interned, so identity is equality: claims of one template share theirs.

    `kept`: the reach of a volume that is kept for the very claim. `offer` is where a new volume can be made. `offered`
    and `matched` grow whenever this, or which free volumes suit, may be different.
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
    """What claims ask of a volume, interned: volumes with the same are as good as each other."""

    class_name: str
    size: int
    modes: frozenset[str]
    mode: str
    attributes: str
    labels: tuple[tuple[str, str], ...]


def may_hold(wish: VolumeRequirement, traits: Traits) -> bool:
    """Whether a volume is large enough and of the right kind; all that is asked of one that is kept for the claim."""
    return traits.size >= wish.size and traits.mode == wish.mode and traits.attributes == wish.attributes


def suits(wish: VolumeRequirement, traits: Traits) -> bool:
    """Whether the claim may have any free volume like this."""
    return (
        may_hold(wish, traits)
        and wish.modes <= traits.modes
        and (wish.selector is None or wish.selector.matches(dict(traits.labels)))
    )
