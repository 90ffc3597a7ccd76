"""Suggests raising the maximum size of an autoscaler's node pool, so that a waiting job can start."""

import re
from math import ceil
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.answers.trials.ideas import MOST_NODES, Idea
from vcsched.answers.trials.new_nodes import smallest_fitting_node, unused_limits
from vcsched.autoscaling.node_pools import NODES, limits_of, pools_for, rows_of, size_of, times_within
from vcsched.model.amounts.resources import quantities
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource

if TYPE_CHECKING:
    from collections.abc import Iterator

    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.link import Inbound, NodePool
    from vcsched.kube.objects.base import Quantities
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_AT_MAXIMUM = re.compile("exceed limits|node limits|max node group size")  # in the autoscalers' refusals


def higher_maximum(cache: SchedulerCache, job: Job) -> Iterator[Idea]:
    """Yield suggestions to raise the limits of a node pool that could run a job.

    If the limit is known only from the autoscaler's refusal to add a node, the suggestion states no amount.
    """
    state = job.scale_up
    if state is None or (task := state.task) is None or not cache.part(Autoscaler).adds_nodes_for(task):
        return
    for pool in pools_for(cache.cluster_state, task):
        if ideas := _higher_limits(cache, pool, task, state.pods):
            yield from ideas
        elif (pool.name or state.has_pool) and _AT_MAXIMUM.search(state.cause):
            what = f"the limits of NodePool {pool.name}" if pool.name else "the maximum size of its node group"
            yield Idea(f"raise {what}", _with_limits(cache, pool, {}), "room")


def _higher_limits(cache: SchedulerCache, pool: NodePool, task: Task, pods: int) -> list[Idea]:
    """Return suggestions to raise a pool's limits enough for `pods` pods like `task`, and then for ever more nodes.

    More nodes may be needed, because jobs that are ahead may take the first new ones. The list is empty if the pool's
    limits are not known to be too low.
    """
    like, holds = smallest_fitting_node(cache.cluster_state, task, rows_of(cache.cluster_state, pool))
    size, unused = (
        task.request.by_name if like is None else size_of(like),
        unused_limits(cache.cluster_state, pool, task),
    )
    estimate = ceil(pods / (holds or 1))

    def of(count: int) -> Idea:
        short = {name: count * size.get(name, 0.0) - amount for name, amount in unused.items()}
        raised = {name: _quantity(name, limits_of(pool)[name] + more) for name, more in short.items() if more > 0}
        stated = ", ".join(f"{name} {quantity}" for name, quantity in raised.items())
        text = f"raise the limits of NodePool {pool.name} to {stated}" + ", rounded up to whole nodes" * (like is None)
        return Idea(text, _with_limits(cache, pool, {**pool.limits, **raised}), "room", count, of)

    if times_within(unused, size) >= estimate or (like is None and costliest_resource(task) not in pool.limits):
        return []
    return [of(estimate << doublings) for doublings in range(max(1, MOST_NODES // estimate).bit_length())]


def _quantity(name: str, amount: float) -> str:
    return f"{amount:.0f}" if name == NODES else quantities({name: amount})[name]


def _with_limits(cache: SchedulerCache, pool: NodePool, limits: Quantities) -> list[Inbound]:
    found, changed = cache.part(Autoscaler).found, replace(pool, limits=limits, version="raised")
    return [replace(found, pools=(*[each for each in found.pools if each != pool], changed))]
