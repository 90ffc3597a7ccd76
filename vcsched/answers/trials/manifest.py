"""Reads the manifest of `plan -f` into the objects that the scheduler would see, including its workloads' pods."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from itertools import islice
from typing import Any

import msgspec
import yaml

from vcsched.answers.trials.defaults import ManifestError, Obj, default_priority, default_spec
from vcsched.answers.trials.workloads import CONTROLLERS, is_predictable, made_of, why_no_pods
from vcsched.conf import go_yaml
from vcsched.kube import keys, yaml_text
from vcsched.kube.merge_patch import merge_patch
from vcsched.kube.nesting import without_nulls
from vcsched.kube.objects import (
    KINDS,
    DeviceClass,
    DeviceTaintRule,
    HyperNode,
    Node,
    Object,
    Pod,
    PodGroup,
    PriorityClass,
    Queue,
    ResourceClaim,
    ResourceClaimTemplate,
    ResourceSlice,
    decode,
)
from vcsched.kube.objects.admission import LimitRange, RuntimeClass
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.admission import AdmissionRules, routing

__all__ = ["Entry", "ManifestError", "read_manifest"]

_DEVICES = (DeviceClass, ResourceSlice, DeviceTaintRule, ResourceClaim, ResourceClaimTemplate)
_KIND_OF: Mapping[tuple[str, str], type[Object]] = {
    (KINDS[kind].api_version, KINDS[kind].kind): kind
    for kind in (Pod, PodGroup, Queue, Node, HyperNode, PriorityClass, *_DEVICES)
}
_RULES: Mapping[str, type[LimitRange | RuntimeClass]] = {"LimitRange": LimitRange, "RuntimeClass": RuntimeClass}
_CLUSTER_SCOPED = {KINDS[kind].kind for kind in (*_KIND_OF.values(), *_RULES.values()) if not KINDS[kind].namespaced}
_KNOWN = ", ".join(dict.fromkeys(("Pod", "PodGroup", *(kind for _, kind in CONTROLLERS))))
_GROUPS = frozenset(kind for kind, source in kinds.BY_KIND.items() if source.family == kinds.GROUPS)
_INERT = ("ConfigMap", "Secret", "CustomResourceDefinition", "PodTemplate", "JobTemplate")
"""Kinds that create no pods, whatever they contain."""
_UNKNOWN_PODS = {
    "TrainJob": "its runtime defines them; plan the JobSet of that runtime",
    "Workflow": "its steps decide on them as it runs; plan a step as a Pod or Job",
    "TaskRun": "Tekton builds them from a Task; plan its steps as the containers of a Pod",
    "PipelineRun": "its tasks decide on them as it runs; plan a task as a Pod",
    "PodGang": "it only refers to pods that Grove creates; plan them as Pods of a PodGroup",
    "Revision": "Knative's autoscaler decides on their number; plan them as a Deployment",
    "Workspace": "its operator builds them from a WorkspaceKind; plan them as a Pod",
    "DevWorkspace": "its operator builds them from a devfile; plan them as a Pod",
}
"""The workload kinds that the scheduler knows but `plan` refuses, each with the reason and a workaround."""
_WORKLOAD_KIND = re.compile(r".*(Job|Set|Cluster|Application|[Ff]low|Run|Deployment)|Pod|PodGroup|Queue|PriorityClass")
_WORKLOAD_FIELDS = frozenset(("containers", "container", "image", "replicas", "schedulerName"))
MOST_PODS = 10_000
MOST_VALUES = 200_000
"""The most YAML values in all documents of a manifest, with aliases expanded."""
MOST_BYTES = 64 << 20
"""The size limit of the JSON of all pods that a manifest's templates produce."""


@dataclass(slots=True)
class Entry:
    """One object of a manifest, with the objects that result from applying it.

    - `given`: the object as it is written in the manifest.
    - `objects`: what the scheduler would see: the object itself, or the pods and PodGroup that its controller creates.
    - `sample_pod`: the JSON of one of those pods, including the fields that the scheduler does not use.
    """

    given: Obj
    objects: list[Object] = field(default_factory=list)
    sample_pod: Obj | None = None

    @property
    def kind(self) -> str:
        return str(self.given["kind"])

    @property
    def name(self) -> str:
        return str(self.given["metadata"]["name"])

    @property
    def namespace(self) -> str:
        return str(self.given["metadata"]["namespace"])

    @property
    def is_workload(self) -> bool:
        """Whether this object is a workload for which a controller creates predictable pods."""
        return is_predictable(_kind(self.given))


def read_manifest(
    text: str,
    namespace: str,
    schedulers: tuple[str, ...],
    classes: Mapping[str, PriorityClass],
    rules: AdmissionRules | None = None,
) -> list[Entry]:
    """Return the objects of a manifest that scheduling depends on. Add the manifest's LimitRanges and RuntimeClasses to
    `rules`.

    Raises `ManifestError` if the manifest cannot be simulated.
    """
    try:
        items = islice((item for document in _documents(text) for item in _items(document)), MOST_VALUES)
        given = [_named(obj, namespace, number) for number, obj in enumerate(items) if _matters(obj)]
        return _entries(given, schedulers, dict(classes), rules or AdmissionRules())
    except go_yaml.YamlError as error:
        raise ManifestError(f"line {error.line}: {error}") from None
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise ManifestError(f"line {mark.line + 1 if mark else 1}: not YAML: {error.problem}") from None
    except yaml.YAMLError as error:
        raise ManifestError(" ".join(str(error).split())) from None
    except RecursionError:
        raise ManifestError("it is nested too deeply") from None
    except OverflowError as error:
        raise ManifestError(f"a number is too large: {error}") from None
    except (AttributeError, TypeError, ValueError) as error:
        raise ManifestError(f"a field has the wrong type: {error}") from None


def _documents(text: str) -> Iterator[Any]:
    """Yield the YAML documents of a text. Each is checked against `MOST_VALUES` before it is built."""
    loader, values = yaml_text.Loader(text), 0
    while loader.check_node() and (node := loader.get_node()) is not None:
        values += go_yaml.weigh(node)
        if values > MOST_VALUES:
            raise ManifestError(f"it comes to more than {MOST_VALUES:,} values, each alias written out")
        if (document := loader.construct_document(node)) is not None:
            yield document


def _items(document: Any) -> Iterator[Obj]:
    if not isinstance(document, dict) or not isinstance(document.get("kind"), str):
        raise ManifestError("not a Kubernetes object: it has no kind")
    if document["kind"].endswith("List") and "items" in document:
        typed = {"kind": document["kind"].removesuffix("List"), "apiVersion": document.get("apiVersion")}
        for item in document["items"] or ():
            yield from _items({**typed, **item} if typed["kind"] else item)
    else:
        yield without_nulls(document)


def _kind(obj: Obj) -> tuple[str, str]:
    return str(obj.get("apiVersion", "")), obj["kind"]


def _matters(obj: Obj) -> bool:
    """Return whether an object affects scheduling. Raises `ManifestError` if its effect cannot be simulated."""
    version, kind = _kind(obj)
    if (version, kind) in _GROUPS:
        return True
    if (version, kind) in _KIND_OF or is_predictable(_kind(obj)) or kind in (*_RULES, "PersistentVolumeClaim"):
        return True
    where = f"{kind} {obj.get('metadata', {}).get('name', '')}".strip()
    if kind == "ResourceQuota":
        raise ManifestError(f"{where} cannot be tried; apply it first, and plan the rest")
    if (version, kind) in kinds.BY_KIND and kind in _UNKNOWN_PODS:
        raise ManifestError(f"{where}: its pods cannot be known from the file, because {_UNKNOWN_PODS[kind]}")
    if kind not in _INERT and (_WORKLOAD_KIND.fullmatch(kind) or _describes_pods(obj.get("spec"))):
        raise ManifestError(f"{where} of {version or 'no apiVersion'}: this kind cannot be read; plan reads {_KNOWN}")
    return False


def _describes_pods(value: Any) -> bool:
    if isinstance(value, dict):
        return not _WORKLOAD_FIELDS.isdisjoint(value) or any(map(_describes_pods, value.values()))
    return isinstance(value, list) and any(map(_describes_pods, value))


def _named(obj: Obj, namespace: str, number: int) -> Obj:
    meta = {**obj.get("metadata", {}), "uid": f"plan-{number}"}
    if not meta.get("name"):
        if not meta.get("generateName"):
            raise ManifestError(f"{obj['kind']}: metadata.name is missing")
        meta["name"] = f"{meta['generateName']}{number:x>5}"
    meta["namespace"] = "" if obj["kind"] in _CLUSTER_SCOPED else str(meta.get("namespace") or namespace)
    return {"spec": {}, **obj, "metadata": meta}


def _entries(
    given: list[Obj], schedulers: tuple[str, ...], classes: dict[str, PriorityClass], rules: AdmissionRules
) -> list[Entry]:
    for rule in [obj for obj in given if obj["kind"] in _RULES]:
        rules.add(msgspec.convert(rule, _RULES[rule["kind"]]))
    entries = [Entry(obj) for obj in given if obj["kind"] not in _RULES]
    for entry in entries:
        if entry.kind == "PriorityClass":
            classes[entry.name] = msgspec.convert(entry.given, PriorityClass)
    encoded = _expanded(entries, classes)
    for entry, made in zip(entries, encoded, strict=True):
        for number, raw in enumerate(made):
            obj = msgspec.json.decode(raw)  # a deep copy, since pods share their template
            if _kind(obj) not in kinds.BY_KIND:  # pods refer to these
                obj["metadata"]["uid"] = f"{entry.given['metadata']['uid']}-{number}"
            try:
                entry.objects.append(stored(obj, schedulers, classes, rules))
            except (ManifestError, msgspec.ValidationError) as error:
                kind = type(error) if isinstance(error, ManifestError) else ManifestError
                raise kind(f"{entry.kind} {entry.name}: {error}") from None
            if obj["kind"] == "Pod":
                entry.sample_pod = obj
    # As with kubectl, the last of several objects of one name counts.
    return list({(_kind(entry.given), entry.namespace, entry.name): entry for entry in entries}.values())


def _expanded(entries: list[Entry], classes: Mapping[str, PriorityClass]) -> list[list[bytes]]:
    """Return, for each manifest entry, the JSON of the objects that result from it, such as a Job and its pods.

    Raises `ManifestError` if they exceed `MOST_PODS` or `MOST_BYTES` in total.
    """
    found: list[list[bytes]] = []
    count = size = 0
    for entry in entries:
        found.append([])
        for obj in _created(entry, classes):
            found[-1].append(msgspec.json.encode(obj))
            count, size = count + 1, size + len(found[-1][-1])
            if count > MOST_PODS:
                raise ManifestError(f"more than {MOST_PODS:,} objects come of it; at most {MOST_PODS:,} can be tried")
            if size > MOST_BYTES:
                raise ManifestError(f"its pods come to more than {MOST_BYTES >> 20} MiB; try fewer or smaller ones")
    return found


def _created(entry: Entry, classes: Mapping[str, PriorityClass]) -> Iterator[Obj]:
    try:
        if _kind(entry.given) in _KIND_OF or _kind(entry.given) in _GROUPS:
            yield entry.given
        elif entry.is_workload and not why_no_pods(entry.given):
            yield from made_of(entry.given, classes)
    except ManifestError as error:
        raise type(error)(f"{entry.kind} {entry.name}: {error}") from None


def stored(
    obj: Obj, schedulers: tuple[str, ...], classes: Mapping[str, PriorityClass], rules: AdmissionRules
) -> Object:
    """Return an object of a manifest as the scheduler would receive it: with the API server's defaults, and decoded.

    Raises `ManifestError` for an invalid object, and for a pod whose scheduler name is not in `schedulers`.
    """
    obj["metadata"] |= {"creationTimestamp": datetime.now(UTC).isoformat(), "resourceVersion": ""}
    if (source := kinds.BY_KIND.get(_kind(obj))) is not None:
        return kinds.read(source, obj["apiVersion"], msgspec.json.encode(obj))
    kind = _KIND_OF[_kind(obj)]
    if kind is Pod:
        if obj["metadata"]["namespace"] in rules.routed:
            obj = merge_patch(obj, routing(obj, schedulers))
        given = obj["spec"].get("schedulerName") or "default-scheduler"
        if given not in schedulers:
            hint = "" if obj["spec"].get("schedulerName") else "; if an operator sets it, set it in this file too"
            raise ManifestError(f"spec.schedulerName is {given}, so {schedulers[0]} would not look at it{hint}")
        if not obj["spec"].get("containers"):
            raise ManifestError("spec.containers is missing")
        default_priority(obj["spec"], classes)
        if keys.JOBSET_JOB_KEY in (labels := obj["metadata"].get("labels", {})):  # as JobSet's webhook does
            labels[keys.JOBSET_PRIORITY] = str(obj["spec"]["priority"])
        rules.apply(obj, obj["metadata"]["namespace"])
        obj["status"] = {"phase": "Pending"}
    else:
        default_spec(obj)
    return decode(kind, msgspec.json.encode(obj))
