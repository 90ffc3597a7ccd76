"""Frees the table columns of unused resources, between sessions.

A resource is unused if no node offers it and no object names it any more. Resources that no node offers, such as
misspelt names, get a limited number of columns (`columns.space`), and deleted jobs must not use these up. The search
for unused resources runs only when that limit is reached. It thus never runs in a cluster whose users request only
existing resources.
"""

from typing import TYPE_CHECKING

from vcsched.columns.space import MOST_UNOFFERED, NO_COLUMN
from vcsched.model.user_caps import stated_caps

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState


def free_unused_columns(cache: SchedulerCache) -> None:
    """Free the table columns of resources that nothing offers or names any more, if the limit on columns is reached.

    The objects that were refused for lack of a column are then read again. No session may be open.
    """
    state = cache.cluster_state
    if _lacks_columns(cache) and (unused := _unused(state)):
        state.space.free(unused)
        cache.forms.forget(unused)
        state.global_version += 1
        cache.resources_came()


def _lacks_columns(cache: SchedulerCache) -> bool:
    """Return whether the columns for resources that no node offers are used up, or an object did not get one."""
    if len(cache.cluster_state.space.unoffered) >= MOST_UNOFFERED:
        return True
    return any(NO_COLUMN in flaw for flaw in cache.refused.values())


def _unused(state: ClusterState) -> set[str]:
    unused = set(state.space.unoffered)
    for queue in state.queues.values():
        spec = queue.obj.spec
        unused.difference_update(spec.capability, spec.deserved, spec.guarantee.resource)
        unused.difference_update(stated_caps(queue.obj.metadata.annotations))
    unused = {name for name in unused if not _has_amounts(state, state.space.index[name])}
    if not unused:
        return unused
    # An amount of 0 is in no sum, but needs its column.
    for job in state.jobs.values():
        unused.difference_update(job.min_resources or {}, job.min_types or {})
    requests = {task.request for task in state.tasks.values()}
    requests.update([task.form.as_asked().request for task in state.tasks.values()])
    requests.update([each.request for each in state.foreign_nominations.values()])
    for request in requests:
        unused.difference_update(request.with_type_names(), request.as_demand().with_type_names())
    return unused


def _has_amounts(state: ClusterState, column: int) -> bool:
    """Return whether any node or job has a nonzero amount in a resource column."""
    # Nodes are checked too: a node can have an amount in a GPU type's column without offering that resource itself.
    tables = state.job_table, state.nodes
    return any(getattr(table, name)[column, : table.n].any() for table in tables for name in table.AMOUNTS)
