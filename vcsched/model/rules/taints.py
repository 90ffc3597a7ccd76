"""Decides whether a pod's tolerations cover a node's taints.

`tolerationSeconds` does not matter when placing pods. The numeric operators `Lt` and `Gt` have a feature gate. While
the gate is off, `without_comparisons` removes such tolerations from a pod's form, so they tolerate nothing. Spec 06
§2.8, §2.10, §3.5.
"""

import re
from collections.abc import Iterable
from math import inf
from typing import TYPE_CHECKING

from vcsched.kube.keys import TAINT_UNSCHEDULABLE
from vcsched.kube.objects import Taint, Toleration

if TYPE_CHECKING:
    from vcsched.model.form import Form

NO_SCHEDULE = "NoSchedule"
NO_EXECUTE = "NoExecute"
PREFER_NO_SCHEDULE = "PreferNoSchedule"

_COMPARISONS = ("Lt", "Gt")
_DECIMAL = re.compile(r"0|-?[1-9][0-9]{0,18}")

UNSCHEDULABLE = Taint(key=TAINT_UNSCHEDULABLE, effect=NO_SCHEDULE)
"""The taint that is assumed for a node with `spec.unschedulable`, even if the node does not have it."""


def tolerations_of(form: Form) -> tuple[Toleration, ...]:
    """Return the tolerations of a form's pods."""
    return form.spec.tolerations


def tolerates(toleration: Toleration, taint: Taint) -> bool:
    """Return whether this toleration covers this taint."""
    if toleration.effect and toleration.effect != taint.effect:
        return False
    if toleration.operator == "Exists":
        return not toleration.key or toleration.key == taint.key
    if toleration.operator in _COMPARISONS:
        bound, value = _int64(toleration.value), _int64(taint.value)
        if bound is None or value is None or toleration.key not in ("", taint.key):
            return False
        return value < bound if toleration.operator == "Lt" else value > bound
    if toleration.operator not in ("", "Equal") or not toleration.key:
        return False
    return toleration.key == taint.key and toleration.value == taint.value


def _int64(text: str) -> int | None:
    """Read a decimal integer as Kubernetes does: without a plus sign or leading zeros. None for any other text."""
    return int(text) if _DECIMAL.fullmatch(text) and -(2**63) <= int(text) < 2**63 else None


def without_comparisons(tolerations: tuple[Toleration, ...]) -> tuple[Toleration, ...]:
    """Return the tolerations whose operator is neither `Lt` nor `Gt`."""
    return tuple(toleration for toleration in tolerations if toleration.operator not in _COMPARISONS)


def is_tolerated(taint: Taint, tolerations: Iterable[Toleration]) -> bool:
    """Return whether some toleration covers this taint."""
    return any(tolerates(toleration, taint) for toleration in tolerations)


def tolerated_s(taint: Taint, tolerations: Iterable[Toleration]) -> float:
    """Return how long a pod may stay on a node with a NoExecute taint. As in Kubernetes, the first match decides."""
    for toleration in tolerations:
        if tolerates(toleration, taint):
            return inf if toleration.toleration_seconds is None else float(max(0, toleration.toleration_seconds))
    return 0.0


def untolerated(taints: Iterable[Taint], tolerations: Iterable[Toleration]) -> Taint | None:
    """Return the first taint that keeps a pod with these tolerations off the node, or None."""
    allowed = tuple(tolerations)
    for taint in taints:
        if taint.effect in (NO_SCHEDULE, NO_EXECUTE) and not is_tolerated(taint, allowed):
            return taint
    return None


def tolerates_unschedulable(tolerations: Iterable[Toleration]) -> bool:
    """Return whether a pod with these tolerations may run on a node marked unschedulable."""
    return is_tolerated(UNSCHEDULABLE, tolerations)


def count_unpreferred(taints: Iterable[Taint], tolerations: Iterable[Toleration]) -> int:
    """Return the number of PreferNoSchedule taints that are not tolerated."""
    allowed = tuple(t for t in tolerations if t.effect in ("", PREFER_NO_SCHEDULE))
    return sum(taint.effect == PREFER_NO_SCHEDULE and not is_tolerated(taint, allowed) for taint in taints)
