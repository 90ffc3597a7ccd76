"""Handlers for Namespaces, whose labels are matched by the namespaceSelector of affinity terms (spec 06 §2.12)."""

from typing import TYPE_CHECKING

from vcsched.kube.keys import QUEUE_NAME

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Namespace


def upsert(cache: SchedulerCache, obj: Namespace) -> None:
    old = cache.cluster_state.namespaces.get(obj.metadata.name)
    cache.cluster_state.namespaces[obj.metadata.name] = obj
    if cache.options.gangs_from:
        cache.derived.set_namespace_queue(obj.metadata.name, obj.metadata.annotations.get(QUEUE_NAME, ""))
    if old is None or old.metadata.labels != obj.metadata.labels:
        cache.cluster_state.counters.namespace_changed(obj.metadata.name)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.groups.namespace_queues.pop(key, None)
    if cache.cluster_state.namespaces.pop(key, None) is not None:
        cache.cluster_state.counters.namespace_changed(key)
