"""Handlers for HyperNodes, which describe the domains of the network (spec 02 §10.11)."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import HyperNode


def upsert(cache: SchedulerCache, obj: HyperNode) -> str:
    return cache.cluster_state.domains.upsert(obj)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.cluster_state.domains.delete(key, uid)
