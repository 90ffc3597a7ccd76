"""Nodes: rows, sums of both accountings, and attribute columns, from the objects (docs/design.md#invariants)."""

from collections import Counter
from typing import TYPE_CHECKING

from tests.support.verify.differences import Recomputed, same, same_objects
from vcsched.cache.handlers.nodes import capacity_of
from vcsched.cache.sums.status_sums import LEAVES, OCCUPIES, ON_NODE, PROMISED, status_on_node
from vcsched.resources.numa.nodes import NumaNodes
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_SUMS = {OCCUPIES: ("used",), LEAVES: ("used", "releasing"), PROMISED: ("pipelined",)}


def verify_nodes(cluster_state: ClusterState, *, inside_session: bool) -> None:
    """Every column of the node table; tombstones must be zero."""
    table = cluster_state.nodes
    names = {node.row: name for name, node in cluster_state.nodes_by_name.items()}
    same("node table", "rows given out", max(names, default=-1) < table.n, True)
    same("node table", "one row a node", len(names), len(cluster_state.nodes_by_name))
    at = {row: node for row, node in enumerate(cluster_state.node_at) if node is not None}
    same("node table", "node_at", at, {node.row: node for node in cluster_state.nodes_by_name.values()})

    placed: dict[str, dict[str, Task]] = {name: {} for name in cluster_state.nodes_by_name}
    for uid, task in cluster_state.tasks.items():
        if task.node is not None:
            placed[task.node.name][uid] = task
    fresh = Recomputed(table, lambda row: f"node {names.get(row, f'of row {row}, which is gone')}")
    for node in cluster_state.nodes_by_name.values():
        same_objects(f"node {node.name}", "tasks", node.tasks, placed[node.name])
        _recompute(cluster_state, node, fresh)
    fresh["idle"][:] = fresh["alloc"] - fresh["used"]
    fresh["future"][:] = fresh["idle"] + fresh["releasing"] - fresh["pipelined"]
    fresh.compare()
    if not inside_session:
        same("node table", "promised outside a session", bool(fresh["pipelined"].any()), False)
    _verify_attributes(cluster_state)


def _recompute(cluster_state: ClusterState, node: Node, fresh: Recomputed) -> None:
    index, row = cluster_state.space.index, node.row
    for column, amounts in zip(("alloc", "view_alloc"), capacity_of(node.obj), strict=True):
        offered = amounts | cluster_state.held.offered(node) | cluster_state.gpu_types.offered(node)
        fresh.add(column, row, [(index[name], amount) for name, amount in offered.items()])
    fresh["cards"][row] = cluster_state.part(SharedDevices).states.number(
        cluster_state.part(SharedDevices).state_of(node)
    )
    fresh["alive"][row] = True
    storage = cluster_state.part(Storage).attachments
    there = Counter(resource for resource, _ in storage.volumes_on(node.name))
    fresh.add("view_used", row, [(index[name], there[name]) for name in there if name in index])
    fresh.add("view_alloc", row, [(index[name], limit + 1) for name, limit in storage.limits_of(node.name).items()])
    fresh["numa"][row] = cluster_state.part(NumaNodes).number_of(node)
    for task in node.tasks.values():
        for name in _SUMS.get(ON_NODE[status_on_node(task)], ()):
            fresh.add(name, row, task.request.items)
        if not task.hidden:
            fresh.add("view_used", row, task.request.items)
            fresh["view_pods"][row] += 1
            fresh["view_nonzero_cpu"][row] += task.request.nonzero_cpu
            fresh["view_nonzero_memory"][row] += task.request.nonzero_memory


def _verify_attributes(cluster_state: ClusterState) -> None:
    for node in cluster_state.nodes_by_name.values():
        for key, column in cluster_state.label_columns.items():
            same(f"node {node.name}", f"label {key}", column.values[column.ids[node.row]], node.labels.get(key))
        for read, attributes in cluster_state.attribute_columns.items():
            kept = attributes.values[attributes.ids[node.row]]
            same(f"node {node.name}", f"attribute {read.__name__}", kept, read(node))
