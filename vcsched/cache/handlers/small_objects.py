"""Handlers for PriorityClasses, ResourceQuotas and PodDisruptionBudgets (spec 02 §10.8-10.9)."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import PodDisruptionBudget, PriorityClass, ResourceQuota


def upsert_priority_class(cache: SchedulerCache, obj: PriorityClass) -> None:
    cache.cluster_state.priority_classes[obj.metadata.name] = obj
    cache.groups.priorities_changed()


def delete_priority_class(cache: SchedulerCache, key: str, uid: str) -> None:
    if cache.cluster_state.priority_classes.pop(key, None) is not None:
        cache.groups.priorities_changed()


def upsert_quota(cache: SchedulerCache, obj: ResourceQuota) -> None:
    cache.cluster_state.quotas.setdefault(obj.metadata.namespace, {})[obj.metadata.name] = obj


def delete_quota(cache: SchedulerCache, key: str, uid: str) -> None:
    namespace, _, name = key.partition("/")
    cache.cluster_state.quotas.get(namespace, {}).pop(name, None)


def upsert_budget(cache: SchedulerCache, obj: PodDisruptionBudget) -> None:
    cache.cluster_state.budgets[f"{obj.metadata.namespace}/{obj.metadata.name}"] = obj
    cache.cluster_state.budgets_version += 1


def delete_budget(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.cluster_state.budgets.pop(key, None)
    cache.cluster_state.budgets_version += 1
