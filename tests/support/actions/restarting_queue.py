"""A cluster in which the pods of a queue are made again."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED


def cluster() -> LiveWorld:
    """Two queues share a node; in `busy` a job waits that needs more than its half."""
    world = LiveWorld(SHIPPED)
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    world.nodes(1, cpu=4)
    world.queue("steady")
    world.queue("busy")
    world.running("steady", on="n-0", pods=2, cpu=1, queue="steady")
    world.running("low", on="n-0", pods=2, cpu=1, queue="busy", priority_class="low")
    world.gang("large", cpu=3, queue="busy", priority_class="high", min_resources=None)
    return world
