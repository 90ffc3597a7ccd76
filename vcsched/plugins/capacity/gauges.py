"""The values of the queue gauges under `capacity`. Each queue's amounts include those of its descendants."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.plugins.capacity.amounts import shares
from vcsched.shares.gauges import QueueNumbers

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.metrics.queues import QueueFamily
    from vcsched.plugins.capacity.limits import QueueBounds
    from vcsched.queues.tree import Tree


def numbers_of(ssn: Session, tree: Tree, limits: QueueBounds, tolerance: FloatArray) -> Callable[[], QueueNumbers]:
    """Return a function that computes the values of the queue gauges, and that another thread may call later.

    The function reads copies of the queues' current sums.
    """
    table, n = ssn.queue_table, ssn.queue_table.n
    charged, requested, inqueue = (own[:, :n].copy() for own in (table.charged, table.requested, table.inqueue))

    def numbers() -> QueueNumbers:
        held = tree.sums(charged).total.T
        families: dict[QueueFamily, FloatArray] = {
            "allocated": held,
            "request": tree.sums(requested).total.T,
            "inqueue": tree.sums(inqueue).total.T,
            "deserved": limits.deserved,
            "capacity": limits.capability,
            "real_capacity": limits.most,
        }
        share = shares(held, limits, tolerance)
        return QueueNumbers(families, share, {each.name: bool(share[row] > 1) for row, each in tree.at.items()})

    return numbers
