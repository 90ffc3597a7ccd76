"""What the claims of a pod require of a node, and of which storage.

Pods whose claims are alike have one need, and so share the answers of all filters (docs/design.md#shapes).
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.rules.volumes.objects import Claim
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import VolumeRequirement


@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Need:
    """Interned, so identity is equality.

    `problem`: why no node would do, until a claim changes. `reaches`: those of the volumes that the claims have.
    `nodes`: where volumes are being made for them. `wishes`: of the claims that have no volume, smallest first; the
    last `made` of them get a new one in any case. `may_match`: there are free volumes that others could get.
    `volumes`: how many volumes come to a node with the pod, by the resource that counts them, without those that are
    `shared` with other pods, and so may be there already. `exclusive`: claims that other pods have as well, though only
    one may use them. `drivers`: those of its volumes that some nodes lack.
    """

    problem: str
    reaches: tuple[Reach, ...]
    nodes: tuple[str, ...]
    wishes: tuple[VolumeRequirement, ...]
    made: int
    may_match: bool
    volumes: tuple[tuple[str, int], ...]
    shared: tuple[tuple[str, str], ...]
    exclusive: tuple[Claim, ...]
    drivers: tuple[str, ...] = ()

    @property
    def offered(self) -> int:
        """Grows whenever new volumes may be made elsewhere than before."""
        wishes = self.wishes
        if len(wishes) == 1:
            return wishes[0].offered
        return max([wish.offered for wish in wishes], default=0)

    @property
    def changed(self) -> int:
        """Grows whenever other nodes may do than before, though neither they nor the claims have changed."""
        return max([max(wish.offered, wish.matched) for wish in self.wishes], default=0)
