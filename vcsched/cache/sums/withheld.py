"""The list of holds: resources that are idle, but withheld for a job that does not use them yet.

Each feature that withholds resources, such as reservation, enforces its own holds and reports them here. The list
serves to explain why jobs wait and to answer questions. Autoscaling also reads it, to see which idle nodes are held for
other jobs.
"""

from bisect import bisect_left
from collections.abc import Callable
from math import inf
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.columns.table import FloatArray, IntArray
from vcsched.model.job import Job
from vcsched.model.status import PIPELINED
from vcsched.model.task import Task
from vcsched.model.waiting.hold import Hold

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


HoldScope = tuple[float, int, float, str]
"""The facts about a waiting job that decide which holds it must respect. Jobs with equal scopes share results.

1. Its priority.
2. Its row in the job table, because its own holds do not count against it.
3. The unix time by which it would end.
4. Its queue, if it must respect the firm holds (`Hold.is_firm`) of other queues despite a higher priority; otherwise
   "".
"""

_NO_JOB: Final = -2
_ANY_QUEUE: Final = "*"  # stands for each queue without firm holds, so that their jobs share a scope


class HoldTable:
    """The holds of a session as arrays, with one entry for each hold and node.

    - `of_job`: the holds that have nodes, by job key.
    - `first_in`: by queue name, the first hold of that queue's jobs that even a higher priority cannot override.
    - `admitted`: the first hold without nodes. Such a hold only counts against the admission of other jobs.
    - `of_capability`: the holds that only use up a queue's capability, by job key. No other attribute includes them.
    """

    def __init__(self, holds: list[Hold], width: int) -> None:
        self.of_capability = {hold.job.key: hold for hold in holds if hold.job is not None and hold.is_of_capability}
        self.holds = holds = [hold for hold in holds if not hold.is_of_capability]
        self.of: IntArray = np.repeat(np.arange(len(holds)), np.array([len(hold.rows) for hold in holds], np.int64))
        self.rows: IntArray = np.array([row for hold in holds for row in hold.rows], np.int64)
        parts = [hold.amounts for hold in holds if hold.amounts is not None]
        self.amounts: FloatArray = np.concatenate([np.zeros((0, width)), *parts])
        self._priorities: FloatArray = np.array([hold.priority for hold in holds])[self.of]
        self._jobs: IntArray = np.array([-1 if hold.job is None else hold.job.row for hold in holds])[self.of]
        self._due: FloatArray = np.array([hold.due for hold in holds])[self.of]
        firm = [hold.job.queue_name if hold.is_firm and hold.job else "" for hold in holds]
        self._firm_queues = np.array(firm, np.str_)[self.of]
        self._with_firm = set(firm)
        self._lowest_firm = min([hold.priority for hold in holds if hold.is_firm], default=inf)
        self._times = sorted({inf, *[hold.due for hold in holds]})
        self._entries: dict[HoldScope, IntArray] = {}
        self.of_job = {hold.job.key: hold for hold in holds if hold.job is not None and hold.rows}
        self.first_in = {hold.job.queue_name: hold for hold in reversed(holds) if hold.job and hold.priority == inf}
        self.admitted = next((hold for hold in holds if not hold.rows), None)

    def scope_of(self, job: Job, end: float) -> HoldScope:
        """Return the `HoldScope` that selects the holds a job must respect, if it would end at the unix time `end`."""
        own = job.row if job.key in self.of_job else _NO_JOB
        meets_firm = job.priority > self._lowest_firm and not job.partially_bound
        queue = job.queue_name if job.queue_name in self._with_firm else _ANY_QUEUE
        return float(job.priority), own, self._times[bisect_left(self._times, end)], queue if meets_firm else ""

    def entries(self, scope: HoldScope) -> IntArray:
        if scope not in self._entries:
            priority, own, end, queue = scope
            goes_first = self._priorities >= priority
            if queue:
                goes_first |= ~np.isin(self._firm_queues, ["", queue])
            self._entries[scope] = (goes_first & (self._jobs != own) & (self._due < end)).nonzero()[0]
        return self._entries[scope]

    def without(self, free: FloatArray, scope: HoldScope) -> FloatArray:
        """Return `free`, by resource and node row, minus the holds that a job with this `scope` must respect.

        No amount falls below 0.
        """
        left, entries = free.copy(), self.entries(scope)
        np.subtract.at(left.T, self.rows[entries], self.amounts[entries])
        return np.maximum(left, 0.0)


class Withheld:
    """Collects the holds of the last session: idle resources that are kept for particular jobs.

    The holds are computed when first read, and dropped when the node table's layout changes. `unbound` has the tasks
    that are put on a node in the cluster state only to hold resources there.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._sources: list[Callable[[], list[Hold]]] = []
        self._reported: list[Callable[[], list[Hold]]] = []
        self._table: HoldTable | None = None
        self._layout = -1, -1
        self.unbound: list[Task] = []
        self.version = 0

    def begin(self) -> None:
        """Start collecting the holds of a new session.

        The previous holds stay valid until `publish` is called. They thus outlast a session that is opened only to
        answer a question about the order of jobs, and that publishes nothing.
        """
        self._reported = []

    def report(self, source: Callable[[], list[Hold]]) -> None:
        """Add a function that returns some of this session's holds.

        The function is called when the holds are first read, which may be after the session has ended.
        """
        self._reported.append(source)

    def publish(self, unbound: list[Task]) -> None:
        """Replace the holds with those that the closing session has reported.

        `unbound` has the tasks that are on a node in the cluster state only to hold resources there.
        """
        self._sources, self._reported, self._table, self.unbound = self._reported, [], None, unbound
        self._layout = self._cluster_state.epoch, self._cluster_state.space.width
        self.version += 1

    def table(self) -> HoldTable:
        """Return all holds."""
        state = self._cluster_state
        if self._layout != (state.epoch, state.space.width):
            return HoldTable([], state.space.width)
        if self._table is None:
            self._table = HoldTable([hold for source in self._sources for hold in source()], state.space.width)
        return self._table

    def unused(self) -> FloatArray:
        """Return the amounts that no bound pod requests, by resource and node row.

        Resources under a hold count as unused.
        """
        nodes = self._cluster_state.nodes
        unused: FloatArray = nodes.idle[:, : nodes.n].copy()
        for task in self.unbound:
            if task.node is not None and task.status != PIPELINED:
                for column, amount in task.request.items:
                    unused[column, task.node.row] += amount
        np.maximum(unused, 0.0, out=unused)
        return unused

    def available(self, unused: FloatArray) -> FloatArray:
        """Return the amounts that are neither used nor held for a job, by resource and node row.

        Pass the result of the method `unused`.
        """
        return self.table().without(unused, (-inf, _NO_JOB, inf, ""))
