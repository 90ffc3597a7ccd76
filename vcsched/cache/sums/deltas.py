"""Deltas: precomputed vectors that add a task's request to all sums in one row of a table at once.

A placement changes thirty cells of three tables. Changing them one by one would cost more than the rest of the
placement; adding one vector per row costs half a microsecond (`columns.table`). Amounts are whole numbers, so the
floating-point sums stay exact.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import FloatArray
from vcsched.model.task import Request

if TYPE_CHECKING:
    from vcsched.columns.table import Table

LIMIT = 2_000  # requests whose vectors are kept


class Deltas(dict[Request, FloatArray]):
    """Cache of the vector that a request adds to a row of a table, read as `deltas[request]`.

    `signs` maps each affected sum to the factor with which the request counts in it, as in `{"used": 1, "idle": -1}`.
    If `counts_pods` is set, the vector also updates a node's pod count and its `view_nonzero_*` sums, which Kubernetes'
    scores read. The cache is emptied when it is full or a resource column is added.
    """

    def __init__(self, table: Table, signs: Mapping[str, int], *, counts_pods: bool = False) -> None:
        super().__init__()
        self._table = table
        self._signs = signs
        self._counts_pods = counts_pods
        table.space.on_growth(lambda width: self.clear())

    def __missing__(self, request: Request) -> FloatArray:
        if len(self) >= LIMIT:
            self.clear()
        amounts = {
            name: {column: sign * amount for column, amount in counted_in(name, request).items}
            for name, sign in self._signs.items()
        }
        numbers: dict[str, float] = {}
        if self._counts_pods:
            numbers = {
                "view_pods": 1.0,
                "view_nonzero_cpu": request.nonzero_cpu,
                "view_nonzero_memory": request.nonzero_memory,
            }
        vector = self[request] = self._table.vector(amounts, numbers)
        return vector

    def __bool__(self) -> bool:
        return len(self) > 0


def counted_in(column: str, request: Request) -> Request:
    """Return the request to add to the sum named `column`.

    The sum `requested` is a queue's demand, which caps the queue's share. For that sum, return the most that the pod
    can take of each resource and GPU type. For any other sum, return `request` itself.
    """
    return request.as_demand() if column == "requested" else request


def add(block: FloatArray, row: int, delta: FloatArray, sign: float) -> None:
    """Add a delta to a row of a table's block (`sign` 1) or take it away (-1)."""
    sums = block[:, row]
    (np.add if sign > 0 else np.subtract)(sums, delta, sums)
