"""Retry hints for jobs that are not admitted, and whose queue may not reclaim for them yet.

A queue can gain that right while nothing is freed: a node returns, another queue borrows, or a queue's request falls.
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
"""The interval between checks. A check for a job without pods divides the whole cluster again."""


class Demand(NamedTuple):
    """The needs of one job, for which its queue would reclaim resources.

    - `tasks`: the pods that make up the job's minimum.
    - `minimum`: the job's `minResources`, which is used while the pods do not exist yet.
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
    """Tracks, across sessions, each `Demand` for which a queue may not reclaim yet.

    Equal demands share one entry. An entry is kept for as long as a job waits for it.
    """

    def __init__(self) -> None:
        self._entries: WeakValueDictionary[Hashable, _Entitlement] = WeakValueDictionary()
        self._check_at = 0.0

    def check(self, ssn: Session, may_reclaim: Callable[[Demand], bool]) -> None:
        """Recheck for each stored demand whether its queue may now reclaim for it, at most every `CHECK_S` seconds."""
        if ssn.steady >= self._check_at:
            self._check_at = ssn.steady + CHECK_S
            for entry in list(self._entries.values()):
                queue = entry.demand.queue
                try:
                    entry.is_given = ssn.queues.get(queue.name) is queue and may_reclaim(entry.demand)
                except FAULTS:
                    entry.is_given = True  # the fault recurs in the job's own turn, where it is reported

    def hint(self, demand: Demand) -> RetryHint:
        """Return a retry hint for a refused demand. The hint is met once the queue may reclaim for the demand."""
        key = demand.queue, tuple([task.request for task in demand.tasks]), tuple(demand.minimum.items())
        entry = self._entries.setdefault(key, _Entitlement(demand))
        entry.demand, entry.is_given = demand, False
        return RetryHint(entry.measure, 1.0, entry)
