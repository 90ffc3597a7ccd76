"""Sums the devices that are held by pods that belong to no queue, by namespace.

The sums are computed anew for each question.
"""

from collections import defaultdict
from collections.abc import Container, Iterable
from typing import TYPE_CHECKING

from vcsched.answers.questions.schema import Outside
from vcsched.model.amounts import resources
from vcsched.model.status import RELEASING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.node import Node
    from vcsched.model.task import Task


def outside(
    cache: SchedulerCache, resource: str, hidden: Container[str], nodes: Iterable[Node] | None = None
) -> list[Outside]:
    """Return how much of a device each namespace holds outside any queue, on `nodes` or else on all nodes.

    The largest holder comes first, and the sum of the `hidden` namespaces last. For CPU and memory the result is empty,
    since the system pods of every cluster use them.
    """
    if "/" not in resource:
        return []
    held: dict[str, list[float]] = defaultdict(list)
    for task in pods_without_queue(cache, nodes):
        if amount := task.request.get(resource):
            held["" if task.namespace in hidden else task.namespace].append(amount)
    names = sorted(held, key=lambda name: (not name, -sum(held[name]), name))
    return [Outside(name, resource, resources.human(resource, sum(held[name])), len(held[name])) for name in names]


def pods_without_queue(cache: SchedulerCache, nodes: Iterable[Node] | None = None) -> list[Task]:
    """Return the pods that count for no queue, on `nodes` or else on all nodes.

    Terminating pods are left out, as they are from a queue's usage. A sharded scheduler also leaves out the pods with
    its own `schedulerName`, because another shard may know the queue of those pods.
    """
    of_shards = cache.options.scheduler_names if cache.options.shard else ()
    return [
        task
        for node in (cache.cluster_state.nodes_by_name.values() if nodes is None else nodes)
        for task in node.tasks.values()
        if (task.job is None or task.job.queue is None)
        and task.status != RELEASING
        and not (of_shards and task.pod.spec.scheduler_name in of_shards)
    ]
