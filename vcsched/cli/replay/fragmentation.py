"""Measures fragmentation: the free resources on partly used nodes, which a pod that needs a whole node cannot use."""

from array import array
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray

Moves = Sequence[tuple[float, float]]
"""Pairs of a time and the change of an amount at that time."""

ROUNDING = 1e-6


class Fragmentation:
    """Tracks the use of each node over time, to tell free resources on empty nodes from those on partly used ones."""

    def __init__(self) -> None:
        self._moves: dict[str, array[float]] = {}  # when, how much, when, how much …

    def take(self, at_s: float, node: str, change: float) -> None:
        """Record that a pod took (`change` > 0) or released (`change` < 0) resources on a node."""
        self._moves.setdefault(node, array("d")).extend((at_s, change))

    def free(self, offered: Mapping[str, Moves], times: FloatArray) -> dict[str, FloatArray]:
        """Return two time series of the free amount at `times`: that on empty nodes, and that on partly used nodes.

        `offered` has the changes of each node's allocatable amount over time.
        """
        whole, pieces = np.zeros(len(times)), np.zeros(len(times))
        for node, moves in offered.items():
            held = np.array(self._moves.get(node, ())).reshape(-1, 2)
            used, has = level(held, times), level(np.array(moves), times)
            left = np.maximum(has - used, 0.0)
            is_used = used > ROUNDING
            whole += np.where(is_used, 0.0, left)
            pieces += np.where(is_used, left, 0.0)
        return {"on empty nodes": whole, "on partly used nodes": pieces}

    def part_in_pieces(self, offered: Mapping[str, Moves], until_s: float) -> float:
        """Return which fraction of all free resources was on partly used nodes, over the time from 0 to `until_s`.

        `offered` has the changes of each node's allocatable amount over time.
        """
        free = pieces = 0.0
        for node, moves in offered.items():
            held, changes = np.array(self._moves.get(node, ())).reshape(-1, 2), np.array(moves)
            times, spans = steps(until_s, held[:, 0], changes[:, 0])
            used = level(held, times)
            left = np.maximum(level(changes, times) - used, 0.0) * spans
            free += float(left.sum())
            pieces += float(left[used > ROUNDING].sum())
        return pieces / free if free else 0.0


def steps(until_s: float, *moments: FloatArray) -> tuple[FloatArray, FloatArray]:
    """Split the time from 0 to `until_s` into intervals, at each of `moments`.

    Return the starts and the lengths of the intervals.
    """
    edges = np.unique(np.clip(np.concatenate([np.array([0.0, until_s]), *moments]), 0.0, until_s))
    return edges[:-1], np.diff(edges)


def level(moves: FloatArray, times: FloatArray) -> FloatArray:
    """Return the value of an amount at each of `times`. `moves` has rows of a time and a change, sorted by time."""
    held: FloatArray = np.concatenate([[0.0], np.cumsum(moves[:, 1])])
    return held[np.searchsorted(moves[:, 0], times, "right")]
