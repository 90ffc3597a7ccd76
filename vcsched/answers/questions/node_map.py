"""The data for the web page's Nodes view: all nodes grouped by topology domain, and the pods of one node."""

from collections import Counter
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import msgspec

from vcsched.answers.questions.board import UNITS, resources_shown
from vcsched.answers.questions.domains import name_of, network_of
from vcsched.answers.questions.names import shown
from vcsched.answers.questions.node import health_of
from vcsched.answers.questions.outside import outside
from vcsched.kube.keys import DEVICE_CLASS_PREFIX, IMPLICIT_DEVICE_PREFIX, ZONE
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.outages import closure_of
from vcsched.resources.devices.devices import Devices
from vcsched.resources.gpu_types.offers import type_of_node

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.node import Node
    from vcsched.model.topology.tree import DomainTree
    from vcsched.scheduler import Scheduler

MOST_LABELS = 40
_TIER = "tier:"
"""The prefix that marks the argument `by` as a topology tier, as in `tier:2`.

Otherwise `by` is a label key. The two cannot clash, because a label key has no colon.
"""


def nodes(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> dict[str, Any]:
    """Return all nodes for the web page, as one list per field with an entry for each node.

    The fields include the node's domain, and the total and free amounts of CPUs and of `args["resource"]`. `args["by"]`
    groups the nodes by a topology tier or a label key. The default is the lowest tier, or else the zone.
    """
    state, tree = cache.cluster_state, network_of(scheduler)
    offered = _offered(state)
    resource = args["resource"] if args.get("resource") in offered else offered[0]
    tiers = (
        {} if tree is None else {f"{_TIER}{tier}": tree.tier_name(tier) or f"tier {tier}" for tier in tree.tiers[:-1]}
    )
    by = args.get("by") or next(iter(tiers), ZONE)
    domain_of = _by_tier(tree, int(by.removeprefix(_TIER))) if tree is not None and by in tiers else _by_label(by)
    domains = {node: domain_of(node) for node in state.nodes_by_name.values()}
    found = sorted(domains, key=lambda node: (not domains[node], domains[node], node.name))
    rows, table = [node.row for node in found], state.nodes
    column, cpu, unit = state.space.index[resource], state.space.index[resources.CPU], UNITS.get(resource, 1000.0)
    outages, free = [closure_of(node) for node in found], cache.withheld.unused()
    return {
        "resource": resource,
        "resources": offered,
        "by": by,
        "groupings": list((tiers | {key: key for key in _labels(found)} | {by: tiers.get(by, by)}).items()),
        "name": [node.name for node in found],
        "domain": [domains[node] for node in found],
        "zone": [node.labels.get(ZONE, "") for node in found],
        "kind": [type_of_node(state.part(Devices).inventory, node) for node in found],
        "has": [round(float(value) / unit, 2) for value in table.alloc[column, rows]],
        "free": [round(float(value) / unit, 2) for value in free[column, rows]],
        "held": [round(float(value) / unit, 2) for value in (free - cache.withheld.available(free))[column, rows]],
        "cpus": [round(float(value) / 1000, 1) for value in table.alloc[cpu, rows]],
        "cpusFree": [round(float(value) / 1000, 1) for value in table.idle[cpu, rows]],
        "pods": [len(node.tasks) for node in found],
        "closed": [bool(outage) for outage in outages],
        "outage": outages,
        "mark": [", ".join(node.health.marks()) for node in found],
        "outside": msgspec.to_builtins(outside(cache, resource, args.get("hidden", ()))),
    }


def node_detail(cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the resources of the node `args["key"]`, and its pods with their requests and devices.

    Return None if the node is unknown.
    """
    state, hidden = cache.cluster_state, args.get("hidden", ())
    if (node := state.nodes_by_name.get(args.get("key", ""))) is None:
        return None
    has, free = state.nodes.amounts_of("alloc", node.row), state.nodes.amounts_of("idle", node.row)
    offered, pods = [name for name in _offered(state) if name in has], []
    for task in sorted(node.tasks.values(), key=lambda task: (task.namespace in hidden, task.key)):
        claims = task.devices.claims if task.devices is not None else ()
        allocations = [claim.status.allocation for claim in claims if claim.status.allocation is not None]
        pods.append(
            {
                "pod": shown(task.key, hidden),
                "job": task.job.key if task.job is not None and task.namespace not in hidden else "",
                "requests": [[name, _whole(name, amount)] for name in offered if (amount := task.request.get(name))],
                "devices": [f"{each.driver}/{each.device}" for held in allocations for each in held.devices.results],
            }
        )
    amounts = [[name, _whole(name, max(0.0, free.get(name, 0.0))), _whole(name, has[name])] for name in offered]
    window = node.health.maintenance
    health = health_of(cache, node) + ([] if window is None else [f"maintenance {window.words()}"])
    return {"resources": amounts, "pods": pods, "health": health}


def _whole(resource: str, amount: float) -> float:
    return round(amount / UNITS.get(resource, 1000.0), 2)


def _offered(state: ClusterState) -> list[str]:
    """Return the main resource, CPU, memory, and all other extended resources and device classes that nodes have."""
    totals = zip(state.space.names, state.total("alloc").tolist(), strict=False)
    others = [name for name, total in totals if total and "/" in name and not name.startswith(IMPLICIT_DEVICE_PREFIX)]
    counted = [name for name in others if f".{DEVICE_CLASS_PREFIX}" not in name and not is_typed(name)]
    return list(dict.fromkeys((*resources_shown(state), *sorted(counted))))


def _labels(found: list[Node]) -> list[str]:
    """Return the label keys by which nodes can be grouped.

    A key qualifies if several nodes have the same value for it.
    """
    pairs = Counter(pair for node in found for pair in node.labels.items())
    return sorted({key for (key, _), count in pairs.items() if count > 1})[:MOST_LABELS]


def _by_label(key: str) -> Callable[[Node], str]:
    return lambda node: node.labels.get(key, "")


def _by_tier(tree: DomainTree, tier: int) -> Callable[[Node], str]:
    """Return a function that gives the name of a node's topology domain at `tier`, or "" if the node has none.

    The name starts with the names of the enclosing domains, because racks in different zones may have the same name.
    """
    names = []
    for domain in tree.domains:
        path = [each for each in domain.upwards() if each.tier >= tier and each is not tree.root]
        is_member = bool(path) and path[0].tier == tier
        names.append(" / ".join([*(each.label for each in path[:0:-1]), name_of(tree, path[0])]) if is_member else "")
    return lambda node: names[tree.leaf[node.row]]
