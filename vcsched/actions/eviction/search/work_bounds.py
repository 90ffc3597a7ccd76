"""Lower bounds on the work that evictions would destroy on each node. Nodes with a high bound then need no dry run."""

from math import inf
from operator import truediv
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.eviction.search.cost import Pricing
from vcsched.model.work import MINUTE_S
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.actions.eviction.search.cost import PricedUnit
    from vcsched.columns.table import BoolArray, FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_TERMS = 7


class WorkBounds:
    """Computes lower bounds on the work that evictions destroy, from a cached summary of each node's victims.

    The key is a resource and a node's row. The value is the result of `_terms`, which does not change with time. It is
    computed on first use, and is valid until the victim index calls `forget` or the size of the cluster changes.
    """

    def __init__(self) -> None:
        self._made_for = 0, b""
        self._is_known: BoolArray = np.zeros((0, 0), dtype=np.bool_)
        self._terms: FloatArray = np.zeros((0, _TERMS, 0))

    def forget(self, rows: list[int]) -> None:
        """Mark rows whose victims may have changed."""
        self._is_known[:, [row for row in rows if row < self._made_for[0]]] = False

    def least(
        self,
        ssn: Session,
        rows: IntArray,
        shortfalls: list[tuple[int, FloatArray]],
        victims_on: Callable[[Node], list[tuple[Task, int]]],
    ) -> FloatArray:
        """Return, for each node in `rows`, a lower bound on the work that evictions destroy to free what the node
        lacks.

        `shortfalls` has pairs of a resource column and the amount that each node lacks. `victims_on` returns a node's
        possible victims. The bound is exact on a node in these cases:

        - The victims are equal.
        - The victims have the same size, and one victim is enough.
        - All victims must be evicted.
        """
        self._read(ssn, rows, [column for column, _ in shortfalls], victims_on)
        work = np.zeros(len(rows))
        for column, shortfall in shortfalls:
            latest, smallest, largest, rate, held, earlier, span = self._terms[column].take(rows, axis=1)
            minutes = np.maximum(ssn.now // MINUTE_S - latest, 0.0)
            if minutes.any() or span.any():
                short = shortfall + EPSILON
                by_count = (np.floor(shortfall / largest) + 1) * smallest * minutes
                by_amount = rate * (short * minutes + np.maximum(earlier - (held - short) * span, 0.0))
                np.maximum(work, np.where(shortfall >= 0, np.maximum(by_count, by_amount), 0.0), out=work)
        return work.astype(np.float32).astype(np.float64)  # as `cost.rounded`

    def _read(
        self, ssn: Session, rows: IntArray, columns: list[int], victims_on: Callable[[Node], list[tuple[Task, int]]]
    ) -> None:
        made_for = ssn.node_table.n, ssn.total.tobytes()
        if made_for != self._made_for:
            self._made_for = made_for
            self._is_known = np.zeros((ssn.space.width, ssn.node_table.n), dtype=np.bool_)
            self._terms = np.zeros((ssn.space.width, _TERMS, ssn.node_table.n))
        pricing = Pricing(ssn)
        for row in rows[~self._is_known[columns][:, rows].all(axis=0)].tolist():
            node = ssn.cluster_state.node_at[row]
            units = pricing.units([task for task, _ in victims_on(node)]) if node is not None else []
            for column in columns:
                self._terms[column, :, row] = _terms(units, column, ssn.now // MINUTE_S)
                self._is_known[column, row] = True


def _terms(units: list[PricedUnit], column: int, minute: float) -> tuple[float, ...]:
    """Summarize the victims of one node that hold the resource in `column`, for `WorkBounds.least`.

    Each of `units` is one victim or gang. Its *amount* is what it holds of the resource, and its *share* is its
    dominant share of the cluster. `minute` is the current unix time in minutes. The result has these values, in order:

    - the latest start;
    - the smallest share;
    - the largest amount;
    - the lowest ratio of share to amount;
    - the sum of the amounts;
    - the sum of each amount times the minutes by which its victim started before the latest start;
    - the minutes between the earliest and the latest start.
    """
    holders = [unit for unit in units if unit.amounts.get(column, 0.0) > 0]
    if not holders:
        return inf, 0.0, 1.0, 0.0, 0.0, 0.0, 0.0
    starts, amounts = [unit.since for unit in holders], [unit.amounts[column] for unit in holders]
    shares, latest = [unit.share for unit in holders], max(starts)
    last = min(latest, minute)
    earlier = sum([unit.amounts[column] * (last - unit.since) for unit in holders if unit.since < last], 0.0)
    rate = min(map(truediv, shares, amounts, strict=False))
    return latest, min(shares), max(amounts), rate, sum(amounts), earlier, max(0.0, last - min(starts))
