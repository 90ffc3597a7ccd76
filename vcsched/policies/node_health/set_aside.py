"""Chooses which faulty nodes are set aside.

Only a limited percentage of the nodes is set aside, so that a false alarm on all nodes cannot stop the cluster.
"""

from collections import Counter
from collections.abc import Collection
from math import ceil
from typing import TYPE_CHECKING

from vcsched.model.outages import outage_of

if TYPE_CHECKING:
    from vcsched.model.node import Node


def within_limit(faulty: list[Node], nodes: Collection[Node], percent: int) -> set[str]:
    """Return the names of the `faulty` nodes to exclude from scheduling.

    At most `percent` of all `nodes` are excluded, rounded up. The same limit applies within each group of nodes that
    have the same kinds of devices. Nodes that are excluded already are chosen first. Nodes that are cordoned or not
    ready are never chosen.
    """
    faulty = [node for node in faulty if not outage_of(node)]
    if all(node.health.is_set_aside for node in faulty) and len(faulty) <= ceil(len(nodes) * percent / 100):
        return {node.name for node in faulty}
    left = {kind: ceil(count * percent / 100) for kind, count in Counter(map(_devices, nodes)).items()}
    chosen: set[str] = set()
    for node in sorted(faulty, key=lambda node: not node.health.is_set_aside):
        if left[_devices(node)] and len(chosen) < len(nodes) * percent / 100:
            left[_devices(node)] -= 1
            chosen.add(node.name)
    return chosen


def _devices(node: Node) -> frozenset[str]:
    return frozenset([name for name in node.obj.status.allocatable if "/" in name])
