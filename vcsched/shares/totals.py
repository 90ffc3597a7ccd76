"""Computes the resources to divide among the queues, and the fraction of its share that each queue holds."""

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session


def usable_total(ssn: Session) -> FloatArray:
    """Return the cluster's resources by column, without idle ones that no pending pod can use."""
    ssn.usable.refresh()
    total: FloatArray = ssn.total - ssn.usable.unusable
    return total


def available_to_queues(ssn: Session, held: list[float] | None = None) -> list[float]:
    """Return the resources that are available to the queues, by column.

    That is what the queues hold, plus the free resources that pods can use. So what pods outside any queue hold, such
    as the pods of other schedulers, is excluded. The switch `othersHoldNothing` includes it.

    `held` is the total usage of all queues. It is computed if the caller does not pass it.
    """
    total: list[float] = usable_total(ssn).tolist()
    if ssn.compat.others_hold_nothing:
        return total
    if held is None:
        held = ssn.queue_table.alloc.sum(axis=1).tolist()
    future: list[float] = (ssn.cluster_state.total("future") - ssn.usable.unusable).tolist()  # may be below 0
    return [min(max(free + ours, 0.0), most) for free, ours, most in zip(future, held, total, strict=True)]


def share_ratios(held: FloatArray, deserved: FloatArray, tolerance: FloatArray) -> FloatArray:
    """Return the fraction of its share that each queue holds, by queue row, in the resource where that is highest."""
    parts = np.zeros_like(held)
    np.divide(held, deserved, out=parts, where=deserved >= tolerance[:, None])
    most: FloatArray = parts.max(axis=0)
    return most
