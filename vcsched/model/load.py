"""The measured load of a node, as a source of metrics reports it (spec 02 §18)."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.kube.objects import Node

FRESH_S = 300.0
"""The age in seconds beyond which a measurement is ignored."""


class NodeLoad(NamedTuple):
    """A node's cpu and memory usage in percent, averaged over some minutes. `measured` is a unix time."""

    cpu: float
    memory: float
    measured: float

    def is_fresh(self, now: float) -> bool:
        return now - self.measured <= FRESH_S


def load_of(loads: Mapping[str, NodeLoad], node: Node) -> NodeLoad | None:
    """Return the load that is reported under a node's name, or else under one of its addresses."""
    if node.metadata.name in loads:
        return loads[node.metadata.name]
    return next((loads[each.address] for each in node.status.addresses if each.address in loads), None)
