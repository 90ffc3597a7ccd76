"""What an autoscaler's pools say about a pod before it has asked. The Cluster Autoscaler describes none of its own."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.cache.autoscaling.autoscaler import main_resource
from vcsched.framework.autoscaling.rivals import could_use
from vcsched.framework.reporting.needs import needed_tasks
from vcsched.kube.keys import GPU_PRODUCT, KARPENTER_POOL, NODES
from vcsched.kube.link import NodePool
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import amounts
from vcsched.model.rules.taints import untolerated
from vcsched.model.waiting.words import counted

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import IntArray
    from vcsched.framework.queues.usable import Usable
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Obstacle(NamedTuple):
    """Why a job cannot get its nodes. It is not certain if a pool that shows no GPUs might have some."""

    sentence: str
    is_certain: bool


def pools_for(cache: SchedulerCache, task: Task, *, guesses: bool = True) -> list[NodePool]:
    """Return the pools that might add a node for a pod. Their instance types are unknown. If some pools show that they
    have the pod's GPUs, it `guesses` that the others have none."""
    pools = [pool for pool in cache.autoscaler.found.pools or (NodePool(),) if could_use(task, pool.labels)]
    if guesses and is_gpu(resource := main_resource(task)):
        pools = [pool for pool in pools if _shows_gpus(cache.cluster_state, pool, resource)] or pools
    return [pool for pool in pools if not untolerated(pool.taints, task.form.spec.tolerations)]


def _shows_gpus(state: ClusterState, pool: NodePool, resource: str) -> bool:
    is_tainted = any(taint.key == resource for taint in pool.taints)
    if is_tainted or pool.labels.get(GPU_PRODUCT) != [] or limits_of(pool).get(resource):
        return True
    return bool(state.nodes.alloc[state.space.index[resource], rows_of(state, pool)].any())


def rows_of(state: ClusterState, pool: NodePool) -> IntArray:
    return np.flatnonzero(state.label(KARPENTER_POOL).select(slice(state.nodes.n)).where({pool.name}.__contains__))


def limits_of(pool: NodePool) -> dict[str, float]:
    limits: dict[str, float] = {}
    for name, value in pool.limits.items():
        with suppress(ValueError):
            limits |= {name: float(value)} if name == NODES else amounts({name: value})
    return limits


def times_within(limits: Mapping[str, float], size: Mapping[str, float]) -> float:
    """Return how often a size fits into limits, which is infinity if they concern none of its resources."""
    return max(0.0, min([limit // size[name] for name, limit in limits.items() if size.get(name)], default=inf))


def pool_obstacle(cache: SchedulerCache, usable: Usable, job: Job) -> Obstacle | None:
    """Return why the pools and the other nodes could not hold a job even if they were empty, or None."""
    state, needed = cache.cluster_state, needed_tasks(job)
    counts = Counter([task.form for task in needed])
    for task in filter(cache.autoscaler.adds_nodes_for, {task.form: task for task in needed}.values()):
        slots = usable.pools().slots(task.form, usable.groups_of(job), state.nodes.alloc[:, : state.nodes.n])
        growth: dict[str, float] = {}
        for pool in pools_for(cache, task, guesses=False):
            present = float(slots[rows_of(state, pool)].sum())
            growth[pool.name] = max(0.0, times_within(limits_of(pool), task.request.by_name) - present)
        likely = [pool.name for pool in pools_for(cache, task)]
        if (most := float(slots.sum()) + sum([growth[name] for name in likely])) < counts[task.form]:
            others = [name for name, pods in growth.items() if pods and name not in likely]
            return Obstacle(_sentence(likely, others, most, counts[task.form]), not others)
    return None


def _sentence(likely: list[str], others: list[str], most: float, pods: int) -> str:
    doubt = f", unless NodePool {' or '.join(others)} can add GPUs" if others else ""
    if not likely:
        return f"its node selector, affinity and tolerations suit no NodePool{doubt}"
    names = " and ".join(likely)
    return f"the limits of NodePool {names} allow at most {most:.0f} of its {counted(pods, 'pod')}{doubt}"
