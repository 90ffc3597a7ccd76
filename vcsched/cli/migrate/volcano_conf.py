"""The scheduler.conf under which the Queues of a Volcano cluster keep their meaning."""

from collections.abc import Iterator, Sequence

import yaml

from vcsched.cli.migrate.files import documents
from vcsched.cli.migrate.model import InputError, Migration, Obj, Source
from vcsched.kube import keys
from vcsched.model.queue import ROOT

DEFAULT = """\
actions: "enqueue, allocate, backfill"
tiers:
- plugins:
  - name: priority
  - name: gang
    enablePreemptable: false
  - name: conformance
- plugins:
  - name: overcommit
  - name: drf
    enablePreemptable: false
  - name: predicates
  - name: proportion
  - name: nodeorder
  - name: binpack
"""
"""The configuration that Volcano's chart installs (spec 08 §8.4)."""

FOR_NAMESPACE_QUEUES = DEFAULT.replace(
    "  - name: predicates\n  - name: proportion\n",
    "  - name: capacity\n    enableHierarchy: true\n  - name: predicates\n",
)
"""The configuration that it installs with `custom.namespace_queue_enable`."""

_PARTS_OF_DEVICES = (keys.DEVICE_CLASS_PREFIX, keys.VGPU_MEMORY, keys.VGPU_CORES, keys.ASCEND_PREFIX)


def add_switches(queues: Sequence[Source], migration: Migration) -> None:
    """Add a compatibility switch for each limit of the queues that only vcsched would enforce, and report it.

    A switch that the configuration names keeps its value. If one is added, the configuration loses its comments.
    """
    needed = [(queue, *found) for queue in queues for found in _stricter_limits(queue)]
    try:
        conf = next(documents(migration.configuration, "scheduler.conf"), None)
    except InputError:  # the check of the configuration has reported it
        return
    if not isinstance(conf, dict) or not isinstance(stated := conf.get("compatibility") or {}, dict):
        return
    added = {switch: True for _, switch, _ in needed if switch not in stated}
    for queue, switch, text in needed:
        if switch in added:
            migration.note(queue, f"{text}, as in Volcano; remove {switch} from scheduler.conf to change that")
    if added:
        migration.configuration = yaml.safe_dump(conf | {"compatibility": stated | added}, sort_keys=False)


def _stricter_limits(queue: Source) -> Iterator[tuple[str, str]]:
    """Yield each switch that a Queue needs to mean what it does in Volcano, with what the switch does."""
    allowed, capability = queue.at("spec", "allowedNamespaces"), queue.read(Obj, "spec", "capability")
    if allowed and "*" not in queue.read(list[str], "spec", "allowedNamespaces"):
        yield "ignoresAllowedNamespaces", "allowedNamespaces keeps no job out"
    if queue.name == ROOT:  # Volcano writes the size of the cluster there
        return
    if keys.PODS in capability:
        yield "ignoresPodLimits", "pods in the capability has no effect"
    names = [*capability, *queue.read(Obj, "spec", "deserved"), *queue.read(Obj, "spec", "guarantee", "resource")]
    if any(part in name for name in names for part in _PARTS_OF_DEVICES):
        yield "chargesRequests", "devices count by what pods request, not by what they get"
