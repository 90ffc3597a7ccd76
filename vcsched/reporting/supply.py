"""Finds the nodes that a pending job could use, and their total and free resources, to explain why the job waits.

Idle resources that are held for other jobs count as free here.
"""

from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakSet

import numpy as np

from vcsched.columns.space import PODS
from vcsched.columns.table import FloatArray
from vcsched.kube.keys import GPU_NODES
from vcsched.model import readiness
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.rules.node_affinity import NodeRule, evaluate, readers
from vcsched.queues.demand import Needs, needed_tasks, needs_of
from vcsched.resources.gpu_types.templates import constraints_in
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.sums.withheld import HoldScope
    from vcsched.columns.table import BoolArray
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.shares.reach import FormReach, NodePools
    from vcsched.shares.usable import Usable

_CACHED: Final = 200  # entries of each kind; all are dropped when there are more


class Slots(NamedTuple):
    by_row: FloatArray
    total: float


class UsableNodes:
    """A set of nodes that some pods can use.

    - `mask`: the nodes, by row.
    - `sums`: their total allocatable amounts, by resource.
    - `sources`: the objects from which `mask` was built.
    """

    def __init__(self, mask: BoolArray, allocatable: FloatArray, sources: object) -> None:
        self.mask = mask
        self.sources = sources  # keeps alive what the key of the cache refers to by id
        self.sums: list[float] = allocatable.sum(axis=1, where=mask).tolist()
        self._allocatable = allocatable
        self.fit_beside_daemons: WeakSet[Form] = WeakSet()  # the forms known to fit beside DaemonSet pods
        self.down: dict[str, int] = {}  # the results of `Supply.down`
        self.totals: dict[str, float] = {}  # the results of `Supply.total`
        self._offering: dict[int, int] = {}

    def offering(self, column: int) -> int:
        """Return how many of the nodes have a resource."""
        if column not in self._offering:
            self._offering[column] = int(np.count_nonzero(self._allocatable[column][self.mask]))
        return self._offering[column]

    def slots(self, amounts: FloatArray, request: Request) -> FloatArray:
        """Return, by node row, how many pods with `request` fit into `amounts` (float64[resources, nodes]).

        The count is 0 for nodes outside this set.
        """
        return np.where(self.mask, slots_in(amounts, [item for item in request.items if item[0] != PODS]), 0.0)


class PodKind:
    """A group of pods that a job needs, all with the same requests and the same usable nodes.

    - `task`: one of the pods.
    - `count`: the number of pods.
    - `fit`: the last filter results for these pods.
    """

    def __init__(self, task: Task, reach: FormReach, nodes: UsableNodes, fit: FitRecord | None) -> None:
        self.task = task
        self.reach = reach
        self.nodes = nodes
        self.fit = fit
        self.count = 0

    @property
    def is_narrowed(self) -> bool:
        """Whether some further filter keeps these pods off nodes that their tolerations, node affinity and node groups
        allow.

        An example is the filter for the zone of a volume.
        """
        return self.nodes.mask is not self.reach.allowed


class JobDemand:
    """What a job needs, and which nodes it can use.

    - `needs`: the resources that the job needs.
    - `kinds`: the needed pods, grouped by requests and usable nodes.
    - `nodes`: the nodes that at least one of these pods can use.
    - `gpu_nodes`: for a vcjob that has no pods yet, the nodes that its GPU pod templates select.
    """

    def __init__(
        self, job: Job, needs: Needs, kinds: list[PodKind], nodes: UsableNodes, gpu_nodes: UsableNodes | None = None
    ) -> None:
        self.job = job
        self.needs = needs
        self.kinds = kinds
        self.nodes = nodes
        self.gpu_nodes = gpu_nodes

    def nodes_for(self, resource: str) -> UsableNodes:
        """Return the nodes on which the job can get a resource."""
        return self.gpu_nodes if self.gpu_nodes is not None and is_gpu(resource) else self.nodes


class Supply:
    """Computes which nodes a pending job can use, and how much is free on them, to explain why the job waits.

    Sets of usable nodes are cached until a node changes. Free amounts, and how many pods fit, are cached for each set
    of nodes, until a hold or any node's resources change.
    """

    def __init__(self, cache: SchedulerCache, usable: Usable) -> None:
        self.cache, self.state, self.usable = cache, cache.cluster_state, usable
        self._pools: NodePools | None = None
        self._sets: dict[tuple[int, ...], UsableNodes] = {}
        self._version: tuple[int, int] = -1, -1
        self._amounts: dict[HoldScope | None, FloatArray] = {}
        self._free: dict[tuple[UsableNodes, int], float] = {}
        self._slots: dict[tuple[UsableNodes, Request, HoldScope | None], Slots] = {}

    def demand_of(self, job: Job) -> JobDemand:
        """Return what a job needs and which nodes it can use. Pods not yet created may use any node in service."""
        pools = self._refresh()
        fits = {job.tasks[uid].form: fit for uid, fit in job.fit_errors.items() if uid in job.tasks}
        by_form: dict[Form, PodKind] = {}
        kinds: dict[tuple[UsableNodes, Request], PodKind] = {}
        for task in needed_tasks(job):
            if task.form not in by_form:
                reach = pools.reach(task.form, self.usable.groups_of(job), self.state.health.runs_into(task))
                fit = fits.get(task.form)
                nodes = self._nodes(reach.allowed, None if task.volume_claims and len(job.pending) > 1 else fit)
                by_form[task.form] = kinds.setdefault((nodes, task.request), PodKind(task, reach, nodes, fit))
            by_form[task.form].count += 1
        sets = list(dict.fromkeys([kind.nodes for kind in kinds.values()]))
        if not sets or readiness.valid(job.counts) < job.min_available:
            sets.append(self._nodes(pools.in_service, None))
        usable, rule = sets[0] if len(sets) == 1 else self._union(sets), self.gpu_rule(job)
        gpu_nodes = None if rule is None else self._selected(pools.in_service, rule)
        return JobDemand(job, needs_of(job), list(kinds.values()), usable, gpu_nodes)

    def gpu_rule(self, job: Job) -> NodeRule | None:
        """Return the node selector and affinity of a job's future GPU pods, for a job that has no pods yet.

        They come from the PodGroup's annotation `GPU_NODES`. Return None if the job has pods, or if nothing restricts
        its GPU types.
        """
        if job.tasks or not job.min_types or job.obj is None:
            return None
        constraints = constraints_in(job.obj.metadata.annotations.get(GPU_NODES, ""))
        return None if constraints is None else constraints[0]

    def version(self) -> object:
        """Return a value that changes whenever a node, a node's resources or a hold changes."""
        return self._refresh(), self._version

    def allocatable(self) -> FloatArray:
        return self.state.nodes.alloc[:, : self.state.nodes.n]

    def unused(self, beside: HoldScope | None = None) -> FloatArray:
        """Return the free amounts, by resource and node row.

        Idle resources that are held for a job count as free. If `beside` is given, the holds that it selects are
        subtracted.
        """
        if beside not in self._amounts:
            withheld = self.cache.withheld
            self._amounts[beside] = (
                withheld.unused() if beside is None else withheld.table().without(self.unused(), beside)
            )
        return self._amounts[beside]

    def total(self, nodes: UsableNodes, name: str) -> float:
        """Return the allocatable total of a resource on `nodes`. A device that several nodes share counts once."""
        if name not in nodes.totals:
            nodes.totals[name] = min(nodes.sums[self.state.space.index[name]], self.cache.usage.total(name))
        return nodes.totals[name]

    def free(self, nodes: UsableNodes, name: str) -> float:
        """Return the free amount of a resource, summed over `nodes`."""
        column = self.state.space.index[name]
        if (nodes, column) not in self._free:
            self._free[nodes, column] = float(self.unused()[column] @ nodes.mask)
        free = self._free[nodes, column]
        return min(free, max(0.0, self.cache.usage.free(name))) if name in self.state.overcounted else free

    def down(self, demand: JobDemand, name: str) -> int:
        """Return how many more nodes with the resource `name` a job could use, if they were not out of service.

        Return 0 if that is unknown, for example when the pods' volumes exclude some nodes.
        """
        kind = next((kind for kind in demand.kinds if kind.task.request.get(name)), None)
        nodes = demand.nodes_for(name) if kind is None else kind.nodes
        if name not in nodes.down and (kind is None or not kind.is_narrowed):
            rows = self.usable.pools().down(None if kind is None else kind.task.form, self.usable.groups_of(demand.job))
            if nodes is demand.gpu_nodes and (rule := self.gpu_rule(demand.job)) is not None:
                rows = rows[evaluate(rule, np.ones(len(rows), dtype=np.bool_), *readers(self.state, rows))]
            nodes.down[name] = int(np.count_nonzero(self.allocatable()[self.state.space.index[name], rows]))
        return nodes.down.get(name, 0)

    def slots(self, kind: PodKind, beside: HoldScope | None = None) -> Slots:
        """Return how many pods of `kind` fit the free resources, by node and in total.

        Idle resources that are held for a job count as free. If `beside` is given, the holds that it selects are
        subtracted.
        """
        key = kind.nodes, kind.task.request, beside
        if key not in self._slots:
            by_row = kind.nodes.slots(self.unused(beside), kind.task.request)
            self._slots[key] = Slots(by_row, float(by_row.sum()))
        return self._slots[key]

    def _refresh(self) -> NodePools:
        pools, version = self.usable.pools(), (self.state.room_log.position, self.cache.withheld.version)
        if pools is not self._pools or len(self._sets) > _CACHED:
            self._pools, self._sets, self._version = pools, {}, (-1, -1)
        if version != self._version or len(self._slots) + len(self._amounts) > _CACHED:
            self._version, self._amounts, self._free, self._slots = version, {}, {}, {}
        return pools

    def _nodes(self, allowed: BoolArray, fit: FitRecord | None) -> UsableNodes:
        """Return the `allowed` nodes, without those that a filter refused for their Node object at the last attempt
        (`fit`).

        A node that has changed since that attempt is kept.
        """
        excluded = fit.excluded if fit is not None else None
        key = id(allowed), 0 if excluded is None else id(excluded.mask)
        if key not in self._sets:
            mask = allowed
            changed = None if excluded is None else self.state.node_log.all_since(excluded.position)
            if excluded is not None and changed is not None and excluded.epoch == self.state.epoch:
                rows = np.setdiff1d(np.flatnonzero(excluded.mask & allowed[: len(excluded.mask)]), changed)
                if len(rows):
                    mask = allowed.copy()
                    mask[rows] = False
            self._sets[key] = UsableNodes(mask, self.allocatable(), (allowed, excluded))
        found = self._sets[key]
        return self._nodes(allowed, None) if excluded is not None and found.mask is allowed else found

    def _selected(self, allowed: BoolArray, rule: NodeRule) -> UsableNodes:
        key = id(allowed), id(rule)
        if key not in self._sets:
            mask = evaluate(rule, allowed.copy(), *readers(self.state, slice(len(allowed))))
            self._sets[key] = UsableNodes(mask, self.allocatable(), (allowed, rule))
        return self._sets[key]

    def _union(self, sets: list[UsableNodes]) -> UsableNodes:
        key = tuple([id(each) for each in sets])
        if key not in self._sets:
            self._sets[key] = UsableNodes(np.logical_or.reduce([each.mask for each in sets]), self.allocatable(), sets)
        return self._sets[key]
