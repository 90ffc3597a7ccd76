"""Compaction: the rows of deleted nodes are reused, between sessions.

Node rows are append-only, so that row order is first-seen order. In a cluster whose nodes change all day, the rows of
deleted nodes would soon outnumber the others. Code that keeps row numbers over sessions must compare
`cluster_state.epoch` (docs/design.md#tables).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState

FEWEST = 64  # with fewer tombstones it is not worth it
SHARE = 0.25  # of all rows


def compact_if_due(cluster_state: ClusterState) -> None:
    """Compact when a quarter of the rows are tombstones."""
    dead = cluster_state.nodes.n - len(cluster_state.nodes_by_name)
    if dead >= FEWEST and dead > SHARE * cluster_state.nodes.n:
        compact(cluster_state)


def compact(cluster_state: ClusterState) -> None:
    """Number the rows of the living nodes from 0 on, in the same order. No session may be open."""
    living = [node for node in cluster_state.node_at if node is not None]
    rows = np.array([node.row for node in living], dtype=np.intp)
    cluster_state.nodes.keep_rows(rows)
    for column in (*cluster_state.label_columns.values(), *cluster_state.attribute_columns.values()):
        column.keep_rows(rows)
    for row, node in enumerate(living):
        node.row = row
    cluster_state.node_at = list(living)
    cluster_state.epoch += 1
    cluster_state.freed_log.trim(0)
    cluster_state.changes += 1
    cluster_state.global_version += 1  # remembered failures may contain row numbers
    cluster_state.counters.rows_renumbered()
    cluster_state.domains.invalidate()
