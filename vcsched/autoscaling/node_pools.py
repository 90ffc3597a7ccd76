"""Estimates which pods, and how many, an autoscaler's node pools could provide nodes for, without asking the
autoscaler.

Only Karpenter publishes the labels, taints and limits of its pools.
"""

from collections import Counter
from contextlib import suppress
from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.autoscaling.competing_requests import could_use
from vcsched.kube.keys import GPU_PRODUCT, INSTANCE_TYPE, KARPENTER_POOL, NVIDIA_GPU
from vcsched.kube.link import NodePool
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import amounts
from vcsched.model.rules.taints import untolerated
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource, needed_tasks

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.shares.usable import Usable

NODES: Final = "nodes"  # a resource in the limits of a NodePool


class Obstacle(NamedTuple):
    """Why an autoscaler's node pools cannot provide the nodes that a job needs.

    `is_certain` is False if the pools might suffice after all, with kinds of nodes that have not been seen yet.
    """

    sentence: str
    is_certain: bool


def pools_for(cluster_state: ClusterState, task: Task, *, guesses: bool = True) -> list[NodePool]:
    """Return the node pools whose labels and taints allow a pod. Whether their nodes are large enough is not checked.

    With `guesses`, the result for a GPU pod is narrowed to the pools that seem to have its kind of GPU, judged by their
    taints, labels, limits and existing nodes. If no pool seems to, the result is not narrowed.
    """
    pools = [
        pool for pool in cluster_state.part(Autoscaler).found.pools or (NodePool(),) if could_use(task, pool.labels)
    ]
    if guesses and is_gpu(resource := costliest_resource(task)):
        pools = [pool for pool in pools if _shows_gpus(cluster_state, pool, resource)] or pools
    else:  # nodes without GPUs are cheaper
        gpus = {NVIDIA_GPU, *filter(is_gpu, cluster_state.space.names)}
        pools.sort(key=lambda pool: any(_shows_gpus(cluster_state, pool, name) for name in gpus))
    return [pool for pool in pools if not untolerated(pool.taints, task.form.spec.tolerations)]


def _shows_gpus(state: ClusterState, pool: NodePool, resource: str) -> bool:
    is_tainted = any(taint.key == resource for taint in pool.taints)
    if is_tainted or pool.labels.get(GPU_PRODUCT) != [] or limits_of(pool).get(resource):
        return True
    column = state.space.index.get(resource)
    return column is not None and bool(state.nodes.alloc[column, rows_of(state, pool)].any())


def rows_of(state: ClusterState, pool: NodePool) -> IntArray:
    return np.flatnonzero(state.label(KARPENTER_POOL).select(slice(state.nodes.n)).where({pool.name}.__contains__))


def limits_of(pool: NodePool) -> dict[str, float]:
    limits: dict[str, float] = {}
    for name, value in pool.limits.items():
        with suppress(ValueError):
            limits |= {name: float(value)} if name == NODES else amounts({name: value})
    return limits


def times_within(limits: Mapping[str, float], size: Mapping[str, float]) -> float:
    """Return how many times `size` fits into `limits`, or infinity if no resource of `size` is limited."""
    return max(0.0, min([limit // size[name] for name, limit in limits.items() if size.get(name)], default=inf))


def size_of(node: Node) -> dict[str, float]:
    """Return the amounts that a node counts against its pool's limits: its capacity, and one node."""
    return amounts(node.obj.status.capacity) | {NODES: 1.0}


def has_one_size(pool: NodePool) -> bool:
    return len(pool.labels.get(INSTANCE_TYPE, ())) == 1


class Ceiling:
    """An estimate of how many pods like `task` the cluster could hold, if it were empty and its node pools had grown to
    their limits.

    - `pods`: how many such pods the job needs.
    - `slots`: how many fit each existing node, if it is empty.
    - `likely`: the estimate itself. It assumes that new nodes have the sizes seen so far.
    """

    def __init__(self, cluster_state: ClusterState, usable: Usable, job: Job, task: Task, pods: int) -> None:
        self._state, self.task, self.pods, table = cluster_state, task, pods, cluster_state.nodes
        self.slots: FloatArray = usable.pools().slots(task.form, usable.groups_of(job), table.alloc[:, : table.n])
        self.resource: str = costliest_resource(task)
        self._pools = pools_for(cluster_state, task)
        self.likely: float = self._with(self._pools, keeps_sizes=True)

    def _with(self, pools: list[NodePool], *, keeps_sizes: bool) -> float:
        state, most = self._state, float(self.slots.sum())
        for pool in pools:
            rows, limits, request = rows_of(state, pool), limits_of(pool), self.task.request.by_name
            pods, size = times_within(limits, request), self._known_size(pool, rows) if keeps_sizes else {}
            if size.get(self.resource):  # a booting node has no GPUs yet
                if holds := times_within(size, request):
                    pods = holds * times_within(limits, size)
                elif has_one_size(pool):
                    pods = 0.0
            most += max(0.0, pods - float(self.slots[rows].sum()))
        return most

    def _known_size(self, pool: NodePool, rows: IntArray) -> dict[str, float]:
        """Return the capacity of a pool's largest existing node, as the assumed size of the pool's new nodes.

        `rows` are the pool's nodes. Return {} if none has the pod's main resource, or if the pool no longer lists the
        instance type of the largest.
        """
        state = self._state
        # The largest, because the estimate is an upper bound. A trial adds the smallest suitable node instead.
        offered = state.nodes.alloc[state.space.index[self.resource], rows]
        node = state.node_at[int(rows[offered.argmax()])] if offered.any() else None
        own = "" if node is None else node.labels.get(INSTANCE_TYPE, "")
        return {} if node is None or (own and own not in pool.labels.get(INSTANCE_TYPE, [own])) else size_of(node)

    def obstacle(self) -> Obstacle:
        """Return why the pools cannot hold all pods that the job needs. Call it only if `likely` is below `pods`."""
        others = [pool for pool in pools_for(self._state, self.task, guesses=False) if pool not in self._pools]
        if self._with(self._pools, keeps_sizes=False) >= self.pods:
            doubt = ", with nodes of the size seen so far"
        elif self._with(self._pools + others, keeps_sizes=False) >= self.pods:
            doubt = f", unless {_named(others, 'or')} can add GPUs"
        else:
            doubt = ""
        return Obstacle(self._cause() + doubt, not doubt)

    def _cause(self) -> str:
        if self._pools and self.likely:
            return f"the limits of {_named(self._pools, 'and')} allow at most {self.likely:.0f} of its {self.pods} pods"
        if self._pools:
            return f"{_named(self._pools, 'and')} can add no node that holds one of its pods"
        for pool in self._state.part(Autoscaler).found.pools:
            taint = untolerated(pool.taints, self.task.form.spec.tolerations)
            if taint is not None and could_use(self.task, pool.labels):
                return f"it does not tolerate the taint {taint.key} of NodePool {pool.name}"
        return "its node selector and affinity suit no NodePool"


def _named(pools: list[NodePool], conjunction: str) -> str:
    return f" {conjunction} ".join([f"NodePool {pool.name}" for pool in pools])


def ceilings_of(cluster_state: ClusterState, usable: Usable, job: Job) -> list[Ceiling]:
    """Estimate how many of a job's pods the fully grown cluster could hold: one `Ceiling` for each form among the pods
    that the job needs.

    Pods for which the autoscaler adds no nodes, such as those of a fixed-size pool, are left out.
    """
    needed = needed_tasks(job)
    counts, kinds = Counter([task.form for task in needed]), {task.form: task for task in needed}
    scaling = [task for task in kinds.values() if cluster_state.part(Autoscaler).adds_nodes_for(task)]
    return [Ceiling(cluster_state, usable, job, task, counts[task.form]) for task in scaling]


def session_ceilings(ssn: Session, job: Job) -> list[Ceiling]:
    """Return `ceilings_of` a job in a session, or an empty list if the cluster has no autoscaler."""
    return ceilings_of(ssn.cluster_state, ssn.usable, job) if ssn.scale_ups.is_on else []


def obstacle_of(ceilings: list[Ceiling]) -> Obstacle | None:
    return next((each.obstacle() for each in ceilings if each.likely < each.pods), None)
