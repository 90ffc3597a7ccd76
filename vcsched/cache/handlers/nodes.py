"""Handlers that apply added, changed and deleted nodes to the node table (spec 02 §10.4, 01 §5).

The rows are in the order in which the nodes were first seen. A node that is deleted and added again gets a new row at
the end, and the tasks that still name the node are put back on it.
"""

import math
from typing import TYPE_CHECKING

from vcsched.cache.handlers import pods
from vcsched.cache.policy import tell_policies
from vcsched.kube.keys import OVERSUBSCRIPTION_CPU, OVERSUBSCRIPTION_MEMORY
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import MOST, QuantityError
from vcsched.model.maintenance import maintenance_flaw
from vcsched.model.node import Node

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Node as NodeObject

Capacity = tuple[dict[str, float], dict[str, float]]
"""Allocatable amounts by resource name, with and without oversubscription."""


def upsert(cache: SchedulerCache, obj: NodeObject) -> str:
    """Apply an added or changed node, and return why it is invalid, or "".

    A node that does not match --node-selector is removed from the cluster state.
    """
    name = obj.metadata.name
    node = cache.cluster_state.nodes_by_name.get(name)
    if not _selected(cache, obj):
        if node is not None:
            _remove(cache, node)
        return ""
    if node is not None and node.obj.metadata.uid != obj.metadata.uid:
        _remove(cache, node)
        node = None
    try:
        capacity = capacity_of(obj)
    except QuantityError as error:
        if node is not None:
            _remove(cache, node)
        return f"status.allocatable: {error}; the node is left out until it changes"
    new_resources = cache.cluster_state.space.offer(capacity[0])
    held, is_new = cache.cluster_state.held, node is None
    if node is None:
        node = _add(cache, obj, capacity)
    else:
        labels_changed = node.labels != obj.metadata.labels or node.obj.spec.taints != obj.spec.taints
        if node.labels != obj.metadata.labels:
            cache.cluster_state.domains.node_changed(name)
        node.obj = obj
        write_capacity(cache, node, capacity)
        cache.cluster_state.read_node(node)
        if labels_changed:
            cache.cluster_state.counters.nodes_changed()
    before, flaw = held.offered(node), held.node_changed(node, is_new=is_new)
    if held.offered(node) != before:
        new_resources = write_capacity(cache, node, capacity) or new_resources
    if is_new:
        pods.node_came_or_went(cache, node.tasks.values())
    if new_resources:
        cache.resources_came()
    return flaw or maintenance_flaw(obj.metadata.annotations)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    node = cache.cluster_state.nodes_by_name.get(key)
    if node is not None and (not uid or node.obj.metadata.uid == uid):
        _remove(cache, node)


def write_capacity(cache: SchedulerCache, node: Node, capacity: Capacity | None = None) -> bool:
    """Write a node's allocatable amounts, held resources and GPU types to the node table.

    Return whether the node offers a held resource that no node offered before.
    """
    state = cache.cluster_state
    offered, (with_oversubscription, plain) = state.held.offered(node), capacity or capacity_of(node.obj)
    are_new = bool(offered) and state.space.offer(offered)
    state.gpu_types.read_node(node, with_oversubscription | offered)
    offered |= state.gpu_types.offered(node)
    cache.accounting.set_capacity(node, with_oversubscription | offered, plain | offered)
    for kind in state.held.kinds:
        kind.capacity_written(node)
    with state.object_faults.isolate(node):
        tell_policies(cache.policies, lambda policy: policy.node_changed(node))
    return are_new


def _add(cache: SchedulerCache, obj: NodeObject, capacity: Capacity) -> Node:
    cluster_state = cache.cluster_state
    node = Node(obj, cluster_state.nodes.new_row())
    cluster_state.new_node_row(node)
    write_capacity(cache, node, capacity)
    cluster_state.counters.nodes_changed()
    cluster_state.domains.node_changed(node.name)
    for task in cluster_state.tasks_without_node.pop(node.name, {}).values():
        cache.accounting.place(task, task.status, node)
    return node


def _remove(cache: SchedulerCache, node: Node) -> None:
    cluster_state = cache.cluster_state
    for task in list(node.tasks.values()):
        cache.accounting.place(task, task.status, None)
        if task.node_name == node.name:
            cluster_state.tasks_without_node.setdefault(node.name, {})[task.uid] = task
    cluster_state.counters.nodes_changed()
    cluster_state.domains.node_changed(node.name)
    for kind in cluster_state.held.kinds:
        kind.node_gone(node)
    cluster_state.gpu_types.read_node(node, {})
    with cluster_state.object_faults.isolate(node):
        tell_policies(cache.policies, lambda each: each.node_changed(node, is_gone=True))
    cache.accounting.drop_node(node)
    cluster_state.node_at[node.row] = None
    del cluster_state.nodes_by_name[node.name]
    pods.node_came_or_went(cache, cluster_state.tasks_without_node.get(node.name, {}).values())


def _selected(cache: SchedulerCache, obj: NodeObject) -> bool:
    wanted = cache.options.node_selector
    return not wanted or any(obj.metadata.labels.get(key) == value for key, value in wanted)


def capacity_of(obj: NodeObject) -> Capacity:
    """Return a node's allocatable amounts as (with oversubscription, without it). Raises `QuantityError`.

    Amounts that are too large to be counted exactly are capped.
    """
    plain = resources.amounts(obj.status.allocatable)
    more = oversubscription_of(obj)
    with_more = {**plain, **{name: plain.get(name, 0.0) + extra for name, extra in more.items()}}
    return _countable(with_more), _countable(plain)


def _countable(amounts: resources.Amounts) -> resources.Amounts:
    return {name: max(-MOST, min(MOST, amount)) for name, amount in amounts.items()}


def oversubscription_of(obj: NodeObject) -> resources.Amounts:
    """Return the extra cpu and memory that a node's oversubscription annotations offer; both keys are always set."""
    annotations = obj.metadata.annotations
    return {
        resources.CPU: _amount(annotations.get(OVERSUBSCRIPTION_CPU)),
        resources.MEMORY: _amount(annotations.get(OVERSUBSCRIPTION_MEMORY)),
    }


def _amount(text: str | None) -> float:
    """Parse an oversubscription annotation, truncated to whole units so that sums stay exact; 0 if it is invalid."""
    try:
        amount = float(text or 0)
    except ValueError:
        return 0.0
    return float(math.trunc(amount)) if math.isfinite(amount) and amount > 0 else 0.0
