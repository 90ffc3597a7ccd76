"""Keeps the unused guarantees of queues free.

Each queue's own limit excludes the guarantees of other queues. But several queues together could still take these
resources, each within its own limit. So this module adds one limit on all queues together. A queue that is below its
share then reclaims from borrowers, instead of taking the idle resources of another queue's guarantee.

Borrowers may hold some guaranteed resources already. A job that evicts pods only has to free what it needs itself, and
need not restore the guarantee. The queue with the guarantee reclaims those resources when it has a job.
"""

from functools import partial
from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.space import PODS
from vcsched.columns.table import FloatArray, IntArray
from vcsched.framework.rule_points import Limit
from vcsched.model.amounts.limits import Excess
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.notes import Why
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import needs_of
from vcsched.queues.reasons import dearest, guaranteed_away
from vcsched.shares.reserved_idle import ReservedIdle
from vcsched.shares.totals import available_to_queues

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from vcsched.columns.table import Cells
    from vcsched.framework.plugin import Plugin
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class _Usage(NamedTuple):
    position: int  # in the log of the nodes' free resources
    taken: FloatArray  # by row: what a queue holds, plus what its descendants hold or are guaranteed
    unused: FloatArray  # by row: the rest of its own guarantee
    left: float  # neither held nor guaranteed
    unused_count: int  # of the queues that have such a rest


class Guarantees:
    """Computes how much a queue may take without using the unused guarantees of other queues.

    One instance serves all sessions, because its retry hints call it in later sessions. `columns` has the resources in
    which some queue has a guarantee. If it is empty, no check is needed.
    """

    _ssn: Session
    _reserved: ReservedIdle

    def __init__(self) -> None:
        self.columns: list[int] = []
        self._amounts: FloatArray = np.zeros((0, 0))
        self._most: FloatArray = np.zeros((0, 0))
        self._levels: Sequence[tuple[IntArray, IntArray]] = ()
        self._paths: Mapping[str, tuple[int, ...]] = {}
        self._total: list[float] = []
        self._usages: dict[int, _Usage] = {}
        self._preemptor: Job | None = None
        self._lent: dict[int, list[float]] = {}  # by column, how far each of its `_margins` was below 0
        self._held: list[float] = []  # by column, what the preemptor's queue held

    def set_amounts(self, amounts: FloatArray) -> None:
        """Set the guaranteed amounts to keep free, by resource and queue row."""
        self._amounts = amounts
        self.columns = [column for column in np.flatnonzero(amounts.any(axis=1)).tolist() if column != PODS]

    def set_tree(
        self, levels: Sequence[tuple[IntArray, IntArray]], paths: Mapping[str, tuple[int, ...]], most: FloatArray
    ) -> None:
        """Set the queue hierarchy, so that guarantees are also kept free within the limit of each ancestor.

        - `levels`: for each level of the tree, from the top, the rows of its queues and the rows of their parents.
        - `paths`: for each queue name, the rows from the root down to that queue.
        - `most`: the limits, by resource and queue row.
        """
        self._levels, self._paths, self._most = levels, paths, most

    def begin(self, plugin: Plugin, ssn: Session) -> None:
        """Start a session, and compute the total resources from which the guarantees are kept free.

        The total includes nodes that are tainted for some workload, because a guarantee may be meant for use there.
        """
        self._ssn, self._reserved, self._usages = ssn, ReservedIdle(ssn), {}
        if self.columns:
            ssn.preemptor_changed.add(plugin, self.set_preemptor)
            total = np.array(available_to_queues(ssn)) + ssn.usable.unusable - ssn.usable.out_of_service
            self._total = ssn.part(Autoscaler).unbounded(total, but=ssn.part(Autoscaler).exhausted).tolist()

    def set_preemptor(self, job: Job | None) -> None:
        """Note that `job` begins to search for victims, or that the search has ended if `job` is None.

        This records how much of the guarantees other queues have borrowed already. The job need not free that amount.
        """
        self._preemptor, self._lent = job, {}
        if job is not None and job.queue is not None:
            self._held = self._ssn.queue_table.charged[:, job.queue.row].tolist()
            for column in self.columns:
                self._lent[column] = [max(0.0, -margin) for margin in self._margins(job.queue, column, _rank(job))]

    def is_exchange(self, queue: Queue, task: Task, limit: Cells) -> bool:
        """Return whether a preempting or nominated task only replaces its victims, without raising its queue's usage.

        Such a task may start even if its queue is above `limit`, which is what the guarantees of other queues leave to
        each queue. The caller must still check the queue's capabilities.
        """
        if not self.columns or not (task.job is self._preemptor or nominated_node_name(task)):
            return False
        for column, amount in task.request.items:
            most = limit[column][queue.row]
            if column in self.columns:
                most = max(most, self._held[column]) if task.job is self._preemptor else inf
            if amount > 0 and column != PODS and self._ssn.queue_table.cells.charged[column][queue.row] + amount > most:
                return False
        return True

    def short(self, queue: Queue, task: Task) -> list[tuple[int, float]]:
        """Return the (column, amount) pairs of a task's request that would take other queues' unused guarantees.

        The list is always empty in these cases:

        - The task's gang is partially bound. It may always be completed.
        - The task is nominated. It takes only what was freed for it.
        - The check is part of a dry run that removes only some of the pods that are expected to end.
        - The task can never start. Letting it pass means that the nodes refuse it instead, which gives the user the
          real reason and lets autoscalers see the task.
        """
        job, ssn = task.job, self._ssn
        if not self.columns or job is None or ssn.open_dry_runs or ssn.usable.is_unmet(queue, task):
            return []
        if (job.partially_bound and not job.is_whole()) or nominated_node_name(task):
            return []
        evicts = job is self._preemptor
        return [(c, n) for c, n in task.request.items if n > 0 and n > self._left(queue, c, _rank(job), evicts=evicts)]

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint for a task that would take other queues' unused guarantees, or None for any other task.

        The hint is met when enough resources are free in addition to the guarantees.
        """
        short = self.short(queue, task)
        if not short or task.job is None:
            return None
        (column, amount), rank = short[0], _rank(task.job)
        return RetryHint(partial(self._left, queue, column, rank), amount, ("guarantees", queue, column, rank))

    def under_limit(self, queue: Queue, task: Task) -> Limit | None:
        """Return a `Limit` that spans all queues if a task would take other queues' unused guarantees, otherwise None.

        The limit tells reclaim that evicting a pod of any queue can help the task.
        """
        short = self.short(queue, task)
        return Limit(list(self._ssn.queues.values()), {column for column, _ in short}) if short else None

    def why(self, queue: Queue, job: Job) -> Why | None:
        """Explain that a job waits because it would take other queues' unused guarantees; None if it would not."""
        ssn, needs, found = self._ssn, needs_of(job), []
        for column in self.columns:
            name, held = ssn.space.names[column], ssn.queue_table.cells.charged[column][queue.row]
            if needs.limited().get(name, 0.0) > (left := self._left(queue, column, _rank(job))):
                found.append(Excess(name, held, held + left, needs.limited()[name]))
        if not found:
            return None
        excess = dearest(found)
        column, path = ssn.space.index[excess.name], self._path(queue)
        unused = self._usage(column).unused
        owners = {other.name: float(unused[other.row]) for other in ssn.queues.values() if other.row not in path}
        besides = ", in use or reserved" if self._reserved.against(queue, column, _rank(job)) else " or in use"
        return guaranteed_away(queue.name, excess, needs, owners, besides)

    def _left(self, queue: Queue, column: int, rank: float, *, evicts: bool = False) -> float:
        """Return how much more of a resource a queue may take without using other queues' unused guarantees.

        The result is infinity if there are no such guarantees. Idle resources that are reserved for jobs with a
        priority of at least `rank` are not available. Set `evicts` for the job that is searching for victims, which
        need not restore guarantees that are lent out.
        """
        if column not in self.columns:
            return inf
        (_, _, unused, _, unused_count), path = self._usage(column), self._path(queue)
        if unused_count == sum([bool(unused[row]) for row in path]):
            return inf
        margins = self._margins(queue, column, rank)
        if evicts:
            margins = [margin + lent for margin, lent in zip(margins, self._lent[column], strict=True)]
        left = margins[0]
        for level in range(1, len(path)):
            left = min(max(left, 0.0) + float(unused[path[level - 1]]), margins[level])
        return max(left, 0.0) + float(unused[queue.row])

    def _margins(self, queue: Queue, column: int, rank: float) -> list[float]:
        """Return how much of a resource is neither held by a queue nor guaranteed to one.

        The first item is for the whole cluster. It also excludes idle resources that are reserved for other queues'
        jobs with a priority of at least `rank`. One item follows for the limit of each ancestor of `queue`, from the
        root down.
        """
        usage = self._usage(column)
        within = [float(self._most[column, row] - usage.taken[row]) for row in self._path(queue)[:-1]]
        return [usage.left - self._reserved.against(queue, column, rank), *within]

    def _usage(self, column: int) -> _Usage:
        """Return how much of a resource each queue holds, and how much of its guarantee is unused.

        The result is cached until a node's pods change or a session begins.
        """
        position = self._ssn.cluster_state.room_log.position
        if (known := self._usages.get(column)) is not None and known.position == position:
            return known
        amounts = self._amounts[column]
        taken = self._ssn.queue_table.charged[column, : len(amounts)]
        for rows, parents in reversed(self._levels):
            taken = taken + np.bincount(parents, weights=np.maximum(taken, amounts)[rows], minlength=len(amounts))
        unused = np.maximum(amounts - taken, 0.0)
        left = self._total[column] - float(self._ssn.queue_table.charged[column].sum() + unused.sum())
        self._usages[column] = _Usage(position, taken, unused, left, int(np.count_nonzero(unused)))
        return self._usages[column]

    def _path(self, queue: Queue) -> tuple[int, ...]:
        return self._paths.get(queue.name) or (queue.row,)


def _rank(job: Job) -> float:
    """Return the lowest priority of the reservations whose idle resources are unavailable to `job`.

    That is the job's own priority. For a job that has a reservation itself it is infinity, so no reservation counts.
    """
    return inf if job.reserved is not None else float(job.priority)
