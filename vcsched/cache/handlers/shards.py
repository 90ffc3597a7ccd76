"""Handlers for NodeShards. `cache.shards` computes the usable nodes from them (spec 02 §21.2)."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import NodeShard


def upsert(cache: SchedulerCache, obj: NodeShard) -> None:
    cache.shards.objects[obj.metadata.name] = obj
    cache.shards.changed()


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.shards.objects.pop(key, None)
    cache.shards.changed()
