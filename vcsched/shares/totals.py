"""The amount to divide among the queues, and how much of its part each queue holds."""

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


def left_by_others(ssn: Session, held: list[float] | None = None) -> list[float]:
    """Return, by column, the cluster's resources that pods outside any queue leave to the queues.

    That is the queues' usage plus the usable free resources or, with `othersHoldNothing`, the usable total. `held` is
    the usage of all queues, if the caller has it.
    """
    total: list[float] = usable_total(ssn).tolist()
    if ssn.compat.others_hold_nothing:
        return total
    if held is None:
        held = ssn.queue_table.alloc.sum(axis=1).tolist()
    future: list[float] = (ssn.cluster_state.total("future") - ssn.usable.unusable).tolist()  # may be below 0
    return [min(max(free + ours, 0.0), most) for free, ours, most in zip(future, held, total, strict=True)]


def held_parts(held: FloatArray, deserved: FloatArray, tolerance: FloatArray) -> FloatArray:
    """Return each queue's highest ratio of held to deserved over its resources, by queue row."""
    parts = np.zeros_like(held)
    np.divide(held, deserved, out=parts, where=deserved >= tolerance[:, None])
    most: FloatArray = parts.max(axis=0)
    return most
