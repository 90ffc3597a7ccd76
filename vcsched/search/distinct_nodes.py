"""Lets a filter or score run once for each group of nodes whose cells in the node table are equal.

This works only for a filter or score that reads nothing but those cells, such as free resources. If it reads a label,
the node's pods or the row number, `NeedsRows` is raised, and the caller runs it again on all nodes.
"""

from typing import TYPE_CHECKING, Any, NoReturn, override

from vcsched.search.nodes import Nodes

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


class NeedsRows(Exception):
    """Raised when a rule that is evaluated for groups of equal nodes reads more than numbers of the node table."""


class DistinctNodes(Nodes):
    """A `Nodes` view with one row (a sample) for each group of equal nodes; see `columns.distinct_rows`.

    `of` maps each node row to its sample, and `living` marks the samples that stand for an existing node.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        distinct = cluster_state.distinct
        distinct.refresh(cluster_state.epoch)
        self.samples = self._table = distinct.samples
        self.k = distinct.samples.n
        self._rows = slice(0, self.k)
        self.of = distinct.of
        self.living = distinct.in_use & distinct.samples.alive[: self.k]

    @property
    @override
    def cluster(self) -> NoReturn:
        raise NeedsRows

    @property
    def world(self) -> NoReturn:
        raise NeedsRows

    @property
    @override
    def table(self) -> NoReturn:
        raise NeedsRows

    @property
    @override
    def rows(self) -> NoReturn:
        raise NeedsRows

    @override
    def label(self, key: str) -> NoReturn:
        raise NeedsRows

    @override
    def attribute(self, read: Any) -> NoReturn:
        raise NeedsRows

    @override
    def objects(self) -> NoReturn:
        raise NeedsRows
