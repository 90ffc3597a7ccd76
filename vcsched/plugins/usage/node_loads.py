"""Tracks each node's load: the measurement, plus estimates for pods that are too new to show in it (spec 06 §6.6)."""

import math
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, ClassVar, override

import numpy as np

from vcsched.framework.plugin import EVICT, Ledger, Node, Op
from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.load import FRESH_S, NodeLoad, load_of
from vcsched.model.status import HOLDING, RUNNING

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.plugins.usage.estimator import Estimator

Estimate = tuple[float, float]

_STARTING_S = 5.0  # how often a node is read again while one of its pods has no start time


class NodeLoads(Ledger):
    """The load of each node: what was measured, plus estimates for pods that are too new to be measured.

    - `measured`: the cpu and memory load in percent, as float64[2, n]. It is 0 where the measurement is stale.
    - `idle`: the weighted fraction of each node that is expected to be unused, as float64[n]. It is 0 where the
      measurement is stale. It follows the placements and evictions of a session.
    - `version`: changes whenever a row is recomputed.

    A row is recomputed when its node, its pods or the measurements change, and when its measurement or an estimate
    expires.
    """

    lasting: ClassVar[bool] = True

    def __init__(self, estimator: Estimator, cpu_weight: int, memory_weight: int) -> None:
        self._estimator = estimator
        self._weights = cpu_weight, memory_weight
        self._loads: Mapping[str, NodeLoad] | None = None
        self._epoch = self._position = -1
        self.version = 0
        self.measured: FloatArray = np.zeros((2, 0))
        self.idle: FloatArray = np.zeros(0)
        self._due: FloatArray = np.zeros(0)
        self._rows: dict[int, _Row] = {}  # of nodes with a fresh load

    def begin(self, ssn: Session, window_s: float) -> None:
        """Update the nodes' loads for a session. A pod's load is estimated until it has run for `window_s`."""
        cluster, known, n = ssn.cluster, len(self.idle), ssn.node_table.n
        changed = cluster.room_log.all_since(self._position) if self._epoch == cluster.epoch else None
        self._epoch, self._position = cluster.epoch, cluster.room_log.position
        if changed is None:
            self._rows.clear()
            self._resize(0)
        elif n == known and cluster.loads is self._loads and not len(changed) and not (self._due <= ssn.now).any():
            return
        self._resize(n)
        is_due = self._due <= ssn.now
        if changed is not None:
            is_due[changed[changed < n]] = True
        rows = range(n) if cluster.loads is not self._loads else is_due.nonzero()[0].tolist()
        self._loads = cluster.loads
        for row in rows:
            self._read(row, cluster.node_at[row], ssn.now, window_s, has_changed=bool(is_due[row]))
        self.version += 1

    def _resize(self, n: int) -> None:
        """Resize the arrays to `n` rows. New rows are marked as due to be read."""
        more = max(0, n - len(self.idle))
        self.measured = np.pad(self.measured[:, :n], ((0, 0), (0, more)))
        self.idle, self._due = np.pad(self.idle[:n], (0, more)), np.pad(self._due[:n], (0, more))

    def _read(self, row: int, node: Node | None, now: float, window_s: float, *, has_changed: bool) -> None:
        before = self._rows.pop(row, None)
        load = load_of(self._loads, node.obj) if node is not None and self._loads is not None else None
        if node is None or load is None or not load.is_fresh(now):
            self.measured[:, row], self.idle[row], self._due[row] = 0.0, 0.0, math.inf
            return
        state = self._rows[row] = _Row(load, node, self._weights)
        due = math.nextafter(load.measured + FRESH_S, math.inf)
        if has_changed or before is None or before.estimates:  # otherwise it still has no new pods
            for task in node.tasks.values():
                if task.status in HOLDING:
                    started = task.pod.status.start_time if task.status == RUNNING else None
                    until = now + _STARTING_S if started is None else started.timestamp() + window_s
                    if until > now:
                        state.put(task.uid, self._estimator.of(task, state.load))
                        due = min(due, until)
        self.measured[:, row], self._due[row] = (load.cpu, load.memory), due
        self.idle[row] = state.idle

    @override
    def apply(self, op: Op, again: Any = None) -> Estimate | None:
        """Add the estimated load of a placed pod to its node, or remove that of an evicted pod.

        Return the pod's previous estimate, if any, for `undo`.
        """
        state = self._rows.get(op.node.row) if op.node is not None else None
        if state is None:
            return None
        task: Task = op.task
        before = state.put(task.uid, None if op.kind == EVICT else self._estimator.of(task, state.load))
        self.idle[op.node.row] = state.idle
        return before

    @override
    def undo(self, op: Op, token: Estimate | None) -> None:
        state = self._rows.get(op.node.row) if op.node is not None else None
        if state is not None:
            state.put(op.task.uid, token)
            self.idle[op.node.row] = state.idle


class _Row:
    """The load of one node that has a fresh measurement.

    `estimates` has the expected usage of the node's new pods, by uid. `load` and `idle` are the used and the unused
    fraction of the node, with these estimates included, as weighted means over cpu and memory.
    """

    __slots__ = ("_added", "_capacity", "_measured", "_weights", "estimates", "idle", "load")

    def __init__(self, measured: NodeLoad, node: Node, weights: tuple[int, int]) -> None:
        try:
            capacity = resources.amounts(node.obj.status.capacity)
        except QuantityError:
            capacity = {}
        self._capacity = capacity.get(CPU, 0.0), capacity.get(MEMORY, 0.0)
        self._measured = measured
        self._weights = weights
        self._added = 0, 0  # in whole thousandths, so that undoing is exact
        self.estimates: dict[str, Estimate] = {}
        self._weigh()

    def put(self, uid: str, estimate: Estimate | None) -> Estimate | None:
        """Set a pod's estimated usage, or remove it if `estimate` is None. Return the previous estimate, if any."""
        before = self.estimates.pop(uid, None)
        if estimate is not None:
            self.estimates[uid] = estimate
        new, old = estimate or (0.0, 0.0), before or (0.0, 0.0)
        cpu, memory = self._added
        self._added = (
            cpu + round(new[0] * 1e3) - round(old[0] * 1e3),
            memory + round(new[1] * 1e3) - round(old[1] * 1e3),
        )
        self._weigh()
        return before

    def _weigh(self) -> None:
        cpu_weight, memory_weight = self._weights
        cpu = _part(self._measured.cpu, self._added[0] / 1000, self._capacity[0])
        memory = _part(self._measured.memory, self._added[1] / 1000, self._capacity[1])
        weights = cpu_weight + memory_weight or 1
        self.load = (cpu * cpu_weight + memory * memory_weight) / weights
        self.idle = ((1 - cpu) * cpu_weight + (1 - memory) * memory_weight) / weights


def _part(percent: float, added: float, capacity: float) -> float:
    return min(max((percent / 100 * capacity + added) / capacity, 0.0), 1.0) if capacity > 0 else 0.0
