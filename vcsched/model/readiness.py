"""Counts a gang's tasks for the checks against its minimum (spec 01 §3.5-3.6).

All functions take a list `counts`, which has the number of tasks in each status. Its last entry is the number of
pending best-effort tasks.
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
    """Return the number of tasks that hold resources, have succeeded, or are pending best-effort tasks.

    A placement of the gang may be committed once this number reaches the gang's minimum.
    """
    # The sum of `ready` is repeated here for speed.
    return counts[BOUND] + counts[BINDING] + counts[RUNNING] + counts[ALLOCATED] + counts[SUCCEEDED] + counts[STATUSES]


def waiting(counts: Counts) -> int:
    """Return the number of pipelined tasks, which wait for resources that are being freed."""
    return counts[PIPELINED]


def valid(counts: Counts) -> int:
    """Return the number of tasks that are or can still become part of the gang."""
    return ready(counts) + counts[PIPELINED] + counts[PENDING]


def scheduled(counts: Counts) -> int:
    """Return the number of tasks that are bound, running, succeeded or failed. Terminating tasks do not count."""
    return counts[RUNNING] + counts[BOUND] + counts[FAILED] + counts[SUCCEEDED]


def completed(counts: Counts) -> int:
    return counts[FAILED] + counts[SUCCEEDED]
