"""What the claims of a pod require of a node, and which storage they need.

Pods whose claims are alike share one `Need`, and so share the results of all filters (docs/design.md#shapes).
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.rules.volumes.objects import Claim
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import VolumeRequirement


@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Need:
    """What a pod's volume claims require of a node. Equal needs share one instance.

    `problem` says why no node can take the pod until a claim changes, or is "". `reaches` has the node constraints of
    the claims' existing volumes, and `nodes` the nodes for which volumes are being provisioned.

    `requirements` are those of the claims without a volume, smallest first; the last `made` of them always get a new
    volume. `may_match` says that there are free volumes that the others could get.

    `volumes` counts the volumes that the pod attaches to a node, by the resource that limits them. It leaves out the
    volumes in `shared`, which other pods use too and which may be attached already. `exclusive` has the claims that
    other pods also name although only one pod may use them. `drivers` has the CSI drivers of the pod's volumes that
    some nodes lack.
    """

    problem: str
    reaches: tuple[Reach, ...]
    nodes: tuple[str, ...]
    requirements: tuple[VolumeRequirement, ...]
    made: int
    may_match: bool
    volumes: tuple[tuple[str, int], ...]
    shared: tuple[tuple[str, str], ...]
    exclusive: tuple[Claim, ...]
    drivers: tuple[str, ...] = ()

    @property
    def offered(self) -> int:
        """A counter that grows whenever the set of nodes where the needed volumes can be provisioned may have
        changed.
        """
        requirements = self.requirements
        if len(requirements) == 1:
            return requirements[0].offered
        return max([each.offered for each in requirements], default=0)

    @property
    def changed(self) -> int:
        """A counter that grows whenever a change of storage, and not of nodes or claims, may have changed which nodes
        meet this need.
        """
        return max([max(each.offered, each.matched) for each in self.requirements], default=0)
