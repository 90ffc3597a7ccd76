"""Handlers for Namespaces. Their metadata names a default queue, marks teams, and is matched by the namespaceSelector
of affinity terms (spec 06 §2.12).
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import QUEUE_NAME, ROUTE
from vcsched.model.queue_lists import is_team, queue_of_team

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Namespace


def upsert(cache: SchedulerCache, obj: Namespace) -> None:
    state, meta = cache.cluster_state, obj.metadata
    old = state.namespaces.get(meta.name)
    state.namespaces[meta.name] = obj
    granted = cache.options.team_namespaces
    if queue_of_team(meta, granted) != ("" if old is None else queue_of_team(old.metadata, granted)):
        state.global_version += 1  # it may now use other queues
    if is_team(meta, granted) or meta.labels.get(ROUTE) == "all":
        cache.derived.admission.routed.add(meta.name)
    else:
        cache.derived.admission.routed.discard(meta.name)
    has_queue = is_team(meta, granted) or cache.options.gangs_from
    cache.derived.set_namespace_queue(meta.name, meta.annotations.get(QUEUE_NAME, "") if has_queue else "")
    if old is None or old.metadata.labels != meta.labels:
        state.counters.namespace_changed(meta.name)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.groups.namespace_queues.pop(key, None)
    cache.derived.admission.routed.discard(key)
    if (old := cache.cluster_state.namespaces.pop(key, None)) is not None:
        cache.cluster_state.counters.namespace_changed(key)
        if queue_of_team(old.metadata, cache.options.team_namespaces):
            cache.cluster_state.global_version += 1
