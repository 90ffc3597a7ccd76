"""Finds the queues that hold too much of the CPUs or memory in a node pool that a reclaimer needs.

For example, one queue's CPU-only pods may fill the GPU nodes, so that another queue cannot use the idle GPUs.
Cluster-wide shares do not notice this as long as other nodes have free CPUs.

A *pool* is the nodes of one GPU type, or the nodes that a job without devices selects. The queues that use a pool
divide its CPUs and memory by weight, which gives each queue its *pool share*.

A reclaimer's queue must stay within its pool share of both CPUs and memory. Otherwise the same rule could later evict
the reclaimer.
"""

from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.columns.space import CPU, MEMORY
from vcsched.kube.keys import HOSTNAME
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import IN
from vcsched.model.status import HOLDING, PIPELINED
from vcsched.queues.demand import still_needed, total_of

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task

_RESOURCES: Final = CPU, MEMORY
_NO_QUEUE: Final = -1
_MAX_AGE_S: Final = 60.0  # of a `_Pool`, because `room_log` does not show that a job has changed its queue


class _Pool:
    """The total CPUs and memory of a set of nodes, and how much of them each queue holds.

    `nodes` is a mask by node row. `gpu_type` is the column of the nodes' GPU type, or None for nodes that a job
    selects. The usage is brought up to date when it is read.
    """

    def __init__(self, ssn: Session, nodes: BoolArray, gpu_type: int | None) -> None:
        self.nodes, self.gpu_type = nodes, gpu_type
        self._size: FloatArray = ssn.node_table.alloc[: MEMORY + 1, : len(nodes)] @ nodes
        self._held: FloatArray = np.zeros((len(_RESOURCES), ssn.queue_table.n + 1))
        self._on_node: dict[int, dict[tuple[int, int], float]] = {}
        self._position: int | None = None

    def excess(self, ssn: Session, weights: FloatArray, home: Queue, wanted: dict[int, float]) -> FloatArray:
        """Return how far each queue is above its share of this pool's CPUs and memory, by resource and queue row.

        The queues that use the pool share it by `weights`. The queue `home` is assumed to hold `wanted` too.
        """
        self._update(ssn)
        held = self._held[:, :_NO_QUEUE].copy()
        held[:, home.row] += [wanted.get(each, 0.0) for each in _RESOURCES]
        weights = np.maximum(weights, 0.0) * held.any(axis=0)
        parts = np.outer(self._size - self._held[:, _NO_QUEUE], weights) / (weights.sum() or 1.0)
        excess: FloatArray = held - parts.round()
        return excess

    def _update(self, ssn: Session) -> None:
        log = ssn.cluster_state.room_log
        changed = None if self._position is None else log.since(self._position, ssn.node_table.n)
        self._position = log.position
        for row in self.nodes.nonzero()[0].tolist() if changed is None else changed:
            if self.nodes[row]:
                self._read(ssn, row)

    def _read(self, ssn: Session, row: int) -> None:
        node, amounts = ssn.cluster_state.node_at[row], self._on_node.setdefault(row, {})
        for cell, amount in amounts.items():
            self._held[cell] -= amount
        amounts.clear()
        for task in node.tasks.values() if node is not None else ():
            if task.status in HOLDING or task.status == PIPELINED:
                owner = _NO_QUEUE if (queue := _queue_of(task)) is None else queue.row
                for column in _RESOURCES:
                    amounts[column, owner] = amounts.get((column, owner), 0.0) + _amount(task, column)
        for cell, amount in amounts.items():
            self._held[cell] += amount


class Crowding:
    """Finds the queues that hold more than their weighted share of a node pool's CPUs or memory.

    Pods are read only when a reclaimer finds idle GPUs on nodes that lack CPUs or memory, or selects nodes that are
    full. Pools are cached by GPU type or node mask. The cache is emptied when a node or queue changes, and after
    `_MAX_AGE_S`.
    """

    _ssn: Session
    _weights: Callable[[int | None], FloatArray]

    def __init__(self) -> None:
        self.is_on = False
        self._pools: dict[Hashable, _Pool] = {}
        self._version: tuple[int, ...] = ()
        self._until = 0.0
        self._short: dict[Hashable, list[tuple[_Pool, int, BoolArray]]] = {}
        self._concerned: dict[Job, bool] = {}

    def begin(self, ssn: Session, weights: Callable[[int | None], FloatArray]) -> None:
        """Start a session.

        `weights(gpu_type)` returns the weights by which queues share a node pool, by queue row. Its argument is the
        column of the pool's GPU type, or None for a pool of nodes that a job selects.
        """
        state, compat = ssn.cluster_state, ssn.compat
        self._ssn, self._weights, self._short, self._concerned = ssn, weights, {}, {}
        follows_volcano = compat.shares_are_limits or compat.shares_count_all or not ssn.eviction_policy.protects
        self.is_on = ssn.configuration.reclaims and not follows_volcano
        version = state.epoch, state.global_version, state.node_log.position, state.queue_table.n
        if version != self._version or self._until <= ssn.steady:
            self._pools, self._version, self._until = {}, version, ssn.steady + _MAX_AGE_S

    def crowded(self, reclaimer: Task) -> list[tuple[Queue, set[int]]]:
        """Return the queues that crowd a reclaimer out of a node pool, by holding too much of its CPUs or memory.

        Each queue comes with the rows of the nodes on which the reclaimer may evict that queue's pods.
        """
        found: list[tuple[Queue, set[int]]] = []
        for pool, column, is_short in self._shortages(reclaimer):
            excess = self._claimable(reclaimer, dict(reclaimer.request.items), pool)
            if excess is not None and (over := set((excess[column] > 0).nonzero()[0].tolist())):
                rows = set(is_short.nonzero()[0].tolist())
                found += [(queue, rows) for queue in self._ssn.queues.values() if queue.row in over]
        return found

    def concerns(self, job: Job) -> bool:
        """Return whether any pod of a job is short of CPUs or memory on the GPU nodes or selected nodes that it needs.

        The answer is cached for the session.
        """
        if job not in self._concerned:
            self._concerned[job] = any(self._shortages(task) for task in job.tasks.values())
        return self._concerned[job]

    def gives_way(self, reclaimer: Task, victim: Task, earlier: Sequence[Task]) -> bool:
        """Return whether `victim` may be evicted because its queue holds too much of a node pool's CPUs or memory.

        Only a resource that the reclaimer lacks on the victim's node counts. `earlier` has the victims that were chosen
        before. The victim's queue must exceed its share of the pool even without them.
        """
        queue, node = _queue_of(victim), victim.node
        if queue is None or node is None:
            return False
        for pool, column, is_short in self._shortages(reclaimer):
            if is_short[node.row] and _amount(victim, column):
                excess = self._claimable(reclaimer, still_needed(reclaimer), pool)
                if excess is None or excess[column, queue.row] <= _held_by(earlier, queue, pool, column):
                    continue
                if pool.gpu_type is not None or not self._could_reclaim_back(reclaimer, victim, earlier, pool, column):
                    return self._keeps_guarantee(queue, victim, earlier)
        return False

    def in_place_of(self, reclaimer: Task, home: Queue, victim: Task) -> tuple[Request, list[float]]:
        """Predict the state after the reclaimer has replaced `victim`, to check whether the victim could reclaim back.

        Return two things:

        - the reclaimer's request, with the GPU type of the victim's node;
        - what the reclaimer's queue, `home`, will hold once the reclaimer's gang has started, by column.
        """
        types, needed, request = self._ssn.cluster_state.gpu_types, still_needed(reclaimer), reclaimer.request
        if request.types is not None:
            request = types.on_node(reclaimer, request, victim.node)
        held: list[float] = self._ssn.queue_table.charged[:, home.row].tolist()
        for column, _ in request.items:
            held[column] += needed.get(types.columns.base_of(column), 0.0)
        return request, held

    def _could_reclaim_back(
        self, reclaimer: Task, victim: Task, earlier: Sequence[Task], pool: _Pool, column: int
    ) -> bool:
        """Return whether the victim, once evicted from the node pool `pool`, could in turn reclaim from the reclaimer.

        That is assumed if the victim's job has devices. It is also so if all of these hold:

        - The victim is confined to a second pool.
        - Some nodes of `pool` are not in the second pool.
        - The victim's queue is within its share of the second pool, in the resource `column`.
        """
        home, queue = _queue_of(reclaimer), _queue_of(victim)
        if home is None or queue is None or victim.job is None or has_devices(self._ssn, victim.job):
            return True
        own = self._selected_by(victim)
        if own is None or own is pool or own.nodes[pool.nodes].all():
            return False
        excess = own.excess(self._ssn, self._weights(None), home, dict(reclaimer.request.items))
        return bool(excess[column, queue.row] <= _held_by(earlier, queue, own, column))

    def _keeps_guarantee(self, queue: Queue, victim: Task, earlier: Sequence[Task]) -> bool:
        cells, row = self._ssn.queue_table.cells, queue.row
        lost = total_of([task.request for task in (victim, *earlier) if _queue_of(task) is queue])
        return all(cells.charged[c][row] - amount >= cells.guarantee[c][row] for c, amount in lost.items())

    def _claimable(self, reclaimer: Task, wanted: dict[int, float], pool: _Pool) -> FloatArray | None:
        """Return how far each queue is above its share of a node pool's CPUs and memory, by resource and queue row.

        The reclaimer's queue is assumed to hold `wanted` too. If it would then exceed its own share of the pool, it may
        not reclaim there, and the result is None.
        """
        if (home := _queue_of(reclaimer)) is None:
            return None
        excess = pool.excess(self._ssn, self._weights(pool.gpu_type), home, wanted)
        return None if (excess[:, home.row] > 0).any() else excess

    # ------------------------------------------------------------------ the pools of a pod

    def _shortages(self, task: Task) -> list[tuple[_Pool, int, BoolArray]]:
        """Find the node pools that a task needs, and in which some nodes lack the CPUs or memory for the task.

        Return a list of (pool, column of the lacking resource, mask of the nodes that lack it). The answer is cached
        for the session, so that it does not change in the middle of a dry run.
        """
        if not self.is_on or (job := task.job) is None:
            return []
        request, selected, table = task.request.as_pending(), self._selected_by(task), self._ssn.node_table
        if selected is None and request.types is None:
            return []
        key = request, selected, 0 if selected is None else job.min_available
        if key not in self._short:
            self._short[key] = []
            wanted = [(selected, selected.nodes * float(max(1, job.min_available)))] if selected is not None else []
            for pool, pods in wanted or self._idle_gpus(request):
                for column in _RESOURCES:
                    is_short = pods * _amount(task, column) > np.maximum(table.future[column, : table.n], 0.0)
                    if is_short.any():
                        self._short[key].append((pool, column, is_short))
        return self._short[key]

    def _idle_gpus(self, request: Request) -> list[tuple[_Pool, FloatArray]]:
        """Return a pair for each GPU type that a request accepts, and of which the cluster has enough free GPUs.

        The pair has the pool of that type's nodes, and for each node the number of such pods that its free GPUs could
        serve. That number may be a fraction.
        """
        ssn, table, asked, found = self._ssn, self._ssn.node_table, dict(request.items), []
        for gpu_type in request.types.scope if request.types is not None else ():
            free, gpus = table.future[gpu_type, : table.n], asked.get(ssn.type_columns.base_of(gpu_type), 0.0)
            if 0 < gpus <= float(free.sum()):
                if gpu_type not in self._pools:
                    self._pools[gpu_type] = _Pool(ssn, table.alloc[gpu_type, : table.n] > 0, gpu_type)
                found.append((self._pools[gpu_type], free / gpus))
        return found

    def _selected_by(self, task: Task) -> _Pool | None:
        """Return the pool of nodes to which a pod is confined; None if there is none or its job has devices."""
        if task.job is None or not _selects_nodes(task) or has_devices(self._ssn, task.job):
            return None
        usable = self._ssn.usable
        reach = usable.pools().reach(task.form, usable.groups_of(task.job))
        if not reach.is_confined:
            return None
        if (key := reach.allowed.tobytes()) not in self._pools:
            self._pools[key] = _Pool(self._ssn, reach.allowed, None)
        return self._pools[key]


def has_devices(ssn: Session, job: Job) -> bool:
    """Return whether any unfinished pod of a job requests a device."""
    requested = ssn.job_table.cells.requested
    return any("/" in name and requested[column][job.row] > 0 for column, name in enumerate(ssn.space.names))


def may_have_pool(task: Task) -> bool:
    """Return whether a pod depends on a pool of nodes, because it requests typed GPUs or selects nodes by label."""
    return task.request.types is not None or _selects_nodes(task)


def _selects_nodes(task: Task) -> bool:
    """Return whether a pod without typed GPUs selects a pool of nodes, by a node selector or node affinity.

    Selecting nodes by name does not count. Otherwise a user could choose which pods to evict by naming their node.
    """
    if task.request.types is not None or not (rule := rule_of(task.form)).restricts or rule.pinned is not None:
        return False
    required = [*rule.selector, *[part for term in rule.terms or () for part in term.labels]]
    return not any(part.key == HOSTNAME and part.operator == IN for part in required)


def _held_by(tasks: Sequence[Task], queue: Queue, pool: _Pool, column: int) -> float:
    return sum([_amount(t, column) for t in tasks if _queue_of(t) is queue and t.node and pool.nodes[t.node.row]], 0.0)


def _queue_of(task: Task) -> Queue | None:
    return None if task.job is None else task.job.queue


def _amount(task: Task, column: int) -> float:
    return task.request.items[column][1]  # CPUs and memory come first
