"""The job order of the reservation plugin: small jobs first, with ageing.

A job is ordered as if it had been created later, by a *handicap* that grows with its size. A job that needs a whole
node or more has the full handicap, so such jobs are ordered by age among themselves. A job can therefore be overtaken
only by jobs that were created less than the full handicap after it.

The sort key does not depend on the current time, so the order of blocked jobs stays cached.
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
        """Start a session. If the cluster's size has changed, measure the largest node again, in each resource."""
        total = ssn.total.tobytes()
        if total != self._total:
            self._total = total
            most = ssn.node_table.alloc[:, : ssn.node_table.n].max(axis=1, initial=0.0).tolist()
            self._largest = {name: most[column] for name, column in ssn.space.index.items() if most[column] > 0}

    def key(self, job: Job) -> float:
        """Return a job's sort key: its creation time plus a delay that grows with its size.

        Jobs with reserved nodes come before all others, and jobs that have their minimum come last.
        """
        if job.is_ready():
            return inf
        if job.reserved is not None:
            return -inf
        return job.created + self._handicap_s * min(1.0, self._size(job))

    def compare(self, a: Job, b: Job) -> int:
        """Compare two jobs by `key`."""
        return compare(self.key(a), self.key(b))

    def _size(self, job: Job) -> float:
        """Return the size of a job's minimum in nodes, such as 0.25, in the resource where that is largest.

        The job is measured against the largest node. Its pending pods count, or its `minResources` if it lacks pods.
        """
        amounts = job.min_resources or {}
        if len(job.pending) >= job.min_available or not amounts:
            tasks = islice(job.pending.values(), job.min_available)
            amounts = total_by_name([task.request.without_types() for task in tasks])
        return max([amount / self._largest.get(name, inf) for name, amount in amounts.items()], default=0.0)
