"""What pods of other schedulers leave of the cluster to the queues."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session


def left_by_others(ssn: Session) -> FloatArray:
    """float64[C]: what is free and what queues hold; all of the cluster where the reference's sums are asked for."""
    if ssn.compat.others_hold_nothing:
        return ssn.total
    held = np.add.reduce(ssn.queue_table.alloc, axis=1)
    free = np.maximum(ssn.picture.total("future") + held, 0.0)  # below 0 where nodes have shrunk
    left: FloatArray = np.minimum(free, ssn.total)
    return left
