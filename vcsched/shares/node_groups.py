"""Computes how much each queue can hold on the nodes to which the `nodegroup` plugin confines it.

This module reads the configuration and does not call that plugin, because the plugins that compute shares may open
before it.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import NODE_GROUP
from vcsched.model.rules.node_groups import Limits, Rule, affinity_of, limits_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.conf.configuration import Configuration
    from vcsched.model.queue import Queue

Groups = frozenset[str | None]
"""The node groups that a queue may use. None stands for the nodes without a group."""


def allowed_groups(state: ClusterState, configuration: Configuration) -> dict[int, Groups]:
    """Return, by queue row, the node groups that each queue may use; empty if `nodegroup` filters no nodes."""
    found: dict[int, Groups] = {}
    for entry in configuration.entries():
        if entry.name == "nodegroup" and entry.is_enabled("enablePredicate"):
            ancestors = state.queues if configuration.is_hierarchical(entry.name) else {}
            without_affinity: Groups = frozenset() if entry.arguments.bool("strict", True) else frozenset([None])
            for queue in state.queues.values():
                found[queue.row] = frozenset()
                with state.object_faults.isolate(queue):
                    rule = Rule(*affinity_of(queue, ancestors))
                    named: Groups = frozenset([group for group in rule.groups if rule.allows(group)])
                    found[queue.row] = named if rule.groups else without_affinity
    return found


def capacity_of_groups(state: ClusterState, allowed: dict[int, Groups]) -> FloatArray:
    """Return the most that each queue could hold in its `allowed` node groups, by resource and queue row.

    A group adds its size, or the queue's limit in that group if the limit is lower. The result is infinity where a
    queue could use all that the cluster has of a resource.
    """
    sizes = _sizes(state)
    within = np.zeros((state.space.width, state.queue_table.n))
    for queue in state.queues.values():
        limits: Limits = {}
        with state.object_faults.isolate(queue):
            limits = _valid_limits(queue)
        for group in allowed[queue.row].intersection(sizes):
            limit = limits.get(group or "", {})
            within[:, queue.row] += np.minimum(sizes[group], [limit.get(name, np.inf) for name in state.space.names])
    return np.where(within < np.sum(list(sizes.values()), axis=0)[:, None], within, np.inf)


def shared_groups(state: ClusterState, allowed: dict[int, Groups]) -> tuple[FloatArray, BoolArray]:
    """Find each set of node groups to which several queues are confined. A subset comes before its supersets.

    Return two arrays:

    - `capacity[set, resource]`: the size of each set. A resource that no node lists has the size of the whole cluster.
    - `is_confined[set, queue row]`: whether a queue is confined to the set.
    """
    sizes, totals, members = _sizes(state), [], []
    for groups in sorted(dict.fromkeys(allowed.values()), key=len):
        rows = [row for row, own in allowed.items() if own and own <= groups]
        if len(rows) > 1:
            outside = [size for group, size in sizes.items() if group not in groups]
            totals.append(state.total("alloc") - np.sum(outside, axis=0))
            members.append(np.isin(np.arange(state.queue_table.n), rows))
    return np.array(totals), np.array(members, dtype=np.bool_)


def _sizes(state: ClusterState) -> dict[str | None, FloatArray]:
    label, rows = state.label(NODE_GROUP), np.flatnonzero(state.nodes.alive[: state.nodes.n])
    ids, count = label.ids[rows], len(label.values)
    sums = np.array([np.bincount(ids, weights=alloc, minlength=count) for alloc in state.nodes.alloc[:, rows]])
    return {group: sums[:, number].astype(np.float64) for number, group in enumerate(label.values)}


def _valid_limits(queue: Queue) -> Limits:
    try:
        return limits_of(queue)
    except ValueError:  # the plugin reports it
        return {}
