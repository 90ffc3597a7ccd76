"""Volume zone: a pod runs only in the zones that the labels of its bound volumes name (spec 06 §2.14)."""

import numpy as np

from vcsched.framework.plugin import Ask, Nodes, Verdict
from vcsched.model.rules.volumes.reach import NEWER, PLACES
from vcsched.model.status import UNRESOLVABLE

REASON = "node(s) had no available volume zone"


def applies(ask: Ask) -> bool:
    need = ask.shape.need
    return need is not None and any(reach.zones for reach in need.reaches)


def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    need = ask.shape.need
    assert need is not None
    says_where = np.zeros(nodes.k, dtype=np.bool_)
    for key in PLACES:
        says_where |= nodes.label(key).where(_is_there)
    for reach in need.reaches:
        for key, values in reach.zones:
            own = nodes.label(key)
            fits = own.where(values.__contains__)
            if key in NEWER:
                fits |= ~own.where(_is_there) & nodes.label(NEWER[key]).where(values.__contains__)
            verdict.fail(says_where & ~fits, REASON, UNRESOLVABLE)


def _is_there(value: str | None) -> bool:
    return value is not None
