"""Keeps borrowers from unused guarantees. Each queue's own limit leaves them free, but several queues together could
still take them."""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray


def left_to_borrow(total: float, held: FloatArray, guarantees: FloatArray, row: int) -> float:
    """Return how much more of one resource the queue in a row may take; infinity if the others use their guarantees.
    The arrays are by queue row."""
    unused = np.maximum(guarantees - held[: len(guarantees)], 0.0)
    unused[row] = 0.0
    return float(total - held.sum() - unused.sum()) if unused.any() else inf
