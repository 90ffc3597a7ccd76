"""Distinct nodes: a function of room is asked once about all nodes whose numbers are equal.

Only cells can be read here. A function that wants more of a node than its cells (the pods on it, a label, which row
it is) gets `NeedsRows`, and is called for all rows instead.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NoReturn

from vcsched.search.nodes import Nodes

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class NeedsRows(Exception):
    """Raised when a function reads more than cells."""


class DistinctNodes(Nodes):
    """One row for each sample of `columns.distinct_rows`; `of` is the sample of each node now, and `living` tells
    which samples some node is equal to."""

    def __init__(self, cluster_state: ClusterState) -> None:
        distinct = cluster_state.distinct
        distinct.refresh(cluster_state.epoch)
        self.samples = self._table = distinct.samples
        self.k = distinct.samples.n
        self._rows = slice(0, self.k)
        self.of = distinct.of
        self.living = distinct.in_use & distinct.samples.alive[: self.k]

    @property
    def cluster(self) -> NoReturn:
        raise NeedsRows

    @property
    def world(self) -> NoReturn:
        raise NeedsRows

    @property
    def table(self) -> NoReturn:
        raise NeedsRows

    @property
    def rows(self) -> NoReturn:
        raise NeedsRows

    def label(self, key: str) -> NoReturn:
        raise NeedsRows

    def attribute(self, read: Any) -> NoReturn:
        raise NeedsRows

    def objects(self) -> NoReturn:
        raise NeedsRows
