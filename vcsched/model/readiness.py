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
    """Tasks that hold room on a node for this scheduler."""
    return counts[ALLOCATED] + counts[BINDING] + counts[BOUND] + counts[RUNNING]


def ready(counts: Counts) -> int:
    """Tasks that count for the minimum: holding or succeeded."""
    return counts[BOUND] + counts[BINDING] + counts[RUNNING] + counts[ALLOCATED] + counts[SUCCEEDED]


def shown(counts: Counts) -> int:
    """Tasks that count for the minimum and are on nodes, as the API server shows them."""
    return counts[BOUND] + counts[RUNNING] + counts[SUCCEEDED]


def counted(counts: Counts) -> int:
    """Tasks that count for the minimum: those of `ready` (repeated here for speed) and pending ones without
    requests."""
    return counts[BOUND] + counts[BINDING] + counts[RUNNING] + counts[ALLOCATED] + counts[SUCCEEDED] + counts[STATUSES]


def waiting(counts: Counts) -> int:
    """Tasks promised room that is being freed."""
    return counts[PIPELINED]


def valid(counts: Counts) -> int:
    """Tasks that are or can still become part of the gang."""
    return ready(counts) + counts[PIPELINED] + counts[PENDING]


def scheduled(counts: Counts) -> int:
    """Tasks that are or have been on a node and are not being deleted."""
    return counts[RUNNING] + counts[BOUND] + counts[FAILED] + counts[SUCCEEDED]


def completed(counts: Counts) -> int:
    return counts[FAILED] + counts[SUCCEEDED]
