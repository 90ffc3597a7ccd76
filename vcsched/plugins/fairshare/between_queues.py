"""Lets the past usage of whole queues affect how the cluster is shared between them (spec 11 B).

With `proportion`, past usage changes the queues' weights, and a minimum runtime protects pods from the reclaim that
follows. Without `proportion`, it changes the order in which queues borrow.

A queue's past usage is the fraction of the cluster that it has used, in the tracked resource where that is largest.
"""

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.columns.space import PODS
from vcsched.framework.plugin import Plugin, compare
from vcsched.framework.points import EvictionContext
from vcsched.plugins.fairshare.ledger import WHOLE_QUEUE, UsageLedger
from vcsched.plugins.fairshare.shares import max_min, with_history

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.fairshare.settings import Settings

_REFRESH_S = 60.0  # new weights make proportion divide the cluster again


class QueueHistory:
    """Lets the past usage of queues change their weights, their order, and which of their pods may be reclaimed.

    `fractions` has the fraction of the cluster that each queue has used recently, and `weights` has the adjusted
    weights. Both are by queue row.
    """

    _ssn: Session

    def __init__(self, settings: Settings, ledger: UsageLedger) -> None:
        self._settings = settings
        self._ledger = ledger
        self._given: FloatArray = np.zeros(0)  # the weights of the queues with jobs
        self._refreshed: tuple[float, int, bool] = -math.inf, -1, False
        self.fractions: FloatArray = np.zeros(0)
        self.weights: FloatArray = np.zeros(0)
        self._plain: dict[int, dict[int, float]] = {}  # by column and row: shares without history, in this session

    def open(self, plugin: Plugin, ssn: Session, *, is_loading: bool) -> None:
        self._ssn, self._plain = ssn, {}
        table, n = ssn.queue_table, ssn.queue_table.n
        given = np.where(table.alive[:n] & (table.jobs[:n] > 0), np.maximum(table.weight[:n], 0.0), 0.0)
        at, *basis = self._refreshed
        if (
            at + _REFRESH_S <= ssn.steady
            or basis != [ssn.cluster.global_version, is_loading]
            or not np.array_equal(given, self._given)
        ):
            self._refreshed, self._given = (ssn.steady, ssn.cluster.global_version, is_loading), given
            self._refresh(ssn)
        if any(entry.name == "proportion" for entry in ssn.configuration.entries()):
            ssn.queue_weights.add(plugin, lambda: self.weights)
            ssn.reclaimable.protect(plugin, self.old_enough)
            ssn.unified_evictable.protect(plugin, self.old_enough)
        else:
            ssn.queue_order.add(plugin, self.first)

    def _refresh(self, ssn: Session) -> None:
        self.fractions = np.zeros(len(self._given))
        for name, queue in ssn.queues.items():
            keys = [(name, WHOLE_QUEUE, resource) for resource in self._settings.resources]
            self.fractions[queue.row] = max(self._ledger.fraction(key, ssn.now) for key in keys)
        before, self.weights = self.weights, with_history(self._given, self.fractions, self._settings.history_weight)
        if len(before) == len(self.weights) and not np.allclose(before, self.weights):
            ssn.committed()  # reclaim remembers its failures until something changes

    def first(self, a: Queue, b: Queue) -> int:
        """Compare two queues so that the one that has used less, relative to its weight, borrows first.

        Return 0, which leaves the order to other plugins, if the priorities differ. Also return 0 if a queue is below
        its amount in every resource that it deserves or is guaranteed.
        """
        if a.priority != b.priority or self._is_owed(a) or self._is_owed(b):
            return 0
        return compare(self.fractions[a.row] * b.weight, self.fractions[b.row] * a.weight)

    def _is_owed(self, queue: Queue) -> bool:
        table, row = self._ssn.queue_table.cells, queue.row
        due = [
            max(deserved[row], guarantee[row])
            for deserved, guarantee in zip(table.deserved, table.guarantee, strict=True)
        ]
        return any(due) and all(held[row] < amount for held, amount in zip(table.charged, due, strict=True) if amount)

    def old_enough(self, evictor: Any, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the candidates that reclaim may evict: the pods that have run for `fairshare.minRuntime`.

        A younger pod may be evicted too if its queue would exceed its share even if past usage did not count.
        """
        if isinstance(evictor, EvictionContext) and not evictor.kind.endswith("reclaim"):
            return candidates
        ssn, allowed = self._ssn, []
        taken: dict[tuple[int, int], float] = {}
        for task in candidates:
            queue = task.job.queue if task.job is not None else None
            if queue is None:
                continue
            started = task.pod.status.start_time
            until = (ssn.now if started is None else started.timestamp()) + self._settings.min_runtime_s
            asked = [(column, amount) for column, amount in task.request.items if amount > 0 and column != PODS]
            if until > ssn.now and not any(
                self._surplus(column, queue) > taken.get((column, queue.row), 0.0) for column, _ in asked
            ):
                ssn.wake_at(until)
                continue
            allowed.append(task)
            for column, amount in asked:
                taken[column, queue.row] = taken.get((column, queue.row), 0.0) + amount
        return allowed

    def _surplus(self, column: int, queue: Queue) -> float:
        """Return how much of a resource a queue holds beyond what its weight alone would give it."""
        ssn, table = self._ssn, self._ssn.queue_table
        if column not in self._plain:
            rows, limits = self._given.nonzero()[0].tolist(), ssn.limits.stated[column]
            needs = {row: min(table.requested[column, row], limits[row]) for row in rows}
            self._plain[column] = max_min(ssn.total[column], needs, {row: self._given[row] for row in rows})
        return float(table.charged[column, queue.row] - self._plain[column].get(queue.row, 0.0)) - 0.1
