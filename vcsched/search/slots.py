"""How many pods with one request fit given amounts of nodes."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np

from vcsched.columns.table import FloatArray
from vcsched.search.summary import EPSILON


def slots_in(capacity: FloatArray, request: Iterable[tuple[int, float]]) -> FloatArray:
    """Return for each node how many such pods fit `capacity` (float64[C, k]); infinity if they request nothing.
    `request` has pairs of a resource column and an amount."""
    slots: FloatArray = np.full(capacity.shape[1], np.inf)
    for column, amount in request:
        if amount > 0:
            np.minimum(slots, (capacity[column] + EPSILON) / amount, out=slots)
    np.floor(np.maximum(slots, 0.0, out=slots), out=slots)
    return slots
