"""The reservation of an admitted job: the part of its minimum that it does not hold yet.

A queue must not admit more gangs than it can start, so the minimum of an admitted gang counts as used before its pods
exist. Nothing is reserved for pods with scheduling gates. Spec 01 §3.7, spec 05 §1.2.
"""

from __future__ import annotations

from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts.algebra import is_empty
from vcsched.model.amounts.resources import Amounts


def reserve(minimum: Amounts, allocated: Amounts) -> Amounts:
    """The missing part of a minimum. cpu and memory are present even if 0, other resources are not."""
    return {
        name: missing
        for name, amount in minimum.items()
        if (missing := max(0.0, amount - allocated.get(name, 0.0))) > 0 or name in (CPU, MEMORY)
    }


def ungate(wanted: Amounts, gated: Amounts) -> Amounts:
    """`wanted` without what gated pods ask; unchanged if these request no resources."""
    if not gated or is_empty(gated):
        return wanted
    return {name: max(0.0, amount - gated.get(name, 0.0)) for name, amount in wanted.items()}


def elastic(allocated: Amounts, minimum: Amounts) -> Amounts:
    """What is held beyond the minimum, and could be taken without stopping the gang."""
    return {name: more for name, amount in allocated.items() if (more := amount - minimum.get(name, 0.0)) > 0}
