"""The stop controller: ends the pods of jobs that have reached their queue's time limit or left their GPUs idle.

Such a pod has the condition `keys.STOPPED`, which is the stored decision. The controller has no other state, so it
orders its writes such that the pod exists until the last of them is done (docs/operate/rules.md#failures):

1. It stops the pod's owners whose controllers would delete a failed pod and start again.
2. It sets the pod's `activeDeadlineSeconds` to 1. The kubelet then ends the pod, and keeps its log.
3. When the pod has failed, it stops the owners that keep failed pods, such as a Job. It does so at once if the pod has
   no node, is being deleted or was refused its deadline, because there is then no log to save.

The table of kinds says how each owner is stopped.
"""

import logging
import time
from collections.abc import Awaitable
from math import inf
from typing import Final, NamedTuple

import msgspec

from vcsched.controllers import kinds, kueue
from vcsched.controllers.cluster import Cluster, is_not_found
from vcsched.controllers.objects import Obj, at, controller_of, name_of, namespace_of, seconds, timestamp, uid_of
from vcsched.controllers.pod_status import TIME_LIMIT, WatchedPod
from vcsched.controllers.pods import FAILED, SUCCEEDED, Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects.base import OwnerReference
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads import kinds as workloads
from vcsched.kube.workloads.status import SUSPENDED
from vcsched.kube.workloads.stops import EXPIRED, Cause, Stop
from vcsched.kube.workloads.summary import is_array

log = logging.getLogger(__name__)

AGAIN_S: Final = 60.0
"""The seconds after which the controller tries again to stop a workload, if the API server has refused that."""
MOST_REFUSALS: Final = 60
"""After this many refusals, the controller gives up on a pod's workload until the pod changes or it restarts."""
_TOGETHER_S: Final = 120.0  # the pods of one decision are marked within this time, even if a write is repeated
_DEEPEST: Final = 8  # owners may form a cycle


class _Owner(NamedTuple):
    source: workloads.Source
    resource: Resource
    obj: Obj


class StopController:
    """Ends each pod that has the condition `keys.STOPPED`, and the pod's workload.

    The keys in the work queue are the "namespace/uid" of pods. A pod's latest version is kept until it is handled, even
    if the pod is deleted meanwhile.
    """

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster, self._settings = cluster, settings
        self._pods: dict[str, WatchedPod] = {}
        self._refusals: dict[str, int] = {}
        self._work = WorkQueue("stop", self._reconcile)
        pods.on_stopped = self._pod_seen

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    def _pod_seen(self, pod: WatchedPod) -> None:
        if pod.status.phase != SUCCEEDED and (_is_over(pod) or pod.spec.active_deadline_seconds != 1):
            key = f"{pod.metadata.namespace}/{pod.metadata.uid}"
            self._pods[key] = pod
            self._work.add(key)

    async def _reconcile(self, key: str) -> None:
        if (pod := self._pods.get(key)) is None:
            return
        is_over = _is_over(pod)
        refusal = await _refusal_of(self._stop_job(pod, is_over=is_over))
        if not is_over and (why := await _refusal_of(self._patch_pod(pod, {"spec": EXPIRED}))):
            log.warning("pod %s gets no deadline, so its log may be lost: %s", _name(pod), why)
            refusal = await _refusal_of(self._stop_job(pod, is_over=True))
        refusals = self._refusals.pop(key, 0)
        if refusal and not refusals:
            log.warning("the workload of pod %s is not stopped yet: %s", _name(pod), refusal)
        if refusal and refusals < MOST_REFUSALS:
            self._refusals[key] = refusals + 1
            self._work.add(key, AGAIN_S)
        elif self._pods.get(key) is pod:
            del self._pods[key]

    async def _stop_job(self, pod: WatchedPod, *, is_over: bool) -> None:
        """Stop the owners of a pod whose turn it is, outermost first. `is_over` says that no log is left to save."""
        meta, said = pod.metadata, pod.condition(keys.STOPPED)
        cause = Cause(said.reason, said.message, said.last_transition_time or timestamp(time.time()))
        if session := _session_of(pod):
            # Once the pod is ending, the session that runs may be a new one that its user has started.
            if pod.status.phase != FAILED and not meta.deletion_timestamp:
                await self._stop_session(meta.namespace, *session, cause)
            return
        if pod.status.phase == FAILED and keys.JUDGE_FAILURES in (meta.annotations or ()):
            return  # the failure policy of `submit` ends its Job
        controller = next((each for each in meta.owner_references if each.controller), None)
        owners = await self._owners(meta.namespace, controller)
        stops = [
            (each, stop)
            for each in reversed(owners)
            if each.source.stop and not _has_ended(each) and (stop := each.source.stop(each.obj, cause))
            if is_over or not stop.waits_for_pod
        ]
        if stops and not await self._goes_on(owners[0], pod):
            await self._send_all(stops)
        elif not (pod.spec.node_name or pod.status.phase == FAILED) and _gives_up(controller):
            status = {"phase": FAILED, "reason": TIME_LIMIT, "message": said.message}
            await self._patch_pod(pod, {"status": status}, "status")

    async def _stop_session(self, namespace: str, source: workloads.Source, name: str, cause: Cause) -> None:
        owner = await self._read(source, source.versions[0], f"{namespace}/{name}")
        if owner and source.stop and (stop := source.stop(owner.obj, cause)):
            await self._send(owner, stop)

    async def _owners(self, namespace: str, reference: OwnerReference | None) -> list[_Owner]:
        """Read the workloads that end together with a pod, nearest first, as far as they can be stopped.

        `reference` is the pod's controller. A workflow, a CronJob or a service above them is left out.
        """
        owners: list[_Owner] = []
        while reference is not None and len(owners) < _DEEPEST:
            source = workloads.row_of(reference)
            if source is None or source.controls != workloads.PARTS or source.stop is None:
                break
            try:
                version = reference.api_version.partition("/")[2]
                owner = await self._read(source, version, f"{namespace}/{reference.name}")
            except ApiError as error:
                if error.status != 403 or not owners:
                    raise
                log.warning("%s may restart: %s; apply deploy/controllers/rbac.yaml", reference.name, error)
                break
            if owner is None or uid_of(owner.obj) != reference.uid:
                break
            owners.append(owner)
            reference = msgspec.convert(controller_of(owner.obj), OwnerReference | None)
        return owners

    async def _read(self, source: workloads.Source, version: str, key: str) -> _Owner | None:
        obj = await self._cluster.get(resource := source.resource(version), key)
        return None if obj is None else _Owner(source, resource, obj)

    async def _send_all(self, stops: list[tuple[_Owner, Stop]]) -> None:
        """Send each stop, even if an earlier one is refused. Then raise the first refusal."""
        refusals = [await _refusal_of(self._send(*each)) for each in stops]
        if refusal := next(filter(None, refusals), None):
            raise refusal

    async def _send(self, owner: _Owner, stop: Stop) -> None:
        try:
            if stop.suspends:
                await kueue.deactivate(self._cluster, owner.obj)
        finally:  # Kueue may not manage it at all
            if not _contains(owner.obj, stop.patch):
                await self._cluster.patch(owner.resource, owner.obj, stop.patch, stop.subresource)

    async def _patch_pod(self, pod: WatchedPod, patch: Obj, subresource: str = "") -> None:
        meta = {"namespace": pod.metadata.namespace, "name": pod.metadata.name, "uid": pod.metadata.uid}
        await self._cluster.patch(kinds.POD, {"metadata": meta}, patch, subresource)

    async def _goes_on(self, owner: _Owner, stopped: WatchedPod) -> bool:
        """Return whether the controller of a stopped pod is a Job whose other tasks must continue.

        An array continues. The indexes of another Job may have clocks of their own, so that Job continues while it has
        pods that were not stopped. Those are mere replacements if all indexes were stopped together.

        No Job continues if ending the stopped pods will use up its retries. Its JobSet would restart, and delete them.
        """
        job = owner.obj
        if owner.source is not workloads.JOB or _contains(job, {"spec": EXPIRED}):
            return False
        if (retries := _retries_left(job) if _is_live(stopped) else inf) < 1:
            return False
        if is_array(job):
            return True
        if at(job, "spec", "completionMode") != "Indexed":
            return False
        goes_on, indexes = bool(at(job, "spec", "suspend")), {_index_of(stopped)}
        selector = f"{keys.BATCH_JOB_NAME}={name_of(job)}"
        async for obj in self._cluster.items(kinds.POD, namespace_of(job), labelSelector=selector):
            pod = msgspec.convert(obj, WatchedPod)
            if pod.condition(keys.STOPPED).status != "True":
                goes_on |= _is_live(pod)
                continue
            retries -= _is_live(pod)
            if abs(_stopped_s(pod) - _stopped_s(stopped)) <= _TOGETHER_S:
                indexes.add(_index_of(pod))
        return goes_on and retries >= 0 and len(indexes) < (at(job, "spec", "completions") or 1)


async def _refusal_of(work: Awaitable[None]) -> ApiError | None:
    """Await some requests, and return the error if one is refused. Other errors are raised, so that the work queue
    repeats them soon. An object that is gone needs no stopping.
    """
    try:
        await work
    except ApiError as error:
        if error.status not in (400, 403, 404, 422):
            raise
        return None if is_not_found(error) else error
    return None


def _is_over(pod: WatchedPod) -> bool:
    """Return whether a stopped pod needs no deadline: it has failed, has no node, or is being deleted."""
    return pod.status.phase == FAILED or not pod.spec.node_name or bool(pod.metadata.deletion_timestamp)


def _is_live(pod: WatchedPod) -> bool:
    return not (pod.metadata.deletion_timestamp or pod.status.phase in (FAILED, SUCCEEDED))


def _retries_left(job: Obj) -> float:
    """Return how many more pods a Job may lose without failing. That is unbounded if it may ignore their exit codes."""
    rules, limit = at(job, "spec", "podFailurePolicy", "rules") or (), at(job, "spec", "backoffLimit")
    if limit is None or any(each["action"] == "Ignore" and each.get("onExitCodes") for each in rules):
        return inf
    return int(limit - (at(job, "status", "failed") or 0))


def _has_ended(owner: _Owner) -> bool:
    said = owner.source.status_of(owner.obj)
    return said.state not in ("", SUSPENDED) and not said.is_aborted  # Kueue may still have to be told


def _gives_up(controller: OwnerReference | None) -> bool:
    """Return whether a pod that has not started may be failed, because its controller gives up after its retries.

    An unknown controller might replace the pod for ever, without a pause.
    """
    if controller is None:
        return True
    source = workloads.row_of(controller)
    return source is not None and source.work == workloads.BATCH and not source.stops_itself


def _session_of(pod: WatchedPod) -> tuple[workloads.Source, str] | None:
    """Return the row and the name of the interactive workload that a pod's label names, such as a Notebook."""
    labels = pod.metadata.labels or {}
    for label, source in workloads.BY_LABEL.items():
        if source.work == workloads.INTERACTIVE and labels.get(label):
            return source, labels[label]
    return None


def _contains(obj: object, patch: object) -> bool:
    """Return whether an object already has all values of a merge patch."""
    if isinstance(obj, dict) and isinstance(patch, dict):
        return all(_contains(obj.get(name), value) for name, value in patch.items())
    return obj == patch


def _index_of(pod: WatchedPod) -> str:
    return (pod.metadata.annotations or {}).get(keys.COMPLETION_INDEX, pod.metadata.uid)


def _stopped_s(pod: WatchedPod) -> float:
    return seconds(pod.condition(keys.STOPPED).last_transition_time)


def _name(pod: WatchedPod) -> str:
    return f"{pod.metadata.namespace}/{pod.metadata.name}"
