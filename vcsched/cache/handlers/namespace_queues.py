"""Handlers for NamespaceQueues.

`cache.queues.namespace_queues` turns them into queues before the next session (spec 12).
"""

from typing import TYPE_CHECKING

from vcsched.kube.objects import NamespaceQueue, key_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache


def upsert(cache: SchedulerCache, obj: NamespaceQueue) -> str:
    key = key_of(obj)
    cache.namespace_queues.upsert(key, obj)
    return cache.refused.get(("NamespaceQueue", key), "")  # it is validated later; keep the earlier flaw


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.namespace_queues.delete(key)
