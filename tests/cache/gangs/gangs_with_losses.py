"""A cluster with a gang that will lose pods."""

from tests.support.actions.playing import LiveWorld
from vcsched.conf.loader import BUILT_IN

EVICTING = [
    BUILT_IN.replace("allocate, backfill", actions)
    for actions in ("allocate, preempt, reclaim, backfill", "preempt, reclaim, allocate, backfill")
]


def cluster(conf: str = BUILT_IN, nodes: int = 3) -> LiveWorld:
    """A gang of three fills three nodes, and has been seen to run."""
    world = LiveWorld(conf)
    world.priority_class("high", 100)
    world.queue("other")
    world.nodes(nodes, cpu=1)
    world.gang("old", pods=3, cpu=1, on=["n-0", "n-1", "n-2"], phase="Running")
    world.play()
    return world
