"""The two formulas of the fairshare plugin: max-min fair shares, and queue weights adjusted for past usage."""

from collections.abc import Mapping
from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray


_LEAST = 1e-6  # part of its weight that a queue always keeps, so that it gets what the others leave


def max_min[K](total: float, needs: Mapping[K, float], weights: Mapping[K, float]) -> dict[K, float]:
    """Divide a total by weight, but give no key more than its need (spec 11 A5). A need of 0 gets no entry."""
    weight = {key: max(weights.get(key, 1.0), _LEAST) for key, need in needs.items() if need > 0 and total > 0}
    shares: dict[K, float] = {}
    left = sum(weight.values())
    for key in sorted(weight, key=lambda key: needs[key] / weight[key]):
        shares[key] = min(needs[key], total * weight[key] / max(left, weight[key]))
        total, left = total - shares[key], left - weight[key]
    return shares


def with_history(weights: FloatArray, fractions: FloatArray, history_weight: float) -> FloatArray:
    """Return the queues' weights, adjusted for the `fractions` of the cluster that they used recently (spec 11 B3).

    A queue that has used more than its weight's share gets a lower weight, and one that has used less gets a higher
    weight. `history_weight` sets how strong that effect is.
    """
    if not weights.any():
        return weights
    part = weights / weights.sum()
    adjusted: FloatArray = np.maximum(part + history_weight * (part - fractions), part * _LEAST)
    return np.where(part > 0, adjusted, 0.0)
