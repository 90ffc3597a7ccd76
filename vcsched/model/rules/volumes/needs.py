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

    - `problem`: why no node can take the pod until a claim changes, or "".
    - `reaches`: the node constraints of the volumes that the claims already have.
    - `nodes`: the nodes for which volumes are being provisioned.
    - `requirements`: one entry for each claim without a volume. The claims that may get an existing volume come first,
      sorted by size.
    - `made`: how many entries at the end of `requirements` are certain to get a newly provisioned volume.
    - `may_match`: whether the entries before those may find free existing volumes.
    - `volumes`: how many volumes the pod attaches to a node, by the resource that counts the volumes of each driver.
    - `shared`: the volumes that other pods use too. They may be attached already, so `volumes` leaves them out.
    - `exclusive`: the pod's ReadWriteOncePod claims that other pods name too.
    - `drivers`: the CSI drivers that the pod needs and that some nodes lack.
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
        """A counter that grows when free volumes or storage capacity change in a way that may affect this need.

        Changes of nodes or of claims do not count.
        """
        return max([max(each.offered, each.matched) for each in self.requirements], default=0)
