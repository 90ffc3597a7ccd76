"""Node sets: the nodes to which a placement is restricted, as a value that caches can use as a key."""

from collections.abc import Iterable
from typing import Final, override

import numpy as np

from vcsched.columns.table import BoolArray, IntArray


class NodeSet:
    """An immutable set of rows of the node table, such as a topology domain. Sets with the same rows are equal.

    `rows` is ascending, or None for `ALL_NODES`, which also contains nodes that join later. The row of a deleted node
    is reused, so the owner of a set builds a new one when its members change. Building takes time linear in the number
    of nodes; hashing, and comparing a set with itself, take constant time.
    """

    __slots__ = ("_hash", "_key", "_mask", "rows")

    def __init__(self, rows: Iterable[int] | None) -> None:
        self.rows: IntArray | None = None
        self._key: bytes | None = None
        self._mask: BoolArray = np.ones(1, dtype=np.bool_)  # by row; the last cell stands for all higher rows
        if rows is not None:
            members = self.rows = np.unique(np.fromiter(rows, np.int64))
            if len(members) and members[0] < 0:
                raise ValueError(f"a node set has the row {members[0]}; rows must be 0 or more")
            members.flags.writeable = False
            self._key = members.tobytes()
            self._mask = np.zeros(int(members.max(initial=-1)) + 2, dtype=np.bool_)
            self._mask[members] = True
        self._hash = hash(self._key)

    @override
    def __hash__(self) -> int:
        return self._hash

    @override
    def __eq__(self, other: object) -> bool:
        return isinstance(other, NodeSet) and self._key == other._key

    def __contains__(self, row: int) -> bool:
        return self.rows is None or bool(self._mask[min(row, len(self._mask) - 1)])

    @override
    def __repr__(self) -> str:
        return "ALL_NODES" if self.rows is None else f"NodeSet({self.rows.tolist()})"

    def among(self, rows: IntArray) -> IntArray:
        """Return those of `rows` that are in the set, in their order."""
        return rows if self.rows is None else rows[self._mask.take(rows, mode="clip")]


ALL_NODES: Final = NodeSet(None)
"""The set of all nodes of the cluster."""
