"""Counts how many pods with the same request fit on each node."""

from collections.abc import Iterable

import numpy as np

from vcsched.columns.table import FloatArray
from vcsched.search.summary import EPSILON


def slots_in(capacity: FloatArray, request: Iterable[tuple[int, float]]) -> FloatArray:
    """Return, for each node, how many pods with this request fit into its `capacity` (float64[resources, nodes]).

    `request` has pairs of a resource column and an amount. An empty request gives infinity.
    """
    slots: FloatArray | None = None
    for column, amount in request:
        if amount > 0:
            fitting = (capacity[column] + EPSILON) / amount
            slots = fitting if slots is None else np.minimum(slots, fitting, out=slots)
    if slots is None:
        return np.full(capacity.shape[1], np.inf)
    np.floor(np.maximum(slots, 0.0, out=slots), out=slots)
    return slots
