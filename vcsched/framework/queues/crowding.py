"""Which queues keep the GPUs of a type idle by holding more than their part of the CPUs or memory of its nodes.

Shares of the whole cluster do not show that while other nodes have CPUs left. The queues that use the nodes of a type
divide them by weight. A reclaimer must stay within its part of both resources, so it cannot lose by the same rule.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.columns.space import CPU, MEMORY
from vcsched.framework.queues.borrowing import still_needed, total_of
from vcsched.model.status import HOLDING, PIPELINED

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task

_RESOURCES: Final = CPU, MEMORY
_MAX_AGE_S: Final = 60.0  # of a `_TypeUsage`, because `room_log` does not show that a job has changed its queue


class Crowding:
    """Reads no pod unless a reclaimer finds idle GPUs without CPUs or memory beside them."""

    _ssn: Session

    def __init__(self) -> None:
        self._usage: dict[int, _TypeUsage] = {}
        self._short: dict[Request, list[tuple[int, int, BoolArray]]] = {}

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn, self._short = ssn, {}

    def crowded(self, reclaimer: Task) -> list[tuple[Queue, set[int]]]:
        """Return the queues that may lose pods to a reclaimer, each with the rows of those pods' nodes."""
        found: list[tuple[Queue, set[int]]] = []
        wanted = dict(reclaimer.request.items)
        for gpu_type, column, is_short in self._shortages(reclaimer.request):
            rows = set(is_short.nonzero()[0].tolist())
            found += [(queue, rows) for queue in self._excess(reclaimer, wanted, gpu_type, column)]
        return found

    def gives_way(self, reclaimer: Task, victim: Task, earlier: Sequence[Task]) -> bool:
        """Return whether a pod's queue still exceeds its part of what the node lacks, without the earlier victims."""
        queue, node, alloc = _queue_of(victim), victim.node, self._ssn.node_table.alloc
        if queue is None or node is None:
            return False
        for gpu_type, column, is_short in self._shortages(reclaimer.request):
            if is_short[node.row] and _amount(victim, column):
                gone = [t for t in earlier if _queue_of(t) is queue and t.node and alloc[gpu_type, t.node.row]]
                excess = self._excess(reclaimer, still_needed(reclaimer), gpu_type, column)
                if excess.get(queue, 0.0) > sum([_amount(t, column) for t in gone]):
                    return self._keeps_guarantee(queue, victim, earlier)
        return False

    def in_place_of(self, reclaimer: Task, home: Queue, victim: Task) -> tuple[Request, list[float]]:
        """Return the reclaimer's request on the victim's node, and what its queue holds with the gang on that type."""
        types, needed = self._ssn.cluster_state.gpu_types, still_needed(reclaimer)
        request = types.on_node(reclaimer, reclaimer.request, victim.node)
        held: list[float] = self._ssn.queue_table.charged[:, home.row].tolist()
        for column, _ in request.items:
            held[column] += needed.get(types.columns.base_of(column), 0.0)
        return request, held

    def _keeps_guarantee(self, queue: Queue, victim: Task, earlier: Sequence[Task]) -> bool:
        cells, row = self._ssn.queue_table.cells, queue.row
        lost = total_of([task.request for task in (victim, *earlier) if _queue_of(task) is queue])
        return all(cells.charged[c][row] - amount >= cells.guarantee[c][row] for c, amount in lost.items())

    def _shortages(self, request: Request) -> list[tuple[int, int, BoolArray]]:
        """Return a type, a resource and the nodes that have too little of it to fill their free GPUs with such pods.
        The answer is cached for the session, so that it does not change in the middle of a dry run."""
        request, ssn = request.as_pending(), self._ssn
        if request.types is None:
            return []
        if request not in self._short:
            free, asked = ssn.node_table.future[:, : ssn.node_table.n], dict(request.items)
            self._short[request] = []
            for gpu_type in request.types.scope:
                gpus = asked.get(ssn.type_columns.base_of(gpu_type), 0.0)
                for column in _RESOURCES if 0 < gpus <= float(free[gpu_type].sum()) else ():
                    is_short = np.ceil(free[gpu_type] / gpus) * asked[column] > np.maximum(free[column], 0.0)
                    if is_short.any():
                        self._short[request].append((gpu_type, column, is_short))
        return self._short[request]

    def _excess(self, reclaimer: Task, wanted: dict[int, float], gpu_type: int, column: int) -> dict[Queue, float]:
        """Return what queues hold of a resource beyond their parts; nothing if the reclaimer would exceed its own."""
        ssn, home, usage = self._ssn, _queue_of(reclaimer), self._usage.get(gpu_type)
        if home is None:
            return {}
        if usage is None or not usage.update(ssn):
            usage = self._usage[gpu_type] = _TypeUsage(ssn, gpu_type)
        held = usage.held.copy()
        held[:, home.row] += [wanted.get(each, 0.0) for each in _RESOURCES]
        weights = ssn.queue_table.weight[: ssn.queue_table.n] if ssn.queue_weights is None else ssn.queue_weights
        weights = np.maximum(weights, 0.0) * held.any(axis=0)
        excess = held - np.outer(usage.size, weights) / (weights.sum() or 1.0)
        if (excess[:, home.row] > 0).any():
            return {}
        beyond: list[float] = excess[column].tolist()
        return {queue: beyond[queue.row] for queue in ssn.queues.values() if beyond[queue.row] > 0}


class _TypeUsage:
    """The CPUs and memory of the nodes of one type: their `size`, and what is `held` by resource and queue row."""

    def __init__(self, ssn: Session, gpu_type: int) -> None:
        alloc = ssn.node_table.alloc[:, : ssn.node_table.n]
        rows = alloc[gpu_type].nonzero()[0]
        self.size: FloatArray = alloc[: MEMORY + 1, rows].sum(axis=1)
        self.held: FloatArray = np.zeros((len(_RESOURCES), ssn.queue_table.n))
        self._on_node: dict[int, dict[tuple[int, int], float]] = {row: {} for row in rows.tolist()}
        self._version, self._until = _version(ssn), ssn.steady + _MAX_AGE_S
        self._position = ssn.cluster_state.room_log.position
        for row in self._on_node:
            self._read(ssn, row)

    def update(self, ssn: Session) -> bool:
        """Read the nodes whose pods have changed. Returns False if that is not enough to be up to date."""
        log = ssn.cluster_state.room_log
        changed = log.since(self._position, ssn.node_table.n)
        if changed is None or self._version != _version(ssn) or self._until <= ssn.steady:
            return False
        self._position = log.position
        for row in changed:
            if row in self._on_node:
                self._read(ssn, row)
        return True

    def _read(self, ssn: Session, row: int) -> None:
        node, amounts = ssn.cluster_state.node_at[row], self._on_node[row]
        for cell, amount in amounts.items():
            self.held[cell] -= amount
        amounts.clear()
        for task in node.tasks.values() if node is not None else ():
            if (queue := _queue_of(task)) is not None and (task.status in HOLDING or task.status == PIPELINED):
                for column in _RESOURCES:
                    amounts[column, queue.row] = amounts.get((column, queue.row), 0.0) + _amount(task, column)
        for cell, amount in amounts.items():
            self.held[cell] += amount


def _version(ssn: Session) -> tuple[int, int, int, int]:
    state = ssn.cluster_state
    return state.epoch, state.global_version, state.node_log.position, state.queue_table.n


def _queue_of(task: Task) -> Queue | None:
    return None if task.job is None else task.job.queue


def _amount(task: Task, column: int) -> float:
    return task.request.items[column][1]  # CPUs and memory come first
