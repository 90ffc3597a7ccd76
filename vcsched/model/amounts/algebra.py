"""Arithmetic of amounts by name, one object at a time; an absent resource is 0.

What is asked of many rows at once is done on columns instead. Nothing here changes its arguments, except
`add_into`. Spec 01 §1.4-1.5.
"""

from collections.abc import Mapping
from functools import lru_cache

from vcsched.kube.keys import CPU, MEMORY, PODS
from vcsched.model.amounts.resources import Amounts, scale

AmountsView = Mapping[str, float]


@lru_cache(maxsize=4096)
def tolerance(name: str) -> float:
    """Smaller differences are ignored; it is 0.1 in the specification's unit."""
    return 0.1 / scale(name)


def add(left: AmountsView, right: AmountsView) -> Amounts:
    """Sum; has every resource of either."""
    total = dict(left)
    add_into(total, right)
    return total


def add_into(total: Amounts, more: AmountsView) -> None:
    """Add `more` to `total` in place."""
    for name, amount in more.items():
        total[name] = total.get(name, 0.0) + amount


def set_max(left: AmountsView, right: AmountsView) -> Amounts:
    """The larger of each; a scalar that only one side has keeps its value."""
    top = dict(left)
    for name, amount in right.items():
        if name in (CPU, MEMORY):
            top[name] = max(top.get(name, 0.0), amount)
        elif name not in top or amount > top[name]:
            top[name] = amount
    return top


def is_empty(held: AmountsView) -> bool:
    """Whether all amounts except pods are 0."""
    return all(name == PODS or amount < tolerance(name) for name, amount in held.items())
