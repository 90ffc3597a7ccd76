"""What pods of other schedulers leave of the cluster to the queues."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.framework.session import Session


def left_by_others(ssn: Session, held: list[float] | None = None) -> list[float]:
    """By column what is free and what queues hold; all of the cluster where Volcano's sums are asked for. Who
    knows what all queues hold together says so."""
    total: list[float] = ssn.total.tolist()
    if ssn.compat.others_hold_nothing:
        return total
    if held is None:
        held = ssn.queue_table.alloc.sum(axis=1).tolist()
    future: list[float] = ssn.cluster_state.total("future").tolist()  # below 0 where nodes have shrunk
    return [min(max(free + ours, 0.0), most) for free, ours, most in zip(future, held, total, strict=True)]
