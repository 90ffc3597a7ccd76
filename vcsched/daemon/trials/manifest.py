"""A manifest as the scheduler would see it: what would be admitted, with the pods that controllers would make of it."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from itertools import accumulate, islice
from typing import TYPE_CHECKING, Any

import msgspec
import yaml

from vcsched.conf import go_yaml
from vcsched.kube.keys import GROUP_NAME, QUEUE_NAME, TASK_SPEC
from vcsched.kube.objects import KINDS, Object, Pod, PodGroup, decode

if TYPE_CHECKING:
    from vcsched.kube.objects import PriorityClass

Obj = dict[str, Any]

_KIND_OF: Mapping[tuple[str, str], type[Object]] = {
    (resource.api_version, resource.kind): kind for kind, resource in KINDS.items() if kind in (Pod, PodGroup)
}
_TEMPLATES = {
    ("batch/v1", "Job"): "parallelism",
    ("apps/v1", "Deployment"): "replicas",
    ("apps/v1", "StatefulSet"): "replicas",
    ("apps/v1", "ReplicaSet"): "replicas",
}
"""Kinds with one template, and the field that says how many pods there are of it at a time."""
_GANG = ("batch.volcano.sh/v1alpha1", "Job")
MOST_PODS = 10_000
MOST_VALUES = 200_000
"""In all documents, with every alias written out."""
MOST_BYTES = 64 << 20
"""Of all pods that the templates would give, as JSON."""


class ManifestError(Exception):
    """What is wrong with a manifest, in one line."""


def read_manifest(
    text: str, namespace: str, schedulers: tuple[str, ...], classes: Mapping[str, PriorityClass]
) -> list[Object]:
    """PodGroups and pods of a manifest. ManifestError if the API server or we would not take them."""
    try:
        every = (made for document in _documents(text) for one in _items(document) for made in _pods_of(one, namespace))
        made = list(islice(every, MOST_PODS + 1))
        if not made:
            raise ManifestError("no pods, PodGroups or jobs are in it")
        if len(made) > MOST_PODS:
            raise ManifestError(f"more than {MOST_PODS:,} objects come of it; at most {MOST_PODS:,} can be tried")
        if any(size > MOST_BYTES for size in accumulate(len(msgspec.json.encode(obj)) for obj in made)):
            raise ManifestError(f"its pods come to more than {MOST_BYTES >> 20} MiB; try fewer or smaller ones")
        return [_read(number, obj, schedulers, classes) for number, obj in enumerate(made)]
    except go_yaml.YamlError as error:
        raise ManifestError(f"line {error.line}: {error}") from None
    except yaml.YAMLError as error:
        raise ManifestError(" ".join(str(error).split())) from None
    except RecursionError:
        raise ManifestError("it is nested too deeply") from None
    except (AttributeError, TypeError, ValueError) as error:
        raise ManifestError(f"a field has the wrong type: {error}") from None


def _documents(text: str) -> Iterator[Any]:
    """The YAML documents of a text, each counted before it is built."""
    loader, values = yaml.SafeLoader(text), 0
    while loader.check_node() and (node := loader.get_node()) is not None:
        values += go_yaml.weigh(node)
        if values > MOST_VALUES:
            raise ManifestError(f"it comes to more than {MOST_VALUES:,} values, each alias written out")
        if (document := loader.construct_document(node)) is not None:
            yield document


def _items(document: Any) -> Iterator[Obj]:
    if not isinstance(document, dict) or not isinstance(document.get("kind"), str):
        raise ManifestError("not a Kubernetes object: it has no kind")
    if document["kind"] == "List":
        for item in document.get("items") or ():
            yield from _items(item)
    else:
        yield document


def _pods_of(obj: Obj, namespace: str) -> Iterator[Obj]:
    """The object itself, or what its controller makes of it."""
    kind = str(obj.get("apiVersion", "")), obj["kind"]
    meta = {"namespace": namespace, **(obj.get("metadata") or {})}
    name, spec = meta.get("name") or meta.get("generateName"), obj.get("spec") or {}
    if not name:
        raise ManifestError(f"{obj['kind']}: metadata.name is missing")
    if kind in _KIND_OF:
        yield {**obj, "metadata": {**meta, "name": name}}
    elif kind in _TEMPLATES:
        count = spec.get(_TEMPLATES[kind])
        yield from _made(meta, name, obj, spec.get("template"), 1 if count is None else count, {})
    elif kind == _GANG:
        tasks = spec.get("tasks") or []
        pods = sum(task.get("replicas", 1) for task in tasks)
        group = {"minMember": spec.get("minAvailable") or pods, "queue": spec.get("queue") or "default"}
        if spec.get("priorityClassName"):
            group["priorityClassName"] = spec["priorityClassName"]
        yield {"apiVersion": KINDS[PodGroup].api_version, "kind": "PodGroup", "metadata": meta, "spec": group}
        for task in tasks:
            role = task.get("name", "")
            marks = {GROUP_NAME: name, TASK_SPEC: role, QUEUE_NAME: group["queue"]}
            template = {"metadata": (task.get("template") or {}).get("metadata"), "spec": _ours(task, spec)}
            yield from _made(meta, f"{name}-{role}", obj, template, task.get("replicas", 1), marks)
    else:
        raise ManifestError(f"{obj['kind']} {name} of {kind[0]} makes no pods that could be tried")


def _ours(task: Obj, spec: Obj) -> Obj:
    """The pods of a vcjob are given its scheduler."""
    return {"schedulerName": spec.get("schedulerName") or "volcano", **((task.get("template") or {}).get("spec") or {})}


def _made(meta: Obj, name: str, owner: Obj, template: Any, count: Any, marks: Mapping[str, str]) -> Iterator[Obj]:
    """So many pods of a template."""
    if not isinstance(template, dict) or not isinstance(count, int) or count > MOST_PODS:
        raise ManifestError(f"{owner['kind']} {name}: its template or its number of pods cannot be read")
    own = template.get("metadata") or {}
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": name}
    for number in range(count):
        yield {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": f"{name}-{number}",
                "namespace": meta["namespace"],
                "labels": own.get("labels") or {},
                "annotations": {**(own.get("annotations") or {}), **marks},
                "ownerReferences": [{**reference, "controller": True}],
            },
            "spec": template.get("spec") or {},
        }


def _read(number: int, obj: Obj, schedulers: tuple[str, ...], classes: Mapping[str, PriorityClass]) -> Object:
    """An object as the API server would keep it."""
    meta, spec = dict(obj["metadata"]), dict(obj.get("spec") or {})
    where = f"{obj['kind']} {meta['name']}"
    meta |= {"uid": f"plan-{number}", "creationTimestamp": datetime.fromtimestamp(time.time(), UTC).isoformat()}
    kind = _KIND_OF[obj["apiVersion"], obj["kind"]]
    if kind is Pod:
        given = spec.get("schedulerName") or "default-scheduler"
        if given not in schedulers:
            raise ManifestError(f"{where}: spec.schedulerName is {given}, so {schedulers[0]} would not look at it")
        if not spec.get("containers"):
            raise ManifestError(f"{where}: spec.containers is missing")
        priority = classes.get(spec.get("priorityClassName") or "")
        if spec.get("priorityClassName") and priority is None:
            raise ManifestError(f"{where}: there is no PriorityClass {spec['priorityClassName']}")
        spec.setdefault("priority", priority.value if priority is not None else 0)
    status = {"phase": "Pending"}
    try:
        return decode(kind, msgspec.json.encode({**obj, "metadata": meta, "spec": spec, "status": status}))
    except msgspec.ValidationError as error:
        raise ManifestError(f"{where}: {error}") from None
