"""The texts of warnings about idle jobs, and the Kubernetes Events that deliver them."""

import time
from datetime import UTC, datetime

from vcsched.conf.duration import length
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.idle.units import Unit
from vcsched.kube.http.client import Client
from vcsched.kube.link import Reference
from vcsched.kube.objects import KINDS, PodGroup, Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.write.events import event_body


def warning(unit: Unit, idle_since: float, ends: float | None) -> str:
    """Return the warning text for an idle job or array task.

    `ends` is the time at which the job will be ended, or None for never. The text uses absolute times, so that it stays
    true.
    """
    said = f"{_gpus(unit)} have been idle since {_moment(idle_since)}"
    if ends is None:
        return f"{said}; use them, or end it to free them"
    return f"{said}; unless it uses them, queue {unit.job.queue} ends it after {_moment(ends)}"


def ending(unit: Unit, idle_s: float) -> str:
    """Return the sentence that says why an idle job or array task is ended."""
    return f"ended by queue {unit.job.queue}, because {_gpus(unit)} were idle for {length(idle_s)}"


async def send_event(client: Client, known: Catalogue, unit: Unit, reason: str, message: str) -> None:
    """Create a Warning Event on an idle job. Raises `ApiError` if that fails.

    The caller must know that the Event was stored, so this does not use the `Recorder`, which may drop events.
    """
    about, now = _reference(known, unit), time.time()
    name = f"{about.name[:200].rstrip('.-')}.{time.time_ns():x}"
    body = event_body(name, about, "Warning", reason, message, "vcsched-history", 1, (now, now))
    await client.create(f"/api/v1/namespaces/{about.namespace}/events", body)


def _reference(known: Catalogue, unit: Unit) -> Reference:
    """Return the object to attach an idle job's Event to: its workload or PodGroup, or else one of its pods."""
    pod, uid = unit.pods[0].metadata, unit.job.progress.key
    obj = known.by_uid.get(uid)
    if isinstance(obj, Workload):
        return Reference(kinds.BY_NAME[obj.source].kind, pod.namespace, obj.metadata.name, uid, obj.api_version)
    if isinstance(obj, PodGroup):
        return Reference("PodGroup", pod.namespace, obj.metadata.name, uid, KINDS[PodGroup].api_version)
    for owner in pod.owner_references:
        if owner.uid == uid:
            return Reference(owner.kind, pod.namespace, owner.name, uid, owner.api_version)
    return Reference("Pod", pod.namespace, pod.name, pod.uid)


def _gpus(unit: Unit) -> str:
    return "its GPUs" if unit.task is None else f"the GPUs of task {unit.task}"


def _moment(at: float) -> str:
    return f"{datetime.fromtimestamp(at, UTC):%Y-%m-%d %H:%M} UTC"
