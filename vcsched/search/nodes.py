"""Nodes as filters and scores see them: many rows as arrays, or one row as floats, with the same attributes."""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.cache.sums.tables import NodeColumns, NodeSums, NodeTable
from vcsched.columns.intern import InternView
from vcsched.columns.maths import ARRAYS, FLOATS, Maths
from vcsched.columns.table import Cells, FloatArray

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster
    from vcsched.model.node import Node


class Columns:
    """Resource amounts of some nodes, by resource name: `nodes.idle["cpu"]` is float64[k].

    An unknown resource gives zeros. The arrays are the cluster state's own and not copies, so they must not be written.
    """

    __slots__ = ("_array", "_index", "_k", "_rows")

    def __init__(self, array: FloatArray, index: dict[str, int], rows: Any, k: int) -> None:
        self._array = array
        self._index = index
        self._rows = rows
        self._k = k

    def __getitem__(self, name: str) -> Any:
        column = self._index.get(name)
        if column is None:
            return np.zeros(self._k)
        amounts = self._array[column][self._rows]
        amounts.flags.writeable = False
        return amounts


class Cell:
    """Amounts of one row by resource name: `nodes.idle["cpu"]` is a float, and 0 for an unknown resource."""

    __slots__ = ("_cells", "_index", "_row")

    def __init__(self, cells: Cells, index: dict[str, int], row: int) -> None:
        self._cells = cells
        self._index = index
        self._row = row

    def __getitem__(self, name: str) -> Any:
        column = self._index.get(name)
        return 0.0 if column is None else self._cells[column][self._row]


class Shown:
    """A descriptor that exposes a column of the node table as an attribute of `Nodes` and `OneNode`."""

    def __init__(self, column: str) -> None:
        self._column = column
        self._has_amounts = column in NodeTable.AMOUNTS

    def __get__(self, nodes: Nodes, _: type[Nodes]) -> Any:
        return nodes.amounts(self._column) if self._has_amounts else nodes.number(self._column)


class Nodes(NodeColumns[Any, Any, Any]):
    """Some rows of the node table, as arrays; `OneNode` has the same attributes as floats.

    `rows` is a slice from 0 or an index array, `k` the number of rows; `NodeColumns` says which attributes there are.
    Amounts are by resource name, in milli-CPU, bytes, or the resource's own unit.
    """

    maths: Maths = ARRAYS

    def __init__(self, cluster: Cluster, rows: Any, k: int) -> None:
        self._cluster = cluster
        self._table: NodeSums = cluster.nodes
        self._rows = rows
        self.k = k

    @property
    def cluster(self) -> Cluster:
        return self._cluster

    @property
    def table(self) -> NodeSums:
        return self._table

    @property
    def rows(self) -> Any:
        return self._rows

    def amounts(self, column: str) -> Any:
        """Return the values of these nodes in a column that has an amount per resource. Index the result by resource
        name.
        """
        return Columns(getattr(self._table, column), self._table.space.index, self._rows, self.k)

    def number(self, column: str) -> Any:
        """Return the values of these nodes in a column of the node table that has a single number per node."""
        return getattr(self._table, column)[self._rows]

    # -- attributes of the node object (arrays only)

    def label(self, key: str) -> InternView[str | None]:
        """Return each node's value of a label, or None where the label is missing.

        For example, `nodes.label("zone").where(lambda v: v == "a")` is bool[k].
        """
        return self._cluster.label(key).select(self._rows)

    def attribute(self, read: Any) -> InternView[Any]:
        """Return `read(node)` for every row, interned. `read` must be a module-level function of the node object."""
        return self._cluster.attribute(read).select(self._rows)

    def objects(self) -> list[Node | None]:
        """Return the `Node` of each row, or None where a node was deleted."""
        everything = self._cluster.node_at
        if isinstance(self._rows, slice):
            return everything[self._rows]
        return [everything[row] for row in self._rows]


class OneNode(Nodes):
    """A `Nodes` view of one row, in which amounts are floats and masks are bools."""

    maths: Maths = FLOATS

    def __init__(self, cluster: Cluster, row: int) -> None:
        super().__init__(cluster, row, 1)
        self.row = row

    @override
    def amounts(self, column: str) -> Any:
        return Cell(getattr(self._table.cells, column), self._table.space.index, self.row)

    @override
    def number(self, column: str) -> Any:
        return getattr(self._table.cells, column)[self.row]

    @override
    def objects(self) -> list[Node | None]:
        return [self._cluster.node_at[self.row]]


for _column in (*NodeTable.AMOUNTS, *NodeTable.NUMBERS):
    setattr(Nodes, _column, Shown(_column))
