"""Counting rules of gangs: ready, waiting, valid, scheduled (spec 01 §3.5-3.6).

All functions take `counts`: tasks per status, and in the last place the pending tasks whose request is empty.
"""

from vcsched.model.status import (
    ALLOCATED,
    BINDING,
    BOUND,
    FAILED,
    PENDING,
    PIPELINED,
    RUNNING,
    STATUSES,
    SUCCEEDED,
)  # fmt: skip

Counts = list[int]


def holding(counts: Counts) -> int:
    """Return the number of tasks that hold resources on a node."""
    return counts[ALLOCATED] + counts[BINDING] + counts[BOUND] + counts[RUNNING]


def ready(counts: Counts) -> int:
    """Return the number of tasks that count towards the gang's minimum: they hold resources or have succeeded."""
    return counts[BOUND] + counts[BINDING] + counts[RUNNING] + counts[ALLOCATED] + counts[SUCCEEDED]


def shown(counts: Counts) -> int:
    """Return the number of tasks that the API server shows as bound, running or succeeded."""
    return counts[BOUND] + counts[RUNNING] + counts[SUCCEEDED]


def counted(counts: Counts) -> int:
    """Return the number of tasks that hold resources, have succeeded, or are pending without requests. The sum of
    `ready` is repeated here for speed.
    """
    return counts[BOUND] + counts[BINDING] + counts[RUNNING] + counts[ALLOCATED] + counts[SUCCEEDED] + counts[STATUSES]


def waiting(counts: Counts) -> int:
    """Return the number of pipelined tasks, which wait for resources that are being freed."""
    return counts[PIPELINED]


def valid(counts: Counts) -> int:
    """Return the number of tasks that are or can still become part of the gang."""
    return ready(counts) + counts[PIPELINED] + counts[PENDING]


def scheduled(counts: Counts) -> int:
    """Return the number of tasks that are or have been on a node and are not being deleted."""
    return counts[RUNNING] + counts[BOUND] + counts[FAILED] + counts[SUCCEEDED]


def completed(counts: Counts) -> int:
    return counts[FAILED] + counts[SUCCEEDED]
