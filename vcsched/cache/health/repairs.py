"""Which nodes have returned from an outage lately. It is read from their conditions, so it survives a restart."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import POD_READY
from vcsched.model.health import LAST_DAY, LAST_WEEK

if TYPE_CHECKING:
    from vcsched.kube.objects import Node as NodeObject
    from vcsched.model.maintenance import Window

DAY_S: Final = 86400.0
WEEK_S: Final = 7 * DAY_S
_JOINING_S: Final = 1800.0  # a new node may reboot for its drivers
_TOGETHER_S: Final = 3600.0


def repaired_at(obj: NodeObject, bad: dict[str, str], planned: Window | None) -> float:
    """Return the unix time at which a node last became ready or lost a `bad` condition, or 0. Joining the cluster and
    returning from a planned maintenance do not count."""
    created, at = obj.metadata.creation_timestamp, 0.0
    for each in obj.status.conditions:
        is_good = each.status == "True" if each.type == POD_READY else bad.get(each.type, each.status) != each.status
        if is_good and each.last_transition_time is not None:
            at = max(at, each.last_transition_time.timestamp())
    if created is None or at < created.timestamp() + _JOINING_S:
        return 0.0
    return 0.0 if planned is not None and planned.start <= at <= planned.end else at


def recent_repairs(repairs: dict[str, float], nodes: int, now: float) -> dict[str, int]:
    """Return `Health.repaired` by node name. If more than two nodes and a quarter of all `nodes` returned together, the
    cause was not theirs: the cluster was rebooted, or its network was down."""
    times, found = sorted(repairs.values()), {}
    for name, at in repairs.items():
        together = bisect_right(times, at + _TOGETHER_S) - bisect_left(times, at - _TOGETHER_S)
        if now - at < WEEK_S and together <= max(2, nodes // 4) and together < nodes:
            found[name] = LAST_DAY if now - at < DAY_S else LAST_WEEK
    return found
