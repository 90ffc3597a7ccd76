"""YuniKorn (queues.yaml, 1.0 and later): `guaranteed` becomes `deserved`, `max` becomes `capability`.

YuniKorn lends guaranteed resources and takes them back by preemption, which is what `deserved` means here.
"""

from collections.abc import Iterator, Sequence
from fractions import Fraction
from typing import Any

import msgspec

from vcsched.cli.migrate import files, tree
from vcsched.cli.migrate.model import (
    Amounts,
    InputError,
    Migration,
    Obj,
    Quantity,
    Source,
    amount,
    configuration,
    convert,
)
from vcsched.kube.keys import GROUP_MIN_MEMBER, PODS, QUEUE_NAME

SCHEDULER = "yunikorn"
CONFIG_MAPS = ("yunikorn-configs", "yunikorn-defaults")  # the first overrides the second

_KEY = "queues.yaml"
_VALUES = "yunikornDefaults"  # the chart makes the ConfigMap yunikorn-defaults of it
_HANDLED = ("name", "parent", "queues", "resources", "properties", "preemption", "nodesortpolicy")
_ADVICE = {
    "submitacl": "any user who may create pods may use every queue",
    "adminacl": "use RBAC on Queues",
    "limits": "there are no limits for users or groups; give them queues of their own",
    "maxapplications": "the number of jobs in a queue is not limited",
    "childtemplate": "queues are not created on demand",
    "placementrules": f"a job names its queue in the pod annotation {QUEUE_NAME}; queues are not created on demand",
}


class _Resources(msgspec.Struct):
    guaranteed: dict[str, Quantity] = {}
    max: dict[str, Quantity] = {}


class _Queue(msgspec.Struct):
    """A queue or a partition."""

    name: str | int
    resources: _Resources = msgspec.field(default_factory=_Resources)
    properties: dict[str, Any] = {}
    queues: list[Obj] = []
    preemption: dict[str, Any] = {}
    nodesortpolicy: dict[str, Any] = {}


class _File(msgspec.Struct):
    partitions: list[Obj] = []


def is_present(sources: Sequence[Source]) -> bool:
    """Return whether there is a queue configuration of YuniKorn."""
    return bool(_holders(sources))


def translate(sources: Sequence[Source]) -> Migration:
    """Return the queues and configuration that come closest to those of YuniKorn's first partition."""
    migration = Migration()
    source, *others = _holders(sources)
    for other in others:
        migration.note(other, f"is left out; {source} is used")
    body = source.body
    if text := _embedded(source):
        body = next(files.documents(text, f"{source}: {_KEY}"), {})
    if _VALUES in source.body:
        migration.note_dropped(source, source.body | source.read(Obj, _VALUES), (_VALUES, _KEY, "text"), {})
    partitions = convert(body, _File, str(source)).partitions
    if not partitions:
        raise InputError(f"{source}: {_KEY} has no partitions")
    for extra in partitions[1:]:
        migration.note(f"partition {extra.get('name')}", "is left out; only the first partition is translated")
    partition = convert(partitions[0], _Queue, f"{source}: partitions[0]")
    about = f"partition {partition.name}"
    migration.note_dropped(about, partitions[0], _HANDLED, _ADVICE)
    migration.configuration = configuration(preempt=False, reclaim=partition.preemption.get("enabled") is not False)
    if partition.nodesortpolicy.get("type") != "binpacking":
        migration.note(about, "spreads pods over nodes; to keep that, remove the plugins binpack and fragmentation")
    nodes = tree.link(list(_nodes(partition.queues, None, "root", migration)))
    tops = {node.top for node in nodes if PODS in node.deserved}
    for node in nodes:
        if node.top in tops and not node.children:  # or a limit on pods could leave it out, like that of a cohort
            node.deserved.setdefault(PODS, Fraction())
    tree.add_queues(nodes, migration)

    migration.note_workloads(
        sources,
        lambda each: each.pod_field("spec", "schedulerName") == SCHEDULER,
        f"set schedulerName: volcano and the pod annotation {QUEUE_NAME}",
    )
    migration.note_workloads(
        sources,
        lambda each: each.pod_field("metadata", "annotations", "yunikorn.apache.org/task-groups"),
        f"task groups are ignored; state the size of the gang in {GROUP_MIN_MEMBER}, or in a PodGroup's minTaskMember",
    )
    return migration


def _embedded(source: Source) -> str:
    """Return the queues.yaml in a ConfigMap or in the values of YuniKorn's chart, or ""."""
    return str(source.at("data" if source.kind == "ConfigMap" else _VALUES, _KEY) or "")


def _holders(sources: Sequence[Source]) -> list[Source]:
    found = [source for source in sources if _embedded(source) or (source.kind == "file" and source.at("partitions"))]
    return sorted(found, key=lambda source: source.name == CONFIG_MAPS[1] or _VALUES in source.body)


def _nodes(queues: list[Obj], parent: tree.Node | None, path: str, migration: Migration) -> Iterator[tree.Node]:
    for raw in queues:
        queue = convert(raw, _Queue, f"a queue below {path}")
        name = str(queue.name)
        is_root = path == "root" and name.lower() == "root"
        own_path = path if is_root else f"{path}.{name}"
        about = f"queue {own_path}"
        open_to_all = [key for key in ("submitacl", "adminacl") if raw.get(key) == "*"]
        migration.note_dropped(about, raw, (*_HANDLED, *open_to_all), _ADVICE)
        protected = not is_root and queue.properties.get("preemption.policy") == "disabled"
        migration.note_dropped(about, queue.properties, ["preemption.policy"] * protected, {})
        node = None
        if not is_root:
            node = tree.Node(about, name, own_path.removeprefix("root.").replace(".", "-"), parent)
            node.deserved = _amounts(queue.resources.guaranteed, f"{about}: guaranteed")
            node.capability = _amounts(queue.resources.max, f"{about}: max")
            if protected or (parent is not None and parent.more):
                node.more["reclaimable"] = False
            if raw.get("parent") and not queue.queues:
                migration.note(about, "has only dynamic children; it becomes one queue that their jobs share")
            yield node
        yield from _nodes(queue.queues, node, own_path, migration)


def _amounts(quantities: dict[str, Quantity], where: str) -> Amounts:
    return {"cpu" if name == "vcore" else name: amount(value, f"{where} {name}") for name, value in quantities.items()}
