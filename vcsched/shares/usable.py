"""The inputs of fair shares: capacity that can be used, and demand that can be met.

Idle resources on a cordoned or tainted node count as capacity only as far as pending pods could use them. Otherwise a
queue would deserve resources that no job can have.

A pending pod counts as demand only if some node could take it, its gang could reach its minimum, and its queue may have
more pods. Otherwise resources would stay idle for a queue that cannot use them.

A job's pending pods are classified again when the job changes. All pending pods are classified again when a node or
queue changes. Nothing is stored in a cluster without taints or limits on pods, if every pod fits some node.
"""

import math
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import BoolArray, FloatArray
from vcsched.model import podflags, readiness
from vcsched.model.form import Form
from vcsched.model.queue import ROOT
from vcsched.model.status import SUCCEEDED
from vcsched.model.task import Request
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.queues.demand import by_column, minimum_of
from vcsched.shares.capped_demand import CappedDemand
from vcsched.shares.node_groups import Groups, allowed_groups, capacity_of_groups, shared_groups
from vcsched.shares.reach import NodePools, filters_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.conf.configuration import Configuration
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

_DAEMONS_S: Final = 60.0  # how long the requests of DaemonSet pods are cached
_NO_GROUPS: Final = (np.zeros(0), np.zeros(0, dtype=np.bool_))

_Counts = dict[tuple[Form, Request], int]


class Demand(NamedTuple):
    """The key by which equal pending pods are counted: their queue's `row`, their form and their request.

    `can_be_met` says whether these pods could start if enough running pods ended.
    """

    row: int
    form: Form
    request: Request  # that of the form, with GPU types
    can_be_met: bool
    runs_into: float = -math.inf  # as in `Exposure`; only for demand that can be met


class Usable:
    """Computes the capacity that pods can use and the demand that can be met, as inputs to fair shares.

    The object lasts for the sessions of one configuration. A plugin that needs these values calls `refresh` when it
    opens.

    - `unusable`: by resource, the amount that is idle on tainted nodes and of no use to pending pods.
    - `out_of_service`: the part of `unusable` that is on cordoned, unhealthy and control-plane nodes.
    - `in_service`: the size of the cluster without cordoned, unhealthy and control-plane nodes.
    - `guarantee_scale`: by resource, the fraction of their guarantees that queues can have. It is below 1 if the nodes
      in service have less than is guaranteed.
    """

    def __init__(self, cluster_state: ClusterState, configuration: Configuration) -> None:
        self._cluster_state = cluster_state
        self._is_on = not configuration.compatibility.shares_count_all
        self._filters = filters_of(configuration)
        self._configuration = configuration
        self._groups: dict[int, Groups] = {}  # by queue row; empty without the nodegroup plugin
        self._group_capacity: FloatArray | None = None  # by resource and queue row
        self.shared_groups: tuple[FloatArray, BoolArray] = _NO_GROUPS
        self._limits = cluster_state.limits
        self.pod_limits: dict[int, float] = {}  # by the row of each queue that has one
        self.capped = CappedDemand(cluster_state)
        self._capped: dict[int, FloatArray] = {}  # `capped.by_queue`, if it counts for shares
        self._pods_left: dict[int, int] = {}  # how many more pods those queues may start
        self._pools: NodePools | None = None
        self._nodes_version: tuple[int, ...] = ()
        self._version: tuple[object, ...] = ()
        self._touched: dict[str, Job] | None = None  # `ClusterState.touched` of the last refresh
        self._of_job: dict[str, dict[Demand, int]] = {}  # without pods that may run on just the untainted nodes
        self._pods: dict[Demand, int] = {}  # the sum of `_of_job`
        self._is_summed = False
        self._unmet: FloatArray = np.zeros((0, 0))  # by resource and queue row
        self._unmet_rows: set[int] = set()
        self._for_pool: FloatArray = np.zeros((0, 0))  # by resource and pool: requests of pods that could run there
        self._for_any_pool: FloatArray = np.zeros(0)
        self._beside_daemons: tuple[float, FloatArray] | None = None  # until when, and what nodes have left
        self.unusable: FloatArray = np.zeros(0)
        self.out_of_service: FloatArray = np.zeros(0)
        self.in_service: FloatArray = np.zeros(0)
        self.guarantee_scale: FloatArray = np.zeros(0)

    def refresh(self) -> None:
        """Update usable capacity and demand from the latest changes. Only the first call in a session does so."""
        state = self._cluster_state
        if self._touched is state.touched:
            return
        is_next, self._touched = self._touched is state.earlier, state.touched
        self.unusable = self.out_of_service = np.zeros(state.space.width)
        self.guarantee_scale = np.ones(state.space.width)
        if not self._is_on:
            self.in_service = state.total("alloc")
            return
        self.capped.refresh()
        if not self._configuration.compatibility.shares_are_limits:  # as for `pod_limits` below
            self._capped = self.capped.by_queue
        pools = self.pools()
        version = (*self._nodes_version, state.global_version, state.queue_table.n, state.health.version())
        if is_next and version == self._version:
            for key in state.departed:
                self._replace(key, {})
            changed = {**state.earlier, **state.touched}
        else:
            self._version, self._of_job, self._pods, self._is_summed = version, {}, {}, False
            self._groups = allowed_groups(state, self._configuration)
            self._group_capacity = capacity_of_groups(state, self._groups) if self._groups else None
            self.shared_groups = shared_groups(state, self._groups) if self._groups else _NO_GROUPS
            if not self._configuration.compatibility.shares_are_limits:  # such a share must also cover a preemptor
                self.pod_limits = self._limits.pod_limits()
            changed = dict(state.pending_jobs())
        for key, job in changed.items():
            if job.pending or key in self._of_job:
                with state.object_faults.isolate(job):
                    self._replace(key, self._classify(job, pools))
        held = state.queue_table.cells.alloc[PODS]
        left = {row: max(0, int(most - held[row])) for row, most in self.pod_limits.items()}
        if not self._is_summed or left != self._pods_left:
            self._pods_left = left
            self._sum_up(pools)
        if len(pools.tainted):
            self._find_unusable(pools)
            self._scale_guarantees()

    # ------------------------------------------------------------------ answers

    def requested(self) -> FloatArray:
        """Return, by resource and queue row, what queues hold plus their demand that can be met. It is a new array."""
        table = self._cluster_state.queue_table
        requested: FloatArray = table.requested[:, : table.n].copy()
        if self._unmet_rows:
            requested -= self._unmet
        for row, capped in self._capped.items():  # a pod may be in both sums
            requested[:, row] = np.minimum(requested[:, row], table.requested[:, row] - capped)
        return self.within_groups(requested)

    def within_groups(self, requested: FloatArray) -> FloatArray:
        """Return `requested` (by resource and queue row), capped at what each queue could hold.

        Two caps apply: the size of the queue's node groups, and the queue's capabilities for GPU types. A cap is never
        lower than what the queue holds already.
        """
        state = self._cluster_state
        table, types = state.queue_table, state.gpu_types.columns
        if types.typed and self._limits.by_queue():
            most = np.maximum(self._limits.lowest(), table.alloc[:, : table.n])
            requested = types.within_limits(requested, most, state.total("alloc"))
        if self._group_capacity is None:
            return requested
        cut: FloatArray = np.minimum(requested, np.maximum(self._group_capacity, table.alloc[:, : table.n]))
        return cut

    def expected(self) -> FloatArray:
        """Return, by resource and queue row, the `minResources` of the pending jobs that have no pods yet."""
        state = self._cluster_state
        expected, left = np.zeros((state.space.width, state.queue_table.n)), dict(self._pods_left)
        for job in state.pending_jobs().values():
            if not job.tasks and job.min_resources and job.queue is not None and not self.is_held_back(job):
                if self._limits.holds_back(job):
                    continue
                if job.queue.row in left:
                    if job.min_available > left[job.queue.row]:
                        continue
                    left[job.queue.row] -= job.min_available
                for name, amount in minimum_of(job).items():
                    expected[state.space.index[name], job.queue.row] += amount
        return expected

    def guarantees(self) -> FloatArray:
        """Return, by resource and queue row, the guarantees that the nodes in service can honour. It is a new array."""
        table = self._cluster_state.queue_table
        scaled: FloatArray = table.guarantee[:, : table.n] * self.guarantee_scale[:, None]
        return scaled

    def has_unmet(self, queue: Queue) -> bool:
        """Return whether a queue has pending pods that do not count as its demand, because they cannot start."""
        return queue.row in self._unmet_rows or queue.row in self._capped

    def is_unmet(self, queue: Queue, task: Task) -> bool:
        """Return whether a pending task could not start even if all resources became free."""
        demands = self._of_job.get(task.job_key)
        return demands is not None and any(
            each.form is task.form and each.row == queue.row and not each.can_be_met for each in demands
        )

    def beside_daemons(self, now_s: float) -> FloatArray:
        """Return each node's allocatable amounts minus its DaemonSet and static pods, by resource and node row.

        Computing this reads all pods, so the result is cached for a minute, or until `pools` finds that a node changed.
        """
        if self._beside_daemons is None or self._beside_daemons[0] <= now_s:
            state = self._cluster_state
            left = np.zeros((state.space.width, state.nodes.n))
            for node in state.nodes_by_name.values():
                left[:, node.row] = left_by_daemons(state, node)
            self._beside_daemons = now_s + _DAEMONS_S, left
        return self._beside_daemons[1]

    def could_start(self, job: Job, now_s: float) -> bool:
        """Return whether the nodes could take a job's minimum if only the pods of DaemonSets ran on them."""
        pools, capacity, free = self.pools(), self.beside_daemons(now_s), _by_form(job)[0]
        ends = self._runs_into(job)
        fitting = sum(
            min(pods, int(pools.slots(form, None, capacity, ends.get(form, -math.inf)).sum()))
            for (form, _), pods in free.items()
        )
        return readiness.ready(job.counts) + fitting >= job.min_available and not self.is_held_back(job)

    # ------------------------------------------------------------------ demand

    def groups_of(self, job: Job) -> Groups | None:
        """Return the node groups that a job may use; None if there is no such limit."""
        return None if job.queue is None else self._groups.get(job.queue.row)

    def pools(self) -> NodePools:
        """Return the current nodes, grouped by their taints."""
        state = self._cluster_state
        version = (state.epoch, state.node_log.position, state.space.width)
        if self._pools is None or version != self._nodes_version:
            self._pools, self._nodes_version = NodePools(state, self._filters), version
            self._beside_daemons = None
            total, rows = state.total("alloc"), self._pools.tainted[self._pools.out_of_service[self._pools.pool_of]]
            left = total - state.nodes.alloc[:, rows].sum(axis=1)
            self.in_service = np.where(left > 0, left, total) if self._is_on else total
        return self._pools

    def _classify(self, job: Job, pools: NodePools) -> dict[Demand, int]:
        """Count a job's pending pods by `Demand`, leaving out the pods that can simply run on any untainted node.

        A pod is counted if one of these holds:

        - The pod cannot start.
        - The pod is confined to some nodes.
        - The pod could run on a tainted node.
        - The job's queue limits its number of pods.
        """
        queue = job.queue
        if queue is None or not job.pending:
            return {}
        free, held = _by_form(job)
        fitting, groups, ends = 0, self._groups.get(queue.row), self._runs_into(job)
        for (form, _), pods in free.items():
            fitting += min(pods, pools.reach(form, groups, ends.get(form, -math.inf)).slots)
        to_come = job.min_available - readiness.valid(job.counts)
        if to_come < 0 or job.key in self._cluster_state.passed_over:
            to_come = 0
        can_start = readiness.ready(job.counts) + fitting + to_come >= job.min_available and not self.is_held_back(job)
        found = {Demand(queue.row, form, request, False): pods for (form, request), pods in held.items()}
        for (form, request), pods in free.items():
            runs_into = ends.get(form, -math.inf)
            reach = pools.reach(form, groups, runs_into)
            can_be_met = can_start and reach.slots > 0
            if not can_be_met or reach.pools or reach.is_confined or queue.row in self.pod_limits:
                demand = Demand(queue.row, form, request, can_be_met, runs_into if can_be_met else -math.inf)
                found[demand] = found.get(demand, 0) + pods
        return found

    def _runs_into(self, job: Job) -> dict[Form, float]:
        """Return the start of the latest maintenance that would interrupt a job's pending pods, by form.

        The value is -inf if no maintenance would. The result is empty if none is planned.
        """
        health = self._cluster_state.part(NodeHealth)
        return {task.form: health.runs_into(task) for task in job.pending.values()} if health.starts else {}

    def is_held_back(self, job: Job) -> bool:
        """Return whether a job cannot start in its queue, however many resources become free.

        That is so in these cases:

        - The job has no queue, may not use its queue, or has a bookkeeping error (`Job.fault`).
        - The queue is not open.
        - The job's minimum alone exceeds a capability.
        - The job's pods are protected from eviction, and alone exceed the queue's own share.
        """
        queue, state = job.queue, self._cluster_state
        if queue is None or job.denial or job.fault or job.is_over_protected_share:
            return True
        if not queue.is_open():
            return True
        if not self._limits.over(job):
            return False
        wanted = by_column(state.space, minimum_of(job)) if job.pending_phase else {}
        if not self._configuration.compatibility.shares_are_limits:
            wanted[PODS] = float(job.min_available - job.counts[SUCCEEDED])
        return not self._limits.could_ever_hold(job, wanted)

    def _replace(self, key: str, demands: dict[Demand, int]) -> None:
        old = self._of_job.pop(key, {})
        if demands:
            self._of_job[key] = demands
        if old == demands:
            return
        self._is_summed = False
        for sign, counted in ((-1, old), (1, demands)):
            for demand, pods in counted.items():
                if total := self._pods.pop(demand, 0) + sign * pods:
                    self._pods[demand] = total

    def _sum_up(self, pools: NodePools) -> None:
        """Sum the requests of the pending pods that `_classify` has counted.

        One sum is by queue, and has the requests that cannot be met. It includes the pods beyond what their allowed
        nodes could hold, and beyond their queue's limit on pods. The other sum is by pool of tainted nodes, and has the
        requests that could be met there.
        """
        width = self._cluster_state.space.width
        self._is_summed, self._unmet_rows = True, set()
        self._unmet = np.zeros((width, self._cluster_state.queue_table.n))
        self._for_pool, self._for_any_pool = np.zeros((width, len(pools.out_of_service))), np.zeros(width)
        asked: dict[tuple[int, tuple[int, ...]], float] = {}  # by resource and the pools that the pods may use
        limited: dict[tuple[int, int], list[tuple[float, int]]] = {}  # by resource and queue row
        for demand, pods in self._pods.items():
            reach = pools.reach(demand.form, self._groups.get(demand.row), demand.runs_into)
            met = 0 if not demand.can_be_met else min(pods, reach.slots) if reach.is_confined else pods
            if met < pods:
                self._unmet_rows.add(demand.row)
            for column, amount in demand.request.as_demand().items:
                if met < pods:
                    self._unmet[column, demand.row] += (pods - met) * amount
                if demand.row in self._pods_left:
                    limited.setdefault((column, demand.row), []).append((amount, met))
                if met and reach.pools:
                    asked[column, reach.pools] = asked.get((column, reach.pools), 0.0) + met * amount
        for (column, some), amount in asked.items():
            self._for_pool[column, list(some)] += amount
            self._for_any_pool[column] += amount
        for (column, row), requests in limited.items():
            if excess := _beyond_largest(requests, self._pods_left[row]):
                self._unmet[column, row] += excess
                self._unmet_rows.add(row)

    # ------------------------------------------------------------------ capacity

    def _find_unusable(self, pools: NodePools) -> None:
        """Compute `unusable` and `out_of_service`: the idle resources on tainted nodes that no pending pod can use.

        If no pod waits for a resource, only the nodes that are out of service count as unusable for that resource. For
        example, the idle GPUs of a dedicated pool remain part of the queues' shares while no pod waits for GPUs.
        """
        state, count = self._cluster_state, len(pools.out_of_service)
        free = np.maximum(state.nodes.future[:, pools.tainted], 0.0)
        idle = np.array([np.bincount(pools.pool_of, weights=amounts, minlength=count) for amounts in free])
        wanted = np.minimum(idle, self._for_pool)
        self.out_of_service = (idle - wanted)[:, pools.out_of_service].sum(axis=1)
        unusable = idle.sum(axis=1) - np.minimum(wanted.sum(axis=1), self._for_any_pool)
        pending = (self.requested() - state.queue_table.alloc[:, : state.queue_table.n]).sum(axis=1)
        self.unusable = np.where(pending > 0, unusable, self.out_of_service)

    def _scale_guarantees(self) -> None:
        """Set `guarantee_scale`, which shrinks all guarantees in proportion when nodes are out of service.

        If the guarantees add up to more than the whole cluster, their sum is first capped at the cluster's size. So
        only the outage shrinks them.
        """
        state = self._cluster_state
        table, total = state.queue_table, state.total("alloc")
        left = total - self.out_of_service
        if not (table.guarantee[:, : table.n].sum(axis=1) > left).any():
            return
        is_tree, queues = self._limits.is_hierarchical, state.queues.values()  # a child's guarantee is in its parent's
        top = [each.row for each in queues if each.name != ROOT and (not is_tree or each.obj.spec.parent in ("", ROOT))]
        claimed = np.minimum(table.guarantee[:, top].sum(axis=1), total)
        np.divide(left, claimed, out=self.guarantee_scale, where=claimed > left)


def _beyond_largest(requests: list[tuple[float, int]], count: int) -> float:
    """Return how much of a resource a queue's pending pods request beyond what the queue's limit on pods lets start.

    The queue may start `count` more pods, and these are assumed to be the largest. `requests` has pairs of an amount
    and the number of pods that request that amount.
    """
    rest = 0.0
    for amount, pods in sorted(requests, reverse=True):
        rest += amount * max(0, pods - count)
        count = max(0, count - pods)
    return rest


def _by_form(job: Job) -> tuple[_Counts, _Counts]:
    """Count a job's pending pods by (form, request), in two dictionaries.

    The second has the pods that another controller's scheduling gate holds back. The first has all other pods.
    """
    free: _Counts = {}
    held: _Counts = {}
    for task in job.pending.values():
        counts = held if task.gated and task.has_foreign_gate else free
        key = task.form, task.request
        counts[key] = counts.get(key, 0) + 1
    return free, held


def left_by_daemons(state: ClusterState, node: Node) -> FloatArray:
    """Return a node's allocatable amounts without the requests of DaemonSet and static pods."""
    left: FloatArray = state.nodes.alloc[:, node.row].copy()
    for task in node.tasks.values():
        if podflags.is_daemon(task.pod):
            for column, amount in task.request.items:
                left[column] -= amount
    return left
