"""Finds the scheduling requirements in a workload that vcsched ignores, so that the user is told.

Requirements are recognised by field names, such as `schedulingPolicy` or any name that contains "topology". This needs
no schema, so it also works for later API versions and for the kinds in `--workload-kinds`. Fields that are copied into
the pods' spec are skipped, because the scheduler reads them on the pods.
"""

from collections.abc import Collection, Iterable
from typing import Any, NamedTuple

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


class Unread(NamedTuple):
    """What vcsched does not read of an object. Each text is "" if there is nothing to say.

    - `note`: a sentence that names all such scheduling requirements.
    - `topology`: the path of the first that may require a topology, rather than prefer one.
    """

    note: str
    topology: str


def unread_of(obj: Obj, read: Collection[str] = ()) -> Unread:
    """Find the scheduling requirements of an object that vcsched ignores. `read` has the paths of those it honours."""
    found: list[tuple[str, bool]] = []
    for part in "metadata", "spec":
        _search(obj.get(part), part, found, _DEEPEST)
    found = [(path[:200], is_required) for path, is_required in found if path not in read]
    paths = list(dict.fromkeys([path for path, _ in found]))
    more = f" and {len(paths) - _MOST_NAMED} more" if len(paths) > _MOST_NAMED else ""
    note = f"vcsched does not read {', '.join(paths[:_MOST_NAMED])}{more}" if paths else ""
    return Unread(note, next((path for path, is_required in found if is_required), ""))


def unread_annotations(names: Iterable[str]) -> Unread:
    """Find the topology annotations among `names` that vcsched does not read."""
    return unread_of({"metadata": {"annotations": dict.fromkeys(names, True)}})


def _search(value: Any, path: str, found: list[tuple[str, bool]], depth: int) -> None:
    """Add the path of each requirement below `value` to `found`, and whether it may require a topology."""
    if type(value) is list and depth:
        for item in value:
            _search(item, path + "[]", found, depth - 1)
    elif type(value) is dict and depth and "containers" not in value:
        section = path.rpartition(".")[2]
        for name, inner in value.items():
            if not inner or name in _OF_PODS:
                continue
            is_topology = _asks_for_topology(name, section)
            if is_topology or section in _SECTIONS:
                found.append((f"{path}.{name}", is_topology and not _is_preference(name, inner, depth)))
            elif type(inner) in (dict, list):
                _search(inner, f"{path}.{name}", found, depth - 1)


def _is_preference(name: str, value: Any, depth: int) -> bool:
    """Return whether a field is named as a preference, or has only such fields."""
    if "preferred" in name.lower():
        return True
    return depth > 0 and type(value) is dict and all(_is_preference(key, value[key], depth - 1) for key in value)


def _asks_for_topology(name: str, section: str) -> bool:
    if "topolog" not in name.lower():
        return False
    if section == "annotations":
        return name.startswith(keys.SCHEDULER_PREFIXES) and name not in _KNOWN_KEYS
    return section != "labels" and name.isalnum()
