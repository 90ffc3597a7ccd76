"""The job order of the reservation plugin: small jobs first, with ageing.

A job is ordered as if it had been created later, by a handicap that grows with its size. A job that needs a whole node
or more has the full handicap, so gangs are ordered by age among themselves. No job is overtaken by one that was created
more than the full handicap later. The key does not depend on the clock, so the order of blocked jobs stays cached.
"""

from itertools import islice
from math import inf
from typing import TYPE_CHECKING

from vcsched.framework.plugin import compare
from vcsched.queues.demand import total_by_name

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class SizeOrder:
    """Orders small jobs before large ones where no other plugin has a preference.

    A job of a whole node or more is ordered as if it had been created `handicap_s` seconds later.
    """

    def __init__(self, handicap_s: float) -> None:
        self._handicap_s = handicap_s
        self._total = b""  # the cluster's capacity when `_largest` was computed
        self._largest: dict[str, float] = {}  # by resource, the most that one node has

    def begin(self, ssn: Session) -> None:
        """Measure the largest node again if the cluster's capacity has changed, which also invalidates cached keys."""
        total = ssn.total.tobytes()
        if total != self._total:
            self._total = total
            most = ssn.node_table.alloc[:, : ssn.node_table.n].max(axis=1, initial=0.0).tolist()
            self._largest = {name: most[column] for name, column in ssn.space.index.items() if most[column] > 0}

    def key(self, job: Job) -> float:
        """Return a job's place in the order. Jobs with reserved nodes come first, and jobs that run come last."""
        if job.is_ready():
            return inf
        if job.reserved is not None:
            return -inf
        return job.created + self._handicap_s * min(1.0, self._size(job))

    def compare(self, a: Job, b: Job) -> int:
        """Compare two jobs by `key`."""
        return compare(self.key(a), self.key(b))

    def _size(self, job: Job) -> float:
        """Return the dominant fraction of a node that a job needs to start, by its pods or else its `minResources`."""
        amounts = job.min_resources or {}
        if len(job.pending) >= job.min_available or not amounts:
            tasks = islice(job.pending.values(), job.min_available)
            amounts = total_by_name([task.request.without_types() for task in tasks])
        return max([amount / self._largest.get(name, inf) for name, amount in amounts.items()], default=0.0)
