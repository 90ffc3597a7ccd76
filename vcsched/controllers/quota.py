"""Computes what a pod counts against a ResourceQuota.

A PodGroup's `minResources` uses the same resource names (spec 08 §1.4).
"""

import math
from collections.abc import Iterable, Mapping
from fractions import Fraction

from vcsched.controllers.objects import Obj, at
from vcsched.kube import keys
from vcsched.model.amounts.quantity import MAX_INT, exact

Amounts = dict[str, Fraction]

_LIMITED = (keys.CPU, keys.MEMORY, keys.EPHEMERAL_STORAGE)


def amounts(quantities: Mapping[str, str | int | float] | None) -> Amounts:
    """Read a resource list. Raises `QuantityError`."""
    return {name: exact(value) for name, value in (quantities or {}).items()}


def total(terms: Iterable[tuple[int | Fraction, Amounts]]) -> Amounts:
    """Return the sum of amounts, each multiplied by its count."""
    result: Amounts = {}
    for count, term in terms:
        if count:
            for name, amount in term.items():
                result[name] = result.get(name, 0) + count * amount
    return result


def pod_usage(spec: Obj) -> Amounts:
    """Return the quota usage of a pod spec. Raises `QuantityError`."""
    usage = {keys.PODS: Fraction(1), "count/pods": Fraction(1)}
    for name, amount in _pod_total(spec, "requests").items():
        usage[name] = usage[f"requests.{name}"] = amount
    usage |= {f"limits.{name}": amount for name, amount in _pod_total(spec, "limits").items() if name in _LIMITED}
    return usage


def container_amounts(container: Obj, side: str) -> Amounts:
    """Return a container's `requests` or `limits`. As in the API server, a missing request equals the limit."""
    limits = amounts(at(container, "resources", "limits"))
    return limits if side == "limits" else limits | amounts(at(container, "resources", "requests"))


def quantities(usage: Amounts) -> dict[str, str]:
    """Write amounts as a resource list."""
    return {name: quantity(name, amount) for name, amount in usage.items()}


def quantity(name: str, amount: Fraction) -> str:
    """Write one amount in the unit that is usual for its resource. As in Kubernetes, it saturates at 64 bits."""
    amount = min(amount, Fraction(MAX_INT))
    if amount.denominator != 1:
        return f"{math.ceil(amount * 1000)}m"
    if amount and (name.endswith((keys.MEMORY, keys.EPHEMERAL_STORAGE)) or keys.HUGEPAGES_PREFIX in name):
        for power, suffix in ((40, "Ti"), (30, "Gi"), (20, "Mi"), (10, "Ki")):
            if amount % 2**power == 0:
                return f"{amount // 2**power}{suffix}"
    return str(amount)


def _pod_total(spec: Obj, side: str) -> Amounts:
    sidecars: Amounts = {}
    peaks = []
    for container in spec.get("initContainers") or ():
        peaks.append({name: sidecars.get(name, 0) + n for name, n in container_amounts(container, side).items()})
        if container.get("restartPolicy") == "Always":
            sidecars |= peaks[-1]
    result = total([(1, sidecars), *((1, container_amounts(one, side)) for one in spec.get("containers") or ())])
    for peak in peaks:
        result |= {name: amount for name, amount in peak.items() if amount > result.get(name, 0)}
    result |= amounts(at(spec, "resources", side))
    overhead = amounts(spec.get("overhead"))
    return total([(1, result), (1, {name: n for name, n in overhead.items() if side == "requests" or name in result})])
