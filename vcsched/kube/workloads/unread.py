"""Finds the scheduling requirements in a workload that vcsched ignores, so that the user can be warned.

Requirements are recognised by field names, such as `schedulingPolicy` or any name that contains "topology". This needs
no schema, so it also works for later API versions and for the kinds in `--workload-kinds`. Fields that are copied into
the pods' spec are skipped, because the scheduler reads them on the pods.
"""

from collections.abc import Collection, Iterable
from typing import Any

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj

_SECTIONS = frozenset(("schedulingPolicy", "schedulingConstraints", "batchSchedulerOptions"))
"""The sections of a workload in which every field is meant for the scheduler."""
_OF_PODS = frozenset(("affinity", "topologySpreadConstraints", "nodeSelector", "env", "envVars"))
_KNOWN_KEYS = frozenset((
    *keys.TOPOLOGY_ANNOTATIONS, *keys.NETWORK_TOPOLOGY_ANNOTATIONS, keys.KUEUE_UNCONSTRAINED, keys.NUMA_TOPOLOGY_POLICY,
    keys.TASK_TOPOLOGY_AFFINITY, keys.TASK_TOPOLOGY_ANTI_AFFINITY, keys.TASK_TOPOLOGY_ORDER, keys.KAI_TOPOLOGY,
    keys.TOPOLOGY_DECISION,
))  # fmt: skip
_DEEPEST = 12
_MOST_NAMED = 5


def note_on(obj: Obj, read: Collection[str]) -> str:
    """Return a sentence that names the scheduling requirements of an object that vcsched ignores, or "".

    `read` has the paths of the fields that vcsched honours.
    """
    found: list[str] = []
    for part in "metadata", "spec":
        _search(obj.get(part), part, found, _DEEPEST)
    return _note([path for path in found if path not in read])


def note_on_annotations(names: Iterable[str]) -> str:
    """Return a sentence that names the topology annotations among `names` that vcsched does not read, or ""."""
    return _note([f"metadata.annotations.{name}" for name in names if _asks_for_topology(name, "annotations")])


def _note(paths: list[str]) -> str:
    unread = [path[:200] for path in dict.fromkeys(paths)]
    if not unread:
        return ""
    more = f" and {len(unread) - _MOST_NAMED} more" if len(unread) > _MOST_NAMED else ""
    return f"vcsched does not read {', '.join(unread[:_MOST_NAMED])}{more}; the pods are placed without that"


def _search(value: Any, path: str, found: list[str], depth: int) -> None:
    if type(value) is list and depth:
        for item in value:
            _search(item, path + "[]", found, depth - 1)
    elif type(value) is dict and depth and "containers" not in value:
        section = path.rpartition(".")[2]
        for name, inner in value.items():
            if not inner or name in _OF_PODS:
                continue
            if section in _SECTIONS or _asks_for_topology(name, section):
                found.append(f"{path}.{name}")
            elif type(inner) in (dict, list):
                _search(inner, f"{path}.{name}", found, depth - 1)


def _asks_for_topology(name: str, section: str) -> bool:
    if "topolog" not in name.lower():
        return False
    if section == "annotations":
        return name.startswith(keys.SCHEDULER_PREFIXES) and name not in _KNOWN_KEYS
    return section != "labels" and name.isalnum()
