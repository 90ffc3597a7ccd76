"""Stores the measured loads of nodes (spec 02 §18).

If a report from the metrics source omits a node, the node keeps its previous load until that is too old.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from vcsched.model.load import load_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.load import NodeLoad


def take(cache: SchedulerCache, reported: Mapping[str, NodeLoad]) -> None:
    """Store the node loads that the metrics source has `reported`, and drop the loads that are too old.

    `ClusterState.loads` becomes a new object each time, so that plugins can detect a change with `is`.
    """
    state, now = cache.cluster_state, cache.clock()
    state.loads = {name: load for name, load in {**state.loads, **reported}.items() if load.is_fresh(now)}
    flaw = ""
    if state.nodes_by_name and all(load_of(reported, node.obj) is None for node in state.nodes_by_name.values()):
        flaw = "reports the load of no node; the label instance or host name must be the node's name or address"
    cache.record_flaw("Source", "of metrics", flaw)
