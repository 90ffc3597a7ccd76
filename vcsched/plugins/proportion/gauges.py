"""The numbers of the gauges of queues."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from vcsched.framework.queues.gauges import QueueNumbers
from vcsched.plugins.proportion.deserved import shares

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.metrics.queues import QueueFamily


def numbers_of(
    ssn: Session, deserved: FloatArray, tolerance: FloatArray, overused: Mapping[str, bool]
) -> Callable[[], QueueNumbers]:
    """Copies what sessions change, and reckons when it is called."""
    table, n = ssn.queue_table, ssn.queue_table.n
    held, requested, inqueue = (own[:, :n].copy() for own in (table.charged, table.requested, table.inqueue))
    weight, known = table.weight[:n].copy(), dict(overused)

    def numbers() -> QueueNumbers:
        families: dict[QueueFamily, FloatArray] = {
            "allocated": held,
            "request": requested,
            "inqueue": inqueue,
            "deserved": deserved,
        }
        return QueueNumbers(families, shares(held, deserved, tolerance), known, weight)

    return numbers
