"""Compacts the node table between sessions: removes the rows of deleted nodes, and label values that no node has.

A new node always gets a new last row, so that the rows are in the order in which the nodes were first seen. In a
cluster whose nodes change all day, the rows of deleted nodes would soon outnumber the others. Compaction renumbers the
rows. Code that keeps row numbers between sessions must drop them when `cluster_state.epoch` changes
(docs/design.md#tables).
"""

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState

FEWEST = 64  # with fewer tombstones it is not worth it
SHARE = 0.25  # of all rows
MOST_ABSENT = 64  # columns of labels that pods name and no node has


def compact_if_due(cluster_state: ClusterState) -> None:
    """Compact the node table if a quarter of its rows belong to deleted nodes, or if a column has many outdated values.

    A label value or set of taints is outdated if no node has it any more. Outdated values cost time, because a filter
    is evaluated once for every distinct value. They pile up if each is unique, like an autoscaler's taints, which
    contain a timestamp.
    """
    rows, labels = cluster_state.nodes.n, cluster_state.label_columns
    dead = rows - len(cluster_state.nodes_by_name)
    values = max([len(each.values) for each in (*labels.values(), *cluster_state.attribute_columns.values())] + [0])
    if (dead >= FEWEST and dead > SHARE * rows) or values > 2 * rows + FEWEST:
        compact(cluster_state)
    elif len(absent := [key for key, column in labels.items() if len(column.values) == 1]) > MOST_ABSENT:
        for key in absent:
            del labels[key]
        cluster_state.counters.nodes_changed()


def compact(cluster_state: ClusterState) -> None:
    """Number the rows of the living nodes from 0 on, in the same order. No session may be open."""
    living = [node for node in cluster_state.node_at if node is not None]
    rows = np.array([node.row for node in living], dtype=np.intp)
    cluster_state.nodes.keep_rows(rows)
    cluster_state.label_columns.clear()  # each is built again from the living nodes when it is next read
    cluster_state.attribute_columns.clear()
    for row, node in enumerate(living):
        node.row = row
    cluster_state.node_at = list(living)
    cluster_state.epoch += 1
    cluster_state.freed_log.trim(0)
    cluster_state.changes += 1
    cluster_state.global_version += 1  # remembered failures may contain row numbers
    cluster_state.counters.rows_renumbered()
    cluster_state.domains.invalidate()
