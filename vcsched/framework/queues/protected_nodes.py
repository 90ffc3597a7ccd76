"""Confines a queue's protected GPU pods to as many nodes as its own share fills, for `framework.protected_share`.

Reclaim cannot empty a node with one protected pod, so all GPUs of that node count. The share is rounded up to whole
nodes: without the largest one, the occupied nodes must have less than the share.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Final

import numpy as np

if TYPE_CHECKING:
    from collections.abc import Collection

    from vcsched.columns.table import BoolArray, FloatArray

_POINTS: Final = 10_000.0  # `fragmentation` gives 1,000 for a device


class Occupied:
    """The nodes on which some pods use the GPUs of one column. `pods` has their number by row."""

    def __init__(self, gpus: memoryview[float]) -> None:
        self.pods: dict[int, int] = {}
        self._gpus = gpus
        self._sizes: dict[float, int] = {}  # the number of these nodes by their GPUs

    def count(self, row: int, sign: int) -> None:
        """Add a pod to a node, or with -1 remove one."""
        before, size = self.pods.pop(row, 0), self._gpus[row]
        if before + sign > 0:
            self.pods[row] = before + sign
        if nodes := self._sizes.pop(size, 0) + int(row in self.pods) - int(before > 0):
            self._sizes[size] = nodes

    def too_large(self, share: float) -> float:
        """Return the size from which a further node exceeds a share: 0 or less if these nodes exceed it already."""
        left = share - sum([size * nodes for size, nodes in self._sizes.items()], 0.0)
        return inf if left > 0 or not self._sizes else left + max(self._sizes)

    def refused(self, share: float, gpus: FloatArray) -> BoolArray:
        """Return the rows that a further pod may not use, given the GPUs of all nodes."""
        refused = (gpus > 0) & (gpus >= self.too_large(share))
        refused[list(self.pods)] = False
        return refused


def packing_scores(
    gpus: FloatArray, free: FloatArray, left: float, own: Collection[int], of_all: Collection[int]
) -> FloatArray:
    """Return the score of each row for a protected pod. The nodes that its queue occupies come first. It cannot
    exchange a further one, so that should hold what is `left` of the share. Among equals, queues share a node."""
    points: FloatArray = 100 * np.clip(free / np.maximum(np.minimum(gpus, left), 1.0), 0.0, 1.0)
    points[list(of_all)] += 1
    points[list(own)] = 200
    return points * _POINTS
