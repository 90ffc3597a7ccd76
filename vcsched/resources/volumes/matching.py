"""Finds the nodes on which each unbound claim of a pod can get a free volume (spec 06 §2.15, "Static match").

For most nodes, counting the suitable volumes is enough. On some nodes, a pod's claims could compete for the same
volumes. There the volumes are assigned one by one, smallest claim first.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.model.rules.volumes.objects import Volume
    from vcsched.model.rules.volumes.requirements import VolumeRequirement
    from vcsched.resources.volumes.pools import Pool
    from vcsched.resources.volumes.reaching import Reaching


class Matching:
    """Matches a pod's unbound claims with free PersistentVolumes, on all nodes at once."""

    def __init__(self, pools: Mapping[str, Pool], reaching: Reaching) -> None:
        self._pools = pools
        self._reaching = reaching

    def of(self, requirements: Sequence[VolumeRequirement]) -> list[BoolArray]:
        """Return one mask of node rows for each requirement. A row is True if the node has a free volume for that
        requirement.
        """
        found: list[BoolArray] = []
        unsure = np.zeros(self._reaching.size, dtype=np.bool_)
        for requirement in requirements:
            if requirement.kept is not None:
                matched = np.zeros(self._reaching.size, dtype=np.bool_)
                matched[self._reaching.rows(requirement.kept)] = True
            elif (pool := self._pools.get(requirement.class_name)) is None:
                matched = np.zeros(self._reaching.size, dtype=np.bool_)
            else:
                counts = pool.counts(requirement)
                matched = counts > 0
                rivals = sum(
                    other.kept is None and other.class_name == requirement.class_name for other in requirements
                )
                if rivals > 1:
                    unsure |= matched & (counts < rivals)
            found.append(matched)
        for row in np.flatnonzero(unsure).tolist():
            taken: list[Volume] = []
            for requirement, matched in zip(requirements, found, strict=True):
                pool = self._pools.get(requirement.class_name)
                if requirement.kept is None and pool is not None:
                    volume = pool.smallest(requirement, row, taken)
                    matched[row] = volume is not None
                    if volume is not None:
                        taken.append(volume)
        return found
