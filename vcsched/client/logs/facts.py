"""Gathers the facts of a job's state from the API server, for `logs` and `wait`. `model.job_state` decides."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any
from urllib.parse import quote

import msgspec

from vcsched.client.logs.by_pods import BY_PODS
from vcsched.client.workloads.finding import POD, VCJOB, Found, controller_of
from vcsched.client.workloads.pod_groups import GROUPS, LABELLED
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import Pod, Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import Obj, at, items, mapping, number_in, text
from vcsched.kube.workloads.references import controller_ref, controller_uid
from vcsched.kube.workloads.status import has_crashed, is_driver
from vcsched.model.job_state import (
    CANCELLED,
    FAILED,
    PENDING,
    RUNNING,
    STARTING,
    Facts,
    attempt_of,
    awaits_retry,
    minimum_of,
    pod_state,
    removal_of,
)

type Get = Callable[[str], Awaitable[Any]]

_WITHOUT_STATUS = {each.name for each in (POD, *GROUPS)}
"""The names of the kinds of job that end with their pods."""
_INNER = {"trainjob": ("jobset", "metadata.name"), "rayjob": ("raycluster", "status.rayClusterName")}
"""For a kind that wraps another, that kind and the path of its object's name."""


async def facts_of(found: Found, listed: list[Obj], get: Get) -> Facts:
    """Return what a job's object and its pods, `listed`, show about its state. `get` reads a path of the API."""
    source, obj = found.source, found.obj
    if source.name == "rayjob":  # its submitter only helps
        listed = [pod for pod in listed if (controller_of(pod) or ("",))[0] != kinds.JOB.name] or listed
    pods = msgspec.convert(listed, list[Pod])
    has_only_pods, has_status = source.family == BY_PODS or source in LABELLED, source.name not in _WITHOUT_STATUS
    workload = await _workload(found, get) if pods and not has_only_pods else None
    said = source.status_of(obj) if has_status and not has_only_pods else None
    # An early result is not taken, because the exit codes of the pods are still missing then.
    facts = Facts(_minimum(found, workload, pods), None if said is None else "" if said.is_early else said.state)
    facts.is_owner_hidden = has_status and has_only_pods
    facts.is_final = has_only_pods or source is POD
    parts = await _parts(pods, get) if source in GROUPS and not facts.reported else {}
    is_array = workload is not None and workload.summary is not None and bool(workload.summary.progress)
    for pod, whole in zip(pods, listed, strict=True):
        state = removal_of(pod) if _was_removed(whole) else pod_state(pod)
        facts.count(state, is_driver=is_driver(pod.metadata.labels), part=parts.get(controller_uid(pod.metadata)))
        facts.has_crash |= state in (STARTING, RUNNING) and has_crashed(whole, is_array=is_array)
    if source is not POD and not (said is not None and said.is_early):
        facts.is_deleted = bool(at(obj, "metadata.deletionTimestamp"))
    if source in GROUPS and text(obj, "status.phase") == "Completed":
        facts.has_finished_group = True
        if not parts:
            facts.succeeded = max(facts.succeeded, at(obj, "status.succeeded") or 0)
            facts.failed = max(facts.failed, at(obj, "status.failed") or 0)
    if workload is not None:
        facts.succeeded = max(facts.succeeded, workload.succeeded)
        facts.allow_for_stages(workload)
        if facts.failed and (summary := workload.summary) is not None and summary.progress:
            facts.goes_on = not awaits_retry(map(attempt_of, pods), summary.retries_per_index)
    return facts


def _was_removed(pod: Obj) -> bool:
    """Return whether a pod has failed because it was deleted.

    `pod_state` cannot tell that once the kubelet has given up the pod, which a finalizer may keep for longer.
    """
    if not at(pod, "metadata.deletionTimestamp") or text(pod, "status.phase") != "Failed":
        return False
    ends = [mapping(each, "state.terminated") for each in items(pod, "status.containerStatuses")]
    was_signalled = any(end.get("exitCode") in (137, 143) and end.get("reason") != "OOMKilled" for end in ends)
    return text(pod, "status.reason") == "Interrupted" or (was_signalled and not at(pod, "status.reason"))


async def _workload(found: Found, get: Get) -> Workload | None:
    """Return the object from which the scheduler derives a job's gang, or None if there is none or it cannot be read.

    That is the job's own object, but the JobSet of a TrainJob, and the RayCluster of a RayJob.
    """
    source, version, obj = found.source, found.resource.version, found.obj
    inner, name = _INNER.get(source.name, ("", ""))
    if inner and text(obj, name):
        source = kinds.BY_NAME[inner]
        version = version if version in source.versions else source.versions[0]
        try:
            obj = await get(
                source.resource(version).path(text(obj, "metadata.namespace"), quote(text(obj, name), safe=""))
            )
        except ApiError:
            return None
    api_version = source.resource(version).api_version
    known = kinds.BY_KIND.get((api_version, source.kind))
    return known and kinds.read(known, api_version, msgspec.json.encode(obj))


def _minimum(found: Found, workload: Workload | None, pods: list[Pod]) -> int:
    """Return how many pods a job needs. If nothing states that, it needs all that have a node and have not ended."""
    if found.source is POD:
        return 1
    stated = at(found.obj, "status.minAvailable" if found.source is VCJOB else "spec.minMember")
    for key in (keys.GROUP_MIN_MEMBER, keys.KUEUE_GROUP_SIZE) if pods else ():
        stated = stated or number_in(pods[0].metadata.annotations.get(key))
    if type(stated) is int:
        return stated
    if workload is not None and workload.gangs == 1 and (kinds.is_job(workload) or found.source in GROUPS):
        return minimum_of(workload)
    placed = [pod for pod in pods if pod.spec.node_name and pod.metadata.deletion_timestamp is None]
    live = sum(pod.status.phase not in ("Succeeded", "Failed") for pod in placed)
    return live + sum(pod.status.phase == "Succeeded" for pod in placed) if live else int(found.source not in GROUPS)


async def _parts(pods: list[Pod], get: Get) -> dict[str, str]:
    """Return what the Jobs and similar workloads in a PodGroup report, by uid.

    They are read only once a pod has failed, or none is left to run. One that the user may not read is left out.
    """
    states = set(map(pod_state, pods))
    if FAILED not in states and not states.isdisjoint((PENDING, STARTING, RUNNING)):
        return {}
    parts = {}
    for ref in {ref.uid: ref for pod in pods if (ref := controller_ref(pod.metadata))}.values():
        is_vcjob = ref.api_version == VCJOB.resource(VCJOB.versions[0]).api_version
        source = VCJOB if is_vcjob else kinds.BY_KIND.get((ref.api_version, ref.kind))
        if source is not None and source.reader is not None and source not in kinds.STEPS:
            with suppress(ApiError):
                resource = source.resource(ref.api_version.rpartition("/")[2])
                obj = await get(resource.path(pods[0].metadata.namespace, ref.name))
                parts[ref.uid] = source.status_of(obj).state if at(obj, "metadata.uid") == ref.uid else CANCELLED
    return parts
