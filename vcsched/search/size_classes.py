"""Size classes: pod requests, rounded down to a few standard sizes.

Blocked jobs with thousands of different requests then share a few retry conditions. A class is never larger than its
requests, so while no node has the class's amounts free, none of these jobs needs to be retried.
"""

from math import floor, frexp, ldexp
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.model.waiting.blocked import RetryHint
from vcsched.search.openings import ONE_BY_ONE
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.task import Request

_BITS: Final = 2  # significant bits of an amount


def size_class_hint(state: ClusterState, request: Request) -> RetryHint:
    """Return a retry hint that is met while some node has enough free resources for `request`, rounded down to its size
    class.
    """
    amounts = tuple([(column, _rounded_down(amount) - EPSILON) for column, amount in request.items if amount])
    return RetryHint(_SizeClass(state, amounts).nodes, 1.0, ("size class", amounts))


def _rounded_down(amount: float) -> float:
    fraction, exponent = frexp(amount)
    return ldexp(floor(ldexp(fraction, _BITS)), exponent - _BITS)


class _SizeClass:
    """Counts the nodes that have at least `amounts` free. Only the nodes that have changed are checked again."""

    def __init__(self, state: ClusterState, amounts: tuple[tuple[int, float], ...]) -> None:
        self._state, self._amounts = state, amounts
        self._position = -1
        self._fits = bytearray()  # by row
        self._count = 0

    def nodes(self) -> float:
        log = self._state.room_log
        if self._position != log.position:
            changed = log.few_since(self._position, ONE_BY_ONE)
            if changed is None or len(self._fits) != self._state.nodes.n:
                self._read_all()
            else:
                self._read(changed)
            self._position = log.position
        return float(self._count)

    def _read(self, rows: list[int]) -> None:
        future = self._state.nodes.cells.future
        for row in rows:
            fits = 1
            for column, amount in self._amounts:
                if future[column][row] < amount:
                    fits = 0
                    break
            self._count += fits - self._fits[row]
            self._fits[row] = fits

    def _read_all(self) -> None:
        table = self._state.nodes
        fits = table.alive[: table.n]
        for column, amount in self._amounts:
            fits = fits & (table.future[column, : table.n] >= amount)
        self._fits, self._count = bytearray(fits.tobytes()), int(np.count_nonzero(fits))
