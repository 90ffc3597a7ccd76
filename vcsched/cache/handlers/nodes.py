"""Nodes: added, changed and deleted nodes in the node table (spec 02 §10.4, 01 §5).

Row order is first-seen order; a node that is added again gets a new last row, and its tasks are found among all known
tasks.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from vcsched.kube.keys import OVERSUBSCRIPTION_CPU, OVERSUBSCRIPTION_MEMORY
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import MOST, QuantityError
from vcsched.model.node import Node

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Node as NodeObject


def upsert(cache: SchedulerCache, obj: NodeObject) -> str:
    """A node was added or changed. One that no longer matches --node-selector leaves."""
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
    if node is None:
        _add(cache, obj, capacity)
    else:
        labels_changed = node.labels != obj.metadata.labels or node.obj.spec.taints != obj.spec.taints
        if node.labels != obj.metadata.labels:
            cache.cluster_state.domains.node_changed(name)
        node.obj = obj
        show_capacity(cache, node, capacity)
        cache.cluster_state.read_node(node)
        if labels_changed:
            cache.cluster_state.counters.nodes_changed()
    cache.cluster_state.devices.inventory.node_changed(name)
    flaw, shared = "", cache.cluster_state.shared
    if shared.settings is not None or name in shared.pools:
        node = cache.cluster_state.nodes_by_name[name]
        before, flaw = shared.offered(node), shared.node_changed(node)
        if (offered := shared.offered(node)) != before:
            new_resources = cache.cluster_state.space.offer(offered) or new_resources
            show_capacity(cache, node, capacity)
    if new_resources:
        cache.resources_came()
    return flaw


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    node = cache.cluster_state.nodes_by_name.get(key)
    if node is not None and (not uid or node.obj.metadata.uid == uid):
        _remove(cache, node)


def show_capacity(cache: SchedulerCache, node: Node, capacity: tuple[dict[str, float], dict[str, float]]) -> None:
    """Write what a node offers to the node table."""
    if offered := cache.cluster_state.shared.offered(node):
        cache.cluster_state.space.offer(offered)
        capacity = {**offered, **capacity[0]}, {**offered, **capacity[1]}
    cache.accounting.set_capacity(node, *capacity)
    cache.cluster_state.storage.attachments.show(node)


def _add(cache: SchedulerCache, obj: NodeObject, capacity: tuple[dict[str, float], dict[str, float]]) -> None:
    cluster_state = cache.cluster_state
    node = Node(obj, cluster_state.nodes.new_row())
    cluster_state.new_node_row(node)
    show_capacity(cache, node, capacity)
    cluster_state.counters.nodes_changed()
    cluster_state.domains.node_changed(node.name)
    for task in cluster_state.tasks_without_node.pop(node.name, {}).values():
        cache.accounting.place(task, task.status, node)
    if cluster_state.numa:
        cluster_state.numa.node_came(node)


def _remove(cache: SchedulerCache, node: Node) -> None:
    cluster_state = cache.cluster_state
    for task in list(node.tasks.values()):
        cache.accounting.place(task, task.status, None)
        if task.node_name == node.name:
            cluster_state.tasks_without_node.setdefault(node.name, {})[task.uid] = task
    cluster_state.counters.nodes_changed()
    cluster_state.domains.node_changed(node.name)
    cluster_state.shared.node_gone(node)
    cache.accounting.drop_node(node)
    cluster_state.node_at[node.row] = None
    del cluster_state.nodes_by_name[node.name]
    cluster_state.devices.inventory.node_changed(node.name)


def _selected(cache: SchedulerCache, obj: NodeObject) -> bool:
    wanted = cache.options.node_selector
    return not wanted or any(obj.metadata.labels.get(key) == value for key, value in wanted)


def capacity_of(obj: NodeObject, devices: dict[str, float] | None = None) -> tuple[dict[str, float], dict[str, float]]:
    """(allocatable with oversubscription, plain allocatable), by resource name; as much as can be counted.
    `devices` is what the node offers through resource slices. Raises `QuantityError`."""
    plain = resources.amounts(obj.status.allocatable)
    if devices:
        plain.update(devices)
    more = oversubscription_of(obj)
    with_more = {**plain, **{name: plain.get(name, 0.0) + extra for name, extra in more.items()}}
    return _countable(with_more), _countable(plain)


def _countable(amounts: resources.Amounts) -> resources.Amounts:
    return {name: max(-MOST, min(MOST, amount)) for name, amount in amounts.items()}


def oversubscription_of(obj: NodeObject) -> resources.Amounts:
    """The oversubscribed cpu and memory of a node; the result always has both."""
    annotations = obj.metadata.annotations
    return {
        resources.CPU: _amount(annotations.get(OVERSUBSCRIPTION_CPU)),
        resources.MEMORY: _amount(annotations.get(OVERSUBSCRIPTION_MEMORY)),
    }


def _amount(text: str | None) -> float:
    """An oversubscription annotation; cut to whole units, so that sums stay exact. A value that cannot be read counts
    as 0."""
    try:
        amount = float(text or 0)
    except ValueError:
        return 0.0
    return float(math.trunc(amount)) if math.isfinite(amount) and amount > 0 else 0.0
