"""A dump of the scheduler's cluster state (`cache.dumper`): everything that was there, as it was last seen.

Its jobs are replayed as `objects` says. Each is in it with its pods, also with those that had ended.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.objects import workload_of
from vcsched.cli.replay.workload import Workload
from vcsched.kube.objects import Node, Object, Pod, PodGroup, Queue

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


class _Beyond(msgspec.Struct, rename="pascal"):
    queues: dict[str, _Queue]


def read(path: Path) -> Workload:
    """A file that the daemon wrote: snapshot-….json."""
    lines = path.read_bytes().splitlines()
    if len(lines) != _LINES:
        raise SourceError(f"{path} is no dump: it has {len(lines)} lines instead of {_LINES}")
    try:
        nodes = msgspec.json.decode(lines[0], type=dict[str, _Node])
        jobs = msgspec.json.decode(lines[5], type=dict[str, _Job])
        queues = msgspec.json.decode(lines[6], type=_Beyond).queues
    except msgspec.DecodeError as error:
        raise SourceError(f"{path} is no dump that can be read: {error}") from None
    tasks = [each.tasks for each in nodes.values()] + [each.tasks for each in jobs.values()]
    pods = {task.pod.metadata.uid: task.pod for there in tasks for task in there.values()}
    found: list[Object] = [each.queue for each in queues.values()]
    found += [each.node for each in nodes.values()]
    found += [each.pod_group for each in jobs.values() if each.pod_group is not None]
    return workload_of(path.name, [*found, *pods.values()])
