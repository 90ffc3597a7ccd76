"""The garbage collector: deletes finished vcjobs after `ttlSecondsAfterFinished` (spec 09 §9)."""

import time

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job.lifecycle import ABORTED, phase_of
from vcsched.controllers.objects import (
    Obj,
    at,
    created_s,
    is_deleting,
    is_owned_by,
    key_of,
    name_of,
    owner_key,
    seconds,
)
from vcsched.controllers.pods import Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube.workloads.status import vcjob


def expiry_s(job: Obj | None) -> float | None:
    """Return when a job is to be deleted, in Unix seconds; None for never."""
    ttl = at(job, "spec", "ttlSecondsAfterFinished")
    if job is None or ttl is None or is_deleting(job) or not vcjob(job).has_ended:
        return None
    if phase_of(job) == ABORTED and owner_key(job, kinds.JOB_FLOW):
        return None  # the flow would run the step again
    return (seconds(at(job, "status", "state", "lastTransitionTime")) or created_s(job)) + int(ttl)


class GarbageCollector:
    """Deletes expired vcjobs. Kubernetes' own collector then deletes what they own."""

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._jobs = cluster.stores[kinds.JOB]
        self._work = WorkQueue("gc", self._reconcile)
        self._jobs.subscribe(self._job_changed)

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    def _job_changed(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and expiry_s(new) is not None:
            self._work.add(key_of(new))

    async def _reconcile(self, key: str) -> None:
        if self._is_due(self._jobs.get(key)):
            job = await self._cluster.get(kinds.JOB, key)  # the TTL may just have been raised
            if job is not None and self._is_due(job):
                await self._cluster.delete(kinds.JOB, job, "Foreground")

    def _is_due(self, job: Obj | None) -> bool:
        """Return whether a job is to be deleted now. If it is due later, requeue it for that time."""
        expiry = expiry_s(job)
        if job is None or expiry is None:
            return False
        wait_s = max(expiry - time.time(), 1.0 if self._flow_needs(job) else 0.0)
        if wait_s > 0:
            self._work.add(key_of(job), wait_s)
        return wait_s <= 0

    def _flow_needs(self, job: Obj) -> bool:
        """Return whether a job's JobFlow has not yet recorded the job's end.

        If the job were deleted before that, the JobFlow would run the step again.
        """
        flows = self._cluster.stores.get(kinds.JOB_FLOW)
        flow = flows.get(owner_key(job, kinds.JOB_FLOW)) if flows else None
        if flow is None or not is_owned_by(job, flow) or is_deleting(flow):
            return False
        return bool(at(flow, "status", "conditions", name_of(job), "phase") != phase_of(job))
