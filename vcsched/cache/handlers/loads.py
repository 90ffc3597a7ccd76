"""Measured loads of nodes. A node that a report leaves out keeps its last load until that is stale (spec 02 §18)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.load import NodeLoad


def take(cache: SchedulerCache, reported: Mapping[str, NodeLoad]) -> None:
    """Replace `ClusterState.loads` by a new mapping; plugins notice the change by its identity."""
    state, now = cache.cluster_state, cache.clock()
    state.loads = {name: load for name, load in {**state.loads, **reported}.items() if load.is_fresh(now)}
    flaw = ""
    if state.nodes_by_name and state.nodes_by_name.keys().isdisjoint(reported):
        flaw = "reports the load of no node; the label instance, or the host name field, must be the node's name"
    cache.judge("Source", "of metrics", flaw)
