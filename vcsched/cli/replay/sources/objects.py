"""Reads Kubernetes objects in YAML as the source of a replay, as from `kubectl get -o yaml` or for `simulate --load`.

Each job arrives when its last pod was created, whether or not it was running when the file was written. Its run time is
its annotation `simulator.vcsched.io/run-seconds`, its `activeDeadlineSeconds`, or else an hour.
"""

import json
from collections import defaultdict
from collections.abc import Container, Iterator
from pathlib import Path
from typing import Any

import msgspec
import yaml

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.text import text_of
from vcsched.cli.replay.sources.values import LONGEST_S
from vcsched.cli.replay.workload import START, Arrival, Workload, in_order, queue
from vcsched.conf.duration import length
from vcsched.kube import yaml_text
from vcsched.kube.keys import GROUP_NAME
from vcsched.kube.objects import (
    KINDS,
    ConfigMap,
    Lease,
    Object,
    PersistentVolumeClaim,
    Pod,
    PodGroup,
    Queue,
    decode,
    key_of,
)
from vcsched.kube.objects.pod import PodStatus
from vcsched.model.queue import ROOT
from vcsched.model.rules.volumes.uses import claims_of
from vcsched.simulator.fragments import RUN_SECONDS, run_time_s

ELSE_S = 3600.0
FOREIGN = ("", "default-scheduler")
"""The scheduler names whose pods are not replayed as jobs, but stay on their nodes as part of the cluster."""
_KIND_OF = {(resource.api_version, resource.kind): kind for kind, resource in KINDS.items()}
_NOT_STATE = (ConfigMap, Lease)


def read(path: Path) -> Workload:
    """Read a workload from a file of Kubernetes objects, as YAML documents or Lists."""
    try:
        text = text_of(path)
        documents = yaml_text.documents(text, yaml_text.most_aliased_in_objects(text))
        found = [obj for document in documents for obj in _read(document)]
    except (yaml.YAMLError, msgspec.ValidationError, AttributeError, TypeError, ValueError) as error:
        raise SourceError(f"{path}: {yaml_text.sentence(error)}") from None
    pods: dict[str, str] = {}  # their keys by uid
    for pod in [obj for obj in found if type(obj) is Pod]:
        if (first := pods.setdefault(pod.metadata.uid, key_of(pod))) != key_of(pod):
            raise SourceError(f"{path}: the pods {first} and {key_of(pod)} have the same uid; remove it from one")
    return workload_of(path.name, found)


def workload_of(name: str, objects: list[Object]) -> Workload:
    """Build a replay's `Workload` from Kubernetes objects.

    Unfinished pods are grouped into jobs, which arrive during the replay. Bound pods of the default scheduler, and
    objects such as nodes and queues, form the initial cluster. If a job has several pods of the same name, only the
    first counts, since the later pods are its replacements.
    """
    groups = {(obj.metadata.namespace, obj.metadata.name): obj for obj in objects if type(obj) is PodGroup}
    pods: dict[tuple[str, str], dict[str, Pod]] = defaultdict(dict)
    cluster, schedulers = [], {"volcano"}
    for obj in objects:
        if type(obj) is not Pod:
            cluster += [obj] if type(obj) is not PodGroup else []
        elif obj.spec.scheduler_name in FOREIGN:
            cluster += [obj] if obj.spec.node_name else []
        elif obj.status.phase not in ("Succeeded", "Failed"):
            schedulers.add(obj.spec.scheduler_name)
            group = obj.metadata.annotations.get(GROUP_NAME) or f"pod {obj.metadata.name}"
            pods[obj.metadata.namespace, group].setdefault(obj.metadata.name, obj)
    members = {key: list(found.values()) for key, found in pods.items()}
    start = min(map(_made, members.values()), default=START)
    claims = {(obj.metadata.namespace, obj.metadata.name) for obj in cluster if type(obj) is PersistentVolumeClaim}
    arrivals = [
        Arrival(_made(found) - start, _length(found[0]), groups.get(key), tuple(_waiting(pod, claims) for pod in found))
        for key, found in members.items()
    ]
    given = {obj.metadata.name for obj in cluster if type(obj) is Queue}
    cluster += [queue(each) for each in (ROOT, "default") if each not in given]  # as the daemon does
    count = sum(any(_lacks_claims(pod, claims) for pod in found) for found in members.values())
    gap = f"{name}: it lacks the volume claims of {count:,} of its jobs, which are replayed without these volumes"
    notes = (gap,) if count else ()
    return Workload(name, cluster, in_order(arrivals), start, schedulers=tuple(sorted(schedulers)), notes=notes)


def _read(document: Any) -> Iterator[Object]:
    if not isinstance(document, dict):
        return
    if document.get("kind", "").endswith("List"):
        for item in document.get("items") or ():
            yield from _read(item)
        return
    kind = _KIND_OF.get((document.get("apiVersion", ""), document.get("kind", "")))
    if kind is not None and kind not in _NOT_STATE:
        obj = decode(kind, json.dumps(document, default=str).encode())
        uid = obj.metadata.uid or f"{document['kind']}/{key_of(obj)}"  # manifests have none
        yield msgspec.structs.replace(obj, metadata=msgspec.structs.replace(obj.metadata, uid=uid))


def _made(pods: list[Pod]) -> float:
    """Return the unix time at which the last of a gang's pods was created. Until then the gang is incomplete."""
    times = [pod.metadata.creation_timestamp for pod in pods]
    return max((time.timestamp() for time in times if time is not None), default=START)


def _length(pod: Pod) -> float:
    if (text := pod.metadata.annotations.get(RUN_SECONDS)) is None:
        return min(LONGEST_S, pod.spec.active_deadline_seconds or ELSE_S)
    if (seconds := run_time_s(text)) is None or seconds > LONGEST_S:
        raise SourceError(
            f"pod {key_of(pod)}: {RUN_SECONDS} is {text[:40]!r}; write seconds or a duration, such as 600 or 10m,"
            f" of at most {length(LONGEST_S)}"
        )
    return seconds


def _lacks_claims(pod: Pod, claims: Container[tuple[str, str]]) -> bool:
    return any((pod.metadata.namespace, name) not in claims for name in claims_of(pod))


def _waiting(pod: Pod, claims: Container[tuple[str, str]]) -> Pod:
    """Return a pod as it was before it was scheduled.

    Scheduling gates are removed, and so are volumes whose claims are not in `claims`.
    """
    volumes = tuple(
        volume
        for volume in pod.spec.volumes
        if (claim := volume.persistent_volume_claim) and (pod.metadata.namespace, claim.claim_name) in claims
    )
    spec = msgspec.structs.replace(pod.spec, node_name="", scheduling_gates=(), volumes=volumes)
    return msgspec.structs.replace(pod, spec=spec, status=PodStatus(phase="Pending"))
