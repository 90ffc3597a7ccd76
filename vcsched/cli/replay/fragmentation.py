"""What lies free in pieces: on nodes that are in part taken, where a pod that wants a whole node finds no room."""

from array import array
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray

Moves = Sequence[tuple[float, float]]
"""Times and what changed then."""

ROUNDING = 1e-6


class Fragmentation:
    """Takes what pods hold and give back, node by node."""

    def __init__(self) -> None:
        self._moves: dict[str, array[float]] = {}  # when, how much, when, how much …

    def take(self, at_s: float, node: str, change: float) -> None:
        """A pod began (more) or ended (less) to hold room on a node."""
        self._moves.setdefault(node, array("d")).extend((at_s, change))

    def free(self, offered: Mapping[str, Moves], times: FloatArray) -> dict[str, FloatArray]:
        """Return the free amount at these times: on empty nodes, and on partly used ones."""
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
        """Return which part of the free resources lay on partly used nodes, integrated from 0 to `until_s`."""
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
    """Cut the time from 0 to `until_s` at these moments; return the start and the length of each part."""
    edges = np.unique(np.clip(np.concatenate([np.array([0.0, until_s]), *moments]), 0.0, until_s))
    return edges[:-1], np.diff(edges)


def level(moves: FloatArray, times: FloatArray) -> FloatArray:
    """The sum of all changes up to each of these times."""
    held: FloatArray = np.concatenate([[0.0], np.cumsum(moves[:, 1])])
    return held[np.searchsorted(moves[:, 0], times, "right")]
