"""Gives deferred Jobs their pods in a branch, so that answers know their requests and can predict their start."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from vcsched.cache.gangs.job_states import owner_of
from vcsched.daemon.trials.defaults import default_priority
from vcsched.daemon.trials.manifest import MOST_PODS, ManifestError
from vcsched.daemon.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import Object, Pod, Workload, decode
from vcsched.kube.workloads.deferred import expected_pod

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler


def add_deferred_pods(cache: SchedulerCache, scheduler: Scheduler, namespace: str) -> None:
    """Create up to `MOST_PODS`, first those of a namespace. They wait for their dependencies like any others."""
    waiting, objects = cache.dependencies.waiting, list[Object]()
    for job in [job for each in sorted(waiting, key=lambda each: each != namespace) for job in waiting[each]]:
        owner = None if job.tasks else owner_of(cache, job)
        if owner and owner.deferred_template and not owner.awaited_quota and len(objects) + owner.size <= MOST_PODS:
            with suppress(ManifestError, msgspec.DecodeError):  # the job is then answered for without pods
                objects += [replace(owner, is_stopped=False, deferred_template=""), *_pods(cache, job, owner)]
    if objects:
        SimulatedCluster(cache, scheduler).apply_events(upserts(objects))
        cache.dependencies.refresh()


def _pods(cache: SchedulerCache, job: Job, owner: Workload) -> list[Pod]:
    of = owner.metadata
    given = expected_pod(msgspec.json.decode(owner.deferred_template), of.namespace, of.name, of.uid)
    default_priority(given["spec"], cache.cluster_state.priority_classes)
    pod = decode(Pod, msgspec.json.encode(given | {"status": {"phase": "Pending"}}))
    annotations = pod.metadata.annotations | {GROUP_NAME: job.name}
    meta = replace(pod.metadata, annotations=annotations, creation_timestamp=of.creation_timestamp)
    return [replace(pod, metadata=replace(meta, name=f"{of.uid}-{n}", uid=f"{of.uid}-{n}")) for n in range(owner.size)]
