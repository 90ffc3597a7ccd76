"""Reads a dump of the scheduler's cluster state (`reporting.dump`) as the source of a replay.

A dump has each job with all its pods, including ended ones. The module `objects` decides when each job arrives and how
long it runs.
"""

from contextlib import suppress
from pathlib import Path

import msgspec

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.gaps import as_podgroup, with_gaps_noted
from vcsched.cli.replay.sources.objects import workload_of
from vcsched.cli.replay.sources.text import text_of
from vcsched.cli.replay.workload import Workload
from vcsched.formats import DUMP, too_new
from vcsched.kube.objects import (
    DeviceClass,
    DeviceTaintRule,
    HyperNode,
    Node,
    Object,
    Pod,
    PodGroup,
    Queue,
    ResourceClaimTemplate,
    ResourceSlice,
)

_LINES = 7


class _Task(msgspec.Struct, rename="pascal"):
    pod: Pod


class _Node(msgspec.Struct, rename="pascal"):
    node: Node
    tasks: dict[str, _Task]


class _Job(msgspec.Struct, rename="pascal"):
    pod_group: PodGroup | None
    tasks: dict[str, _Task]


class _Queue(msgspec.Struct, rename="pascal"):
    queue: Queue


class _HyperNode(msgspec.Struct, rename="pascal"):
    hyper_node: HyperNode


class _Devices(msgspec.Struct, rename="pascal"):
    device_class: list[DeviceClass] = []
    resource_slice: list[ResourceSlice] = []
    device_taint_rule: list[DeviceTaintRule] = []
    resource_claim_template: list[ResourceClaimTemplate] = []


class _Beyond(msgspec.Struct, rename="pascal"):
    queues: dict[str, _Queue]
    devices: _Devices = msgspec.field(default_factory=_Devices)
    derived_gangs: dict[str, dict[str, str]] = {}


class _Version(msgspec.Struct, rename="camel"):
    format_version: int = 1


def read(path: Path) -> Workload:
    """Read a workload from a dump that the daemon wrote (`snapshot-….json`)."""
    lines = text_of(path).rstrip().encode().splitlines()
    with suppress(msgspec.DecodeError, RecursionError):
        if lines and (flaw := too_new(msgspec.json.decode(lines[-1], type=_Version).format_version, DUMP)):
            raise SourceError(f"{path}: {flaw}")
    if len(lines) != _LINES:
        what = "is truncated, or is no dump" if len(lines) < _LINES else "is no dump"
        raise SourceError(f"{path} {what}: it has {len(lines)} lines instead of {_LINES}")
    try:
        nodes = msgspec.json.decode(lines[0], type=dict[str, _Node])
        jobs = msgspec.json.decode(lines[5], type=dict[str, _Job])
        hypernodes = msgspec.json.decode(lines[4], type=dict[str, _HyperNode])
        beyond = msgspec.json.decode(lines[6], type=_Beyond)
    except (msgspec.DecodeError, RecursionError) as error:
        raise SourceError(f"{path} is no dump that can be read: {error}") from None
    tasks = [each.tasks for each in nodes.values()] + [each.tasks for each in jobs.values()]
    pods = {task.pod.metadata.uid: task.pod for there in tasks for task in there.values()}
    found: list[Object] = [each.queue for each in beyond.queues.values()]
    found += [each.hyper_node for each in hypernodes.values()]
    found += [*beyond.devices.device_class, *beyond.devices.resource_slice, *beyond.devices.resource_claim_template]
    found += beyond.devices.device_taint_rule
    found += [each.node for each in nodes.values()]
    for key, job in jobs.items():
        if job.pod_group is not None and (roles := beyond.derived_gangs.get(key)):
            found += as_podgroup(job.pod_group, [pods.pop(uid) for uid in roles if uid in pods], roles)
        elif job.pod_group is not None:
            found.append(job.pod_group)
    return with_gaps_noted(workload_of(path.name, [*found, *pods.values()]))
