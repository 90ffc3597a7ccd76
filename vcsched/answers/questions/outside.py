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
    """Return, by namespace, how much of the device `resource` is held by pods that belong to no queue.

    Only `nodes` are counted, or by default all nodes. The largest holder comes first. The `hidden` namespaces are
    summed in one last entry. For CPU and memory the result is empty, since the system pods of every cluster use those
    outside queues.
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
    """Return the pods that count for no queue, on `nodes` or by default on all nodes.

    Terminating pods are left out, because they would not count for a queue's usage either. A sharded scheduler also
    leaves out the pods with its own `schedulerName`, because they may belong to a job and queue of another shard.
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
