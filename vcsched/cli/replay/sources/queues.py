"""The file of `--queues`: Queue manifests that give the queues of a job history their shares."""

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec.structs import fields, replace

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.table import queue_name
from vcsched.cli.replay.sources.text import text_of
from vcsched.cli.replay.workload import Workload, node_types, queue
from vcsched.client.text.gpu_types import type_advice
from vcsched.kube import yaml_text
from vcsched.kube.keys import SCHEDULING_API, USER
from vcsched.kube.objects import Queue, decode
from vcsched.kube.objects.scheduling import QueueSpec, QueueStatus
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import UNKNOWN, is_typed, split_name
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.queue import OPEN, ROOT
from vcsched.model.queue_times import unreadable_times
from vcsched.model.user_caps import stated_caps, unreadable_caps

_FIELDS = {field.encode_name for field in fields(QueueSpec)}
_MOST_WEIGHT = 2**31 - 1


def with_queues(workload: Workload, path: Path) -> Workload:
    """Return a replay's workload with the Queues from the file `path` added. Raises `SourceError`.

    A Queue from the file replaces the workload's queue of the same name.
    """
    given: dict[str, Queue] = {}
    notes = []
    try:
        for manifest in _manifests(yaml_text.documents(text_of(path))):
            obj = _queue(manifest)
            name = obj.metadata.name
            if given.setdefault(name, obj) != obj:
                raise ValueError(f"Queue {name} is defined twice; remove one")
            unknown = [key for key in manifest.get("spec") or () if key not in _FIELDS]
            notes += [f"{path.name}: Queue {name}: spec.{key} is unknown, and ignored" for key in unknown]
            if (manifest.get("spec") or {}).get("weight") == 0:
                notes.append(
                    f"{path.name}: Queue {name}: spec.weight is 0 and counts as 1, as with the admission webhook; "
                    "a cluster without it refuses 0"
                )
    except (yaml.YAMLError, ValueError) as error:
        raise SourceError(f"{path}: {yaml_text.sentence(error)}") from None
    if not given:
        raise SourceError(f"{path}: it has no Queue; give manifests, as from `kubectl get queues -o yaml`")
    given.setdefault(ROOT, queue(ROOT))  # as the daemon does
    for name, obj in given.items():
        if obj.spec.parent and obj.spec.parent not in given:
            raise SourceError(f"{path}: Queue {name}: spec.parent is {obj.spec.parent}; add that Queue to the file")
    missing = {job.group.spec.queue for job in workload.arrivals if job.group} - given.keys()
    own = {obj.metadata.name for obj in workload.cluster if type(obj) is Queue and obj != queue(obj.metadata.name)}
    for names, effect in (missing - own, "get weight 1 and no limits"), (missing & own, "keep the cluster's settings"):
        notes += [f"{path.name}: it lacks these queues, which {effect}: {', '.join(sorted(names))}"] if names else []
    notes += [f"{path.name}: {text}" for text in _absent_types(workload, given.values())]
    notes += [f"{path.name}: {text}" for text in _about_settings(workload, given)]
    cluster = [given.pop(obj.metadata.name, obj) if type(obj) is Queue else obj for obj in workload.cluster]
    return workload._replace(cluster=[*cluster, *given.values()], notes=(*workload.notes, *notes))


def _about_settings(workload: Workload, queues: Mapping[str, Queue]) -> Iterator[str]:
    """Yield a note for each queue setting that cannot be parsed.

    Also yield a note if queues have per-user caps but no job names a user.
    """
    stated = {name: obj.metadata.annotations for name, obj in queues.items()}
    for name, marks in stated.items():
        yield from (f"Queue {name}: {text}" for text in unreadable_caps(marks) + unreadable_times(marks))
    pods = (pod for job in workload.arrivals for pod in job.pods[:1])
    if any(map(stated_caps, stated.values())) and not any(USER in pod.metadata.annotations for pod in pods):
        yield "it has caps on users, but no job names a user, so all jobs of a namespace count as one user's"


def _absent_types(workload: Workload, queues: Iterable[Queue]) -> Iterator[str]:
    """Yield a note for each GPU type that queues name and no node has."""
    names: set[str] = set()
    for obj in queues:
        spec = obj.spec
        names.update(spec.capability, spec.deserved, spec.guarantee.resource, stated_caps(obj.metadata.annotations))
    for name in sorted(filter(is_typed, names)):
        resource, (wanted,) = split_name(name)
        types = set(node_types(workload, resource).values())
        if wanted not in (*types, UNKNOWN):
            yield f"its queues name {name}, which no node offers; {type_advice(wanted, types - {UNKNOWN})}"


def _manifests(documents: Iterable[Any]) -> Iterator[dict[str, Any]]:
    """Yield the Queues among these documents and in their lists."""
    for document in documents:
        match document:
            case {"kind": "Queue"}:
                yield document
            case {"items": list(items)}:
                yield from _manifests(items)


def _queue(manifest: dict[str, Any]) -> Queue:
    """Convert a Queue manifest for use in a replay. Raises `ValueError` if it is invalid.

    The queue is opened, and its `allowedNamespaces` and node affinity are dropped, so that it accepts all replayed jobs
    and may use all nodes.
    """
    match manifest:
        case {"metadata": {"name": str(written)}} if written:
            name = queue_name(written)
        case _:
            raise ValueError("a Queue has no metadata.name, or one that is not a string")
    try:
        if manifest.get("apiVersion") != SCHEDULING_API:
            raise ValueError(f"apiVersion is {manifest.get('apiVersion', 'missing')}; it must be {SCHEDULING_API}")
        obj = decode(Queue, json.dumps(manifest, default=str).encode())
        _check(obj.spec)
    except (msgspec.DecodeError, TypeError, ValueError) as error:
        raise ValueError(f"Queue {name}: {error}") from None
    parent = obj.spec.parent and queue_name(obj.spec.parent)
    return Queue(
        metadata=replace(obj.metadata, name=name, uid=f"queue-{name}"),
        spec=replace(obj.spec, weight=obj.spec.weight or 1, parent=parent, allowed_namespaces=(), affinity=None),
        status=QueueStatus(state=OPEN),
    )


def _check(spec: QueueSpec) -> None:
    """Raise `ValueError` if a queue's weight or one of its amounts is invalid."""
    if not 0 <= spec.weight <= _MOST_WEIGHT:  # 0 is unset
        raise ValueError(f"spec.weight is {spec.weight}; it must be from 1 to {_MOST_WEIGHT:,}")
    limits = {"capability": spec.capability, "deserved": spec.deserved, "guarantee.resource": spec.guarantee.resource}
    for field, quantities in limits.items():
        try:
            amounts = resources.amounts(quantities)
        except QuantityError as error:
            raise ValueError(f"spec.{field}: {error}") from None
        if negative := [name for name, amount in amounts.items() if amount < 0]:
            raise ValueError(f"spec.{field}: {negative[0]} is {quantities[negative[0]]}; it must be 0 or more")
        if ignored := [name for name in quantities if resources.column(name) is None]:
            raise ValueError(f"spec.{field}: {ignored[0]} is not a resource like cpu or nvidia.com/gpu; correct it")
