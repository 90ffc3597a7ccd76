"""KAI Scheduler (scheduling.run.ai/v2): a queue's quota becomes `deserved`, its limit `capability`."""

from collections.abc import Sequence
from fractions import Fraction
from math import floor

import msgspec

from vcsched.cli.migrate import tree
from vcsched.cli.migrate.model import Migration, Source, amount, configuration, of_kind
from vcsched.kube.keys import GROUP_MIN_MEMBER, NVIDIA_GPU, QUEUE_NAME

GROUP = "scheduling.run.ai"
SCHEDULER = "kai-scheduler"

_UNLIMITED = -1
_DEFAULT_PRIORITY = 100
_RESOURCES = {
    "cpu": ("cpu", Fraction(1, 1000)),
    "memory": ("memory", Fraction(10**6)),
    "gpu": (NVIDIA_GPU, Fraction(1)),
}
"""KAI's name -> the resource, and the size of KAI's unit: millicores, megabytes, devices."""
_HANDLED = ("displayName", "parentQueue", "priority", "resources")


class _Quota(msgspec.Struct, rename="camel"):
    quota: float = 0
    limit: float = 0
    over_quota_weight: float = 1


class _Spec(msgspec.Struct, rename="camel"):
    parent_queue: str = ""
    priority: int = _DEFAULT_PRIORITY
    resources: dict[str, _Quota] = {}


def is_present(sources: Sequence[Source]) -> bool:
    """Return whether there is a queue of KAI."""
    return bool(of_kind(sources, GROUP, "Queue"))


def translate(sources: Sequence[Source]) -> Migration:
    """Return the queues and configuration that come closest to KAI's."""
    migration = Migration(configuration=configuration(preempt=True, reclaim=True))
    queues = [(each, each.read(_Spec, "spec")) for each in of_kind(sources, GROUP, "Queue")]
    nodes = {source.name: tree.Node(str(source), source.name) for source, _ in queues}
    priorities = {spec.priority for _, spec in queues}
    for source, spec in queues:
        node = nodes[source.name]
        node.parent = nodes.get(spec.parent_queue)
        if spec.parent_queue and node.parent is None:
            migration.note(source, f"its parent {spec.parent_queue} is not in the input; it is put below root")
        if len(priorities) > 1:
            node.more["priority"] = spec.priority - min(0, *priorities)
        _take_quotas(source, spec, node, migration)
        migration.note_dropped(source, source.at("spec") or {}, _HANDLED, {})
    tree.add_queues(tree.link(list(nodes.values())), migration)
    migration.note_unknown(sources, GROUP, ("Queue", "PodGroup", "BindRequest"))  # KAI makes the last two itself

    if len(priorities) > 1:
        migration.note("all queues", "priority orders queues for all resources, not only for those over quota")
    migration.note("all jobs", "priorities of 100 and more do not protect from preemption; annotate such pods with "
                   'volcano.sh/preemptable: "false". Running pods are not moved to consolidate nodes')  # fmt: skip
    migration.note_workloads(
        sources,
        lambda source: source.pod_field("spec", "schedulerName") == SCHEDULER,
        f"set schedulerName: volcano, replace the queue label by the pod annotation {QUEUE_NAME}, and state the size "
        f"of a gang in {GROUP_MIN_MEMBER}",
    )
    migration.note_workloads(
        sources,
        lambda source: any(source.pod_field("metadata", "annotations", key) for key in ("gpu-fraction", "gpu-memory")),
        "gpu-fraction and gpu-memory are ignored, so such pods would get no GPU",
    )
    return migration


def _take_quotas(source: Source, spec: _Spec, node: tree.Node, migration: Migration) -> None:
    migration.note_dropped(source, dict.fromkeys(spec.resources, True), _RESOURCES, {})
    for key, (name, unit) in _RESOURCES.items():
        given = spec.resources.get(key, _Quota())
        quota, limit = (
            None if value == _UNLIMITED else amount(value, f"{source}: resources.{key}.{field}") * unit
            for field, value in (("quota", given.quota), ("limit", given.limit))
        )
        if limit == 0 and quota != 0:
            migration.note(source, f"its {key} limit is 0 or unset, so its quota is dropped; -1 means no limit")
            quota = limit
        if quota is None:
            quota = limit
            if limit is None:
                migration.note(source, f"its {key} quota is unlimited; set `deserved` to what it may reclaim")
        if key == "gpu" and any(value is not None and value % 1 for value in (quota, limit)):
            migration.note(source, "fractions of GPUs are rounded down")
            quota, limit = (None if value is None else Fraction(floor(value)) for value in (quota, limit))
        if quota:
            node.deserved[name] = quota
        if limit is not None:
            node.capability[name] = limit
    if any(given.over_quota_weight != 1 for given in spec.resources.values()):
        migration.note(source, "overQuotaWeight is not carried over: unused quota is shared by usage relative to "
                       "`deserved`")  # fmt: skip
