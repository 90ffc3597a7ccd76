"""Arithmetic on dictionaries from resource name to amount. An absent resource counts as 0.

These functions handle the amounts of one pod, job or node at a time. Computations over many objects use the numpy
tables instead. Only `add_into` changes an argument. Spec 01 §1.4-1.5.
"""

from collections.abc import Mapping
from functools import lru_cache

from vcsched.kube.keys import CPU, MEMORY, PODS
from vcsched.model.amounts.resources import Amounts, scale

AmountsView = Mapping[str, float]


@lru_cache(maxsize=4096)
def tolerance(name: str) -> float:
    """Return the difference below which two amounts of a resource count as equal.

    This is Volcano's threshold of 0.1, converted to the unit in which vcsched counts the resource.
    """
    return 0.1 / scale(name)


def add(left: AmountsView, right: AmountsView) -> Amounts:
    """Return the sum, which has every resource that either side has."""
    total = dict(left)
    add_into(total, right)
    return total


def add_into(total: Amounts, more: AmountsView) -> None:
    """Add `more` to `total` in place."""
    for name, amount in more.items():
        total[name] = total.get(name, 0.0) + amount


def set_max(left: AmountsView, right: AmountsView) -> Amounts:
    """Return, for each resource, the larger of its amounts in `left` and `right`.

    A resource that is in only one of the two keeps its amount.
    """
    top = dict(left)
    for name, amount in right.items():
        if name in (CPU, MEMORY):
            top[name] = max(top.get(name, 0.0), amount)
        elif name not in top or amount > top[name]:
            top[name] = amount
    return top


def is_empty(held: AmountsView) -> bool:
    """Return whether all amounts in `held` are 0. The resource `pods` is ignored."""
    return all(name == PODS or amount < tolerance(name) for name, amount in held.items())
