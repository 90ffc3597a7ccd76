"""What is reserved for a job when it is admitted; from the next session on `cache.contributions` has it.

A queue must not admit more gangs than it can start, so the minimum of an admitted gang counts as used before its pods
exist. Nothing is reserved for pods with scheduling gates. Spec 01 §3.7, spec 05 §1.2.
"""

from __future__ import annotations

from vcsched.model.amounts.algebra import is_empty
from vcsched.model.amounts.resources import Amounts


def ungate(wanted: Amounts, gated: Amounts) -> Amounts:
    """`wanted` without what gated pods ask; unchanged if these request no resources."""
    if not gated or is_empty(gated):
        return wanted
    return {name: max(0.0, amount - gated.get(name, 0.0)) for name, amount in wanted.items()}
