"""Volume score: with the feature gate StorageCapacityScoring, prefers nodes whose storage is used least.

`volumebinding.shape` sets another preference, and `volumebinding.weight` multiplies the score. Spec 06 §2.15.
"""

from collections.abc import Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

import msgspec
import numpy as np

from vcsched.framework.plugin import Ask, Nodes, Plugin
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

_FULL = 100


class Point(msgspec.Struct, frozen=True):
    """One point of `volumebinding.shape`: the score, from 0 to 10, at a storage utilisation in percent."""

    utilization: int = 0
    score: int = 0


DEFAULT = (Point(0, 10), Point(_FULL, 0))


class VolumeScore:
    """The score that ranks nodes by the utilisation of their storage. One instance is kept per plugin."""

    def __init__(self, args: Arguments) -> None:
        self._weight = args.typed(
            "volumebinding.weight", int, 1, about="Factor of the storage score (gate StorageCapacityScoring)."
        )
        shape = args.typed(
            "volumebinding.shape",
            list[Point],
            [],
            about="Points {utilization, score} of the storage score, by rising utilization.",
        )
        if any(a.utilization >= b.utilization for a, b in pairwise(shape)):
            shape = args.unusable("volumebinding.shape", shape, "sorted by utilization", [])
        self._shape = shape or DEFAULT

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._storage = ssn.part(Storage)
        if ssn.options.scores_capacity:
            ssn.batch_node_order.add(plugin, vector=self.score, applies=self.applies)

    def applies(self, ask: Ask) -> bool:
        """Return whether the storage score applies to a pod.

        It does if an unbound claim of the pod has a storage class that has free volumes or reports its capacity.
        """
        need, storage = ask.shape.need, self._storage
        names = [] if need is None else [requirement.class_name for requirement in need.requirements]
        return any(name in storage.pools or storage.offers.counts(name) for name in names)

    def score(self, ask: Ask, nodes: Nodes) -> FloatArray:
        return np.array(
            [0.0 if node is None else self._of(self._storage.usage(ask.task, node)) for node in nodes.objects()]
        )

    def _of(self, usage: Sequence[tuple[int, int]]) -> float:
        """Return a node's score, times the weight. `usage` has a (requested, available) pair for each storage class.

        The scores of the classes are averaged.
        """
        if not usage:
            return 0.0
        scores = [score_of(self._shape, asked, there) for asked, there in usage]
        return float(self._weight * round(sum(scores) / len(scores)))


def score_of(shape: Sequence[Point], asked: int, there: int) -> int:
    """Return the score, 0 to 100, for requesting the amount `asked` of the available storage `there`.

    The score for that utilisation is interpolated linearly between the points of `shape`.
    """
    used = _FULL if there == 0 or asked > there else asked * _FULL // there
    if used <= shape[0].utilization:
        return 10 * shape[0].score
    for a, b in pairwise(shape):
        if used <= b.utilization:
            return 10 * a.score + int(
                10 * (b.score - a.score) * (used - a.utilization) / (b.utilization - a.utilization)
            )
    return 10 * shape[-1].score
