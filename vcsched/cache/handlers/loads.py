"""Measured loads of nodes. A node that a report leaves out keeps its last load until that is stale (spec 02 §18)."""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from vcsched.model.load import load_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.load import NodeLoad


def take(cache: SchedulerCache, reported: Mapping[str, NodeLoad]) -> None:
    """Replace `ClusterState.loads` by a new mapping; plugins notice the change by its identity."""
    state, now = cache.cluster_state, cache.clock()
    state.loads = {name: load for name, load in {**state.loads, **reported}.items() if load.is_fresh(now)}
    flaw = ""
    if state.nodes_by_name and all(load_of(reported, node.obj) is None for node in state.nodes_by_name.values()):
        flaw = "reports the load of no node; the label instance or host name must be the node's name or address"
    cache.record_flaw("Source", "of metrics", flaw)
