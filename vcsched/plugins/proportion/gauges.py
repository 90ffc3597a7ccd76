"""The values of the queue gauges under `proportion`."""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

import numpy as np

from vcsched.shares.gauges import QueueNumbers
from vcsched.shares.totals import share_ratios

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.metrics.queues import QueueFamily


def numbers_of(
    ssn: Session,
    deserved: FloatArray,
    tolerance: FloatArray,
    overused: Mapping[str, bool] | None,
    allowance: FloatArray | None = None,
) -> Callable[[], QueueNumbers]:
    """Return a function that computes the values of the queue gauges, and that another thread may call later.

    The function reads copies of the queues' current sums. `overused` says by name which queues are overused. If it is
    None, a queue counts as overused when it holds something and has reached its share, `allowance`, in every resource.
    """
    table, n = ssn.queue_table, ssn.queue_table.n
    held, requested, inqueue = (own[:, :n].copy() for own in (table.charged, table.requested, table.inqueue))
    weight, known = table.weight[:n].copy(), dict(overused or {})
    queues = list(ssn.queues.values()) if overused is None else []

    def numbers() -> QueueNumbers:
        families: dict[QueueFamily, FloatArray] = {
            "allocated": held,
            "request": requested,
            "inqueue": inqueue,
            "deserved": deserved,
        }
        if queues and allowance is not None:
            is_full = np.logical_and((allowance - held < tolerance[:, None]).all(axis=0), held.any(axis=0))
            known.update({queue.name: bool(is_full[queue.row]) for queue in queues})
        return QueueNumbers(families, share_ratios(held, deserved, tolerance), known, weight)

    return numbers
