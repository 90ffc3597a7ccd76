"""Matching: on which rows the wishes of one pod find free volumes, each its own (spec 06 §2.15, "Static match").

For most rows the numbers of volumes decide. Only where the wishes of a pod could take volumes from each other are these
dealt out one by one, smallest wish first.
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
    """Answers for all rows at once."""

    def __init__(self, pools: Mapping[str, Pool], reaching: Reaching) -> None:
        self._pools = pools
        self._reaching = reaching

    def of(self, wishes: Sequence[VolumeRequirement]) -> list[BoolArray]:
        """For each wish: bool by row, whether a volume is left for it there."""
        found: list[BoolArray] = []
        unsure = np.zeros(self._reaching.size, dtype=np.bool_)
        for wish in wishes:
            if wish.kept is not None:
                matched = np.zeros(self._reaching.size, dtype=np.bool_)
                matched[self._reaching.rows(wish.kept)] = True
            elif (pool := self._pools.get(wish.class_name)) is None:
                matched = np.zeros(self._reaching.size, dtype=np.bool_)
            else:
                counts = pool.counts(wish)
                matched = counts > 0
                rivals = sum(other.kept is None and other.class_name == wish.class_name for other in wishes)
                if rivals > 1:
                    unsure |= matched & (counts < rivals)
            found.append(matched)
        for row in np.flatnonzero(unsure).tolist():
            taken: list[Volume] = []
            for wish, matched in zip(wishes, found, strict=True):
                pool = self._pools.get(wish.class_name)
                if wish.kept is None and pool is not None:
                    volume = pool.smallest(wish, row, taken)
                    matched[row] = volume is not None
                    if volume is not None:
                        taken.append(volume)
        return found
