"""The stop controller: ends the pods of jobs that have reached their queue's time limit or left their GPUs idle.

Such a pod has the condition `keys.STOPPED`. The controller sets the pod's `activeDeadlineSeconds` to 1, so that the
kubelet ends it. It also ends the pod's workload, which would otherwise replace the pod:

- A job whose pod has a node is ended only after the pod has failed. Ending it earlier would delete the pod's log.
- A notebook is stopped while its pod still runs. Otherwise the failed pod could still be there when the user starts the
  notebook again.
"""

import logging
from typing import Final

import msgspec

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster, is_not_found
from vcsched.controllers.objects import Obj, at, controller_of, name_of, namespace_of, timestamp, uid_of
from vcsched.controllers.pod_status import TIME_LIMIT, WatchedPod
from vcsched.controllers.pods import FAILED, SUCCEEDED, Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects.base import OwnerReference
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads import kinds as workloads
from vcsched.kube.workloads.summary import is_array

log = logging.getLogger(__name__)

_EXPIRED: Final = {"activeDeadlineSeconds": 1}
_SPECS: Final[dict[str, Obj]] = {
    "job": _EXPIRED,
    "rayjob": _EXPIRED,
    "raycluster": {"suspend": True},
    **{name: {"runPolicy": _EXPIRED} for name in ("pytorchjob", "tfjob", "xgboostjob", "jaxjob", "paddlejob")},
}
"""The change of the spec that ends a workload, by its name in `kube.workloads.kinds`."""


class StopController:
    """Ends each pod that has the condition `keys.STOPPED`, and the pod's workload.

    The keys in the work queue are the "namespace/uid" of pods. A pod's latest version is kept until it is handled.
    """

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster, self._settings = cluster, settings
        self._pods: dict[str, WatchedPod] = {}
        self._work = WorkQueue("stop", self._reconcile)
        pods.on_stopped = self._pod_seen

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    def _pod_seen(self, pod: WatchedPod) -> None:
        if _lacks_deadline(pod) or _is_time_for_owner(pod):
            key = f"{pod.metadata.namespace}/{pod.metadata.uid}"
            self._pods[key] = pod
            self._work.add(key)

    async def _reconcile(self, key: str) -> None:
        if (pod := self._pods.get(key)) is None:
            return
        try:
            if _lacks_deadline(pod):
                await self._cluster.patch(kinds.POD, _reference(pod), {"spec": _EXPIRED})
            if _is_time_for_owner(pod):
                await self._stop(pod)
        except ApiError as error:
            if error.status not in (400, 403, 404, 422):
                raise
            if not is_not_found(error):
                meta = pod.metadata
                log.warning("pod %s/%s or its owner is not stopped: %s", meta.namespace, meta.name, error)
        if self._pods.get(key) is pod:
            del self._pods[key]

    async def _stop(self, pod: WatchedPod) -> None:
        meta = pod.metadata
        if session := _session_of(pod):
            resource, name, patch = session
            if found := await self._cluster.get(resource, f"{meta.namespace}/{name}"):
                await self._cluster.patch(resource, found, patch)
            return
        if pod.status.phase == FAILED and keys.JUDGE_FAILURES in (meta.annotations or ()):
            return  # the failure policy of `submit` ends its Job
        owner = next((each for each in meta.owner_references if each.controller), None)
        if owner is not None:
            # An unknown owner might replace a failed pod without a pause. The controller of vcjobs ends its own.
            source = workloads.BY_KIND.get((owner.api_version, owner.kind))
            if source is None or source.reader is None or await self._end(meta.namespace, source, owner):
                return
        if not (pod.spec.node_name or pod.status.phase == FAILED):  # its owner gives up after its retries
            status = {"phase": FAILED, "reason": TIME_LIMIT, "message": pod.condition(keys.STOPPED).message}
            await self._cluster.patch(kinds.POD, _reference(pod), {"status": status}, "status")

    async def _end(self, namespace: str, source: workloads.Source, owner: OwnerReference) -> bool:
        """End the workload `owner` by patching its spec. For a RayCluster, end its RayJob too.

        Return True if the workload is now ended or gone. Return False if its kind has no field that ends it, or if it
        is a Job that must continue (`_goes_on`).
        """
        if source.name not in _SPECS:
            return False
        resource = source.resource(owner.api_version.partition("/")[2])
        obj = await self._cluster.get(resource, f"{namespace}/{owner.name}")
        if obj is None or uid_of(obj) != owner.uid or source.status_of(obj).state:
            return True
        if source is workloads.JOB and at(obj, "spec", "activeDeadlineSeconds") != 1 and await self._goes_on(obj):
            return False
        if source.name == "raycluster" and (above := controller_of(obj)) and above["kind"] == "RayJob":
            await self._end(namespace, workloads.BY_NAME["rayjob"], msgspec.convert(above, OwnerReference))
        await self._cluster.patch(resource, obj, {"spec": _SPECS[source.name]})
        return True

    async def _goes_on(self, job: Obj) -> bool:
        """Return whether a Job must continue although one of its pods was stopped.

        That is so for an array, and for a Job that has other unfinished pods which were not stopped.
        """
        if is_array(job):
            return True
        selector = f"{keys.BATCH_JOB_NAME}={name_of(job)}"
        async for obj in self._cluster.items(kinds.POD, namespace_of(job), labelSelector=selector):
            pod = msgspec.convert(obj, WatchedPod)
            has_ended = pod.metadata.deletion_timestamp or pod.status.phase in (FAILED, SUCCEEDED)
            if not has_ended and pod.condition(keys.STOPPED).status != "True":
                return True
        return False


def _lacks_deadline(pod: WatchedPod) -> bool:
    runs = bool(pod.spec.node_name) and pod.status.phase not in (FAILED, SUCCEEDED)
    return runs and pod.spec.active_deadline_seconds != 1


def _is_time_for_owner(pod: WatchedPod) -> bool:
    if _session_of(pod):
        return pod.status.phase not in (FAILED, SUCCEEDED)
    return pod.status.phase == FAILED or not pod.spec.node_name


def _reference(pod: WatchedPod) -> Obj:
    return {"metadata": {"namespace": pod.metadata.namespace, "name": pod.metadata.name, "uid": pod.metadata.uid}}


def _session_of(pod: WatchedPod) -> tuple[Resource, str, Obj] | None:
    """Return how to stop the Notebook or DevWorkspace that a pod belongs to, or None for any other pod.

    The result has that object's resource, its name, and a patch that has the effect of its stop button.
    """
    for label in keys.NOTEBOOK_NAME, keys.DEV_WORKSPACE_NAME:
        if name := (pod.metadata.labels or {}).get(label):
            source = workloads.BY_LABEL[label]
            since = pod.condition(keys.STOPPED).last_transition_time or timestamp(0)
            stop = {"metadata": {"annotations": {keys.NOTEBOOK_STOPPED: since}}}
            return (
                source.resource(source.versions[0]),
                name,
                stop if label == keys.NOTEBOOK_NAME else {"spec": {"started": False}},
            )
    return None
