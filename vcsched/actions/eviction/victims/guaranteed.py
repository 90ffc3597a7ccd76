"""Decides whether a queue's guarantee protects a gang from being reclaimed as a whole."""

from typing import TYPE_CHECKING

from vcsched.model.amounts.gpu_types import split_name
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource, total_by_name
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.task import Task
    from vcsched.shares.usable import Usable


def is_guaranteed(cluster_state: ClusterState, usable: Usable, gang: Sequence[Task], reclaimer: Task | None) -> bool:
    """Return whether a gang is protected from reclaim, because evicting it would take its queue below its guarantee.

    There is no protection from a `reclaimer` that only takes back its own queue's guarantee, if that guarantee was lent
    because an autoscaler can add nodes for the pod.
    """
    queue = gang[0].job.queue if gang[0].job is not None else None
    if queue is None or (reclaimer is not None and _has_lent_guarantee(cluster_state, reclaimer)):
        return False
    cells, index = cluster_state.queue_table.cells, cluster_state.space.index
    scale = usable.guarantee_scale  # as of the last session, which may know fewer resources
    for name, amount in total_by_name([task.request for task in gang]).items():
        column = index[name]
        due = cells.guarantee[column][queue.row] * (scale[column] if column < len(scale) else 1.0)
        if due > 0 and cells.charged[column][queue.row] - amount < due - EPSILON:
            return True
    return False


def _has_lent_guarantee(cluster_state: ClusterState, task: Task) -> bool:
    """Return whether a pending pod's gang fits its queue's guarantee, and other queues have been allowed to use that
    guarantee.

    A guarantee is normally kept free. Other queues may use it if an autoscaler can add nodes for the pod.
    """
    state, job = cluster_state, task.job
    if job is None or job.queue is None or not cluster_state.part(Autoscaler).adds_nodes_for(task):
        return False
    columns = state.queue_table.guaranteed_columns(job.queue.row, task.request.items, max(1, job.missing_pods()))
    return any(split_name(state.space.names[column])[0] == costliest_resource(task) for column in columns)
