"""Caches the results of filters and scores, so that nodes with equal free resources share one evaluation.

A filter or score with `reads="room"` is a formula over a few cells of a node's row. The first time it runs, the cells
that it reads are recorded. From then on, the values of those cells are the key of a cache. Clusters usually have few
kinds of nodes and few sizes of pods, so most lookups are hits. A filter or score that reads more than cells, such as
the pods on a node, is called every time.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, override

from vcsched.search.nodes import Cell, OneNode

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster, NodeSums

Footprint = tuple[tuple[str, int], ...]
"""The cells of a node's row that filters or scores read, in a fixed order.

Each is a pair of a column name of the node table and a resource's column index. The index is -1 for a column that has
just one number per node.
"""


def cells_of(table: NodeSums, footprint: Iterable[tuple[str, int]]) -> list[Any]:
    """Return a memoryview, indexed by node row, for each (column name, resource index) pair in `footprint`.

    The views are valid until the table grows.
    """
    named = [(getattr(table.cells, name), column) for name, column in footprint]
    return [columns[column] if column >= 0 else columns for columns, column in named]


class NotingNode(OneNode):
    """A view of one node that records which table cells a rule reads.

    `read` collects the cells, and `only_cells` becomes False if the rule reads anything else.
    """

    def __init__(self, cluster: Cluster, row: int) -> None:
        super().__init__(cluster, row)
        self.read: set[tuple[str, int]] = set()
        self.only_cells = True

    @override
    def amounts(self, column: str) -> Any:
        return _NotingCell(self, column)

    @override
    def number(self, column: str) -> Any:
        self.read.add((column, -1))
        return super().number(column)

    @property
    @override
    def rows(self) -> Any:
        self.only_cells = False
        return self.row

    @override
    def objects(self) -> Any:
        self.only_cells = False
        return super().objects()

    @override
    def label(self, key: str) -> Any:
        self.only_cells = False
        return super().label(key)

    @override
    def attribute(self, read: Any) -> Any:
        self.only_cells = False
        return super().attribute(read)


class _NotingCell(Cell):
    __slots__ = ("_name", "_node")

    def __init__(self, node: NotingNode, name: str) -> None:
        super().__init__(getattr(node.table.cells, name), node.table.space.index, node.row)
        self._node = node
        self._name = name

    @override
    def __getitem__(self, resource: str) -> Any:
        column = self._node.table.space.index.get(resource)
        if column is not None:
            self._node.read.add((self._name, column))
        return super().__getitem__(resource)


class RoomMemo:
    """Cache of the results of one shape's filters, or of its scores, that read a node's free resources.

    The key is the values of the table cells that they read, which `footprint` lists. The key contains all inputs, so
    entries never go stale. The cache is emptied when it has `limit` entries.
    """

    __slots__ = ("_cells", "_grown", "answers", "footprint", "is_noted", "limit")

    def __init__(self, limit: int = 8_000) -> None:
        self.answers: dict[tuple[Any, ...], Any] = {}
        self.limit = limit
        self.footprint: Footprint = ()
        self.is_noted = False
        self._cells: list[Any] = []
        self._grown: tuple[int, int] | None = None

    def note(self, read: set[tuple[str, int]]) -> None:
        """Set which table cells make up a cache key. `read` has the cells that the filters or scores read in their
        first run.
        """
        self.footprint, self.is_noted = tuple(sorted(read)), True
        self._grown = None

    def key(self, cluster: Cluster, row: int) -> tuple[Any, ...]:
        """Return the cache key of a node: the current values of those of its table cells that the filters or scores
        read.
        """
        table = cluster.nodes
        grown = (table.capacity, table.space.width)
        if grown != self._grown:
            self._grown = grown
            self._cells = cells_of(table, self.footprint)
        return tuple([cells[row] for cells in self._cells])

    def keep(self, key: tuple[Any, ...], answer: Any) -> None:
        """Store a result, emptying the cache first if it is full."""
        if len(self.answers) >= self.limit:
            self.answers.clear()
        self.answers[key] = answer
