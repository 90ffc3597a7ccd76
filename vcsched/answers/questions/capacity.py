"""Free and used resources of the nodes, by GPU type and domain: the answer to `vcsched nodes`."""

from collections import defaultdict
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.board import resources_shown
from vcsched.answers.questions.outside import outside
from vcsched.answers.questions.schema import Capacity, NodeGroup
from vcsched.kube.keys import GPU_PRODUCT, ZONE
from vcsched.kube.selector_text import parse_selector
from vcsched.model.amounts import resources
from vcsched.model.outages import NOT_READY, closure_of
from vcsched.model.rules.selectors import compile_label_selector
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.resources.devices.devices import Devices
from vcsched.resources.gpu_types.offers import type_of_node

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.node import Node
    from vcsched.scheduler import Scheduler

_BOOTING, _LEAVING = "booting", "marked for removal"


def capacity(cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> Capacity:
    """Return the resources of the nodes that match `args["selector"]`, grouped by GPU type and label `args["by"]`."""
    state, by = cache.cluster_state, args.get("by") or ZONE
    rule, shown = compile_label_selector(parse_selector(args.get("selector", ""))), resources_shown(state)
    groups: dict[tuple[str, str], dict[int, str]] = defaultdict(dict)  # the closure of each row
    marked: dict[str, list[str]] = {}
    selected = [node for node in state.nodes_by_name.values() if rule.matches(node.labels)]
    for node in selected:
        closure = _closure(cache, node)
        groups[type_of_node(state.part(Devices).inventory, node), node.labels.get(by, "")][node.row] = closure
        if closure in (NOT_READY, _BOOTING, _LEAVING):
            marked.setdefault(closure, []).append(node.name)
        for mark, detail in node.health.marks().items():
            marked.setdefault(f"{mark} ({detail})", []).append(node.name)
    alloc, index = state.nodes.alloc[:, : state.nodes.n], state.space.index
    free = cache.withheld.unused()

    def summed(table: Any, rows: list[int]) -> dict[str, str]:
        return {name: resources.human(name, float(table[index[name], rows].clip(min=0).sum())) for name in shown}

    used, held, main = alloc - free, free - cache.withheld.available(free), index[shown[0]]
    found = []
    for (gpu_type, domain), closures in sorted(groups.items()):
        rows = list(closures)
        usable = [row for row in rows if not closures[row]]
        down = sum(closure not in ("", _BOOTING) for closure in closures.values())
        idle = int(((free[main, usable] >= alloc[main, usable]) & (alloc[main, usable] > 0)).sum())
        amounts = summed(alloc, rows), summed(used, rows), summed(free, usable), summed(held, usable)
        found.append(NodeGroup(gpu_type, domain, len(rows), down, idle, *amounts))
    pool_types = cache.part(Autoscaler).found.labels.get(GPU_PRODUCT, []) if cache.part(Autoscaler).is_on else None
    return Capacity(by, shown, found, marked, pool_types, outside(cache, shown[0], args.get("hidden", ()), selected))


def _closure(cache: SchedulerCache, node: Node) -> str:
    if node.name in cache.part(Autoscaler).leaving:
        return _LEAVING
    return _BOOTING if cache.part(Autoscaler).is_booting(node.name) else closure_of(node)
