"""Handlers for Services, workloads, LimitRanges and RuntimeClasses.

- The selectors of Services and workload controllers define the default topology spread of pods (spec 06 §3.7).
- Gangs are derived from `Workload` objects (spec 10).
- LimitRanges and RuntimeClasses add defaults to placeholders, as the API server will to the real pods.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Workload
    from vcsched.kube.objects.admission import LimitRange, RuntimeClass


def upsert_for(kind: type) -> Callable[[SchedulerCache, Any], None]:
    """Return the handler for added and changed objects of a Service or workload controller kind."""

    def upsert(cache: SchedulerCache, obj: Any) -> None:
        known = cache.cluster_state.workloads.setdefault(kind, {})
        key = f"{obj.metadata.namespace}/{obj.metadata.name}"
        old = known.get(key)
        known[key] = obj
        cache.rollouts.changed(old, obj)
        if cache.options.gangs_from:
            cache.derived.upsert_replicated(obj)
        if old is None or old.spec.selector != obj.spec.selector:
            cache.cluster_state.counters.workload_changed(obj.metadata.namespace)

    return upsert


def delete_for(kind: type) -> Callable[[SchedulerCache, str, str], None]:
    """Return the handler for deleted objects of a Service or workload controller kind."""

    def delete(cache: SchedulerCache, key: str, uid: str) -> None:
        cache.derived.delete(uid)
        if (old := cache.cluster_state.workloads.get(kind, {}).pop(key, None)) is not None:
            cache.rollouts.changed(old, None)
            cache.cluster_state.counters.workload_changed(key.partition("/")[0])

    return delete


def upsert_admission_rule(cache: SchedulerCache, obj: LimitRange | RuntimeClass) -> None:
    cache.derived.admission.add(obj)
    cache.placeholders.rebuild(obj.metadata.namespace)


def delete_admission_rule(cache: SchedulerCache, key: str, uid: str) -> None:
    namespace, _, name = key.rpartition("/")
    cache.derived.admission.remove(namespace, name)
    cache.placeholders.rebuild(namespace)


def upsert(cache: SchedulerCache, obj: Workload) -> None:
    """Apply an added or changed workload: an owner of pods, or a pod group of another API."""
    cache.derived.upsert(obj)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.derived.delete(uid)
