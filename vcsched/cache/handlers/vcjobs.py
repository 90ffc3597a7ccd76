"""vcjobs: only how long each says it will run is kept (spec 09 §1.1)."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import VolcanoJob


def upsert(cache: SchedulerCache, obj: VolcanoJob) -> None:
    """A job that waits is tried again if its vcjob says something new: nodes that are kept may be open to it."""
    meta, estimates = obj.metadata, cache.cluster_state.running_estimates
    before = estimates.pop(meta.uid, "")
    if obj.spec.running_estimate:
        estimates[meta.uid] = obj.spec.running_estimate
    if obj.spec.running_estimate != before:
        for name in (f"{meta.name}-{meta.uid}", meta.name):  # as its controller names the PodGroup, and once did
            if (job := cache.cluster_state.placeable.get(f"{meta.namespace}/{name}")) is not None:
                cache.accounting.touch(job)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.cluster_state.running_estimates.pop(uid, None)
