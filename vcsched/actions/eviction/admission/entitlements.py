"""Tells when to retry a job that was not admitted because its queue's share does not allow it to reclaim.

Waiting for freed resources is not enough, because a queue can gain the right to reclaim while nothing is freed. For
example, a node returns, another queue borrows, or a queue's request falls. The right is therefore checked periodically.
"""

from collections.abc import Callable, Hashable
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakValueDictionary

from mypy_extensions import mypyc_attr

from vcsched.model.object_faults import FAULTS
from vcsched.model.queue import Queue
from vcsched.model.task import Task
from vcsched.model.waiting.blocked import RetryHint

if TYPE_CHECKING:
    from vcsched.framework.session import Session

CHECK_S: Final = 10.0
"""The seconds between two checks of whether queues may now reclaim for their jobs that are not admitted.

A check is costly: for a job without pods, it computes the shares of all queues again.
"""


class Demand(NamedTuple):
    """What a job that is not admitted yet would reclaim resources for.

    - `queue`: the job's queue.
    - `tasks`: the pods that make up the job's minimum, or [] if they do not exist yet.
    - `minimum`: the job's `minResources`, which is used only if `tasks` is empty.
    """

    queue: Queue
    tasks: list[Task]
    minimum: dict[str, float]


@mypyc_attr(weakrefs=True)
class _Entitlement:
    def __init__(self, demand: Demand) -> None:
        self.demand = demand
        self.is_given = False

    def measure(self) -> float:
        return float(self.is_given)


class Entitlements:
    """Tracks, across sessions, the needs of jobs for which their queues may not reclaim yet, and notices when that
    changes.

    Jobs with an equal `Demand` share one entry. An entry is kept for as long as a blocked job waits for it.
    """

    def __init__(self) -> None:
        self._entries: WeakValueDictionary[Hashable, _Entitlement] = WeakValueDictionary()
        self._check_at = 0.0

    def check(self, ssn: Session, may_reclaim: Callable[[Demand], bool]) -> None:
        """Check again whether each waiting job's queue may now reclaim for it, so that the job's retry hint is met.

        This does nothing if the last check was less than `CHECK_S` seconds ago.
        """
        if ssn.steady >= self._check_at:
            self._check_at = ssn.steady + CHECK_S
            for entry in list(self._entries.values()):
                queue = entry.demand.queue
                try:
                    entry.is_given = ssn.queues.get(queue.name) is queue and may_reclaim(entry.demand)
                except FAULTS:
                    entry.is_given = True  # the fault recurs in the job's own turn, where it is reported

    def hint(self, demand: Demand) -> RetryHint:
        """Return a retry hint that is met once `demand.queue` may reclaim the resources that `demand` describes."""
        key = demand.queue, tuple([task.request for task in demand.tasks]), tuple(demand.minimum.items())
        entry = self._entries.setdefault(key, _Entitlement(demand))
        entry.demand, entry.is_given = demand, False
        return RetryHint(entry.measure, 1.0, entry)
